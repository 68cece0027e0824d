// From JSON to a binary value. A default is checked in the same way, by encoding it.
#include <algorithm>
#include <cmath>
#include <limits>

#include "base/text_file.h"
#include "base/varint.h"
#include "schema/avro/decimal.h"
#include "schema/avro/values.h"
#include "schema/json_text.h"
#include "schema/schema.h"

namespace catamaran::schema::avro {
namespace {

// Branches that are tried in turn, and defaults that have defaults, can both take exponential
// time. A step is a value, a field or a branch that is looked at, or this many bytes of text.
constexpr size_t kBytesPerStep = 16;
constexpr int64_t kStepsFree = 1'000'000;
constexpr int64_t kStepsPerByte = 16;

// A JSON value in a flat list, where its parts follow it: an array's items, or an object's names
// and values in turn. So no text is scanned twice, and numbers keep their digits.
struct Token {
  const Token* first() const { return this + 1; }
  const Token* next() const { return this + span; }

  Shape shape() const {
    if (text[0] == '"') return Shape::kString;
    if (text[0] == '{') return Shape::kObject;
    if (text[0] == '[') return Shape::kArray;
    if (text[0] == 'n') return Shape::kNull;
    return text[0] == 't' || text[0] == 'f' ? Shape::kBoolean : Shape::kNumber;
  }

  std::string_view text;  // of an array or an object: its opening bracket
  uint32_t span = 1;      // this token and all inside it
  uint32_t parts = 0;
};

// `json` must be valid.
std::vector<Token> Tokenize(std::string_view json) {
  std::vector<Token> tokens;
  std::vector<size_t> open;
  do {
    json.remove_prefix(json.find_first_not_of(" \t\r\n,:"));
    if (json[0] == '}' || json[0] == ']') {
      tokens[open.back()].span = static_cast<uint32_t>(tokens.size() - open.back());
      open.pop_back();
      json.remove_prefix(1);
      continue;
    }
    if (!open.empty()) ++tokens[open.back()].parts;
    if (json[0] == '{' || json[0] == '[') {
      open.push_back(tokens.size());
      tokens.push_back({json.substr(0, 1)});
      json.remove_prefix(1);
    } else {
      tokens.push_back({TakeJsonValue(&json)});
    }
  } while (!open.empty());
  return tokens;
}

std::string Described(const Token& token) {
  if (token.shape() == Shape::kObject) return "an object";
  return token.shape() == Shape::kArray ? "an array" : Abridged(token.text, 60);
}

std::string StringOf(const Token& token) { return JsonStringOf(token.text).value_or(""); }

// nullopt: a character is above U+00FF.
std::optional<std::string> BytesOf(const Token& token) {
  const std::string text = StringOf(token);
  std::string bytes;
  for (size_t at = 0; at < text.size(); ++at) {
    const auto lead = static_cast<uint8_t>(text[at]);
    if (lead > 0xc3) return std::nullopt;
    bytes.push_back(static_cast<char>(lead < 0x80 ? lead : lead << 6 | (text[++at] & 0x3f)));
  }
  return bytes;
}

template <class Number>
std::optional<Number> FloatingOf(std::string_view json) {
  if (json == "\"NaN\"") return std::numeric_limits<Number>::quiet_NaN();
  if (json == "\"Infinity\"") return std::numeric_limits<Number>::infinity();
  if (json == "\"-Infinity\"") return -std::numeric_limits<Number>::infinity();
  if (const std::optional<Number> number = ParseNumber<Number>(json)) return number;
  // What is too small for a float is rounded to zero, as other digits are rounded.
  const std::optional<double> wide = ParseNumber<double>(json);
  if (wide && std::abs(*wide) < 1) return static_cast<Number>(*wide);
  return std::nullopt;
}

bool HasShapeOf(const Type& type, const Token& token) {
  return ShapeOf(type.kind) == token.shape() ||
         (IsFloating(type.kind) && token.shape() == Shape::kString);
}

constexpr std::pair<std::string_view, std::string_view> kTimeUnits[] = {
    {"date", "days since 1970-01-01"},
    {"time-millis", "milliseconds since midnight"},
    {"time-micros", "microseconds since midnight"},
    {"timestamp-millis", "milliseconds since 1970-01-01T00:00:00Z"},
    {"timestamp-micros", "microseconds since 1970-01-01T00:00:00Z"},
    {"timestamp-nanos", "nanoseconds since 1970-01-01T00:00:00Z"},
    {"local-timestamp-millis", "milliseconds since 1970-01-01T00:00:00 in local time"},
    {"local-timestamp-micros", "microseconds since 1970-01-01T00:00:00 in local time"},
    {"local-timestamp-nanos", "nanoseconds since 1970-01-01T00:00:00 in local time"}};

// A further sentence on what to write for a value of `type`, or nothing.
std::string AdviceFor(const Type& type) {
  if (!type.symbols.empty()) {
    std::string symbols;
    for (size_t i = 0; i < type.symbols.size() && symbols.size() <= 200; ++i) {
      symbols += Cat(i > 0 ? ", " : "", type.symbols[i]);
    }
    return Cat(". Write one of [", Abridged(symbols, 200), "]");
  }
  if (type.kind != Kind::kInt && type.kind != Kind::kLong) return "";
  for (const auto& [name, unit] : kTimeUnits) {
    if (name == type.logical_type) return Cat(". Write the number of ", unit);
  }
  return "";
}

std::string WhyNotJson(const Type& type) {
  const bool takes_string =
      type.kind == Kind::kUnion ? type.Find("string").has_value() : type.kind == Kind::kString;
  if (!takes_string && type.kind != Kind::kEnum) return "isn't valid JSON";
  return "isn't valid JSON. Write a string with double quotes, such as \"text\"";
}

class Encoder {
 public:
  explicit Encoder(int64_t steps, bool takes_any_string = false)
      : steps_left_(steps), takes_any_string_(takes_any_string) {}

