import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.avro.JsonProperties;
import org.apache.avro.LogicalTypes;
import org.apache.avro.Schema;
import org.apache.avro.Schema.Field;
import org.apache.avro.Schema.Type;
import org.apache.avro.SchemaNormalization;

/** Makes a random schema, and a copy of it with random changes. */
final class RandomSchemas {
  private static final List<Type> PRIMITIVES =
      List.of(Type.NULL, Type.BOOLEAN, Type.INT, Type.LONG, Type.FLOAT, Type.DOUBLE, Type.BYTES, Type.STRING);
  // The last two are also names of branches, so a record can look like a wrapper.
  private static final List<String> FIELDS = List.of("a", "b", "c", "d", "e", "f", "string", "int");
  private static final List<String> SYMBOLS = List.of("RED", "GREEN", "BLUE", "NaN", "GRAY");
  private static final int CHANGE_ONE_IN = 5;

  private final Random random;
  private final List<Schema> named = new ArrayList<>();
  private final Map<Schema, Schema> copies = new IdentityHashMap<>();
  private int names;

  RandomSchemas(Random random) {
    this.random = random;
  }

  Schema root() {
    return oneIn(8) ? any(3) : record(3);
  }

  Schema changedRoot(Schema old) {
    while (true) {
      copies.clear();
      Schema schema = changed(old);
      if (!SchemaNormalization.toParsingForm(schema).equals(SchemaNormalization.toParsingForm(old))) return schema;
    }
  }

  private Schema changed(Schema old) {
    if (oneIn(8 * CHANGE_ONE_IN)) return union(List.of(Schema.create(Type.NULL), copy(old)));
    return oneIn(12 * CHANGE_ONE_IN) ? primitive() : copy(old);
  }

  private Schema any(int depth) {
    return switch (random.nextInt(depth > 0 ? 12 : 7)) {
      case 4 -> enumeration(newName(), space(), shuffled(SYMBOLS).subList(0, 1 + random.nextInt(4)));
      case 5 -> remember(Schema.createFixed(newName(), doc(), space(), random.nextInt(4)));
      case 6 -> named.isEmpty() ? primitive() : reference(pick(named));
      case 7 -> decorated(Schema.createArray(any(depth - 1)));
      case 8 -> decorated(Schema.createMap(any(depth - 1)));
      case 9 -> record(depth - 1);
      case 10, 11 -> union(List.of(any(depth - 1), any(depth - 1), oneIn(2) ? any(0) : Schema.create(Type.NULL)));
      default -> primitive();
    };
  }

  private Schema primitive() {
    Schema schema = Schema.create(pick(PRIMITIVES));
    if (schema.getType() == Type.LONG && oneIn(4)) LogicalTypes.timestampMillis().addToSchema(schema);
    if (schema.getType() == Type.BYTES && oneIn(4)) LogicalTypes.decimal(9, random.nextInt(3)).addToSchema(schema);
    return decorated(schema);
  }

  /** A record that is still open is used only where its values can end. */
  private Schema reference(Schema schema) {
    if (schema.getType() != Type.RECORD || schema.hasFields()) return schema;
    return oneIn(2) ? Schema.createArray(schema) : Schema.createUnion(Schema.create(Type.NULL), schema);
  }

  private Schema union(List<Schema> types) {
    Map<String, Schema> branches = new LinkedHashMap<>();
    for (Schema type : types) {
      for (Schema branch : type.isUnion() ? type.getTypes() : List.of(type)) {
        branches.putIfAbsent(branch.getFullName(), branch);
      }
    }
    return Schema.createUnion(new ArrayList<>(branches.values()));
  }

  private Schema enumeration(String name, String space, List<String> symbols) {
    return remember(Schema.createEnum(name, doc(), space, symbols, oneIn(3) ? pick(symbols) : null));
  }

  private Schema record(int depth) {
    Schema record = remember(Schema.createRecord(newName(), doc(), space(), oneIn(20)));
    List<Field> fields = new ArrayList<>();
    for (String name : shuffled(FIELDS).subList(0, oneIn(12) ? 0 : 1 + random.nextInt(5))) {
      fields.add(field(name, any(depth), oneIn(2)));
    }
    record.setFields(fields);
    return record;
  }

  private Field field(String name, Schema type, boolean wantsDefault) {
    Field.Order order = oneIn(8) ? Field.Order.DESCENDING : Field.Order.ASCENDING;
    return decorated(new Field(name, type, doc(), wantsDefault ? defaultOf(type) : null, order));
  }

