package example;

import java.time.Duration;
import java.util.Map;

import org.apache.kafka.common.serialization.StringDeserializer;
import org.quartz.Job;
import org.quartz.JobBuilder;
import org.quartz.JobDetail;
import org.quartz.JobExecutionContext;
import org.quartz.SimpleScheduleBuilder;
import org.quartz.Trigger;
import org.quartz.TriggerBuilder;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.ApplicationRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.Lifecycle;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.integration.config.EnableIntegration;
import org.springframework.integration.dsl.IntegrationFlow;
import org.springframework.integration.dsl.Pollers;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.event.ConsumerStartedEvent;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.quartz.SchedulerFactoryBean;

/** The remedies of docs/spring.md and docs/reference/spring.md. The property `broker` is an address at which no broker listens. */
@EnableIntegration
@EnableKafka
public class Remedies {
    @Autowired
    private ApplicationContext context;

    @Bean
    ApplicationRunner refreshInEachPod(TaskScheduler scheduler) {
        return arguments -> scheduler.scheduleAtFixedRate(this::refreshCache, Duration.ofMinutes(1));
    }

    private void refreshCache() {
        Jobs.stamp("cache");
    }

    @Scheduled(initialDelay = 0)
    void startOnTheLeader() {
        context.getBean(SchedulerFactoryBean.class).start();
    }

    @Scheduled(initialDelay = 0)
    void startTheOthers() {
        context.getBean(KafkaListenerEndpointRegistry.class).getListenerContainer("orders").start();
        context.getBean("inbox", Lifecycle.class).start();
        context.getBean(TaskScheduler.class).scheduleAtFixedRate(() -> Jobs.stamp("own"), Duration.ofSeconds(1));
    }

    public static class QuartzJob implements Job {
        @Override
        public void execute(JobExecutionContext execution) {
            Jobs.stamp("quartz");
        }
    }

    @Bean
    JobDetail quartzJob() {
        return JobBuilder.newJob(QuartzJob.class).storeDurably().build();
    }

    @Bean
    Trigger quartzTrigger(JobDetail job) {
        return TriggerBuilder.newTrigger().forJob(job).withSchedule(SimpleScheduleBuilder.repeatSecondlyForever()).build();
    }

    @Bean
    IntegrationFlow polled() {
        return IntegrationFlow.fromSupplier(() -> "mail", adapter -> adapter.id("inbox").autoStartup(false).poller(Pollers.fixedDelay(500)))
            .handle(message -> Jobs.stamp("poller"))
            .get();
    }

    @Bean
    static ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
        Map<String, Object> settings = Map.of("bootstrap.servers", System.getProperty("broker"));
        var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
        factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(settings, new StringDeserializer(), new StringDeserializer()));
        return factory;
    }

    @KafkaListener(topics = "orders", id = "orders", autoStartup = "false")
    void receive(String order) {
    }

    @EventListener(ConsumerStartedEvent.class)
    void listens() {
        Jobs.stamp("listener");
    }
}
