import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.file.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.serialization.*;

/** Fills the sample data directory. The arguments are "clean" or "killed", the broker's address, and its directory. */
public class DirectoryWorkload {
  /** The first producer writes records of 2023, so that loading the log drops its state. */
  static final long OLD_TIME_MS = 1_700_000_000_000L;
  static final Duration WAIT_MAX = Duration.ofMinutes(2);
  static final TopicPartition SMALL = new TopicPartition("plain", 0), LARGE = new TopicPartition("plain", 1),
      COMPACTED = new TopicPartition("compacted", 0), TRANSACTIONAL = new TopicPartition("txn.topic", 0);

  static final List<Future<RecordMetadata>> sent = new ArrayList<>();
  static String bootstrap;
  static Path directory;

  public static void main(String[] args) throws Exception {
    bootstrap = args[1];
    directory = Path.of(args[2]);
    if (args[0].equals("clean")) beforeCleanStop();
    else beforeKill();
    for (var result : sent) result.get();
  }

  static void beforeCleanStop() throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      createTopics(admin);
      writePlain();
      writeCompacted();
      try (var producer = producer(Map.of("enable.idempotence", false))) {
        for (int i = 0; i < 5; i++) send(producer, new TopicPartition("append-time", 0), null, null, "na-" + i);
      }
      writeTransactions();
      commitAsMember("classic");
      commitAsMember("consumer");
      changeMetadata(admin);
    }
    Path metadata = directory.resolve("__cluster_metadata-0");
    long snapshots = countFiles(metadata, ".checkpoint");
    waitUntil("a snapshot has all the metadata", () -> countFiles(metadata, ".checkpoint") > snapshots);
    waitForCleaner(127);
    waitUntil("the deleted files are gone", () -> countFiles(directory, "-delete") == 0
        && countFiles(directory.resolve(COMPACTED.toString()), ".deleted") == 0);
  }

  static void beforeKill() throws Exception {
    try (var producer = producer(Map.of("compression.type", "zstd"))) {
      sendBatch(producer, SMALL, "second", "after-restart-", 20);
      sendBatch(producer, COMPACTED, "key-", "second-", 8);
    }
    // This producer is never closed, because that would abort its transaction.
    var open = producer(Map.of("transactional.id", "tx-open"));
    open.initTransactions();
    open.beginTransaction();
    sendBatch(open, TRANSACTIONAL, "o", "open-", 3);
    waitForCleaner(159);
  }

  static void createTopics(Admin admin) throws Exception {
    admin.createTopics(List.of(
        new NewTopic("plain", 2, (short) 1).configs(
            Map.of("index.interval.bytes", "256", "retention.ms", "-1", "segment.bytes", "1048576")),
        new NewTopic("compacted", 1, (short) 1).configs(Map.of(
            "cleanup.policy", "compact", "compression.type", "producer", "delete.retention.ms", "86400000",
            "index.interval.bytes", "512", "min.cleanable.dirty.ratio", "0.01", "segment.ms", "1000")),
        new NewTopic("append-time", 1, (short) 1).configs(
            Map.of("compression.type", "zstd", "message.timestamp.type", "LogAppendTime")),
        new NewTopic("txn.topic", 1, (short) 1).configs(Map.of("retention.ms", "-1")),
        new NewTopic("gone", 1, (short) 1))).all().get();
  }

  /** One partition gets small batches. The other gets three segments, with timestamps out of order. */
  static void writePlain() {
    try (var producer = producer(Map.of())) {
      for (int i = 0; i < 40; i++) {
        send(producer, SMALL, OLD_TIME_MS + 1000 * i, "k" + i, "v" + i);
        if (i % 7 == 0) producer.flush();
      }
      for (int i = 0; i < 60; i++) {
        long timeMs = OLD_TIME_MS + 100_000 + (i % 2 == 0 ? 10 : -10) * i;
        send(producer, LARGE, timeMs, "big" + i, i + ":" + "x".repeat(40_000));
        producer.flush();
      }
    }
  }

  /** Each codec overwrites the keys of the one before. Its records are later than segment.ms, so a segment rolls. */
  static void writeCompacted() {
    List<String> codecs = List.of("none", "gzip", "snappy", "lz4", "zstd");
    long timeMs = System.currentTimeMillis() - 60_000;
    for (int round = 0; round < codecs.size(); round++, timeMs += 2000) {
      String codec = codecs.get(round);
      try (var producer = producer(Map.of("compression.type", codec))) {
        for (int i = 0; i < 30; i++) {
          send(producer, COMPACTED, timeMs + i, "key-" + i % 10, codec + "-" + i + "-" + "z".repeat(40));
        }
        send(producer, COMPACTED, timeMs + 30, "key-" + codec, "only-" + codec);
        producer.flush();
        if (round > 0) send(producer, COMPACTED, timeMs + 31, "key-" + (round - 1), null);
      }
    }
  }

  static void writeTransactions() {
    try (var producer = producer(Map.of("transactional.id", "tx-commit", "compression.type", "lz4"));
        var consumer = consumer("g.txn", "classic")) {
      producer.initTransactions();
      producer.beginTransaction();
      sendBatch(producer, TRANSACTIONAL, "c", "committed-", 5);
      var offsets = Map.of(LARGE, new OffsetAndMetadata(17, Optional.of(0), "in-txn"));
      producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
      producer.commitTransaction();
      producer.beginTransaction();
      sendBatch(producer, TRANSACTIONAL, "a", "aborted-", 4);
      producer.abortTransaction();
      producer.beginTransaction();
      sendBatch(producer, TRANSACTIONAL, "d", "committed2-", 3);
      producer.commitTransaction();
    }
  }

  static void commitAsMember(String protocol) throws Exception {
    try (var consumer = consumer("g." + protocol, protocol)) {
      consumer.subscribe(List.of("plain"));
      waitUntil("the consumer has records", () -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
      consumer.commitSync(Map.of(
          SMALL, new OffsetAndMetadata(12, Optional.of(0), "meta-" + protocol), LARGE, new OffsetAndMetadata(60)));
    }
  }

  static void changeMetadata(Admin admin) throws Exception {
    admin.deleteRecords(Map.of(SMALL, RecordsToDelete.beforeOffset(5))).all().get();
    admin.deleteTopics(List.of("gone")).all().get();
    admin.incrementalAlterConfigs(Map.of(
        new ConfigResource(ConfigResource.Type.TOPIC, "plain"), set("max.message.bytes", "2000000"),
        new ConfigResource(ConfigResource.Type.BROKER, ""), set("log.cleaner.threads", "1"))).all().get();
    admin.alterClientQuotas(List.of(new ClientQuotaAlteration(new ClientQuotaEntity(Map.of("user", "alice")),
        List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 123456.0))))).all().get();
    admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(
        "alice", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), "alice-secret"))).all().get();
    admin.createPartitions(Map.of("txn.topic", NewPartitions.increaseTo(2))).all().get();
    waitUntil("the broker has applied these changes", () -> Files.exists(directory.resolve("txn.topic-1")));
  }

  static Collection<AlterConfigOp> set(String name, String value) {
    return List.of(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET));
  }

  /** The producer lingers so long that only a flush ends a batch. */
  static Producer<String, String> producer(Map<String, Object> more) {
    Map<String, Object> settings = new HashMap<>(more);
    settings.putAll(Map.of("bootstrap.servers", bootstrap, "linger.ms", 60_000, "transaction.timeout.ms", 600_000));
    return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
  }

  static Consumer<String, String> consumer(String group, String protocol) {
    Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "group.id", group,
        "group.protocol", protocol, "enable.auto.commit", false, "auto.offset.reset", "earliest");
    return new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
  }

  static void sendBatch(Producer<String, String> producer, TopicPartition to, String key, String value, int count) {
    for (int i = 0; i < count; i++) send(producer, to, null, key + i, value + i);
    producer.flush();
  }

  static void send(Producer<String, String> producer, TopicPartition to, Long timeMs, String key, String value) {
    var record = new ProducerRecord<>(to.topic(), to.partition(), timeMs, key, value);
    record.headers().add("h1", ("x-" + key).getBytes(UTF_8));
    if (sent.size() % 3 == 1) record.headers().add("nul", null);
    sent.add(producer.send(record));
  }

  static long countFiles(Path folder, String suffix) {
    return Arrays.stream(folder.toFile().list()).filter(name -> name.endsWith(suffix)).count();
  }

  static void waitForCleaner(long activeSegmentOffset) throws Exception {
    Path checkpoint = directory.resolve("cleaner-offset-checkpoint");
    waitUntil("the cleaner has reached offset " + activeSegmentOffset,
        () -> Files.readAllLines(checkpoint).contains("compacted 0 " + activeSegmentOffset));
  }

  static void waitUntil(String what, Callable<Boolean> condition) throws Exception {
    Instant deadline = Instant.now().plus(WAIT_MAX);
    while (!condition.call()) {
      if (Instant.now().isAfter(deadline)) throw new TimeoutException("timed out waiting until " + what);
      Thread.sleep(100);
    }
  }
}
