import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Properties;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.*;

/** The loads of bench/streams in Kafka Streams. Its argument and its output are those of program.mjs there. */
public class StreamsLoads {
  public record Click(String user, String page, String referrer, String country, int ms) {}

  public record User(String name, String plan) {}

  public record Visit(String page, String plan) {}

  public record Page(String title) {}

  public record View(String page, String title) {}

  public record Count(long start, long end, Long value) {}

  private static final ObjectMapper JSON = new ObjectMapper();
  private static long records = 0;

  public static void main(String[] args) throws IOException {
    var job = JSON.readTree(args[0]);
    var name = job.get("name").asText();
    var grace = Duration.ofMillis(job.get("graceMs").asLong());
    var size = Duration.ofMillis(job.get("windowMs").asLong());
    var hop = Duration.ofMillis(job.get("hopMs").asLong());
    var gap = Duration.ofMillis(job.get("gapMs").asLong());
    var reportEvery = job.get("reportEvery").asLong();

    var builder = new StreamsBuilder();
    var clicks = builder.stream(job.get("clicks").asText(), Consumed.with(Serdes.String(), json(Click.class)))
        .filter((key, click) -> {
          if (++records % reportEvery == 0) report();
          return click.page() != null;
        });
    switch (job.get("load").asText()) {
      case "count" -> write(clicks.groupByKey().windowedBy(TimeWindows.ofSizeAndGrace(size, grace)).count(), name);
      case "sessions" ->
          write(clicks.groupByKey().windowedBy(SessionWindows.ofInactivityGapAndGrace(gap, grace)).count(), name);
      case "hopping" ->
          write(clicks.groupByKey().windowedBy(TimeWindows.ofSizeAndGrace(size, grace).advanceBy(hop)).count(), name);
      case "foreign-key" -> clicks
          .toTable(Materialized.with(Serdes.String(), json(Click.class)))
          .join(
              builder.table(job.get("pages").asText(), Consumed.with(Serdes.String(), json(Page.class))),
              (Click click) -> click.page(),
              (click, page) -> new View(click.page(), page.title()))
          .toStream()
          .to(name, Produced.with(Serdes.String(), json(View.class)));
      default -> clicks
          .leftJoin(
              builder.table(job.get("users").asText(), Consumed.with(Serdes.String(), json(User.class))),
              (click, user) -> new Visit(click.page(), user == null ? null : user.plan()))
          .to(name, Produced.with(Serdes.String(), json(Visit.class)));
    }

    var settings = new Properties();
    settings.put("application.id", name);
    settings.put("bootstrap.servers", job.get("bootstrap").asText());
    settings.put("processing.guarantee", "exactly_once_v2");
    settings.put("commit.interval.ms", job.get("commitMs").asText());
    settings.put("state.dir", job.get("folder").asText());
    var streams = new KafkaStreams(builder.build(), settings);
    Runtime.getRuntime().addShutdownHook(new Thread(streams::close));
    streams.start();
  }

  private static void report() {
    var cpu = ProcessHandle.current().info().totalCpuDuration().orElseThrow();
    System.out.println("progress " + records + " " + cpu.toMillis() + " " + System.currentTimeMillis());
  }

  private static void write(KTable<Windowed<String>, Long> counts, String topic) {
    counts.toStream()
        .map((key, count) -> KeyValue.pair(key.key(), new Count(key.window().start(), key.window().end(), count)))
        .to(topic, Produced.with(Serdes.String(), json(Count.class)));
  }

  private static <T> Serde<T> json(Class<T> type) {
    var reader = JSON.readerFor(type);
    var writer = JSON.writerFor(type);
    return Serdes.serdeFrom(
        (topic, value) -> {
          try {
            return value == null ? null : writer.writeValueAsBytes(value);
          } catch (IOException error) {
            throw new UncheckedIOException(error);
          }
        },
        (topic, bytes) -> {
          try {
            return bytes == null ? null : reader.<T>readValue(bytes);
          } catch (IOException error) {
            throw new UncheckedIOException(error);
          }
        });
  }
}