  bool Value(const Type& type, const Token& token) {
    if (!Spend(1 + token.text.size() / kBytesPerStep)) return false;
    if (type.kind == Kind::kUnion) return Union(type, token);
    if (TakesDecimal(type)) return Decimal(type, token);
    if (!HasShapeOf(type, token)) return Mismatch(type, token);
    if (token.shape() < Shape::kArray) return Scalar(type, token);
    if (depth_ == kValueDepthMax) {
      return mistake_.Is(Cat("is nested more than ", kValueDepthMax, " times"));
    }
    ++depth_;
    const bool is_valid = type.kind == Kind::kRecord ? Record(type, token) : Block(type, token);
    --depth_;
    return is_valid;
  }

  bool Default(const Field& field) {
    if (!Spend(field.default_value.size() / kBytesPerStep)) return false;
    const bool was_in_default = std::exchange(is_in_default_, true);
    const bool is_valid = Value(*field.type, Tokenize(field.default_value).front());
    is_in_default_ = was_in_default;
    return is_valid;
  }

  std::string TakeBytes() { return std::move(bytes_); }
  const Mistake& mistake() const { return mistake_; }
  int64_t steps_left() const { return steps_left_; }

 private:
  bool Scalar(const Type& type, const Token& token) {
    switch (type.kind) {
      case Kind::kBoolean:
        bytes_.push_back(token.text == "true" ? '\1' : '\0');
        return true;
      case Kind::kInt:
        return Integer(ParseNumber<int32_t>(token.text)) || Mismatch(type, token);
      case Kind::kLong:
        return Integer(ParseNumber<int64_t>(token.text)) || Mismatch(type, token);
      case Kind::kFloat:
        return Floating(FloatingOf<float>(token.text)) || Mismatch(type, token);
      case Kind::kDouble:
        return Floating(FloatingOf<double>(token.text)) || Mismatch(type, token);
      case Kind::kEnum:
        return takes_any_string_ || Integer(type.Find(StringOf(token))) || Mismatch(type, token);
      case Kind::kString:
        AppendSized(StringOf(token));
        return true;
      case Kind::kBytes:
      case Kind::kFixed:
        return takes_any_string_ || Bytes(type, token);
      default:  // null takes no bytes
        return true;
    }
  }

