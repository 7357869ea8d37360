import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationTargetException;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.utils.Exit;

/**
 * Runs Kafka's command-line tools in one JVM. Each line of the input is a main class with its arguments. After the output
 * of each tool comes a line "exit CODE".
 */
public final class ToolRunner {
  private static final class Exited extends RuntimeException {}

  public static void main(String[] ignored) throws Exception {
    System.setErr(System.out);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      System.out.println("\nexit " + run(line.split(" ")));
    }
    System.exit(0);
  }

  private static int run(String[] words) throws Exception {
    AtomicReference<Integer> exitCode = new AtomicReference<>();
    Exit.setExitProcedure((code, message) -> {
      exitCode.compareAndSet(null, code);
      throw new Exited();
    });
    try {
      Object args = Arrays.copyOfRange(words, 1, words.length);
      Class.forName(words[0]).getMethod("main", String[].class).invoke(null, args);
    } catch (InvocationTargetException thrown) {
      if (!(thrown.getCause() instanceof Exited)) thrown.getCause().printStackTrace();
      exitCode.compareAndSet(null, 1);
    }
    exitCode.compareAndSet(null, 0);
    return exitCode.get();
  }
}
