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
import java.util.concurrent.locks.LockSupport;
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
 * settings of the clients. The answer is a line "result COUNT SECONDS P50 P99", with latencies in milliseconds.
 */
public class LoadGenerator {
    /** More than fit into a batch, so that compression finds no whole record twice. */
    private static final int VALUES = 4096;
    private static final int TRANSACTION_RECORDS = 100;
    private static final Duration POLL = Duration.ofMillis(10);
    private static final ExecutorService THREADS = Executors.newCachedThreadPool();

    private final Map<String, String> job = new HashMap<>();
    private final Map<String, Object> settings = new HashMap<>();
    private final String topic;
    private final byte[][] values;
    private long[] latencies = new long[0];
    private long startNs;
    private volatile long expected = Long.MAX_VALUE;
    private volatile Exception failure;

    public static void main(String[] args) {
        try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in))) {
            for (String line; (line = input.readLine()) != null; ) new LoadGenerator(line).run();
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
        values = jsonValues((int) number("recordBytes", 0));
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

    private void run() throws Exception {
        switch (job.get("mode")) {
            case "produce" -> {
                try (var producer = connectedProducer()) {
                    startNs = System.nanoTime();
                    report(produce(producer));
                }
            }
            case "consume" -> {
                try (var consumer = connectedConsumer("earliest")) {
                    expected = number("records", 0);
                    startNs = System.nanoTime();
                    report(consume(consumer));
                }
            }
            case "both" -> {
                try (var producer = connectedProducer(); var consumer = connectedConsumer("latest")) {
                    if (job.containsKey("rate")) latencies = new long[(int) number("records", 0)];
                    Future<Long> consumed = THREADS.submit(() -> consume(consumer));
                    startNs = System.nanoTime();
                    expected = produce(producer);
                    report(consumed.get());
                }
            }
            case "transactions" -> commitTransactions();
            default -> throw new IllegalArgumentException("there is no mode " + job.get("mode"));
        }
    }

    private void report(long count) {
        double seconds = (System.nanoTime() - startNs) / 1e9;
        Arrays.sort(latencies);
        System.out.println("result " + count + " " + seconds + " " + latencyMs(0.5) + " " + latencyMs(0.99));
    }

    private double latencyMs(double quantile) {
        return latencies.length == 0 ? Double.NaN : latencies[(int) (latencies.length * quantile)] / 1e6;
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

    private KafkaConsumer<byte[], byte[]> connectedConsumer(String from) throws Exception {
        settings.put("auto.offset.reset", from);
        // As in Kafka's ConsumerPerformance.
        settings.put("receive.buffer.bytes", 2 * 1024 * 1024);
        settings.put("check.crcs", false);
        var consumer = new KafkaConsumer<>(settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
        consumer.assign(consumer.partitionsFor(topic).stream().map(p -> new TopicPartition(topic, p.partition())).toList());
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
                for (long waitNs; (waitNs = dueNs - System.nanoTime()) > 0; ) LockSupport.parkNanos(waitNs);
                ByteBuffer.wrap(value).putLong(dueNs);
            }
            producer.send(new ProducerRecord<>(topic, value), check);
        }
        producer.flush();
        if (failure != null) throw failure;
        return sent;
    }

    private long consume(KafkaConsumer<byte[], byte[]> consumer) {
        long count = 0;
        while (count < expected) {
            var records = consumer.poll(POLL);
            long nowNs = System.nanoTime();
            for (ConsumerRecord<byte[], byte[]> record : records) {
                if (count < latencies.length) latencies[(int) count] = nowNs - ByteBuffer.wrap(record.value()).getLong();
                count++;
            }
        }
        return count;
    }

    private void commitTransactions() throws Exception {
        List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>();
        List<Callable<Long>> loads = new ArrayList<>();
        long durationNs = number("durationMs", 0) * 1_000_000;
        for (int i = 0; i < number("producers", 1); i++) {
            settings.put("transactional.id", topic + "-" + i);
            var producer = newProducer();
            producer.initTransactions();
            producers.add(producer);
            loads.add(() -> {
                long committed = 0;
                for (; System.nanoTime() - startNs < durationNs; committed++) {
                    producer.beginTransaction();
                    for (int n = 0; n < TRANSACTION_RECORDS; n++) producer.send(new ProducerRecord<>(topic, values[n]));
                    producer.commitTransaction();
                }
                return committed;
            });
        }
        startNs = System.nanoTime();
        long committed = 0;
        for (Future<Long> load : THREADS.invokeAll(loads)) committed += load.get();
        report(committed);
        for (var producer : producers) producer.close();
    }
}
