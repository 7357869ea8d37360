import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.ToLongFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * The loads of the benchmark, with Kafka's producer and consumer. One process serves all rounds, so that the load is as
 * warm as the brokers. A line of input is a job: NAME=VALUE, separated by tabs. Names that begin with "client." are
 * settings of the clients. After each of the lines "start", "backlog" and "end" the program waits for a line of input.
 * The last line of a job is "result COUNT SECONDS P50 P99 CATCH_UP", with latencies in milliseconds.
 */
public class LoadGenerator {
    /** More than fit into a batch, so that compression finds no whole record twice. */
    private static final int VALUES = 4096;
    private static final int TRANSACTION_RECORDS = 100;
    /** Among the records that `consume` reads, only those of aborted transactions have a key. */
    private static final byte[] ABORTED_KEY = {0};
    private static final Duration POLL = Duration.ofMillis(10);
    private static final ExecutorService THREADS = Executors.newCachedThreadPool();
    private static final BufferedReader INPUT = new BufferedReader(new InputStreamReader(System.in));

    private final Map<String, String> job = new HashMap<>();
    private final Map<String, Object> settings = new HashMap<>();
    private final String topic;
    private final byte[][] values;
    private long[] latencies = new long[0];
    private long startNs;
    private volatile long expected = Long.MAX_VALUE;
    private volatile Exception failure;

    public static void main(String[] args) {
        try {
            for (String line; (line = INPUT.readLine()) != null; ) System.out.println(new LoadGenerator(line).run());
            System.exit(0);
        } catch (Throwable error) {
            error.printStackTrace();
            System.exit(1);
        }
    }

    private LoadGenerator(String line) {
        for (String field : line.split("\t")) {
            String[] pair = field.split("=", 2);
            if (pair[0].startsWith("client.")) settings.put(pair[0].substring("client.".length()), pair[1]);
            else job.put(pair[0], pair[1]);
        }
        topic = job.get("topic");
        values = job.get("mode").equals("everyday") ? null : jsonValues((int) number("recordBytes", 0));
    }

    private long number(String name, long otherwise) {
        return job.containsKey(name) ? Long.parseLong(job.get(name)) : otherwise;
    }

    /** Lines of orders as JSON text, cut to the size. */
    private static byte[][] jsonValues(int bytes) {
        Random random = new Random(1);
        byte[][] values = new byte[VALUES][];
        for (int i = 0; i < VALUES; i++) {
            StringBuilder text = new StringBuilder();
            while (text.length() < bytes) {
                text.append("{\"article\":\"").append(Integer.toHexString(random.nextInt()))
                    .append("\",\"quantity\":").append(random.nextInt(10))
                    .append(",\"cents\":").append(random.nextInt(100_000)).append(",\"currency\":\"EUR\"},");
            }
            values[i] = text.substring(0, bytes).getBytes(StandardCharsets.US_ASCII);
        }
        return values;
    }

    /** Returns the line with the result, after the clients are closed. */
    private String run() throws Exception {
        return switch (job.get("mode")) {
            case "produce" -> produceForConsumers();
            case "consume" -> {
                try (var consumer = connectedConsumer("earliest", null)) {
                    expected = number("records", 0);
                    start();
                    yield end(consume(consumer));
                }
            }
            case "transactions" -> commitTransactions();
            case "aborts" -> abortEveryOtherTransaction();
            case "sustained" -> new Sustained().run();
            case "everyday" -> {
                try (var load = new EverydayLoad(job, settings)) {
                    load.connect();
                    start();
                    int count = load.run();
                    latencies = load.latenciesNs();
                    yield end(count);
                }
            }
            default -> throw new IllegalArgumentException("there is no mode " + job.get("mode"));
        };
    }

    private static synchronized void announce(String event) throws Exception {
        System.out.println(event);
        INPUT.readLine();
    }

    private void start() throws Exception {
        announce("start");
        startNs = System.nanoTime();
    }

    private String end(long count) throws Exception {
        double seconds = (System.nanoTime() - startNs) / 1e9;
        announce("end");
        Arrays.sort(latencies);
        return "result " + count + " " + seconds + " " + latencyMs(0.5) + " " + latencyMs(0.99);
    }

