import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.File;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.security.MessageDigest;
import java.util.*;
import org.apache.kafka.common.metadata.MetadataRecordType;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.record.internal.*;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.storage.internals.log.*;

/** Reads the data directory of a stopped node with Kafka's own classes, and writes what they find to a file. */
public class DirectoryContents {
  static final ObjectMapper json = new ObjectMapper();
  /** A longer value is written as its digest. */
  static final int VALUE_BYTES_MAX = 1024;

  public static void main(String[] args) throws Exception {
    File directory = new File(args[0]), metadata = new File(directory, "__cluster_metadata-0");
    ObjectNode tree = json.createObjectNode();
    tree.putPOJO("metaProperties", Utils.loadProps(new File(directory, "meta.properties").getPath()));
    tree.set("quorumState", json.readTree(new File(metadata, "quorum-state")));
    File marker = new File(directory, ".kafka_cleanshutdown");
    tree.set("cleanShutdown", marker.exists() ? json.readTree(marker) : null);
    tree.set("metadataLog", metadataFile(LogFileUtils.logFile(metadata, 0)));
    ObjectNode snapshots = tree.putObject("metadataSnapshots"), partitions = tree.putObject("partitions");
    for (File file : files(metadata, ".checkpoint")) {
      snapshots.set(file.getName(), metadataFile(file).get("batchesWithoutNoOps"));
    }
    for (File folder : files(directory, "")) {
      if (folder.isDirectory() && !folder.equals(metadata)) partitions.set(folder.getName(), partition(folder));
    }
    json.writeValue(new File(args[1]), tree);
  }

  static ObjectNode metadataFile(File file) throws Exception {
    ObjectNode facts = json.createObjectNode();
    ArrayNode batches = facts.putArray("batchesWithoutNoOps");
    int noOps = 0;
    for (RecordBatch batch : batchesOf(file)) {
      facts.put("endOffset", batch.nextOffset());
      ArrayNode records = json.createArrayNode();
      int noOpsInBatch = 0;
      for (var record : batch) {
        ObjectNode row = records.addObject();
        if (batch.isControlBatch()) continue;
        var read = MetadataRecordSerde.INSTANCE.read(new ByteBufferAccessor(record.value()), record.valueSize());
        var type = MetadataRecordType.fromId(read.message().apiKey());
        row.put("type", type.name()).put("version", read.version());
        if (type == MetadataRecordType.NO_OP_RECORD) noOpsInBatch++;
      }
      noOps += noOpsInBatch;
      if (noOpsInBatch < records.size()) batches.addObject().put("baseOffset", batch.baseOffset()).set("records", records);
    }
    return facts.put("noOpRecords", noOps);
  }

  static ObjectNode partition(File folder) throws Exception {
    ObjectNode facts = json.createObjectNode();
    facts.put("topicId", Utils.loadProps(new File(folder, "partition.metadata").getPath()).getProperty("topic_id"));
    // The first two lines are the version and the number of entries.
    List<String> epochs = Files.readAllLines(new File(folder, "leader-epoch-checkpoint").toPath());
    facts.putPOJO("leaderEpochs", epochs.stream().skip(2).toList());
    ArrayNode segments = facts.putArray("segments"), batches = facts.putArray("batches");
    ObjectNode indexes = facts.putObject("indexes"), snapshots = facts.putObject("producerSnapshots");
    ArrayNode aborted = facts.putArray("abortedTransactions");
    for (File file : files(folder, ".log")) {
      long base = LogFileUtils.offsetFromFile(file);
      segments.add(base);
      facts.put("endOffset", base);
      int position = 0;
      for (RecordBatch batch : batchesOf(file)) {
        batches.addObject().put("segment", base).put("position", position).setAll(describe(batch));
        position += batch.sizeInBytes();
        facts.put("endOffset", batch.nextOffset());
      }
      addIndexes(indexes, folder, base);
      try (var index = new TransactionIndex(base, LogFileUtils.transactionIndexFile(folder, base))) {
        index.allAbortedTxns().forEach(transaction -> aborted.addObject()
            .put("producerId", transaction.producerId()).put("firstOffset", transaction.firstOffset())
            .put("lastOffset", transaction.lastOffset()).put("lastStableOffset", transaction.lastStableOffset()));
      }
    }
    for (File file : files(folder, ".snapshot")) snapshots.set(file.getName(), producers(file));
    return facts;
  }

