package example;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/**
 * A page that shows VERSION, and a job that appends lines "TIME JVM" to the file STAMPS. In the version `broken`, a runner throws.
 * TIME is CLOCK_BOOTTIME, which is BOOT_OFFSET_NS ahead of Java's clock.
 */
@RestController
public class Stamping implements ApplicationRunner {
    private static final String VERSION = System.getenv("VERSION");
    private static final long JVM = System.currentTimeMillis(); // a restarted container has the same pids
    private static final long FAILS_AFTER_MS = 15_000; // longer than the periods of the startup and readiness probes together

    @GetMapping("/")
    String version() {
        return VERSION;
    }

    @Scheduled(fixedDelay = 50)
    void stamp() throws IOException {
        long now = System.nanoTime() + Long.parseLong(System.getenv("BOOT_OFFSET_NS"));
        try (var file = new FileOutputStream(System.getenv("STAMPS"), true)) {
            file.write((now + " " + JVM + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }

    @Override
    public void run(ApplicationArguments arguments) throws InterruptedException {
        if ("broken".equals(VERSION)) {
            Thread.sleep(FAILS_AFTER_MS);
            throw new IllegalStateException("the runner fails");
        }
    }
}