    private double latencyMs(double quantile) {
        return latencies.length == 0 ? Double.NaN : latencies[(int) (latencies.length * quantile)] / 1e6;
    }

    /** The time ends when each consumer has all records. */
    private String produceForConsumers() throws Exception {
        List<KafkaConsumer<byte[], byte[]>> consumers = new ArrayList<>();
        try (var producer = connectedProducer()) {
            boolean usesGroups = Boolean.parseBoolean(job.get("usesGroups"));
            for (int i = 0; i < number("consumers", 0); i++) consumers.add(connectedConsumer("latest", usesGroups ? topic + "-" + i : null));
            if (job.containsKey("rate")) latencies = new long[(int) number("records", 0)];
            List<Future<Long>> counts = consumers.stream().map(consumer -> THREADS.submit(() -> consume(consumer))).toList();
            start();
            expected = produce(producer);
            for (Future<Long> count : counts) check(count.get() == expected, "a consumer got more records than were sent");
            return end(expected);
        } finally {
            // A consumer waits for its last fetch when it closes, so all of them close at once.
            THREADS.invokeAll(consumers.stream().map(consumer -> Executors.callable((Runnable) consumer::close)).toList());
        }
    }

    private static void check(boolean holds, String problem) {
        if (!holds) throw new IllegalStateException(problem);
    }

