package distdb.spec;

import com.google.gson.JsonArray;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonPrimitive;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import tlc2.value.impl.BoolValue;
import tlc2.value.impl.FcnRcdValue;
import tlc2.value.impl.IntValue;
import tlc2.value.impl.ModelValue;
import tlc2.value.impl.RecordValue;
import tlc2.value.impl.SetEnumValue;
import tlc2.value.impl.StringValue;
import tlc2.value.impl.TupleValue;
import tlc2.value.impl.Value;
import util.Assert;
import util.UniqueString;

/**
 * Converts JSON in the Informal Trace Format to normalized values of TLC. Null, and numbers that
 * are not 32-bit integers, become model values, each of which is equal only to itself.
 */
final class JsonValues {
  private static final List<String> TAGS = List.of("#set", "#map", "#tup", "#bigint");

  private JsonValues() {}

  static Value of(JsonElement json) {
    return switch (json) {
      case JsonPrimitive atom when atom.isNumber() -> number(atom.getAsString());
      case JsonPrimitive atom when atom.isString() -> new StringValue(atom.getAsString());
      case JsonPrimitive atom -> atom.getAsBoolean() ? BoolValue.ValTrue : BoolValue.ValFalse;
      case JsonArray array -> new TupleValue(elements(array));
      case JsonObject object -> object(object);
      default -> ModelValue.make("null");
    };
  }

  private static Value number(String text) {
    if (isShortNatural(text)) {
      return IntValue.gen(Integer.parseInt(text));
    }
    BigDecimal number;
    try {
      number = new BigDecimal(text).stripTrailingZeros();
    } catch (NumberFormatException _) {
      return ModelValue.make(text); // Its exponent has more than 32 bits.
    }
    try {
      return IntValue.gen(number.intValueExact());
    } catch (ArithmeticException _) {
      boolean isShort = Math.abs(number.scale()) < 40;
      return ModelValue.make(isShort ? number.toPlainString() : number.toString());
    }
  }

  private static boolean isShortNatural(String text) {
    for (int i = 0; i < text.length(); i++) {
      if (i == 9 || text.charAt(i) < '0' || text.charAt(i) > '9') {
        return false;
      }
    }
    return true;
  }

  private static Value[] elements(JsonArray array) {
    var values = new Value[array.size()];
    for (int i = 0; i < values.length; i++) {
      values[i] = of(array.get(i));
    }
    return values;
  }

  private static Value object(JsonObject object) {
    if (object.size() == 0) {
      return FcnRcdValue.EmptyFcn; // Unlike an empty record, it can be compared with any function.
    }
    var names = new UniqueString[object.size()];
    var values = new Value[names.length];
    int i = 0;
    for (Map.Entry<String, JsonElement> field : object.entrySet()) {
      if (field.getKey().startsWith("#")) {
        return tagged(field.getKey(), field.getValue(), object.size());
      }
      names[i] = UniqueString.uniqueStringOf(field.getKey());
      values[i++] = of(field.getValue());
    }
    return new RecordValue(names, values, false).normalize();
  }

  private static Value tagged(String tag, JsonElement content, int keys) {
    if (!TAGS.contains(tag)) {
      throw new UserError(
          "%s is unknown; %s",
          tag, UserError.suggest(tag, TAGS, "use one of " + String.join(", ", TAGS)));
    }
    if (keys > 1) {
      throw new UserError("%s has other keys beside it; put it in an object of its own", tag);
    }
    if (tag.equals("#bigint")) {
      if (!content.isJsonPrimitive() || !content.getAsString().matches("-?[0-9]+")) {
        throw new UserError("#bigint is not an integer; write it as {\"#bigint\": \"12\"}");
      }
      return number(content.getAsString());
    }
    if (!(content instanceof JsonArray array)) {
      throw new UserError("%1$s is not a list; write it as {\"%1$s\": [...]}", tag);
    }
    return switch (tag) {
      case "#set" -> set(array);
      case "#map" -> map(array);
      default -> of(array);
    };
  }

  private static Value set(JsonArray array) {
    try {
      return new SetEnumValue(elements(array), false).normalize();
    } catch (Assert.TLCRuntimeException _) {
      throw new UserError("TLC cannot compare the elements of a #set; give them all one type");
    }
  }

  private static Value map(JsonArray pairs) {
    var entries = new Value[pairs.size()][];
    for (int i = 0; i < entries.length; i++) {
      if (!(pairs.get(i) instanceof JsonArray pair) || pair.size() != 2) {
        throw new UserError("an entry of a #map is not a pair; write each as [key, value]");
      }
      entries[i] = elements(pair);
    }
    try {
      Arrays.sort(entries, (a, b) -> a[0].compareTo(b[0])); // TLC's own sort is quadratic.
      var keys = new Value[entries.length];
      var values = new Value[entries.length];
      for (int i = 0; i < entries.length; i++) {
        keys[i] = entries[i][0];
        values[i] = entries[i][1];
      }
      return new FcnRcdValue(keys, values, false).normalize();
    } catch (Assert.TLCRuntimeException _) {
      throw new UserError("a #map has a key twice, or keys of several types; list distinct keys");
    }
  }
}
