import static java.time.Duration.ofMillis;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.*;
import java.time.Duration;
import java.util.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.errors.LogAndContinueProcessingExceptionHandler;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.StateStore;
import org.apache.kafka.streams.state.*;

/**
 * Runs the inputs of each line of a file through Kafka Streams, and writes the line with the results.
 * The topologies are those of test/streams/reference/reference-topologies.fixture.ts.
 */
public class StreamsResults {
  static final ObjectMapper json = new ObjectMapper();
  static final Duration SIZE = ofMillis(10), GRACE = ofMillis(5), HISTORY = ofMillis(20);
  static final TimeWindows TUMBLING = TimeWindows.ofSizeAndGrace(SIZE, GRACE);
  static final TimeWindows HOPPING = TUMBLING.advanceBy(ofMillis(4));
  static final SlidingWindows SLIDING = SlidingWindows.ofTimeDifferenceAndGrace(SIZE, GRACE);
  static final SessionWindows SESSION = SessionWindows.ofInactivityGapAndGrace(SIZE, GRACE);
  static final JoinWindows NEAR = JoinWindows.ofTimeDifferenceAndGrace(SIZE, GRACE);
  static final ValueJoiner<String, String, String> PAIR = (left, right) -> left + "|" + right;
  static final KeyValueMapper<String, String, String> BY_REFERENCE = (key, value) -> reference(value);

  final StreamsBuilder builder = new StreamsBuilder();
  final Set<String> sources = new HashSet<>();

  public static void main(String[] args) throws Exception {
    Path file = Path.of(args[0]);
    StringBuilder out = new StringBuilder();
    for (String line : Files.readAllLines(file)) {
      ObjectNode recording = (ObjectNode) json.readTree(line);
      recording.set("results", new StreamsResults().run(recording.get("topology").asText(), recording.get("inputs")));
      out.append(recording).append('\n');
    }
    Files.writeString(file, out);
  }

  ArrayNode run(String name, JsonNode inputs) {
    topology(name).to("out");
    ArrayNode results = json.createArrayNode();
    try (var driver = new TopologyTestDriver(builder.build(), settings())) {
      for (int index = 0; index < inputs.size(); index++) {
        JsonNode input = inputs.get(index);
        if (!sources.contains(input.get(0).asText())) continue;
        driver.createInputTopic(input.get(0).asText(), new StringSerializer(), new StringSerializer())
            .pipeInput(input.get(1).textValue(), input.get(2).textValue(), input.get(3).asLong());
        for (String topic : List.of("out", "dead")) {
          if (!driver.producedTopicNames().contains(topic)) continue;
          var output = driver.createOutputTopic(topic, new StringDeserializer(), new StringDeserializer());
          for (var record : output.readRecordsToList()) {
            results.addArray().add(index).add(topic).add(record.key()).add(record.value()).add(record.timestamp());
          }
        }
      }
    }
    return results;
  }

  static Properties settings() {
    Properties settings = new Properties();
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    settings.put("statestore.cache.max.bytes", 0);
    settings.put("dsl.store.suppliers.class", BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class);
    settings.put("processing.exception.handler", LogAndContinueProcessingExceptionHandler.class);
    settings.put("errors.dead.letter.queue.topic.name", "dead");
    // Otherwise final results and unmatched records wait for the wall clock.
    settings.put(StreamsConfig.InternalConfig.EMIT_INTERVAL_MS_KSTREAMS_WINDOWED_AGGREGATION, 0L);
    settings.put(StreamsConfig.InternalConfig.EMIT_INTERVAL_MS_KSTREAMS_OUTER_JOIN_SPURIOUS_RESULTS_FIX, 0L);
    return settings;
  }

