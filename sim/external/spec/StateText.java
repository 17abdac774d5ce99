package distdb.spec;

import com.google.gson.JsonPrimitive;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import tlc2.value.impl.FcnRcdValue;
import tlc2.value.impl.RecordValue;
import tlc2.value.impl.SetEnumValue;
import tlc2.value.impl.StringValue;
import tlc2.value.impl.TupleValue;
import tlc2.value.impl.Value;

/**
 * Prints values in TLA+ syntax, with sets and fields in alphabetical order. In a value that is too
 * long, `...` stands for elements, and for changed ones only if these alone are too long.
 */
final class StateText {
  private static final int LINE = 96;
  private static final int VALUE = 240;
  private static final Pattern DIGITS = Pattern.compile("[0-9]+");

  /** An element, after its field name or key if it has one. */
  private record Entry(String label, Value value, String text) {
    Entry(String label, Value value) {
      this(label, value, label + StateText.of(value));
    }
  }

  private record Compound(String open, List<Entry> entries, String separator, String close) {
    String join(List<String> parts) {
      return open + String.join(separator, parts) + close;
    }
  }

  private StateText() {}

  /** A variable before and after a step, as a unified diff. Unchanged values are identical. */
  static List<String> variable(String name, List<Integer> nodes, Value[] before, Value[] after) {
    String head = "/\\ " + name + " = (";
    String oldLine = head + function(nodes, before) + ")";
    String newLine = head + function(nodes, after) + ")";
    if (Math.max(oldLine.length(), newLine.length()) + 2 <= LINE) {
      return before == after ? List.of("  " + newLine) : List.of("- " + oldLine, "+ " + newLine);
    }
    var lines = new ArrayList<>(List.of("  " + head));
    for (int i = 0; i < after.length; i++) {
      String key = "     " + nodes.get(i) + " :> ";
      String end = i + 1 < after.length ? " @@" : ")";
      if (before[i] == after[i]) {
        String text = key + shorten(after[i], null, VALUE) + end;
        String joined = lines.getLast() + (i == 0 ? "" : " ") + text.strip();
        if (joined.startsWith(" ") && joined.length() <= LINE) {
          lines.set(lines.size() - 1, joined);
        } else {
          wrap(' ', text, lines);
        }
      } else {
        wrap('-', key + shorten(before[i], after[i], VALUE) + end, lines);
        wrap('+', key + shorten(after[i], before[i], VALUE) + end, lines);
      }
    }
    return lines;
  }

  static String of(Value value) {
    if (value instanceof StringValue string) {
      return new JsonPrimitive(string.val.toString()).toString();
    }
    return compound(value) instanceof Compound compound
        ? compound.join(compound.entries.stream().map(Entry::text).toList())
        : value.toString();
  }

  static String cut(String text, int length) {
    return text.codePointCount(0, text.length()) <= length
        ? text
        : text.substring(0, text.offsetByCodePoints(0, length - 3)) + "...";
  }

  private static String function(List<Integer> nodes, Value[] values) {
    return String.join(
        " @@ ",
        IntStream.range(0, values.length)
            .mapToObj(i -> nodes.get(i) + " :> " + of(values[i]))
            .toList());
  }

  private static void wrap(char mark, String text, List<String> lines) {
    String indent = " ".repeat(11);
    while (text.length() >= LINE && text.lastIndexOf(", ", LINE - 2) > indent.length()) {
      int end = text.lastIndexOf(", ", LINE - 2) + 1;
      lines.add(mark + text.substring(0, end));
      text = indent + text.substring(end + 1);
    }
    lines.add(mark + text);
  }

