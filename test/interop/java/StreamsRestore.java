import com.fasterxml.jackson.databind.ObjectMapper;
import java.util.Properties;
import java.util.Scanner;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StoreQueryParameters;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.QueryableStoreTypes;

/**
 * The program of bench/streams/restore in Kafka Streams. For each line of its input, it restores into the folder
 * that the line names, closes, and prints the total of the first key.
 */
public class StreamsRestore {
  public static void main(String[] args) throws Exception {
    var job = new ObjectMapper().readTree(args[0]);
    var settings = new Properties();
    settings.put("application.id", job.get("name").asText());
    settings.put("bootstrap.servers", job.get("bootstrap").asText());
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    // Otherwise each round would wait for the session of the round before.
    settings.put("group.instance.id", "bench");
    for (var folders = new Scanner(System.in); folders.hasNextLine(); ) {
      settings.put("state.dir", folders.nextLine());
      System.out.println("restored " + restore(settings));
    }
  }

  private static Object restore(Properties settings) throws InterruptedException {
    var builder = new StreamsBuilder();
    var customers = builder.<String, String>table("customers", Materialized.as("customers"));
    builder.<String, String>stream("orders")
        .leftJoin(customers, (order, customer) -> order)
        .groupByKey()
        .reduce((total, order) -> order, Materialized.as("totals"));
    try (var streams = new KafkaStreams(builder.build(), settings)) {
      streams.start();
      while (streams.state() != KafkaStreams.State.RUNNING) {
        if (streams.state().hasStartedOrFinishedShuttingDown()) throw new IllegalStateException("the program has failed");
        Thread.sleep(50);
      }
      return streams.store(StoreQueryParameters.fromNameAndType("totals", QueryableStoreTypes.keyValueStore())).get("c0");
    }
  }
}
