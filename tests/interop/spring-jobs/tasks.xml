<?xml version="1.0" encoding="UTF-8"?>
<!-- A job of Limits.java. Spring takes these schemas from its jars. -->
<beans xmlns="http://www.springframework.org/schema/beans" xmlns:task="http://www.springframework.org/schema/task"
       xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
       xsi:schemaLocation="http://www.springframework.org/schema/beans http://www.springframework.org/schema/beans/spring-beans.xsd
                           http://www.springframework.org/schema/task http://www.springframework.org/schema/task/spring-task.xsd">
  <task:scheduled-tasks>
    <task:scheduled ref="limits" method="fromXml" fixed-rate="500"/>
  </task:scheduled-tasks>
</beans>
