package distdb.spec;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Locale;

/**
 * The checker behind the simulator's --spec. It speaks the protocol of --check: one JSON line in,
 * and one out.
 *
 * <pre>java -jar spec_checker.jar FILE.tla all|except_restarts|off</pre>
 */
public final class Main {
  /** TLC evaluates by recursion, with several frames for each level of a RECURSIVE operator. */
  private static final long STACK_BYTES = 64L << 20;

  private final Path module;
  private final Steps steps;
  private Specification specification;
  private Run run;

  private Main(Path module, Steps steps) {
    this.module = module;
    this.steps = steps;
  }

  public static void main(String[] args) {
    if (args.length != 2 || !List.of("all", "except_restarts", "off").contains(args[1])) {
      System.err.println("usage: java -jar spec_checker.jar FILE.tla all|except_restarts|off");
      System.exit(2);
    }
    System.setOut(System.err); // Only answers may reach stdout, and a specification can print.
    var main = new Main(Path.of(args[0]), Steps.valueOf(args[1].toUpperCase(Locale.ROOT)));
    new Thread(null, main::serve, "checker", STACK_BYTES).start();
  }

  private void serve() {
    try (var in = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        OutputStream out = new FileOutputStream(FileDescriptor.out)) {
      for (String line = in.readLine(); line != null; line = in.readLine()) {
        out.write((answer(JsonParser.parseString(line).getAsJsonObject()) + "\n").getBytes(UTF_8));
      }
    } catch (IOException _) {
      System.exit(1); // The simulator has ended.
    }
  }

  private JsonObject answer(JsonObject event) {
    var answer = new JsonObject();
    answer.add("step", event.get("step"));
    try {
      handle(event, answer);
    } catch (Violation violation) {
      answer.addProperty("violated", violation.property);
      answer.addProperty("reason", violation.getMessage());
    } catch (UserError error) {
      answer.addProperty("error", error.getMessage());
    }
    return answer;
  }

  private void handle(JsonObject event, JsonObject answer) throws Violation {
    switch (event.get("event").getAsString()) {
      case "hello" -> {
        specification = new Specification(module, steps);
        answer.add("properties", array(specification.properties()));
        answer.add("not_checked", array(specification.notChecked()));
      }
      case "run" ->
          run =
              new Run(
                  specification,
                  steps,
                  event.get("nodes").getAsInt(),
                  integers(event.get("honest")),
                  integers(event.get("correct")));
      case "state" -> run.report(event.get("node").getAsInt(), event.getAsJsonObject("state"));
      case "crash" -> run.crash(event.get("node").getAsInt());
      case "end" -> {
        if (!run.end()) {
          answer.addProperty("skipped", true);
        }
      }
      default -> {} // A later version of the protocol may add events.
    }
  }

  private static JsonArray array(Collection<String> names) {
    var array = new JsonArray();
    names.forEach(array::add);
    return array;
  }

  private static List<Integer> integers(JsonElement array) {
    return array.getAsJsonArray().asList().stream().map(JsonElement::getAsInt).sorted().toList();
  }
}
