package example

import org.springframework.boot.autoconfigure.SpringBootApplication
import org.springframework.boot.runApplication
import org.springframework.context.annotation.Import
import org.springframework.scheduling.annotation.EnableScheduling
import org.springframework.scheduling.annotation.Scheduled
import org.springframework.stereotype.Service

@SpringBootApplication
@EnableScheduling
class Shop

@Service
class Reports {
    @Scheduled(fixedRate = 1000)
    fun write() = println("Writing a report")
}

fun main(arguments: Array<String>) {
    runApplication<Shop>(*arguments)
}