  template <class Number>
  bool Integer(std::optional<Number> number) {
    if (number) AppendLong(*number);
    return number.has_value();
  }

  template <class Number>
  bool Floating(std::optional<Number> number) {
    if (number) bytes_.append(reinterpret_cast<const char*>(&*number), sizeof(Number));
    return number.has_value();
  }

  bool Bytes(const Type& type, const Token& token) {
    const std::optional<std::string> bytes = BytesOf(token);
    if (!bytes) return mistake_.Is("has a character above U+00FF, but each must stand for a byte");
    if (type.kind == Kind::kBytes) AppendLong(bytes->size());
    if (type.kind == Kind::kFixed && bytes->size() != type.size) {
      return mistake_.Is(Cat("has ", bytes->size(), " bytes, but must have ", type.size));
    }
    bytes_.append(*bytes);
    return true;
  }

  // A default has a decimal's bytes, as the specification says.
  bool TakesDecimal(const Type& type) const { return type.IsDecimal() && !is_in_default_; }

  bool Decimal(const Type& type, const Token& token) {
    if (token.shape() == Shape::kObject && token.parts == 2) {
      const Token& key = *token.first();
      const Token& raw = *key.next();
      if (!Spend((key.text.size() + raw.text.size()) / kBytesPerStep)) return false;
      if (StringOf(key) == kRawDecimal && raw.shape() == Shape::kString) return Bytes(type, raw);
    }
    const std::optional<std::string> bytes = DecimalBytes(
        type, token.shape() == Shape::kString ? StringOf(token) : token.text, &mistake_);
    if (!bytes || !Spend(bytes->size())) return false;
    if (type.kind == Kind::kBytes) AppendLong(bytes->size());
    bytes_.append(*bytes);
    return true;
  }

  bool Block(const Type& type, const Token& token) {
    const bool is_map = type.kind == Kind::kMap;
    if (token.parts > 0) AppendLong(is_map ? token.parts / 2 : token.parts);
    size_t index = 0;
    for (const Token* part = token.first(); part != token.next(); part = part->next(), ++index) {
      std::string key;
      if (is_map) {
        key = StringOf(*part++);
        if (!Spend(key.size() / kBytesPerStep)) return false;
        AppendSized(key);
      }
      if (!Value(*type.items, *part))
        return is_map ? mistake_.InEntry(key) : mistake_.InItem(index);
    }
    AppendLong(0);
    return true;
  }

  bool Record(const Type& type, const Token& token) {
    std::vector<const Token*> values(type.fields.size());
    if (!Spend(values.size()) || !MatchMembers(type, token, &values)) return false;
    for (size_t i = 0; i < values.size(); ++i) {
      const Field& field = type.fields[i];
      const bool is_valid = values[i] != nullptr ? Value(*field.type, *values[i]) : Default(field);
      if (!is_valid) return mistake_.InField(field.name);
    }
    return true;
  }

  // Looks at all names before any value, so the wrong record of a union is seldom entered.
  bool MatchMembers(const Type& type, const Token& token, std::vector<const Token*>* values) {
    for (const Token* key = token.first(); key != token.next(); key = key->next()->next()) {
      if (!Spend(1 + key->text.size() / kBytesPerStep)) return false;
      const std::string name = StringOf(*key);
      const std::optional<size_t> position = type.Find(name);
      if (!position && is_in_default_) continue;  // as Java does
      if (!position || (*values)[*position] != nullptr) {
        mistake_.Is(position ? "is given twice" : "isn't in the schema");
        return mistake_.InField(position ? name : Shown(name));
      }
      (*values)[*position] = key->next();
    }
    for (size_t i = 0; i < values->size(); ++i) {
      if ((*values)[i] != nullptr || !type.fields[i].default_value.empty()) continue;
      mistake_.Is("is missing, and has no default");
      return mistake_.InField(type.fields[i].name);
    }
    return true;
  }

