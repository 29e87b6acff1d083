package example;

import org.springframework.scheduling.annotation.EnableScheduling;

/** Enables the jobs in the Camel application of camel-shop/. */
@EnableScheduling
public class Scheduling {
}