  /** Null if it would need a record that is still open, or one that might contain itself. */
  private Object defaultOf(Schema type) {
    return switch (type.getType()) {
      case NULL -> JsonProperties.NULL_VALUE;
      case BOOLEAN -> true;
      case INT, LONG -> -7;
      case FLOAT, DOUBLE -> 1.5;
      case BYTES, STRING -> "\u00e9t\u00e9";
      case FIXED -> "\u00ff".repeat(type.getFixedSize());
      case ENUM -> pick(type.getEnumSymbols());
      case ARRAY -> List.of();
      case MAP -> Map.of();
      // Java's reader takes a default for the first branch, whatever it is.
      case UNION -> type.getTypes().get(0).getType() == Type.RECORD ? null : defaultOf(type.getTypes().get(0));
      case RECORD -> {
        if (!type.hasFields()) yield null;
        Map<String, Object> values = new HashMap<>();
        for (Field field : type.getFields()) values.put(field.name(), defaultOf(field.schema()));
        yield values.containsValue(null) ? null : values;
      }
    };
  }

  private Schema copy(Schema old) {
    if (copies.containsKey(old)) return copies.get(old);
    return switch (old.getType()) {
      case RECORD, ENUM, FIXED -> copyNamed(old);
      case ARRAY -> Schema.createArray(changed(old.getElementType()));
      case MAP -> Schema.createMap(changed(old.getValueType()));
      case UNION -> copyUnion(old);
      case INT, LONG, FLOAT -> changes() ? Schema.create(pick(PRIMITIVES.subList(2, 6))) : old;
      case BYTES, STRING -> changes() ? Schema.create(pick(PRIMITIVES.subList(6, 8))) : old;
      default -> old;
    };
  }

  private Schema copyUnion(Schema old) {
    List<Schema> branches = new ArrayList<>();
    for (Schema branch : shuffled(old.getTypes())) {
      // Null stays beside a record, whose recursion it can end.
      boolean canGo = branch.getType() != Type.NULL && !branches.isEmpty();
      if (!canGo || !oneIn(2 * CHANGE_ONE_IN)) branches.add(copy(branch));
    }
    if (changes()) branches.add(primitive());
    return branches.size() == 1 && oneIn(2) ? branches.get(0) : union(branches);
  }

  private Schema copyNamed(Schema old) {
    String name = oneIn(3 * CHANGE_ONE_IN) ? newName() : old.getName();
    String space = oneIn(3 * CHANGE_ONE_IN) ? space() : old.getNamespace();
    Schema copy = switch (old.getType()) {
      case FIXED -> Schema.createFixed(name, null, space, old.getFixedSize() + (changes() ? 1 : 0));
      case ENUM -> enumeration(name, space, shuffled(changes() ? SYMBOLS.subList(0, 4) : old.getEnumSymbols()));
      default -> Schema.createRecord(name, null, space, false);
    };
    // Java can't print an alias without a namespace for a type that has one.
    if (!name.equals(old.getName()) && !oneIn(4) && (old.getNamespace() != null || space == null)) {
      copy.addAlias(old.getName(), oneIn(5) ? "elsewhere" : old.getNamespace());
    }
    copies.put(old, copy);
    if (old.getType() == Type.RECORD) copy.setFields(copyFields(old));
    return copy;
  }

  private List<Field> copyFields(Schema record) {
    List<Field> fields = new ArrayList<>();
    for (Field old : changes() ? shuffled(record.getFields()) : record.getFields()) {
      if (oneIn(3 * CHANGE_ONE_IN)) continue;
      boolean isRenamed = oneIn(3 * CHANGE_ONE_IN);
      Field field = field(old.name() + (isRenamed ? "2" : ""), changed(old.schema()), old.hasDefaultValue());
      if (isRenamed && !oneIn(4)) field.addAlias(old.name());
      fields.add(field);
    }
    if (changes()) fields.add(field("added", primitive(), !oneIn(3)));
    return fields;
  }

  private Schema remember(Schema schema) {
    named.add(schema);
    return decorated(schema);
  }

  private <T extends JsonProperties> T decorated(T target) {
    if (oneIn(10)) target.addProp("owner", "\"fleet\"\t\u20ac");
    if (oneIn(10)) target.addProp("limits", List.of(1, 2.5, true));
    return target;
  }

  private String newName() {
    return "T" + names++;
  }

  private String space() {
    return oneIn(4) ? null : oneIn(3) ? "org.other" : "fleet";
  }

  private String doc() {
    return oneIn(6) ? "Two\nlines" : null;
  }

  private boolean changes() {
    return oneIn(CHANGE_ONE_IN);
  }

  private boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  private <T> T pick(List<T> list) {
    return list.get(random.nextInt(list.size()));
  }

  private <T> List<T> shuffled(List<T> list) {
    List<T> copy = new ArrayList<>(list);
    Collections.shuffle(copy, random);
    return copy;
  }
}
