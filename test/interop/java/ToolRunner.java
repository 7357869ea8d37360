import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.lang.reflect.InvocationTargetException;
import java.net.URLDecoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's command-line tools in one JVM. Each line of the input has URL-encoded words: the standard input of a tool,
 * its main class and its arguments. After the output of each tool comes a line "exit CODE".
 */
public final class ToolRunner {
  private static final class Exited extends Error {}

  public static void main(String[] ignored) throws Exception {
    System.setErr(System.out);
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ", -1);
      Arrays.setAll(words, index -> URLDecoder.decode(words[index], UTF_8));
      System.setIn(new ByteArrayInputStream(words[0].getBytes(UTF_8)));
      System.out.println("\nexit " + run(words[1], Arrays.copyOfRange(words, 2, words.length)));
    }
    System.exit(0);
  }

  private static int run(String mainClass, String[] args) throws Exception {
    AtomicReference<Integer> exitCode = new AtomicReference<>();
    Exit.setExitProcedure((code, message) -> {
      exitCode.compareAndSet(null, code);
      throw new Exited();
    });
    // The console producer sends its last records in a shutdown hook.
    List<Runnable> hooks = new ArrayList<>();
    Exit.setShutdownHookAdder((name, hook) -> hooks.add(hook));
    try {
      Class.forName(mainClass).getMethod("main", String[].class).invoke(null, (Object) args);
    } catch (InvocationTargetException thrown) {
      if (!(thrown.getCause() instanceof Exited)) thrown.getCause().printStackTrace();
      exitCode.compareAndSet(null, 1);
    }
    hooks.forEach(Runnable::run);
    exitCode.compareAndSet(null, 0);
    return exitCode.get();
  }
}