  KStream<String, String> topology(String name) {
    EmitStrategy emit = name.endsWith("-close") ? EmitStrategy.onWindowClose() : EmitStrategy.onWindowUpdate();
    return switch (name) {
      case "stateless" -> stream("a")
          .flatMapValues(value -> value == null ? List.<String>of() : List.of(value, value.toUpperCase()))
          .merge(stream("b").selectKey(BY_REFERENCE));
      case "table" -> table("a").toStream();
      case "table-filter" -> table("a").filter((key, value) -> !"k0".equals(reference(value))).toStream();
      case "count" -> grouped().count().toStream().mapValues(count -> count.toString());
      case "rekey" -> stream("a").groupBy(BY_REFERENCE).aggregate(() -> "", StreamsResults::append).toStream();
      case "regroup" -> table("a").groupBy((key, value) -> KeyValue.pair(reference(value), value))
          .aggregate(() -> "", (key, value, all) -> all + "+" + value, (key, value, all) -> all + "-" + value)
          .toStream();
      case "tumbling", "tumbling-close" -> named(appended(grouped().windowedBy(TUMBLING).emitStrategy(emit)));
      case "tumbling-suppress" -> named(appended(grouped().windowedBy(TUMBLING))
          .suppress(Suppressed.untilWindowCloses(Suppressed.BufferConfig.unbounded())));
      case "hopping", "hopping-close" -> named(appended(grouped().windowedBy(HOPPING).emitStrategy(emit)));
      case "sliding", "sliding-close" -> named(appended(grouped().windowedBy(SLIDING).emitStrategy(emit)));
      case "session", "session-close" -> named(grouped().windowedBy(SESSION).emitStrategy(emit)
          .aggregate(() -> "", StreamsResults::append, (key, first, second) -> append(key, second, first), keptLong()));
      case "table-suppress" -> table("a")
          .suppress(Suppressed.untilTimeLimit(SIZE, Suppressed.BufferConfig.unbounded())).toStream();
      case "streams-inner" -> stream("a").join(stream("b"), PAIR, NEAR);
      case "streams-left" -> stream("a").leftJoin(stream("b"), PAIR, NEAR);
      case "streams-outer" -> stream("a").outerJoin(stream("b"), PAIR, NEAR);
      case "streams-outer-after" -> stream("a").outerJoin(stream("b"), PAIR, NEAR.before(Duration.ZERO));
      case "lookup-inner" -> stream("a").join(table("b"), PAIR);
      case "lookup-left" -> stream("a").leftJoin(table("b"), PAIR);
      case "lookup-versioned" -> stream("a").leftJoin(versioned("b"), PAIR);
      case "lookup-versioned-grace" -> stream("a")
          .leftJoin(versioned("b"), PAIR, Joined.<String, String, String>as("j").withGracePeriod(GRACE));
      case "global-inner" -> stream("a").join(global("b"), BY_REFERENCE, PAIR);
      case "global-left" -> stream("a").leftJoin(global("b"), BY_REFERENCE, PAIR);
      case "tables-inner" -> table("a").join(table("b"), PAIR).toStream();
      case "tables-left" -> table("a").leftJoin(table("b"), PAIR).toStream();
      case "tables-outer" -> table("a").outerJoin(table("b"), PAIR).toStream();
      case "tables-versioned" -> versioned("a").join(versioned("b"), PAIR).toStream();
      case "foreign-inner" -> table("a").join(table("b"), StreamsResults::reference, PAIR).toStream();
      case "foreign-left" -> table("a").leftJoin(table("b"), StreamsResults::reference, PAIR).toStream();
      case "dead-letters" -> stream("a").peek((key, value) -> {
        if ("k0".equals(reference(value))) throw new IllegalArgumentException("k0 is refused");
      });
      default -> throw new IllegalArgumentException("add the topology " + name + " to StreamsResults.java");
    };
  }

  KStream<String, String> stream(String topic) {
    sources.add(topic);
    return builder.stream(topic);
  }

  KTable<String, String> table(String topic) {
    sources.add(topic);
    return builder.table(topic, Materialized.as(Stores.inMemoryKeyValueStore(topic)));
  }

  KTable<String, String> versioned(String topic) {
    sources.add(topic);
    return builder.table(topic, Materialized.as(Stores.persistentVersionedKeyValueStore(topic, HISTORY)));
  }

  GlobalKTable<String, String> global(String topic) {
    sources.add(topic);
    return builder.globalTable(topic);
  }

  /** Moldau's streams leave out tombstones by default. */
  KGroupedStream<String, String> grouped() {
    return stream("a").filter((key, value) -> value != null).groupByKey(Grouped.with(Serdes.String(), Serdes.String()));
  }

  static KTable<Windowed<String>, String> appended(TimeWindowedKStream<String, String> windows) {
    return windows.aggregate(() -> "", StreamsResults::append, keptLong());
  }

  /** With the default retention, a jump of the time drops windows before their final results are sent. */
  static <S extends StateStore> Materialized<String, String, S> keptLong() {
    return Materialized.<String, String, S>as("windows").withRetention(Duration.ofDays(1));
  }

  static KStream<String, String> named(KTable<Windowed<String>, String> windows) {
    return windows.toStream((key, value) -> key.key() + "@" + key.window().start() + "/" + key.window().end());
  }

  static String append(String key, String value, String all) {
    return all.isEmpty() ? value : all + "+" + value;
  }

  static String reference(String value) {
    return value == null || !value.contains(">") ? null : value.split(">")[1];
  }
}
