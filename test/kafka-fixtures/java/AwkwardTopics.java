import java.nio.charset.StandardCharsets;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;

/** Creates all awkward topics, and writes those of Java's client. Arguments: BOOTSTRAP FIRST_TIMESTAMP. */
public class AwkwardTopics {
  static final long MINUTE_MS = 60_000;
  static final Map<String, Integer> PARTITIONS = new TreeMap<>();
  static String bootstrap;
  static long firstMs;
  static int serial = 0;

  static {
    for (String name : "outbox tiered int-keys double-keys words amounts".split(" ")) PARTITIONS.put(name, 1);
    for (String name : "pending compacted trimmed clocks letters long-keys avro".split(" ")) PARTITIONS.put(name, 2);
    for (String name : "uneven offline".split(" ")) PARTITIONS.put(name, 3);
  }

  public static void main(String[] args) throws Exception {
    bootstrap = args[0];
    firstMs = Long.parseLong(args[1]);
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
        var plain = producer(new StringSerializer(), null);
        var inTransactions = producer(new StringSerializer(), "writer")) {
      admin.createTopics(PARTITIONS.keySet().stream().map(AwkwardTopics::newTopic).toList()).all().get();
      outbox(inTransactions);
      uneven(inTransactions);
      compacted(plain);
      withoutTransactions(plain);
      admin.deleteRecords(Map.of(
          new TopicPartition("trimmed", 0), RecordsToDelete.beforeOffset(7),
          new TopicPartition("trimmed", 1), RecordsToDelete.beforeOffset(20))).all().get();
      keys("long-keys", new LongSerializer(), List.of(17L, 18L, -17L, 9007199254740993L, 9007199254740992L, 17L, 0L));
      keys("int-keys", new IntegerSerializer(), List.of(17, 18, -17, 17, 0));
      keys("double-keys", new DoubleSerializer(), List.of(17.5, 18.0, 0.1, 17.5));
      pendingAndLetters(plain, inTransactions);
    }
    // Closing the last producer would end its open transaction.
    Runtime.getRuntime().halt(0);
  }

  static NewTopic newTopic(String name) {
    var config = new HashMap<>(Map.of("retention.ms", "-1", "message.timestamp.after.max.ms", "86400000"));
    if (name.equals("compacted"))
      config.putAll(Map.of("cleanup.policy", "compact", "delete.retention.ms", "0", "segment.ms", "3600000",
          "min.cleanable.dirty.ratio", "0"));
    return new NewTopic(name, PARTITIONS.get(name), (short) 1).configs(config);
  }

  static <K> Producer<K, String> producer(Serializer<K> keys, String transactionalId) {
    var config = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "linger.ms", 1000));
    if (transactionalId != null)
      config.putAll(Map.of("transactional.id", transactionalId, "transaction.timeout.ms", 900_000));
    var producer = new KafkaProducer<>(config, keys, new StringSerializer());
    if (transactionalId != null) producer.initTransactions();
    return producer;
  }

  static String value() {
    serial++;
    return "{\"n\":%d,\"region\":\"%s\",\"total\":%d.25}".formatted(serial, serial % 3 == 0 ? "south" : "north", serial % 7);
  }

  static <K> ProducerRecord<K, String> record(String topic, int partition, double minute, K key, String value) {
    return new ProducerRecord<>(topic, partition, firstMs + Math.round(minute * MINUTE_MS), key, value);
  }

  /** Two of three orders have the same key and trace id, so that a search for them meets each awkward place. */
  static ProducerRecord<String, String> order(String topic, int partition, double minute) {
    boolean isFollowed = serial % 3 != 1;
    var record = record(topic, partition, minute, isFollowed ? "order-7" : "order-70", value());
    String trace = (isFollowed ? "7" : "8").repeat(32);
    record.headers().add("traceparent", bytes("00-" + trace + "-00f067aa0ba902b7-01"));
    return record;
  }

  static byte[] bytes(Object text) {
    return text.toString().getBytes(StandardCharsets.UTF_8);
  }

  static void transaction(Producer<String, String> producer, boolean commits, List<ProducerRecord<String, String>> records) {
    producer.beginTransaction();
    records.forEach(producer::send);
    producer.flush();
    if (commits) producer.commitTransaction();
    else producer.abortTransaction();
  }

  static void outbox(Producer<String, String> producer) {
    for (int n = 0; n < 25; n++) transaction(producer, n % 6 != 0, List.of(order("outbox", 0, n)));
  }

  static void uneven(Producer<String, String> producer) {
    for (int round = 0; round < 4; round++) {
      var records = new ArrayList<ProducerRecord<String, String>>();
      for (int n = 0; n < 140; n++) records.add(order("uneven", 0, round * 7 + n / 20.0));
      records.add(order("uneven", 1, round * 7 + 0.12));
      transaction(producer, true, records);
    }
  }

  /** The keys of every third record and of the last records get tombstones. Partition 1 loses all records. */
  static void compacted(Producer<String, String> producer) {
    for (int partition = 0; partition < 2; partition++) {
      for (int n = 0; n < 30; n++) {
        producer.send(record("compacted", partition, n, "order-" + n, value()));
        if (n % 5 == 4) producer.flush();
      }
      for (int n = 0; n < 30; n++)
        if (partition == 1 || n % 3 == 0 || n > 25) producer.send(record("compacted", partition, 30, "order-" + n, null));
      producer.flush();
      // Its timestamp starts a new segment, so that the cleaner takes the first one.
      producer.send(record("compacted", partition, 120, "roll", "roll"));
      producer.flush();
    }
  }

  static void withoutTransactions(Producer<String, String> producer) {
    for (int n = 0; n < 30; n++) {
      producer.send(order("tiered", 0, n));
      producer.send(order("offline", n % 3, n));
      producer.send(order("clocks", 0, n == 3 ? n + 50 : n == 26 ? n - 20.3 : n));
      if (n % 2 == 0) producer.send(order("clocks", 1, n + 0.1));
      if (n < 20) for (int partition = 0; partition < 2; partition++) producer.send(order("trimmed", partition, n + partition / 10.0));
      if (n % 5 == 4) producer.flush();
    }
  }

  static <K> void keys(String topic, Serializer<K> serializer, List<K> keys) {
    try (var producer = producer(serializer, null)) {
      for (int n = 0; n < keys.size(); n++) producer.send(record(topic, n % PARTITIONS.get(topic), n, keys.get(n), value()));
    }
  }

  /** A dead letter of the group billing, for the record of outbox-0 at this offset. */
  static ProducerRecord<String, String> letter(int partition, int offset) {
    var record = record("letters", partition, offset, "order-" + offset, value());
    Object[][] facts = {{"topic", "outbox"}, {"partition", 0}, {"offset", offset}, {"timestamp", firstMs}, {"group", "billing"},
        {"error.name", offset % 3 == 0 ? "Expired" : "Declined"}, {"error", "it has failed"}};
    for (Object[] fact : facts) record.headers().add("moldau.deadletter." + fact[0], bytes(fact[1]));
    return record;
  }

  /** Partition 1 of both topics has an open transaction, and records without a transaction behind it. */
  static void pendingAndLetters(Producer<String, String> plain, Producer<String, String> inTransactions) {
    for (int n = 0; n < 14; n++)
      transaction(inTransactions, n % 5 != 3, List.of(order("pending", n % 2, n), letter(n % 2, n)));
    var open = producer(new StringSerializer(), "open");
    open.beginTransaction();
    for (int n = 14; n < 16; n++) List.of(order("pending", 1, n), letter(1, n)).forEach(open::send);
    open.flush();
    for (int n = 16; n < 20; n++) List.of(order("pending", 1, n), letter(1, n)).forEach(plain::send);
    plain.flush();
  }
}
