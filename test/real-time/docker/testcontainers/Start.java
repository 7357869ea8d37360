import java.util.ArrayList;
import java.util.List;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** Starts the image with each class, and runs the command in the arguments with the address of the broker. */
public class Start {
    public static void main(String[] args) throws Exception {
        var image = DockerImageName.parse("moldau:8.0.0");
        try (var kafka = new KafkaContainer(image.asCompatibleSubstituteFor("apache/kafka"))) {
            kafka.withEnv("KAFKA_LOG_FLUSH_INTERVAL_MS", "1000").start();
            run(args, kafka.getBootstrapServers());
        }
        try (var kafka = new ConfluentKafkaContainer(image.asCompatibleSubstituteFor("confluentinc/cp-kafka"))) {
            kafka.withEnv("KAFKA_LOG_FLUSH_INTERVAL_MS", "1000").start();
            run(args, kafka.getBootstrapServers());
        }
    }

    private static void run(String[] args, String address) throws Exception {
        var command = new ArrayList<>(List.of(args));
        command.add(address);
        int code = new ProcessBuilder(command).inheritIO().start().waitFor();
        if (code != 0) throw new IllegalStateException(command + " ended with " + code);
    }
}
