import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.sink.TransactionNamingStrategy;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.connector.kafka.source.enumerator.initializer.OffsetsInitializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;

/**
 * Copies the records that a topic has with Flink, exactly once: BOOTSTRAP INPUT OUTPUT CHECKPOINTS. Each way of Flink to name
 * its transactions gets a job and a topic OUTPUT.NAME. Each job fails once, with records sent since its last checkpoint.
 */
public class FlinkCopy {
    static final AtomicBoolean failed = new AtomicBoolean();

    /** Slow until it has failed, so that a checkpoint comes first. */
    static class FailOnce extends RichMapFunction<String, String> implements CheckpointListener {
        private static final long serialVersionUID = 1;
        private final String bootstrap;
        private final String output;
        private int sinceCheckpoint = -1;
        private long endAtCheckpoint;

        FailOnce(String bootstrap, String output) {
            this.bootstrap = bootstrap;
            this.output = output;
        }

        long endOfOutput() throws Exception {
            try (var admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
                var partition = new TopicPartition(output, 0);
                return admin.listOffsets(Map.of(partition, OffsetSpec.latest())).partitionResult(partition).get().offset();
            }
        }

        @Override
        public String map(String value) throws Exception {
            if (failed.get()) return value;
            Thread.sleep(1);
            if (sinceCheckpoint >= 0 && ++sinceCheckpoint > 10) {
                // One new offset may be the marker of the checkpoint's transaction.
                while (endOfOutput() <= endAtCheckpoint + 1) Thread.onSpinWait();
                failed.set(true);
                throw new IllegalStateException("the first try of " + value);
            }
            return value;
        }

        @Override
        public void notifyCheckpointComplete(long checkpointId) throws Exception {
            if (failed.get()) return;
            endAtCheckpoint = endOfOutput();
            sinceCheckpoint = 0;
        }
    }

    public static void main(String[] args) throws Exception {
        for (TransactionNamingStrategy naming : TransactionNamingStrategy.values()) {
            failed.set(false);
            copy(args[0], args[1], args[2] + "." + naming, naming, args[3]);
            if (!failed.get()) throw new IllegalStateException("the job ended before it could fail");
        }
    }

    static void copy(String bootstrap, String input, String output, TransactionNamingStrategy naming, String checkpoints)
            throws Exception {
        Configuration config = new Configuration();
        config.set(CheckpointingOptions.CHECKPOINTING_INTERVAL, Duration.ofMillis(200));
        config.set(CheckpointingOptions.MIN_PAUSE_BETWEEN_CHECKPOINTS, Duration.ofMillis(200));
        config.set(CheckpointingOptions.CHECKPOINT_STORAGE, "filesystem");
        config.set(CheckpointingOptions.CHECKPOINTS_DIRECTORY, "file://" + checkpoints);
        config.set(RestartStrategyOptions.RESTART_STRATEGY, "fixed-delay");
        config.set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_ATTEMPTS, 1);
        config.set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_DELAY, Duration.ofMillis(100));
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1, config);
        KafkaSource<String> source = KafkaSource.<String>builder()
            .setBootstrapServers(bootstrap).setTopics(input).setGroupId(output)
            .setStartingOffsets(OffsetsInitializer.earliest()).setBounded(OffsetsInitializer.latest())
            .setValueOnlyDeserializer(new SimpleStringSchema()).build();
        KafkaSink<String> sink = KafkaSink.<String>builder()
            .setBootstrapServers(bootstrap)
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix(output)
            .setTransactionNamingStrategy(naming)
            .setProperty("transaction.timeout.ms", "60000")
            .setRecordSerializer(KafkaRecordSerializationSchema.builder()
                .setTopic(output).setValueSerializationSchema(new SimpleStringSchema()).build())
            .build();
        job.fromSource(source, WatermarkStrategy.noWatermarks(), "input").map(new FailOnce(bootstrap, output)).sinkTo(sink);
        job.execute("copy");
    }
}
