package example;

import org.apache.camel.main.Main;

public final class Shop {
    private Shop() {
    }

    public static void main(String[] arguments) throws Exception {
        Main main = new Main(Shop.class); // finds the routes of this package
        main.bind("leasehold", new LeaseholdClusterService());
        System.exit(main.run(arguments));
    }
}
