import java.security.MessageDigest;
import java.time.Duration;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Properties;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Reads partition 0 of some topics from the start, and prints the offset, the key and the SHA-256 of each record.
 *
 * <p>Arguments: BOOTSTRAP TOPIC,TOPIC… FETCH_WAIT_MS RECEIVE_BUFFER_BYTES
 */
public final class DigestReader {
  public static void main(String[] args) throws Exception {
    Properties settings = new Properties();
    settings.put("bootstrap.servers", args[0]);
    settings.put("auto.offset.reset", "earliest");
    settings.put("isolation.level", "read_committed");
    settings.put("check.crcs", "true");
    settings.put("max.partition.fetch.bytes", "4000000");
    settings.put("request.timeout.ms", "290000");
    settings.put("fetch.max.wait.ms", args[2]);
    settings.put("receive.buffer.bytes", args[3]);
    MessageDigest sha256 = MessageDigest.getInstance("SHA-256");
    try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(Arrays.stream(args[1].split(",")).map(topic -> new TopicPartition(topic, 0)).toList());
      while (true) {
        for (ConsumerRecord<String, byte[]> record : consumer.poll(Duration.ofSeconds(1))) {
          String digest = HexFormat.of().formatHex(sha256.digest(record.value()));
          System.out.println("record\t" + record.topic() + "\t" + record.offset() + "\t" + record.key() + "\t" + digest);
        }
      }
    }
  }
}
