package example;

import org.apache.camel.builder.RouteBuilder;

public final class Routes extends RouteBuilder {
    @Override
    public void configure() {
        // Runs in every Pod.
        from("platform-http:/hello")
            .setBody(simple("Hello from ${env:LEASEHOLD_IDENTITY}"));

        // Runs only in the leader's Pod.
        from("master:reports:timer:reports?delay=0&period=1000")
            .setHeader("Fencing-Token", LeaseholdClusterService::fencingToken)
            .log("Writing a report with token ${header.Fencing-Token}");
    }
}
