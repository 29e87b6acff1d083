package example;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Service;

@Service
public class Reports {
    private static final Logger LOG = LoggerFactory.getLogger(Reports.class);

    // Runs only in the leader's Pod.
    @Scheduled(fixedRate = 1000)
    void write() {
        LOG.info("Writing a report with token {}", LeaderJobs.fencingToken());
    }
}
