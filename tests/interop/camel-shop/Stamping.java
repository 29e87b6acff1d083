package example;

import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;

import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.impl.cluster.ClusteredRoutePolicy;

/**
 * More routes for examples/camel, in two groups. Each appends lines "TIME PID TOKEN ROUTE" to the file STAMPS while it runs.
 * TIME is CLOCK_BOOTTIME, which is BOOT_OFFSET_NS ahead of Java's clock. FURTHER_ROUTE is the endpoint of a route whose exchanges fail.
 */
public final class Stamping extends RouteBuilder {
    private static final String TIMER = "?delay=0&period=20";

    private final long offsetNs = Long.parseLong(System.getenv("BOOT_OFFSET_NS"));

    @Override
    public void configure() throws Exception {
        from("master:lockOnMails:timer:master" + TIMER).process(exchange -> stamp("master"));
        from("timer:policy" + TIMER).routePolicy(ClusteredRoutePolicy.forNamespace("orders")).process(exchange -> stamp("policy"));
        if (System.getenv("FURTHER_ROUTE") != null) {
            from(System.getenv("FURTHER_ROUTE")).throwException(new IOException("an exchange fails"));
        }
    }

    private void stamp(String route) throws IOException {
        String line = (System.nanoTime() + offsetNs) + " " + ProcessHandle.current().pid() + " " + LeaseholdClusterService.fencingToken() + " " + route;
        try (var file = new FileOutputStream(System.getenv("STAMPS"), true)) {
            file.write((line + "\n").getBytes(StandardCharsets.UTF_8));
        }
    }
}
