package example;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/** The routes of examples/camel under Spring Boot. */
@SpringBootConfiguration(proxyBeanMethods = false)
@EnableAutoConfiguration
@Import({Routes.class, Stamping.class})
public class SpringShop {
    @Bean
    LeaseholdClusterService leasehold() {
        return new LeaseholdClusterService();
    }

    public static void main(String[] arguments) {
        SpringApplication.run(SpringShop.class, arguments);
    }
}
