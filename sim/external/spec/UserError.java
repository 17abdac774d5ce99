package distdb.spec;

import java.util.Collection;
import java.util.Comparator;
import java.util.Locale;

/** A mistake in the specification or in a reported state. The message has cause, then remedy. */
final class UserError extends RuntimeException {
  private static final long serialVersionUID = 1;

  UserError(String format, Object... arguments) {
    super(String.format(Locale.ROOT, format, arguments), null, false, false);
  }

  /** Suggests the known name that `name` is a misspelling of, or else gives the other remedy. */
  static String suggest(String name, Collection<String> known, String otherwise) {
    return known.stream()
        .filter(each -> distance(name, each) <= Math.max(1, name.length() / 3))
        .sorted()
        .min(Comparator.comparingInt(each -> distance(name, each)))
        .map(each -> "did you mean " + each + "?")
        .orElse(otherwise);
  }

  /** The edit distance without regard to case, where swapping two neighbours is one edit. */
  private static int distance(String first, String second) {
    char[] a = first.toLowerCase(Locale.ROOT).toCharArray();
    char[] b = second.toLowerCase(Locale.ROOT).toCharArray();
    int[][] edits = new int[a.length + 1][b.length + 1];
    for (int i = 0; i <= a.length; i++) {
      for (int j = 0; j <= b.length; j++) {
        if (i == 0 || j == 0) {
          edits[i][j] = i + j;
          continue;
        }
        int replaced = edits[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
        edits[i][j] = Math.min(replaced, Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
        if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
          edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
        }
      }
    }
    return edits[a.length][b.length];
  }
}
