import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.avro.AvroTypeException;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.Encoder;
import org.apache.avro.io.EncoderFactory;

/** Compares ../avro_driver.cc with Apache Avro, on one random pair of schemas for each seed. */
final class Comparison {
  private static final int VALUES_PER_PAIR = 5;
  private static final HexFormat HEX = HexFormat.of();
  private static final ObjectMapper JSON = new ObjectMapper().enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS);

  private final PrintStream questions;
  private final BufferedReader answers;
  private final Map<String, Integer> counts = new TreeMap<>();

  private Comparison(Process driver) {
    questions = new PrintStream(driver.getOutputStream(), true, StandardCharsets.UTF_8);
    answers = driver.inputReader(StandardCharsets.UTF_8);
  }

  /** Arguments: the driver, the number of pairs, the first seed. */
  public static void main(String[] arguments) throws Exception {
    Process driver = new ProcessBuilder(arguments[0]).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    Comparison comparison = new Comparison(driver);
    long first = Long.parseLong(arguments[2]);
    for (long seed = first; seed < first + Long.parseLong(arguments[1]); seed++) comparison.run(seed);
    comparison.questions.close();
    comparison.counts.forEach((name, count) -> System.out.printf("%7d %s%n", count, name));
    System.exit(comparison.counts.containsKey("FAILED") ? 1 : driver.waitFor());
  }

  private void run(long seed) {
    Random random = new Random(seed * 0x9e3779b97f4a7c15L);
    List<Schema> pair = randomPair(random);
    Schema reader = pair.get(0);
    Schema writer = pair.get(1);
    try {
      boolean isCompatible = compareSchemas(reader, writer);
      for (int i = 0; i < VALUES_PER_PAIR; i++) {
        byte[] bytes = compareValue(writer, Values.random(writer, random, 4));
        if (isCompatible) readAcross(reader, writer, bytes);
      }
    } catch (IOException | RuntimeException failure) {
      count("FAILED");
      System.out.printf("seed %d: %s%n  reader %s%n  writer %s%n", seed, failure, reader, writer);
    }
  }

  /** The reader and the writer. They are parsed, so that Java knows no more than we do. */
  private List<Schema> randomPair(Random random) {
    while (true) {
      RandomSchemas schemas = new RandomSchemas(random);
      Schema old = schemas.root();
      Schema changed = schemas.changedRoot(old);
      try {
        return (random.nextInt(4) > 0 ? Stream.of(changed, old) : Stream.of(old, changed))
            .map(schema -> new Schema.Parser().parse(schema.toString())).toList();
      } catch (AvroTypeException failure) {
        // Java can print a reference to an enclosing record without a namespace, but not parse it.
        if (!failure.getMessage().startsWith("Undefined schema")) throw failure;
        count("pairs replaced, since Java can't parse its own text");
      }
    }
  }

  private boolean compareSchemas(Schema reader, Schema writer) throws IOException {
    List<String> answer = List.of(ask("pair\t" + reader + "\t" + writer).split("\t"));
    expect(writer.toString(), answer.get(0), "Text");
    expect(writer, new Schema.Parser().parse(answer.get(1)), "NormalizedText");
    List<String> ours = answer.subList(2, answer.size());
    List<String> java = SchemaCompatibility.checkReaderWriterCompatibility(reader, writer).getResult()
        .getIncompatibilities().stream().map(reason -> reason.getType().name()).toList();
    // Java ignores logical types.
    boolean altersValues = ours.contains("LOGICAL_TYPE_MISMATCH");
    if (!altersValues) expect(java.isEmpty(), ours.isEmpty(), "the verdict, with " + java + " and " + ours);
    // Where Java only says that no branch fits, we say what is wrong inside the branch.
    if (!altersValues && !java.contains("MISSING_UNION_BRANCH") && !java.contains("TYPE_MISMATCH")) {
      expect(true, ours.containsAll(java), "the rules, with " + java + " and " + ours);
    }
    count(ours.isEmpty() ? "compatible pairs" : "incompatible pairs");
    ours.stream().distinct().forEach(rule -> count("pairs with " + rule));
    return ours.isEmpty();
  }

  /** Returns the value's binary encoding. */
  private byte[] compareValue(Schema type, Object value) throws IOException {
    ByteArrayOutputStream binary = new ByteArrayOutputStream();
    ByteArrayOutputStream blocks = new ByteArrayOutputStream();
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    write(type, value, EncoderFactory.get().binaryEncoder(binary, null));
    write(type, value, new EncoderFactory().configureBlockSize(64).blockingBinaryEncoder(blocks, null));
    write(type, value, EncoderFactory.get().jsonEncoder(type, text));
    String hex = HEX.formatHex(binary.toByteArray());
    String json = ask("decode\t" + hex);
    expect(true, Values.matches(type, read(type, type, binary.toByteArray()), JSON.readTree(json)), json);
    expect(json, ask("decode\t" + HEX.formatHex(blocks.toByteArray())), "the JSON of blocks with sizes");
    expect(hex, ask("encode\t" + json), "the encoding of " + json);
    // Java writes no JSON for a record that has only empty records. It writes a decimal's bytes, not its number.
    if (text.size() > 0 && !type.toString().contains("\"decimal\"")) {
      expect(hex, ask("encode\t" + text.toString(StandardCharsets.UTF_8)), "Avro's " + text);
    }
    count("values decoded and encoded as Java does");
    return binary.toByteArray();
  }

  private void readAcross(Schema reader, Schema writer, byte[] bytes) throws IOException {
    try {
      read(reader, writer, bytes);
      count("values that Java read with the compatible schema");
    } catch (IOException | RuntimeException failure) {
      count("values that Java didn't read: " + knownGap(reader, writer, failure).orElseThrow(
          () -> new IllegalStateException("Java can't read it: " + failure)));
    }
  }

  /** Where Java's reader refuses what the specification and Java's own verdict allow. */
  private static Optional<String> knownGap(Schema reader, Schema writer, Exception failure) {
    String message = String.valueOf(failure.getMessage());
    if (message.startsWith("Collection claims")) return Optional.of("it takes an item's size from the reader");
    Schema renamed;
    try {
      renamed = Schema.applyAliases(writer, reader);
    } catch (AvroTypeException invalidDefault) {
      return Optional.of("it renames a field, but not in the writer's defaults");
    }
    Map<String, String> ofReader = fullNames(reader);
    boolean hasMoved = fullNames(renamed).entrySet().stream().anyMatch(name ->
        !ofReader.getOrDefault(name.getKey(), name.getValue()).equals(name.getValue())
            && message.matches("Found " + name.getValue() + ", expecting .*"));
    return hasMoved ? Optional.of("a type has moved to another namespace") : Optional.empty();
  }

  /** By simple name, which RandomSchemas gives only once. */
  private static Map<String, String> fullNames(Schema schema) {
    Schema.Parser parser = new Schema.Parser();
    parser.parse(schema.toString());
    return parser.getTypes().values().stream().collect(Collectors.toMap(Schema::getName, Schema::getFullName));
  }

  private static void write(Schema type, Object value, Encoder encoder) throws IOException {
    new GenericDatumWriter<>(type).write(value, encoder);
    encoder.flush();
  }

  private static Object read(Schema reader, Schema writer, byte[] bytes) throws IOException {
    return new GenericDatumReader<>(writer, reader).read(null, DecoderFactory.get().binaryDecoder(bytes, null));
  }

  private String ask(String question) throws IOException {
    questions.println(question);
    String answer = answers.readLine();
    if (answer == null) throw new AssertionError("The driver ended at: " + question);
    if (answer.startsWith("error: ")) throw new IllegalStateException(answer + " at: " + question);
    return answer;
  }

  private static void expect(Object java, Object ours, String what) {
    if (!java.equals(ours)) throw new IllegalStateException(what + ": Java has " + java + ", we have " + ours);
  }

  private void count(String name) {
    counts.merge(name, 1, Integer::sum);
  }
}
