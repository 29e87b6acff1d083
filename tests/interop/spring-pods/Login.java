package example;

import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.security.config.Customizer;
import org.springframework.security.config.annotation.web.builders.HttpSecurity;
import org.springframework.security.web.SecurityFilterChain;

/** Spring Security with the rule of docs/spring.md. In the version `login`, the liveness path needs a login. */
@Configuration
public class Login {
    @Bean
    SecurityFilterChain rules(HttpSecurity http) {
        if ("login".equals(System.getenv("VERSION"))) {
            http.authorizeHttpRequests(requests -> requests.requestMatchers("/actuator/health/liveness").authenticated());
        }
        http.authorizeHttpRequests(requests -> requests
            .requestMatchers("/actuator/health/liveness", "/actuator/health/readiness").permitAll()
            .requestMatchers("/").permitAll()
            .anyRequest().authenticated());
        return http.httpBasic(Customizer.withDefaults()).build();
    }
}