  bool Union(const Type& type, const Token& token) {
    if (!is_in_default_ && token.shape() == Shape::kObject && token.parts == 2) {
      const Token& key = *token.first();
      if (!Spend(key.text.size() / kBytesPerStep)) return false;
      if (const std::optional<size_t> index = type.FindWrapped(StringOf(key))) {
        AppendLong(*index);
        return Value(*type.branches[*index], *key.next());
      }
    }
    return FirstBranchThatFits(type, token);
  }

  bool FirstBranchThatFits(const Type& type, const Token& token) {
    // "NaN" is a number only where it can't be a string.
    const bool is_string = token.shape() == Shape::kString && type.BranchesOf(Shape::kString) > 0;
    const size_t start = bytes_.size();
    size_t tried = 0;
    for (size_t index = 0; index < type.branches.size(); ++index) {
      const Type& branch = *type.branches[index];
      if (!Spend(1)) return false;
      const bool is_decimal = TakesDecimal(branch) && token.shape() == Shape::kNumber;
      if (!is_decimal && !HasShapeOf(branch, token)) continue;
      if (is_string && IsFloating(branch.kind)) continue;
      AppendLong(index);
      if (Value(branch, token)) return true;
      if (steps_left_ < 0) return false;
      bytes_.resize(start);
      ++tried;
    }
    if (tried == 1) return false;  // that branch's own mistake says more
    std::string names;
    std::string advice =
        tried > 1 && !is_in_default_ ? ". Choose one with {\"branch\": value}" : "";
    for (size_t i = 0; i < type.branches.size() && names.size() <= 200; ++i) {
      names += Cat(i > 0 ? ", " : "", type.branches[i]->name);
      if (advice.empty()) advice = AdviceFor(*type.branches[i]);
    }
    return mistake_.Is(Cat("is ", Described(token), ", which fits no branch of [",
                           Abridged(names, 200), "]", advice));
  }

  bool Mismatch(const Type& type, const Token& token) {
    const std::string name = type.kind == Kind::kBytes ? "string of bytes" : Abridged(type.name);
    return mistake_.Is(
        Cat("is ", Described(token), ", which isn't a valid ", name, AdviceFor(type)));
  }

  bool Spend(size_t steps) {
    steps_left_ -= static_cast<int64_t>(steps);
    if (bytes_.size() > kJsonBytesMax) steps_left_ = -1;
    return steps_left_ >= 0 ||
           mistake_.Is(
               "takes too much work to encode: it needs too many defaults, or too many "
               "tries to find the branches of unions");
  }

  template <class Number>
  void AppendLong(Number number) {
    AppendVarint64(&bytes_, static_cast<int64_t>(number));
  }

  void AppendSized(std::string_view text) {
    AppendLong(text.size());
    bytes_.append(text);
  }

  int64_t steps_left_;
  const bool takes_any_string_;
  size_t depth_ = 0;
  bool is_in_default_ = false;  // a default has no wrappers
  std::string bytes_;
  Mistake mistake_;
};

}  // namespace

absl::StatusOr<std::string> EncodeValue(const Type& type, std::string_view json) {
  // IsJson takes a byte order mark, and Tokenize doesn't.
  json = WithoutByteOrderMark(json);
  if (json.size() > kJsonBytesMax || json.starts_with('\xef') || !IsJson(json)) {
    Mistake mistake;
    mistake.Is(json.size() > kJsonBytesMax ? Cat("has more than ", kJsonBytesMax, " bytes")
                                           : WhyNotJson(type));
    return mistake.ToStatus(type);
  }
  Encoder encoder(kStepsFree + kStepsPerByte * static_cast<int64_t>(json.size()));
  if (!encoder.Value(type, Tokenize(json).front())) return encoder.mistake().ToStatus(type);
  std::string bytes = encoder.TakeBytes();
  CATAMARAN_RETURN_IF_ERROR(CheckValue(type, bytes));  // for the limits that only it counts
  return bytes;
}

std::string WhyInvalidDefault(const Field& field, bool as_java, int64_t* steps_left) {
  Encoder encoder(*steps_left, as_java);
  const bool is_valid = encoder.Default(field);
  *steps_left = encoder.steps_left();
  return is_valid ? "" : encoder.mistake().Sentence(field.name);
}

}  // namespace catamaran::schema::avro
