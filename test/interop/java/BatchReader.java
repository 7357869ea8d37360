import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.FileInputStream;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.HexFormat;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.BufferSupplier;

/** Reads the batches of a file as a consumer does. Prints a digest or "unreadable" for each. */
public class BatchReader {
  /** The base offset and the length of a batch. */
  private static final int PREFIX_BYTES = 12;

  public static void main(String[] args) throws Exception {
    var hash = MessageDigest.getInstance("SHA-256");
    var buffers = BufferSupplier.create();
    try (var input = new DataInputStream(new BufferedInputStream(new FileInputStream(args[0])))) {
      while (input.available() > 0) {
        long offset = input.readLong();
        int length = input.readInt();
        var bytes = ByteBuffer.allocate(PREFIX_BYTES + length).putLong(offset).putInt(length);
        System.out.println(verdict(bytes.put(input.readNBytes(length)).flip(), hash, buffers));
      }
    }
  }

  private static String verdict(ByteBuffer bytes, MessageDigest hash, BufferSupplier buffers) {
    var batch = MemoryRecords.readableRecords(bytes).batches().iterator().next();
    batch.ensureValid();
    hash.reset();
    try (var records = batch.streamingIterator(buffers)) {
      while (records.hasNext()) {
        var record = records.next();
        hash.update((record.offset() + " " + record.timestamp() + " ").getBytes());
        add(hash, Utils.toNullableArray(record.key()));
        add(hash, Utils.toNullableArray(record.value()));
        for (var header : record.headers()) add(hash, header.value());
      }
      return HexFormat.of().formatHex(hash.digest(), 0, 5);
    } catch (RuntimeException | Error refusal) {
      // Some damage causes a SnappyError, an OutOfMemoryError or a StackOverflowError.
      return "unreadable";
    }
  }

  private static void add(MessageDigest hash, byte[] field) {
    hash.update(((field == null ? -1 : field.length) + " ").getBytes());
    if (field != null) hash.update(field);
  }
}
