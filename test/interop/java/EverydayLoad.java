import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * One round of services that send single records at random times, with the default settings of Kafka's clients. A value
 * begins with the time at which it was due, so that a stalled producer hides no delay. Empty values only test the connections.
 */
class EverydayLoad implements AutoCloseable {
    private static final int KEYS = 1000;
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration WAIT_MAX = Duration.ofMinutes(3);

    private final Map<String, String> job;
    private final Map<String, Object> settings;
    private final List<String> topics;
    private final boolean usesTransactions;
    private final int shareMembers;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
    private final List<Future<?>> consumers = new ArrayList<>();
    /** The consumers that have received a record, and the pairs of a group and a partition that have delivered one. */
    private final Set<Object> connected = ConcurrentHashMap.newKeySet();
    private final Queue<Long> latenciesNs = new ConcurrentLinkedQueue<>();
    private final AtomicInteger sent = new AtomicInteger();
    private volatile boolean isClosed;
    private volatile Exception failure;

    EverydayLoad(Map<String, String> job, Map<String, Object> settings) {
        this.job = job;
        this.settings = settings;
        topics = List.of(job.get("topic").split(","));
        usesTransactions = Boolean.parseBoolean(job.get("usesTransactions"));
        shareMembers = number("shareMembers");
    }

    private int number(String name) {
        return Integer.parseInt(job.getOrDefault(name, "0"));
    }

    /** Returns when records of every partition reach every group, so that no round measures a rebalance. */
    void connect() throws Exception {
        for (String topic : topics) {
            for (int i = 0; i < number("consumers"); i++) {
                String group = topic + "-" + i;
                for (int member = 0; member < Math.max(1, shareMembers); member++) consumers.add(threads.submit(() -> consume(topic, group)));
            }
        }
        for (int i = 0; i < number("producers"); i++) {
            Map<String, Object> own = new HashMap<>(settings);
            if (usesTransactions) own.put("transactional.id", topicOf(i) + "-" + i);
            producers.add(new KafkaProducer<>(own, new ByteArraySerializer(), new ByteArraySerializer()));
            if (usesTransactions) producers.get(i).initTransactions();
        }
        int partitions = producers.get(0).partitionsFor(topicOf(0)).size();
        int wanted = consumers.size() + topics.size() * number("consumers") * partitions;
        for (long sinceNs = System.nanoTime(); connected.size() < wanted; pause(sinceNs, "the consumers have not joined")) {
            for (int i = 0; i < producers.size(); i++) {
                for (int partition = 0; partition < partitions; partition++) send(i, partition, null, new byte[0]);
            }
            producers.forEach(KafkaProducer::flush);
        }
    }

    /** Returns the number of records, after every group has received all of them. */
    int run() throws Exception {
        List<Future<?>> running = new ArrayList<>();
        for (int i = 0; i < producers.size(); i++) {
            int producer = i;
            running.add(threads.submit(() -> produce(producer)));
        }
        for (Future<?> one : running) one.get();
        int deliveries = sent.get() * number("consumers");
        for (long sinceNs = System.nanoTime(); latenciesNs.size() < deliveries; ) pause(sinceNs, "records are missing");
        if (latenciesNs.size() > deliveries) throw new IllegalStateException("a group got more records than were sent");
        return sent.get();
    }

    long[] latenciesNs() {
        return latenciesNs.stream().mapToLong(Long::longValue).toArray();
    }

    private void pause(long sinceNs, String problem) throws Exception {
        if (failure != null) throw failure;
        for (Future<?> consumer : consumers) if (consumer.isDone()) consumer.get();
        if (System.nanoTime() - sinceNs > WAIT_MAX.toNanos()) throw new IllegalStateException(problem);
        Thread.sleep(50);
    }

    private String topicOf(int producer) {
        return topics.get(producer % topics.size());
    }

    /** The times are uniformly random within the round, so that each round has the same number of records. */
    private void produce(int producer) {
        Random random = new Random(producer);
        long startNs = System.nanoTime(), durationMs = number("durationMs");
        long count = number("rate") * durationMs / 1000 / producers.size();
        byte[] value = new byte[number("recordBytes")];
        for (long dueNs : random.longs(count, startNs, startNs + durationMs * 1_000_000).sorted().toArray()) {
            for (long waitNs; (waitNs = dueNs - System.nanoTime()) > 0; ) LockSupport.parkNanos(waitNs);
            ByteBuffer.wrap(value).putLong(dueNs);
            send(producer, null, ByteBuffer.allocate(4).putInt(random.nextInt(KEYS)).array(), value);
            sent.incrementAndGet();
        }
    }

    private void send(int index, Integer partition, byte[] key, byte[] value) {
        var producer = producers.get(index);
        if (usesTransactions) producer.beginTransaction();
        producer.send(new ProducerRecord<>(topicOf(index), partition, key, value), (metadata, error) -> {
            if (error != null) failure = error;
        });
        if (usesTransactions) producer.commitTransaction();
    }

    private void consume(String topic, String group) {
        Map<String, Object> own = new HashMap<>(settings);
        own.put("group.id", group);
        if (usesTransactions) own.put("isolation.level", "read_committed");
        var bytes = new ByteArrayDeserializer();
        if (shareMembers > 0) {
            try (var consumer = new KafkaShareConsumer<>(own, bytes, bytes)) {
                consumer.subscribe(List.of(topic));
                receive(group, consumer::poll);
            }
        } else {
            try (var consumer = new KafkaConsumer<>(own, bytes, bytes)) {
                consumer.subscribe(List.of(topic));
                receive(group, consumer::poll);
            }
        }
    }

    private void receive(String group, Function<Duration, ConsumerRecords<byte[], byte[]>> poll) {
        while (!isClosed) {
            for (var record : poll.apply(POLL)) {
                if (record.value().length > 0) latenciesNs.add(System.nanoTime() - ByteBuffer.wrap(record.value()).getLong());
                else connected.addAll(List.of(Thread.currentThread(), Map.entry(group, record.partition())));
            }
        }
    }

    @Override
    public void close() throws Exception {
        isClosed = true;
        producers.forEach(KafkaProducer::close);
        for (Future<?> consumer : consumers) consumer.get();
        threads.shutdown();
    }
}
