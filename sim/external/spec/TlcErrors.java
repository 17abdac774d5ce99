package distdb.spec;

import java.util.regex.Matcher;
import java.util.regex.Pattern;
import tla2sany.semantic.SemanticNode;
import tla2sany.st.Location;
import tlc2.output.EC;
import util.Assert;

/** Turns TLC's exceptions and its parser's log into short messages with a place and a remedy. */
final class TlcErrors {
  private static final String LOCATION =
      "line (\\d+), col \\d+ to line \\d+, col \\d+ of module (\\w+)";
  private static final String PROOF_MODULES = "TLAPS|\\w+Theorems|(Naturals|WellFounded)Induction";
  private static final String COMMUNITY_MODULES =
      "(Sequences|FiniteSets|Bags)Ext|Functions|Folds|Relation|(Undirected)?Graphs|Bitwise"
          + "|Combinatorics|DyadicRationals";

  private TlcErrors() {}

  static UserError ofLoading(
      Throwable thrown, String log, Sources sources, Configuration configuration) {
    if (sources.error() != null) {
      return sources.error();
    }
    if (!(thrown instanceof Assert.TLCRuntimeException error)) {
      return ofConstants(thrown, configuration);
    }
    return switch (error.errorCode) {
      case EC.TLC_PARSING_FAILED, EC.TLC_PARSING_FAILED2 -> ofParser(log, sources);
      case EC.TLC_CONFIG_VALUE_NOT_ASSIGNED_TO_CONSTANT_PARAM ->
          new UserError(
              "%1$s gives the constant %2$s no value; add `CONSTANT %2$s = ...`, or"
                  + " `CONSTANT %2$s <- Nodes` if it is the set of nodes",
              configuration.path, error.parameters[0]);
      case EC.TLC_INTEGER_TOO_BIG, EC.TLC_CANT_HANDLE_REAL_NUMBERS ->
          new UserError(
              "the specification has the number %s, but TLC has only 32-bit integers; use another",
              error.parameters[0]);
      default -> ofConstants(thrown, configuration);
    };
  }

  private static UserError ofConstants(Throwable thrown, Configuration configuration) {
    String message = oneLine(String.valueOf(thrown.getMessage()));
    if (find("at line (\\d+).*expecting (.*), but did not", message) instanceof Matcher m) {
      return new UserError(
          "%s:%s: expected %s; write each constant as `Name = value` or `Name <- Definition`,"
              + " where a value is a natural number, a string, a model value or a set",
          configuration.path, m.group(1), m.group(2));
    }
    return new UserError("%s: %s; correct its CONSTANT section", configuration.path, message);
  }

  private static UserError ofParser(String log, Sources sources) {
    if (find("Cannot locate (\\w+)\\.tla", log) instanceof Matcher m) {
      String name = m.group(1);
      String origin =
          name.matches(PROOF_MODULES) ? "comes with the TLA+ Proof System"
          : name.matches(COMMUNITY_MODULES) ? "comes with the TLA+ Community Modules"
          : "is not a standard module";
      return new UserError(
          "cannot find the module %s, which %s; copy it beside the specification, as %s",
          name, origin, sources.pathOf(name));
    }
    if (find("File name '(\\w+)' does not match the name '(\\w+)'", log) instanceof Matcher m) {
      return new UserError(
          "%s holds the module %s; give the file and the module the same name",
          sources.pathOf(m.group(1)), m.group(2));
    }
    if (find("\\*\\*\\* Errors: \\d+\\s+" + LOCATION + "\\s+(.*?)\n\n\n", log)
        instanceof Matcher m) {
      boolean isUnknown = m.group(3).startsWith("Unknown operator");
      return new UserError(
          "%s:%s: %s; %s",
          sources.pathOf(m.group(2)),
          m.group(1),
          oneLine(m.group(3)).replaceFirst("^Unknown operator: `(.*)'", "unknown name $1"),
          isUnknown
              ? "define it above that line, or add its module to EXTENDS"
              : "correct the module");
    }
    if (find("(?:\\*\\*\\*Parse Error\\*\\*\\*|(?=Lexical error))\\s*(.*?)(\n\n|Residual|$)", log)
        instanceof Matcher m) {
      Matcher line = find("line (\\d+)", m.group(1));
      return new UserError(
          "%s%s: syntax error: %s; correct the module at or before that place",
          sources.pathOf(sources.lastModule()),
          line == null ? "" : ":" + line.group(1),
          oneLine(m.group(1)));
    }
    if (find("dependency cycle is:(.*?)\n\n\n", log) instanceof Matcher m) {
      return new UserError(
          "modules depend on each other: %s; remove an EXTENDS or INSTANCE", oneLine(m.group(1)));
    }
    String rest = log.replaceAll("(?m)^(Parsing|Semantic proc|Starting|Fatal errors|\tat ).*", "");
    return new UserError("TLC cannot load the specification: %s; correct it", oneLine(rest));
  }

  static String ofEvaluation(
      Throwable thrown, String property, SemanticNode node, Evaluator evaluator, Sources sources) {
    Location at = node.getLocation();
    String cause = oneLine(String.valueOf(thrown.getMessage()).replaceAll(LOCATION, ""));
    String remedy = "correct the specification, or the types of the values in `state`";
    if (thrown instanceof StackOverflowError) {
      cause = "the recursion is too deep";
      remedy = "give it a base case";
    } else if (find("(\\w+)Value (?:cannot be cast )?to [^;]*?(\\w+)Value", cause)
        instanceof Matcher m) {
      cause = "expected " + kind(m.group(2)) + ", but got " + kind(m.group(1));
    } else if (find("(non-?|not |n.t |not be )enumera|unbounded", cause) != null) {
      remedy = Replacement.advise(node, evaluator);
    } else if (cause.contains("not in the domain")) {
      remedy = "test the argument first, and note that a variable's domain is the honest nodes";
    }
    return "%s: cannot evaluate `%s` in %s: %s; %s"
        .formatted(sources.place(at), sources.quote(at), property, cause, remedy);
  }

  /** What one of TLC's classes of values stands for. */
  private static String kind(String className) {
    return switch (className) {
      case "Int" -> "an integer";
      case "Bool" -> "a boolean";
      case "String" -> "a string";
      case "Tuple" -> "a sequence";
      case "Record" -> "a record";
      case "FcnRcd", "FcnLambda" -> "a function";
      case "Model" -> "a model value, such as null or a number that is not a 32-bit integer";
      default -> "a set";
    };
  }

  private static Matcher find(String pattern, String text) {
    Matcher matcher = Pattern.compile(pattern, Pattern.DOTALL).matcher(text);
    return matcher.find() ? matcher : null;
  }

  private static String oneLine(String text) {
    String line =
        text.replaceFirst("(?s)Attempted to apply the operator overridden by.*?error:", "")
            .replaceAll("\\s+", " ")
            .strip();
    return StateText.cut(line.replaceFirst("[ .]+$", ""), 300);
  }
}
