import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericFixed;
import org.apache.avro.generic.GenericRecord;

/** Makes random values, and compares Java's values with our JSON. */
final class Values {
  private static final List<String> STRINGS = List.of(
      "", "NaN", "RED", "string", "map", "null", "\"\\\n\t\0", "gr\u00fcn \u20ac \ud83d\ude97", "long text ".repeat(9));
  private static final double[] SPECIAL = {
    Double.NaN, Double.POSITIVE_INFINITY, Double.NEGATIVE_INFINITY, Double.MIN_VALUE, Float.MIN_VALUE,
    Float.MAX_VALUE, 0.1, 3
  };

  static Object random(Schema type, Random random, int depth) {
    int count = depth > 0 ? random.nextInt(4) : 0;
    return switch (type.getType()) {
      case NULL -> null;
      case BOOLEAN -> random.nextBoolean();
      case INT -> random.nextInt() >> random.nextInt(32);
      case LONG -> random.nextLong() >> random.nextInt(64);
      case FLOAT -> (float) floating(random, Float.intBitsToFloat(random.nextInt()));
      case DOUBLE -> floating(random, Double.longBitsToDouble(random.nextLong()));
      case STRING -> STRINGS.get(random.nextInt(STRINGS.size()));
      case BYTES -> ByteBuffer.wrap(isDecimal(type)
          ? BigInteger.valueOf(random.nextInt() >> random.nextInt(32)).toByteArray()
          : bytes(random, random.nextInt(9)));
      case FIXED -> new GenericData.Fixed(type, bytes(random, type.getFixedSize()));
      case ENUM -> new GenericData.EnumSymbol(
          type, type.getEnumSymbols().get(random.nextInt(type.getEnumSymbols().size())));
      case UNION -> depth <= 0 && type.isNullable()
          ? null
          : random(type.getTypes().get(random.nextInt(type.getTypes().size())), random, depth);
      case ARRAY -> {
        List<Object> items = new ArrayList<>();
        while (items.size() < count) items.add(random(type.getElementType(), random, depth - 1));
        yield items;
      }
      case MAP -> {
        Map<String, Object> entries = new LinkedHashMap<>();
        while (entries.size() < count) {
          entries.put(STRINGS.get(random.nextInt(STRINGS.size())), random(type.getValueType(), random, depth - 1));
        }
        yield entries;
      }
      case RECORD -> {
        GenericRecord record = new GenericData.Record(type);
        for (Schema.Field field : type.getFields()) record.put(field.pos(), random(field.schema(), random, depth - 1));
        yield record;
      }
    };
  }

  /** Whether `json` shows `value`, which Java has decoded. */
  static boolean matches(Schema type, Object value, JsonNode json) {
    if (json == null) return false;
    return switch (type.getType()) {
      case NULL -> json.isNull();
      case BOOLEAN -> json.isBoolean() && value.equals(json.booleanValue());
      case INT, LONG -> json.isIntegralNumber() && json.asText().equals(value.toString());
      case FLOAT -> json.isValueNode() && value.equals(Float.valueOf(json.asText()));
      case DOUBLE -> json.isValueNode() && value.equals(Double.valueOf(json.asText()));
      case STRING, ENUM -> value.toString().equals(json.textValue());
      case BYTES -> matchesBytes(type, StandardCharsets.ISO_8859_1.decode(((ByteBuffer) value).duplicate()).toString(),
          json);
      case FIXED -> new String(((GenericFixed) value).bytes(), StandardCharsets.ISO_8859_1).equals(json.textValue());
      case UNION -> {
        Schema branch = type.getTypes().get(GenericData.get().resolveUnion(type, value));
        boolean isWrapped = json.size() == 1 && matches(branch, value, json.get(branch.getFullName()));
        yield isWrapped || matches(branch, value, json);
      }
      case ARRAY -> value instanceof List<?> items && json.isArray() && json.size() == items.size()
          && IntStream.range(0, items.size()).allMatch(i -> matches(type.getElementType(), items.get(i), json.get(i)));
      case MAP -> value instanceof Map<?, ?> entries && json.isObject() && json.size() == entries.size()
          && entries.entrySet().stream()
              .allMatch(entry -> matches(type.getValueType(), entry.getValue(), json.get(entry.getKey().toString())));
      case RECORD -> json.isObject() && json.size() == type.getFields().size()
          && type.getFields().stream()
              .allMatch(f -> matches(f.schema(), ((GenericRecord) value).get(f.pos()), json.get(f.name())));
    };
  }

  private static boolean isDecimal(Schema type) {
    return "decimal".equals(type.getProp("logicalType"));
  }

  private static boolean matchesBytes(Schema type, String bytes, JsonNode json) {
    if (!isDecimal(type)) return bytes.equals(json.textValue());
    BigDecimal number =
        new BigDecimal(new BigInteger(bytes.getBytes(StandardCharsets.ISO_8859_1)), (int) type.getObjectProp("scale"));
    if (number.precision() > (int) type.getObjectProp("precision")) return bytes.equals(json.path("raw").textValue());
    return json.isNumber() && number.compareTo(json.decimalValue()) == 0;
  }

  /** JSON has only one NaN, and Jackson takes -0 for the integer 0. */
  private static double floating(Random random, double any) {
    if (Double.isNaN(any) || any == 0 || random.nextInt(3) == 0) return SPECIAL[random.nextInt(SPECIAL.length)];
    return any;
  }

  private static byte[] bytes(Random random, int size) {
    byte[] bytes = new byte[size];
    random.nextBytes(bytes);
    return bytes;
  }
}
