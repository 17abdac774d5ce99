package distdb.spec;

import java.lang.reflect.Field;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import tlc2.value.impl.ModelValue;
import util.InternTable;
import util.UniqueString;

/**
 * A snapshot of TLC's table of strings. TLC orders strings by when it first saw them, and CHOOSE
 * takes the least. If the table kept the strings of earlier runs, a verdict could depend on which
 * runs a process has judged, and the table would grow for ever.
 */
final class InternedStrings {
  private final Map<Field, Object> saved = new HashMap<>();

  InternedStrings() {
    try {
      for (String name : List.of("table", "count", "length", "thresh", "tokenCnt")) {
        Field field = InternTable.class.getDeclaredField(name);
        field.setAccessible(true);
        saved.put(field, copy(field.get(UniqueString.internTbl)));
      }
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("this is not the TLC that the checker was written for", e);
    }
  }

  /** No value that was made since the snapshot may be used after this. */
  void forgetNewOnes() {
    try {
      for (Map.Entry<Field, Object> field : saved.entrySet()) {
        field.getKey().set(UniqueString.internTbl, copy(field.getValue()));
      }
    } catch (IllegalAccessException e) {
      throw new AssertionError(e);
    }
    ModelValue.init(); // Model values are equal if their names are.
  }

  private static Object copy(Object value) {
    return value instanceof UniqueString[] table ? table.clone() : value;
  }
}
