import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * One instance of a service with Kafka's consumer: {@code PROTOCOL BOOTSTRAP GROUP TOPIC}. {@code ../service.ts} describes the lines that it
 * prints.
 */
public class ServiceInstance {
    public static void main(String[] args) {
        Map<String, Object> settings = Map.of("group.protocol", args[0], "bootstrap.servers", args[1], "group.id", args[2], "auto.offset.reset", "earliest");
        CompletableFuture<Void> closed = new CompletableFuture<>();
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            Runtime.getRuntime().addShutdownHook(new Thread(() -> {
                consumer.wakeup();
                closed.join();
            }));
            System.out.println("started");
            consumer.subscribe(List.of(args[3]));
            for (;;) consumer.poll(Duration.ofSeconds(1)).forEach(record -> System.out.println("record " + record.value()));
        } catch (WakeupException stopped) {
            // Closing the consumer has committed its offsets and left the group.
        } finally {
            closed.complete(null);
        }
    }
}
