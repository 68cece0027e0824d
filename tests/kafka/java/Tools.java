import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Arrays;
import java.util.Base64;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.utils.internals.Exit;

/**
 * Runs Kafka's tools one after the other in one JVM, which saves seconds for each. A line of the input is a class and
 * its arguments, with tabs between them. The answer is a line with the exit code and all output in base64.
 */
public final class Tools {
  public static void main(String[] arguments) {
    // What logging prints at its start is no output of the first tool.
    org.slf4j.LoggerFactory.getILoggerFactory();
    var answers = System.out;
    var output = new ByteArrayOutputStream();
    System.setOut(new PrintStream(output, true));
    System.setErr(System.out);
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      var words = input.nextLine().split("\t");
      output.reset();
      int code = run(words[0], Arrays.copyOfRange(words, 1, words.length));
      answers.println(code + " " + Base64.getEncoder().encodeToString(output.toByteArray()));
    }
  }

  private static int run(String tool, String[] arguments) {
    var exitCode = new CompletableFuture<Integer>();
    Exit.setExitProcedure((code, message) -> {
      exitCode.complete(code);
      // An exit must not return, and some tools would catch whatever is thrown.
      while (true) LockSupport.park();
    });
    var thread = new Thread(() -> {
      try {
        Class.forName(tool).getMethod("main", String[].class).invoke(null, (Object) arguments);
        exitCode.complete(0);
      } catch (ReflectiveOperationException error) {
        error.printStackTrace();
        exitCode.complete(1);
      }
    });
    thread.setDaemon(true);
    thread.start();
    return exitCode.join();
  }
}