  static ObjectNode describe(RecordBatch batch) throws Exception {
    ObjectNode facts = json.createObjectNode().put("size", batch.sizeInBytes())
        .put("baseOffset", batch.baseOffset()).put("lastOffset", batch.lastOffset())
        .put("leaderEpoch", batch.partitionLeaderEpoch()).put("compression", batch.compressionType().name)
        .put("timestampType", batch.timestampType().name).put("maxTimestamp", batch.maxTimestamp());
    if (batch.hasProducerId()) facts.put("producerId", batch.producerId()).put("producerEpoch", batch.producerEpoch());
    ArrayNode records = facts.putArray("records");
    for (var record : batch) {
      ObjectNode row = records.addObject().put("o", record.offset()).put("t", record.timestamp())
          .put("k", hex(Utils.toNullableArray(record.key()))).put("v", hexOrDigest(Utils.toNullableArray(record.value())));
      for (var header : record.headers()) row.withArray("h").addArray().add(header.key()).add(hex(header.value()));
    }
    return facts;
  }

  /** After a kill, the indexes of an active segment end in zeros. They stay open here, because closing trims them. */
  static void addIndexes(ObjectNode indexes, File folder, long base) throws Exception {
    var offsets = new OffsetIndex(LogFileUtils.offsetIndexFile(folder, base), base, -1, false);
    ArrayNode entries = addIndex(indexes, offsets.file());
    for (int i = 0; i < offsets.entries() && offsets.entry(i).position() != 0; i++) {
      entries.addArray().add(offsets.entry(i).offset() - base).add(offsets.entry(i).position());
    }
    var times = new TimeIndex(LogFileUtils.timeIndexFile(folder, base), base, -1, false);
    entries = addIndex(indexes, times.file());
    for (int i = 0; i < times.entries() && times.entry(i).timestamp() != 0; i++) {
      entries.addArray().add(times.entry(i).timestamp()).add(times.entry(i).offset() - base);
    }
  }

  static ArrayNode addIndex(ObjectNode indexes, File file) {
    return indexes.putObject(file.getName()).put("fileSize", file.length()).putArray("entries");
  }

  static ArrayNode producers(File snapshot) throws Exception {
    ArrayNode rows = json.createArrayNode();
    for (ProducerStateEntry entry : ProducerStateManager.readSnapshot(snapshot)) {
      Optional<BatchMetadata> last = entry.batchMetadata().stream().findFirst();
      rows.addObject().put("producerId", entry.producerId()).put("epoch", entry.producerEpoch())
          .put("lastSequence", last.map(BatchMetadata::lastSeq).orElse(-1)).put("lastOffset", entry.lastDataOffset())
          .put("offsetDelta", last.map(BatchMetadata::offsetDelta).orElse(0)).put("timestamp", entry.lastTimestamp())
          .put("coordinatorEpoch", entry.coordinatorEpoch())
          .put("currentTxnFirstOffset", entry.currentTxnFirstOffset().orElse(-1));
    }
    return rows;
  }

  static Iterable<MutableRecordBatch> batchesOf(File file) throws Exception {
    return MemoryRecords.readableRecords(ByteBuffer.wrap(Files.readAllBytes(file.toPath()))).batches();
  }

  static List<File> files(File folder, String suffix) {
    return Arrays.stream(folder.listFiles()).filter(file -> file.getName().endsWith(suffix)).sorted().toList();
  }

  static String hexOrDigest(byte[] value) throws Exception {
    if (value == null || value.length <= VALUE_BYTES_MAX) return hex(value);
    return "sha256:" + hex(MessageDigest.getInstance("SHA-256").digest(value)) + ":" + value.length;
  }

  static String hex(byte[] bytes) {
    return bytes == null ? null : HexFormat.of().formatHex(bytes);
  }
}
