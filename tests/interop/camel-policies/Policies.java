package example;

import org.apache.camel.CamelContext;
import org.apache.camel.ExtendedStartupListener;
import org.apache.camel.builder.RouteBuilder;
import org.apache.camel.main.Main;
import org.apache.camel.routepolicy.quartz.CronScheduledRoutePolicy;
import org.apache.camel.support.RoutePolicySupport;

/** The routes of Stamping, after a route that makes Camel start their policy late. The argument chooses that route. */
public final class Policies extends RouteBuilder {
    private static final long SLOW_MS = 1000;

    private final String kind;

    private Policies(String kind) {
        this.kind = kind;
    }

    @Override
    public void configure() throws Exception {
        switch (kind) {
            case "endpoint" -> from("master:nightly:quartz:nightly?cron=0+0+3+*+*+?").routePolicy(new Slow()).log("nightly");
            case "cron" -> {
                var nightly = new CronScheduledRoutePolicy();
                nightly.setRouteStartTime("0 0 3 * * ?");
                from("timer:nightly").routePolicy(nightly, new Slow()).autoStartup(false).log("nightly");
            }
            case "hangs" -> getContext().addStartupListener(new Hangs());
            default -> from("timer:ordinary").routePolicy(new Slow()).log("ordinary");
        }
    }

    /** It widens the gap before the next policy starts, so that the result does not depend on the machine's speed. */
    private static final class Slow extends RoutePolicySupport {
        @Override
        protected void doStart() throws InterruptedException {
            Thread.sleep(SLOW_MS);
        }
    }

    /** It blocks where the supervising route controller starts the routes. */
    private static final class Hangs implements ExtendedStartupListener {
        @Override
        public void onCamelContextStarted(CamelContext context, boolean alreadyStarted) {
        }

        @Override
        public void onCamelContextFullyStarted(CamelContext context, boolean alreadyStarted) throws InterruptedException {
            Thread.sleep(Long.MAX_VALUE);
        }
    }

    public static void main(String[] arguments) throws Exception {
        Main main = new Main();
        main.configure().addRoutesBuilder(new Policies(arguments[0]));
        main.configure().addRoutesBuilder(new Stamping());
        main.bind("leasehold", new LeaseholdClusterService());
        main.run();
    }
}