  /** Keeps the entries that `other` lacks, or without `other` the last ones. */
  private static String shorten(Value value, Value other, int room) {
    String whole = of(value);
    Compound compound = compound(value);
    if (whole.length() <= room || compound == null) {
      return cut(whole, room);
    }
    if (other == null || !(compound(other) instanceof Compound reference)) {
      return tail(compound, room);
    }
    Set<String> common = new HashSet<>();
    reference.entries.forEach(entry -> common.add(entry.text));
    var parts = new ArrayList<String>();
    for (int i = 0; i < compound.entries.size(); i++) {
      Entry entry = compound.entries.get(i);
      Entry match = counterpart(value, i, entry, reference);
      boolean isSame =
          value instanceof TupleValue
              ? match != null && match.text.equals(entry.text)
              : common.contains(entry.text);
      if (!isSame && room > 0) {
        Value otherValue = match == null ? null : match.value;
        parts.add(entry.label + shorten(entry.value, otherValue, Math.max(room, 40)));
        room -= parts.getLast().length();
      } else if (parts.isEmpty() || !parts.getLast().equals("...")) {
        parts.add("...");
      }
    }
    return compound.join(parts);
  }

  /** The entry of `other` with the same index, field name or key; null if there is none. */
  private static Entry counterpart(Value value, int index, Entry entry, Compound other) {
    if (value instanceof TupleValue) {
      return index < other.entries.size() ? other.entries.get(index) : null;
    }
    return other.entries.stream()
        .filter(each -> !each.label.isEmpty() && each.label.equals(entry.label))
        .findAny()
        .orElse(null);
  }

  private static String tail(Compound compound, int room) {
    var parts = new ArrayList<String>();
    if (compound.open.equals("[")) { // A record's short fields matter as much as its long ones.
      int share = Math.max(20, room / compound.entries.size());
      compound.entries.forEach(each -> parts.add(each.label + shorten(each.value, null, share)));
      return cut(compound.join(parts), 2 * room);
    }
    int left = Math.min(room, LINE - 30);
    for (Entry entry : compound.entries.reversed()) {
      left -= entry.text.length() + compound.separator.length();
      if (left < 0 && !parts.isEmpty()) {
        parts.addFirst("...");
        break;
      }
      parts.addFirst(entry.label + shorten(entry.value, null, room));
    }
    return compound.join(parts);
  }

  /** Null for a value without elements. */
  private static Compound compound(Value value) {
    var entries = new ArrayList<Entry>();
    switch (value) {
      case TupleValue tuple -> {
        for (Value element : tuple.elems) {
          entries.add(new Entry("", element));
        }
        return new Compound("<<", entries, ", ", ">>");
      }
      case SetEnumValue set -> {
        for (Value element : set.elems.toArray()) {
          entries.add(new Entry("", element));
        }
        return new Compound("{", sorted(entries), ", ", "}");
      }
      case RecordValue record when isRecord(record) -> {
        for (int i = 0; i < record.names.length; i++) {
          entries.add(new Entry(record.names[i] + " |-> ", record.values[i]));
        }
        return new Compound("[", sorted(entries), ", ", "]");
      }
      case RecordValue record -> {
        return compound(record.toFcnRcd());
      }
      case FcnRcdValue function -> {
        Value[] keys = function.getDomainAsValues();
        for (int i = 0; i < keys.length; i++) {
          entries.add(new Entry(of(keys[i]) + " :> ", function.values[i]));
        }
        return keys.length == 0
            ? new Compound("<<", entries, ", ", ">>")
            : new Compound("(", sorted(entries), " @@ ", ")");
      }
      default -> {
        return null;
      }
    }
  }

  private static boolean isRecord(RecordValue record) {
    return record.names.length > 0
        && List.of(record.names).stream().allMatch(name -> name.toString().matches("[A-Za-z]\\w*"));
  }

  /** Alphabetically, but 9 before 10. */
  private static List<Entry> sorted(List<Entry> entries) {
    record Keyed(String key, Entry entry) {}
    return entries.stream()
        .map(entry -> new Keyed(DIGITS.matcher(entry.text).replaceAll(m -> pad(m.group())), entry))
        .sorted(Comparator.comparing(Keyed::key))
        .map(Keyed::entry)
        .toList();
  }

  private static String pad(String digits) {
    return "0".repeat(Math.max(0, 20 - digits.length())) + digits;
  }
}
