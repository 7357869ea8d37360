import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Transactions that follow each other without a pause, with the default settings of Kafka's client. Each line of the input is a round:
 * {@code backlog BOOTSTRAP OUTPUT MS INPUT} or {@code producers BOOTSTRAP OUTPUT MS COUNT}. A round prints {@code start} when its clients
 * are ready, and {@code result COMMITTED MS…} with the time of each measured transaction.
 */
public class ChainedTransactions {
    public static void main(String[] args) {
        try {
            BufferedReader lines = new BufferedReader(new InputStreamReader(System.in));
            for (String line; (line = lines.readLine()) != null; ) {
                String[] words = line.split(" ");
                long durationNs = Long.parseLong(words[3]) * 1_000_000;
                if (words[0].equals("backlog")) backlog(words[1], words[2], durationNs, words[4]);
                else producers(words[1], words[2], durationNs, Integer.parseInt(words[4]));
            }
            System.exit(0);
        } catch (Exception failure) {
            failure.printStackTrace();
            System.exit(1);
        }
    }

    private static KafkaProducer<String, String> producer(String bootstrap, String id) {
        Map<String, Object> settings = Map.of("bootstrap.servers", bootstrap, "transactional.id", id);
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    private static void report(int committed, List<Double> timesMs) {
        System.out.println("result " + committed + " " + timesMs.stream().map(String::valueOf).collect(Collectors.joining(" ")));
    }

    /** Copies each record in a transaction with its offset. The first transaction opens the connections, and is not measured. */
    private static void backlog(String bootstrap, String output, long durationNs, String input) {
        Map<String, Object> settings = new HashMap<>(Map.of("bootstrap.servers", bootstrap, "group.id", output));
        settings.putAll(Map.of("auto.offset.reset", "earliest", "enable.auto.commit", "false", "isolation.level", "read_committed"));
        List<Double> timesMs = new ArrayList<>();
        try (var producer = producer(bootstrap, output); var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            producer.initTransactions();
            consumer.subscribe(List.of(input));
            long startNs = 0, lastNs = 0;
            round:
            for (;;) {
                for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofSeconds(1))) {
                    producer.beginTransaction();
                    producer.send(new ProducerRecord<>(output, record.value()));
                    var offsets = Map.of(new TopicPartition(input, 0), new OffsetAndMetadata(record.offset() + 1));
                    producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata());
                    producer.commitTransaction();
                    long nowNs = System.nanoTime();
                    if (record.offset() == 0) {
                        startNs = nowNs;
                        System.out.println("start");
                    } else timesMs.add((nowNs - lastNs) / 1e6);
                    lastNs = nowNs;
                    if (nowNs - startNs >= durationNs) break round;
                }
            }
        }
        report(timesMs.size() + 1, timesMs);
    }

    /** Each producer has a thread, and writes one record in each transaction. Its first transaction is not measured. */
    private static void producers(String bootstrap, String output, long durationNs, int count) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(count);
        List<KafkaProducer<String, String>> producers = new ArrayList<>();
        List<Callable<Void>> preparations = new ArrayList<>();
        List<Callable<List<Double>>> chains = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            var producer = producer(bootstrap, "chain-" + index);
            var record = new ProducerRecord<>(output, "key-" + index, "x".repeat(100));
            producers.add(producer);
            preparations.add(() -> {
                producer.initTransactions();
                transact(producer, record);
                return null;
            });
            chains.add(() -> {
                List<Double> timesMs = new ArrayList<>();
                for (long startNs = System.nanoTime(); System.nanoTime() - startNs < durationNs; ) timesMs.add(transact(producer, record));
                return timesMs;
            });
        }
        for (Future<Void> prepared : threads.invokeAll(preparations)) prepared.get();
        System.out.println("start");
        List<Double> timesMs = new ArrayList<>();
        for (Future<List<Double>> chain : threads.invokeAll(chains)) timesMs.addAll(chain.get());
        threads.shutdown();
        producers.forEach(KafkaProducer::close);
        report(timesMs.size() + count, timesMs);
    }

    private static double transact(KafkaProducer<String, String> producer, ProducerRecord<String, String> record) {
        long startNs = System.nanoTime();
        producer.beginTransaction();
        producer.send(record);
        producer.commitTransaction();
        return (System.nanoTime() - startNs) / 1e6;
    }
}
