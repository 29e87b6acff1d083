package example;

import org.apache.camel.main.Main;

public final class Shop {
    private Shop() {
    }

    public static void main(String[] arguments) throws Exception {
        System.setProperty("io.netty.noUnsafe", "true"); // or Java warns at each start that the HTTP server uses sun.misc.Unsafe

        Main main = new Main(Shop.class); // finds the routes of this package
        main.bind("leasehold", new LeaseholdClusterService());
        System.exit(main.run(arguments));
    }
}