    private KafkaProducer<byte[], byte[]> newProducer() {
        return new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    /** Has written to every partition, so that no round measures how a client connects. */
    private KafkaProducer<byte[], byte[]> connectedProducer() throws Exception {
        var producer = newProducer();
        for (var partition : producer.partitionsFor(topic)) {
            producer.send(new ProducerRecord<>(topic, partition.partition(), null, values[0])).get();
        }
        return producer;
    }

    /** The consumer has all partitions. Without a group, it assigns them to itself. */
    private KafkaConsumer<byte[], byte[]> connectedConsumer(String from, String group) throws Exception {
        Map<String, Object> own = new HashMap<>(settings);
        own.put("auto.offset.reset", from);
        // As in Kafka's ConsumerPerformance.
        own.put("receive.buffer.bytes", 2 * 1024 * 1024);
        own.put("check.crcs", job.get("mode").equals("sustained"));
        if (group != null) own.putAll(Map.of("group.id", group, "auto.commit.interval.ms", 500));
        var consumer = new KafkaConsumer<>(own, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        if (group == null) {
            consumer.assign(consumer.partitionsFor(topic).stream().map(p -> new TopicPartition(topic, p.partition())).toList());
        } else {
            consumer.subscribe(List.of(topic));
            while (consumer.assignment().isEmpty()) consumer.poll(POLL);
        }
        for (TopicPartition partition : consumer.assignment()) consumer.position(partition);
        return consumer;
    }

    /** At a fixed rate a record carries the time at which it was due, so that a producer that falls behind hides no delay. */
    private long produce(KafkaProducer<byte[], byte[]> producer) throws Exception {
        long records = number("records", Long.MAX_VALUE), rate = number("rate", 0);
        long endNs = startNs + number("durationMs", Integer.MAX_VALUE) * 1_000_000;
        Callback check = (metadata, error) -> {
            if (error != null) failure = error;
        };
        long sent = 0;
        for (; sent < records && (sent % 256 != 0 || System.nanoTime() < endNs); sent++) {
            byte[] value = values[(int) (sent % VALUES)];
            if (rate > 0) {
                long dueNs = startNs + sent * 1_000_000_000 / rate;
                waitUntil(dueNs);
                ByteBuffer.wrap(value).putLong(dueNs);
            }
            producer.send(new ProducerRecord<>(topic, value), check);
        }
        producer.flush();
        if (failure != null) throw failure;
        return sent;
    }

    private static void waitUntil(long dueNs) {
        for (long waitNs; (waitNs = dueNs - System.nanoTime()) > 0; ) LockSupport.parkNanos(waitNs);
    }

    private long consume(KafkaConsumer<byte[], byte[]> consumer) {
        long count = 0;
        while (count < expected) {
            var records = consumer.poll(POLL);
            long nowNs = System.nanoTime();
            for (ConsumerRecord<byte[], byte[]> record : records) {
                check(record.key() == null, "a consumer got an aborted record");
                if (count < latencies.length) latencies[(int) count] = nowNs - ByteBuffer.wrap(record.value()).getLong();
                count++;
            }
        }
        return count;
    }

    private String commitTransactions() throws Exception {
        long durationNs = number("durationMs", 0) * 1_000_000;
        return withTransactionalProducers(producer -> {
            long committed = 0;
            for (; System.nanoTime() - startNs < durationNs; committed++) {
                producer.beginTransaction();
                for (int n = 0; n < TRANSACTION_RECORDS; n++) producer.send(new ProducerRecord<>(topic, values[n]));
                producer.commitTransaction();
            }
            return committed;
        });
    }

    /** Each producer commits its last transaction, so a consumer that has all committed records has passed all aborted ones. */
    private String abortEveryOtherTransaction() throws Exception {
        long size = number("transactionRecords", 1), pairs = number("records", 0) / number("producers", 1) / size / 2;
        return withTransactionalProducers(producer -> {
            for (int i = 0; i < 2 * pairs; i++) {
                boolean aborts = i % 2 == 0;
                producer.beginTransaction();
                for (int n = 0; n < size; n++) producer.send(new ProducerRecord<>(topic, aborts ? ABORTED_KEY : null, values[n]));
                // An abort would drop the records that are not sent yet.
                producer.flush();
                if (aborts) producer.abortTransaction();
                else producer.commitTransaction();
            }
            return pairs * size;
        });
    }

    /** Runs a load with each producer at once. The result has the sum of their counts. */
    private String withTransactionalProducers(ToLongFunction<KafkaProducer<byte[], byte[]>> work) throws Exception {
        List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
        List<Callable<Long>> loads = new ArrayList<>();
        for (int i = 0; i < number("producers", 1); i++) {
            settings.put("transactional.id", topic + "-" + i);
            var producer = newProducer();
            producer.initTransactions();
            producers.add(producer);
            loads.add(() -> work.applyAsLong(producer));
        }
        start();
        long committed = 0;
        for (Future<Long> load : THREADS.invokeAll(loads)) committed += load.get();
        String result = end(committed);
        for (var producer : producers) producer.close();
        return result;
    }

    /**
     * Many producers write records with keys, and a consumer that starts late checks each of them. A value begins with its
     * position among the records of its key, and the rest follows from key and position. The first tenth of the records
     * warms the broker and does not count. At a fixed rate, a latency counts from the time at which the producer's turn was due.
     */
    private class Sustained {
        private static final int KEYS_PER_PRODUCER = 1000;
        /** The producers take turns, and each sends about one full batch for each partition. */
        private static final int RECORDS_PER_TURN = 360;
        private static final int STEPS_PER_MS = 10;

        private final long records = number("records", 0);
        private final long rate = number("rate", 0);
        private final int producerCount = (int) number("producers", 1);
        /** The number of acknowledgements by their latency, up to five minutes. */
        private final AtomicIntegerArray histogram = new AtomicIntegerArray(300_000 * STEPS_PER_MS);
        private volatile long sent;
        private volatile long consumed;
        private Future<Double> catchUp;
        private long turnDueNs;

        String run() throws Exception {
            List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
            while (producers.size() < producerCount) producers.add(newProducer());
            int[] positions = new int[producerCount * KEYS_PER_PRODUCER];
            turnDueNs = System.nanoTime();
            send(producers, positions, records / 10, false);
            start();
            turnDueNs = startNs;
            send(producers, positions, records / 3, true);
            catchUp = THREADS.submit(this::verify);
            for (int tenths = 4; tenths <= 10; tenths++) {
                send(producers, positions, records * tenths / 10, true);
                System.out.printf("%d %% are sent after %.0f s%n", tenths * 10, (System.nanoTime() - startNs) / 1e9);
            }
            for (var producer : producers) producer.flush();
            if (failure != null) throw failure;
            double seconds = (System.nanoTime() - startNs) / 1e9;
            for (var producer : producers) producer.close();
            long counted = records - records / 10;
            return "result " + counted + " " + seconds + " " + quantileMs(counted, 0.5) + " " + quantileMs(counted, 0.99) + " " + catchUp.get();
        }

        private void send(List<KafkaProducer<byte[], byte[]>> producers, int[] positions, long end, boolean counts) throws Exception {
            byte[] value = new byte[values[0].length];
            for (long n = sent; n < end; sent = ++n) {
                if (catchUp != null && n % RECORDS_PER_TURN == 0) waitForConsumer();
                if (rate > 0 && n % RECORDS_PER_TURN == 0) {
                    turnDueNs += RECORDS_PER_TURN * 1_000_000_000L / rate;
                    waitUntil(turnDueNs);
                }
                long turn = n / RECORDS_PER_TURN;
                int producer = (int) (turn % producerCount);
                long ownCount = turn / producerCount * RECORDS_PER_TURN + n % RECORDS_PER_TURN;
                int key = producer * KEYS_PER_PRODUCER + (int) (ownCount % KEYS_PER_PRODUCER);
                fill(value, key, positions[key]++);
                long sentNs = rate > 0 ? turnDueNs : System.nanoTime();
                producers.get(producer).send(new ProducerRecord<>(topic, ByteBuffer.allocate(4).putInt(key).array(), value), (metadata, error) -> {
                    if (error != null) failure = error;
                    long step = (System.nanoTime() - sentNs) * STEPS_PER_MS / 1_000_000;
                    if (counts) histogram.incrementAndGet((int) Math.min(step, histogram.length() - 1));
                });
            }
        }

        /** Retention keeps three quarters of the records, and must not overtake a slow consumer. */
        private void waitForConsumer() throws Exception {
            while (sent - consumed > records / 2 && !catchUp.isDone()) Thread.sleep(1);
            // The consumer ends early only if it has failed.
            if (catchUp.isDone()) catchUp.get();
        }

        private void fill(byte[] value, int key, int position) {
            System.arraycopy(values[(key + position) % VALUES], 0, value, 0, value.length);
            ByteBuffer.wrap(value).putInt(position);
        }

        /** Returns the records per second that the consumer read until it had caught up. */
        private double verify() throws Exception {
            announce("backlog");
            int[] positions = new int[producerCount * KEYS_PER_PRODUCER];
            byte[] wanted = new byte[values[0].length];
            double perSecond = Double.NaN;
            try (var consumer = connectedConsumer("earliest", null)) {
                long beginNs = System.nanoTime();
                for (long count = 0; count < records; ) {
                    for (ConsumerRecord<byte[], byte[]> record : consumer.poll(POLL)) {
                        int key = ByteBuffer.wrap(record.key()).getInt();
                        fill(wanted, key, positions[key]++);
                        if (!Arrays.equals(wanted, record.value())) {
                            throw new IllegalStateException("wrong record at offset " + record.offset() + " of partition " + record.partition());
                        }
                        count++;
                    }
                    consumed = count;
                    // The consumer has caught up when it lacks less than a hundredth of the records.
                    if (Double.isNaN(perSecond) && sent - count < records / 100) perSecond = count / ((System.nanoTime() - beginNs) / 1e9);
                }
                long stored = consumer.endOffsets(consumer.assignment()).values().stream().mapToLong(Long::longValue).sum();
                check(stored == records, "the topic has " + stored + " records instead of " + records);
                // The broker applies retention every five seconds.
                for (int tries = 0; consumer.beginningOffsets(consumer.assignment()).containsValue(0L); tries++) {
                    check(tries < 100, "retention has deleted nothing from a partition");
                    Thread.sleep(200);
                }
            }
            return perSecond;
        }

        private double quantileMs(long count, double quantile) {
            int step = 0;
            for (long seen = histogram.get(0); seen < count * quantile; ) seen += histogram.get(++step);
            return (step + 1.0) / STEPS_PER_MS;
        }
    }
}
