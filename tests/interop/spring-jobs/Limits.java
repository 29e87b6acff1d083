package example;

import java.time.Duration;

import org.springframework.boot.ApplicationRunner;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ImportResource;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.CronTask;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;

/** Limits of the class that docs/reference/spring.md names, and their remedies. The property `xml` is the path of tasks.xml. */
@ImportResource("file:${xml}")
public class Limits implements SchedulingConfigurer {
    private volatile ScheduledTaskRegistrar kept;

    @Override
    public void configureTasks(ScheduledTaskRegistrar registrar) {
        kept = registrar;
    }

    @Bean
    ApplicationRunner lookForTheRegistrar() {
        return arguments -> Jobs.stamp(kept == null ? "no-registrar" : "registrar");
    }

    @Scheduled(initialDelay = 0)
    void addTask() {
        kept.scheduleCronTask(new CronTask(() -> Jobs.stamp("added"), "* * * * * *"));
    }

    public void fromXml() {
        Jobs.stamp("xml");
    }

    /** It has the name of the job in Spring Cloud Kubernetes. */
    @Scheduled(fixedDelay = 500)
    void catalogServicesWatch() {
        Jobs.stamp("library");
    }

    @Bean
    ApplicationRunner watchOnStandbys(ScheduledAnnotationBeanPostProcessor jobs, TaskScheduler scheduler) {
        return arguments -> {
            Runnable watch = jobs.getScheduledTasks().stream()
                .filter(job -> job.toString().endsWith(".catalogServicesWatch"))
                .findAny().orElseThrow().getTask().getRunnable();
            scheduler.scheduleWithFixedDelay(() -> {
                if (LeaderJobs.fencingToken() == null) watch.run();
            }, Duration.ofSeconds(30));
        };
    }

    @Bean
    ApplicationRunner startChildren(ConfigurableApplicationContext context) {
        return arguments -> {
            new SpringApplicationBuilder(Child.class).parent(context).run();
            new SpringApplicationBuilder(HeldChild.class, LeaderJobs.class).parent(context).run();
        };
    }
}

@EnableScheduling
class Child {
    @Scheduled(fixedRate = 500)
    void job() {
        Jobs.stamp("child");
    }
}

@EnableScheduling
class HeldChild {
    @Scheduled(fixedRate = 500)
    void job() {
        Jobs.stamp("held-child");
    }
}
