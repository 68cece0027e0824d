// Writes golden.txt: each message of the schemas in each version, as Kafka's own client encodes it.
//
//   java -cp 'KAFKA_LIBS/*' tests/broker/front/kafka/Golden.java broker/kafka_wire/schemas/* >tests/broker/front/kafka/golden.txt
//
// It takes only keys and versions from the schemas. A field's value follows from Kafka's name for it, by the same rule as
// in codec_test.cc. A line has the message with all fields, then with nulls where they are allowed and without tags.
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;

public class Golden {
  static Object value(String name, Type type, boolean full) {
    if (!full && type.isNullable()) return null;
    if (type instanceof TaggedFields tagged) {
      var tags = new TreeMap<Integer, Object>();
      if (full) tagged.fields().forEach((tag, field) -> tags.put(tag, value(field.name, field.type, true)));
      return tags;
    }
    if (type instanceof Schema schema) {
      Struct struct = new Struct(schema);
      for (BoundField field : schema.fields()) struct.set(field, value(field.def.name, field.def.type, full));
      return struct;
    }
    if (type.isArray()) return new Object[] {value(name, type.arrayElementType().get(), full)};
    int number = name.hashCode() | 1;
    String text = Integer.toString(number & 0x3ff);
    return switch (type.toString().replace("COMPACT_", "").replace("NULLABLE_", "")) {
      case "BOOLEAN" -> true;
      case "INT8" -> (byte) number;
      case "INT16" -> (short) number;
      case "UINT16" -> number & 0xffff;
      case "INT32" -> number;
      case "INT64" -> (long) number;
      case "FLOAT64" -> Double.longBitsToDouble(number);
      case "UUID" -> new Uuid(number, 1);
      case "STRING" -> text;
      case "BYTES" -> ByteBuffer.wrap(text.getBytes());
      case "RECORDS" -> MemoryRecords.readableRecords(ByteBuffer.wrap(text.getBytes()));
      default -> throw new IllegalArgumentException(type.toString());
    };
  }

  // Through the class that the client really sends.
  static String hex(Schema schema, ApiMessage message, short version, boolean full) {
    Struct struct = (Struct) value("", schema, full);
    ByteBuffer bytes = ByteBuffer.allocate(struct.sizeOf());
    struct.writeTo(bytes);
    message.read(new ByteBufferAccessor(bytes.flip()), version);
    return "x" + HexFormat.of().formatHex(MessageUtil.toByteBufferAccessor(message, version).buffer().array());
  }

  public static void main(String[] schemas) throws Exception {
    for (String file : schemas) {
      var line = Pattern.compile("(?m)^\\w+ (\\d+) v(\\d+)-(\\d+)").matcher(Files.readString(Path.of(file)));
      while (line.find()) {
        ApiMessageType api = ApiMessageType.fromApiKey(Short.parseShort(line.group(1)));
        for (short v = Short.parseShort(line.group(2)); v <= Short.parseShort(line.group(3)); ++v) {
          Schema request = api.requestSchemas()[v];
          Schema response = api.responseSchemas()[v];
          System.out.printf("%sRequest.%d %s %s%n", api.name, v, hex(request, api.newRequest(), v, true),
              hex(request, api.newRequest(), v, false));
          System.out.printf("%sResponse.%d %s %s%n", api.name, v, hex(response, api.newResponse(), v, true),
              hex(response, api.newResponse(), v, false));
        }
      }
    }
  }
}
