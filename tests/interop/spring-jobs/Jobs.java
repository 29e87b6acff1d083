package example;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.cloud.context.config.annotation.RefreshScope;
import org.springframework.context.annotation.Bean;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.ScheduledAnnotationBeanPostProcessor;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import reactor.core.publisher.Mono;

/**
 * Jobs of each kind, beside the class of examples/spring. The arguments are the classes that declare the beans.
 *
 * <p>Each run prints "run: JOB TIME TOKEN THREAD", with CLOCK_BOOTTIME. The files STAMPS.restart and STAMPS.refresh are the test's orders.
 */
@EnableScheduling
public class Jobs {
    static void stamp(String job) {
        long now = System.nanoTime() + Long.parseLong(System.getenv("BOOT_OFFSET_NS"));
        System.out.println("run: " + job + " " + now + " " + LeaderJobs.fencingToken() + " " + Thread.currentThread());
    }

    private static boolean isOrdered(String order) throws Exception {
        return Files.deleteIfExists(Path.of(System.getenv("STAMPS") + "." + order));
    }

    public static void main(String[] beans) throws Exception {
        var application = new SpringApplication(Jobs.class, LeaderJobs.class);
        for (String bean : beans) {
            application.addPrimarySources(List.of(Class.forName("example." + bean)));
        }

        for (var context = application.run(); ; Thread.sleep(200)) {
            if (isOrdered("restart")) { // as Spring Cloud's RestartEndpoint does it
                context.close();
                stamp("main-closed");
                context = application.run();
                stamp("main-restart");
            }
            if (isOrdered("refresh")) {
                context.getBean(org.springframework.cloud.context.scope.refresh.RefreshScope.class).refreshAll();
                stamp("main-refresh");
            }
            stamp("main");
        }
    }

    @EnableAutoConfiguration
    public static class Boot {
    }

    @EnableAsync
    public static class Kinds {
        @Scheduled(fixedRate = 200)
        public void rate() {
            stamp("rate");
        }

        @Scheduled(fixedRate = 1, timeUnit = TimeUnit.DAYS)
        public void daily() {
            stamp("daily");
        }

        @Scheduled(fixedDelay = 500)
        public void delay() {
            stamp("delay");
        }

        @Scheduled(cron = "* * * * * *")
        public void cron() {
            stamp("cron");
        }

        @Scheduled(initialDelay = 1000)
        public void once() {
            stamp("once");
        }

        @Async
        @Scheduled(fixedRate = 500)
        public void async() {
            stamp("async");
        }

        @Scheduled(fixedRate = 500)
        public Mono<Void> reactive() {
            return Mono.fromRunnable(() -> stamp("reactive"));
        }
    }

    /** An instance that Spring has replaced stamps "stale". */
    @RefreshScope
    public static class Refreshed {
        private static final AtomicInteger INSTANCES = new AtomicInteger();

        private final int number = INSTANCES.incrementAndGet();

        @Scheduled(fixedRate = 500)
        @Scheduled(fixedDelay = 500)
        @Scheduled(cron = "* * * * * *")
        @Scheduled(initialDelay = 0)
        public void refreshed() {
            stamp(number == INSTANCES.get() ? "refreshed" : "stale");
        }
    }

    public static class OwnSchedulers {
        @Bean
        ThreadPoolTaskScheduler taskScheduler() {
            return new ThreadPoolTaskScheduler();
        }

        @Bean
        ThreadPoolTaskScheduler otherScheduler() {
            return new ThreadPoolTaskScheduler();
        }

        @Scheduled(fixedRate = 500, scheduler = "otherScheduler")
        public void qualified() {
            stamp("qualified");
        }
    }

    public static class Configurer implements SchedulingConfigurer {
        @Override
        public void configureTasks(ScheduledTaskRegistrar registrar) {
            registrar.setScheduler(Executors.newSingleThreadScheduledExecutor(job -> new Thread(job, "configured")));
            registrar.addFixedRateTask(() -> stamp("configured"), Duration.ofMillis(500));
        }
    }

    public static class MissingScheduler {
        @Scheduled(fixedRate = 500, scheduler = "missing")
        public void job() {
        }
    }

    public static class OwnProcessor extends ScheduledAnnotationBeanPostProcessor {
    }
}
