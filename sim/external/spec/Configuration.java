package distdb.spec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import tla2sany.parser.SimpleCharStream;
import tla2sany.parser.TLAplusParserConstants;
import tla2sany.parser.TLAplusParserTokenManager;
import tla2sany.parser.Token;
import tla2sany.parser.TokenMgrError;

/**
 * A configuration file of TLC, split into its sections.
 *
 * <p>TLC gets only the constants. Its own reader would take a stray character for the end of the
 * file, and so drop the properties after it.
 */
final class Configuration {
  private static final int CONFIGURATION_LEXER = 2;
  private static final Map<String, String> PLURALS =
      Map.of(
          "CONSTANTS", "CONSTANT",
          "INVARIANTS", "INVARIANT",
          "PROPERTIES", "PROPERTY",
          "CONSTRAINTS", "CONSTRAINT",
          "ACTION_CONSTRAINTS", "ACTION_CONSTRAINT");
  private static final Set<String> WITH_ONE_NAME =
      Set.of(
          "INIT", "NEXT", "SPECIFICATION", "VIEW", "SYMMETRY", "ALIAS", "POSTCONDITION",
          "CHECK_DEADLOCK");

  final Path path;
  private final Map<String, List<Token>> sections = new HashMap<>();

  Configuration(Path path) {
    this.path = path;
    if (!Files.exists(path)) {
      throw new UserError(
          "%s does not exist; create it, with lines such as `INIT Init`, `NEXT Next` and"
              + " `INVARIANT Safe`",
          path);
    }
    String keyword = null;
    for (Token token : tokens()) {
      if (keywords().contains(token.image)) {
        requireName(keyword);
        keyword = PLURALS.getOrDefault(token.image, token.image);
        if (sections.putIfAbsent(keyword, new ArrayList<>()) != null
            && WITH_ONE_NAME.contains(keyword)) {
          throw new UserError("%s: %s occurs twice; remove one", place(token), keyword);
        }
      } else if (keyword == null || WITH_ONE_NAME.contains(keyword) && has(keyword)) {
        throw new UserError(
            "%s: expected a keyword, but found %s; %s",
            place(token),
            token.image,
            UserError.suggest(token.image, keywords(), "write one such as INVARIANT before it"));
      } else {
        sections.get(keyword).add(token);
      }
    }
    requireName(keyword);
    if (has("SPECIFICATION") && (has("INIT") || has("NEXT"))) {
      throw new UserError("%s has both SPECIFICATION and INIT or NEXT; remove one of them", path);
    }
  }

  static List<String> keywords() {
    var all = new ArrayList<>(WITH_ONE_NAME);
    all.addAll(PLURALS.keySet());
    all.addAll(PLURALS.values());
    return all;
  }

  /** The words after a keyword, which is given in the singular. */
  List<Token> section(String keyword) {
    return sections.getOrDefault(keyword, List.of());
  }

  boolean has(String keyword) {
    return !section(keyword).isEmpty();
  }

  String place(Token token) {
    return path + ":" + token.beginLine;
  }

  /**
   * The assignments to constants, each on its original line. `C <- NAME` becomes `C = VALUE` for
   * the entries of `replaced`, also with a `[Module]` before NAME.
   */
  String constants(Map<String, String> replaced) {
    var text = new StringBuilder();
    List<Token> tokens = section("CONSTANT");
    int line = 1;
    int toReplace = -1;
    for (int i = 0; i < tokens.size(); i++) {
      Token token = tokens.get(i);
      text.repeat('\n', token.beginLine - line).append(' ');
      line = token.beginLine;
      if (token.image.equals("<-")) {
        boolean hasModule = i + 1 < tokens.size() && tokens.get(i + 1).image.equals("[");
        int right = i + (hasModule ? 4 : 1);
        boolean isReplaced = right < tokens.size() && replaced.containsKey(tokens.get(right).image);
        toReplace = isReplaced ? right : -1;
        text.append(toReplace < 0 ? "<-" : "=");
      } else {
        text.append(i == toReplace ? replaced.get(token.image) : token.image);
      }
    }
    return text.append('\n').toString();
  }

  private void requireName(String keyword) {
    if (keyword != null && WITH_ONE_NAME.contains(keyword) && !has(keyword)) {
      throw new UserError("%s: %s lacks a name; write one after it", path, keyword);
    }
  }

  private List<Token> tokens() {
    var bytes = new ByteArrayInputStream(Sources.read(path).getBytes(UTF_8));
    var lexer =
        new TLAplusParserTokenManager(new SimpleCharStream(bytes, 1, 1), CONFIGURATION_LEXER);
    var tokens = new ArrayList<Token>();
    try {
      for (Token token = lexer.getNextToken();
          token.kind != TLAplusParserConstants.EOF;
          token = lexer.getNextToken()) {
        tokens.add(token);
      }
    } catch (TokenMgrError error) {
      throw new UserError(
          "%s:%s: a stray character, or a comment or string that does not end; remove or close it",
          path, error.getMessage().replaceFirst("(?s).*?line (\\d+).*", "$1"));
    }
    return tokens;
  }
}
