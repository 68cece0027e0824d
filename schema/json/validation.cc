#include "schema/json/validation.h"

#include <re2/re2.h>

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "base/error.h"
#include "schema/json/values.h"

namespace catamaran::schema::json {
namespace {

// Steps for what is slower than a look at a value.
constexpr size_t kKeySteps = 8;  // for each token of a value that is compared
constexpr size_t kMultipleSteps = 32;
constexpr size_t kBytesPerStep = 8;           // of a string or a number that is read
constexpr size_t kInstructionsPerStep = 128;  // of a pattern, for each byte

constexpr size_t kRememberedMax = 100'000;

constexpr std::string_view kLimitKeywords[kMeasures][2] = {{"minimum", "maximum"},
                                                           {"minLength", "maxLength"},
                                                           {"minItems", "maxItems"},
                                                           {"minProperties", "maxProperties"}};

std::string_view TypeInWords(Types type) {
  return type == kNull       ? "null"
         : type == kBoolean  ? "a boolean"
         : type == kInteger  ? "an integer"
         : type == kFraction ? "a number"
         : type == kString   ? "a string"
         : type == kArray    ? "an array"
                             : "an object";
}

// Each function returns whether the value fits. If not, `failure_` says why.
class Validation {
 public:
  Validation(const Rules& rules, const Values& values, size_t steps)
      : rules_(rules), values_(values), steps_left_(static_cast<int64_t>(steps)) {}

  absl::Status Run() {
    const bool fits = Fits(rules_.root(), 0);
    if (fits && steps_left_ >= 0) return absl::OkStatus();
    std::string field, problem =
                           "takes too many steps to validate. Send a smaller one, or give the "
                           "schema fewer alternatives";
    if (repeated_ != 0) {
      field = values_.PathOf(repeated_);
      problem = "occurs twice, and readers differ in which value they take";
    } else if (steps_left_ >= 0) {
      field = values_.PathOf(failure_.at);
      problem = Problem();
    }
    return MakeError(Reason::kInvalidRecord,
                     Cat(field.empty() ? "The JSON " : Cat("The field ", field, " "), problem, "."),
                     {{"field", field}});
  }

 private:
  struct Failure {
    size_t at = 0;
    std::string_view keyword;
    Types allowed = 0;
    std::string_view missing;

    // Of alternatives, the writer has most likely meant the one that got furthest.
    auto Progress() const { return std::tuple(at, keyword != "type"); }
  };

  std::string Problem() const {
    if (failure_.keyword == "required") {
      return Cat("lacks the required property \"", Excerpt(failure_.missing), "\"");
    }
    if (failure_.keyword != "type") return Cat("doesn't fit the schema's ", failure_.keyword);
    std::string allowed;
    const Types types = failure_.allowed & ~(failure_.allowed & kFraction ? kInteger : 0);
    for (Types type = 1; type <= kObject; type <<= 1) {
      if (types & type) allowed += Cat(allowed.empty() ? "" : " or ", TypeInWords(type));
    }
    if (allowed.empty()) return "isn't allowed by the schema";
    return Cat("is ", TypeInWords(values_[failure_.at].type), ", and must be ", allowed);
  }

  bool Fail(const Node& node, size_t at, std::string_view keyword, std::string_view missing = {}) {
    failure_ = {at, keyword, node.types, missing};
    return false;
  }

  // Once it's false, no answer counts.
  bool Spend(size_t steps) { return (steps_left_ -= static_cast<int64_t>(steps)) >= 0; }
  bool SpendOn(size_t at) { return Spend(values_.TextOf(at).size() / kBytesPerStep); }
  bool Stop() {
    steps_left_ = -1;
    return false;
  }

  [[gnu::always_inline]] bool Fits(const Node& node, size_t at) {
    const Types type = values_[at].type;
    if (!Spend(1)) return false;
    if (!(node.types & type) && !IsAllowedAsInteger(node, at)) return Fail(node, at, "type");
    const Rule& rule = rules_[node];
    return (!(rule.examined & type) && !rule.applies_others) || FitsKeywords(node, rule, at);
  }

  bool IsAllowedAsInteger(const Node& node, size_t at) {
    return values_[at].type == kFraction && (node.types & kInteger) && SpendOn(at) &&
           values_.IsInteger(at);
  }

  [[gnu::noinline]] bool FitsKeywords(const Node& node, const Rule& rule, size_t at) {
    if (depth_ == kValidationDepthMax) return Stop();
    ++depth_;
    const bool fits = (!(rule.examined & values_[at].type) || FitsOwn(node, rule, at)) &&
                      (!rule.applies_others || FitsOthers(node, at));
    --depth_;
    return fits;
  }

  bool FitsOwn(const Node& node, const Rule& rule, size_t at) {
    if (node.constants && !IsConstant(rule, at)) return Fail(node, at, "enum or const");
    switch (values_[at].type) {
      case kObject:
        return FitsObject(node, rule, at);
      case kArray:
        return FitsArray(node, at);
      case kString:
        return FitsString(node, rule, at);
      case kInteger:
      case kFraction:
        return FitsNumber(node, at);
      default:
        return true;
    }
  }

  bool IsConstant(const Rule& rule, size_t at) {
    const std::string& key = KeyOf(at);
    return key.size() <= rule.constant_bytes_max && Spend(key.size() / kBytesPerStep) &&
           rule.constants.contains(key);
  }

  // Alternatives ask for the same one many times.
  const std::string& KeyOf(size_t at) {
    if (std::exchange(key_at_, at) == at) return key_;
    key_.clear();
    if (!Spend(kKeySteps * (values_[at].next - at)) || !SpendOn(at)) return key_;
    repeated_ = values_.AppendKey(at, &key_);
    if (repeated_ != 0) Stop();
    return key_;
  }

  bool FitsRange(const Node& node, size_t at, Measure measure, Number amount) {
    const Range& range = node.ranges[measure];
    if (range.Has(amount)) return true;
    const bool is_high = range.high.IsTighterThan({amount});
    if (!(is_high ? range.high : range.low).is_exclusive) {
      return Fail(node, at, kLimitKeywords[measure][is_high]);
    }
    return Fail(node, at, is_high ? "exclusiveMaximum" : "exclusiveMinimum");
  }

  bool FitsNumber(const Node& node, size_t at) {
    if (!SpendOn(at)) return false;
    const Number number = values_.NumberOf(at);
    if (node.multiple_of &&
        !(Spend(kMultipleSteps) && IsExactMultiple(number, *node.multiple_of))) {
      return Fail(node, at, "multipleOf");
    }
    return FitsRange(node, at, kAmount, number);
  }

  bool Matches(const Pattern& pattern, std::string_view text) {
    return std::all_of(pattern.begin(), pattern.end(), [&](const PatternPart& part) {
      const auto instructions = static_cast<size_t>(part.compiled->ProgramSize());
      return Spend(kKeySteps + text.size() * (1 + instructions / kInstructionsPerStep)) &&
             RE2::PartialMatch({text.data(), text.size()}, *part.compiled) == part.must_match;
    });
  }

  bool FitsString(const Node& node, const Rule& rule, size_t at) {
    if (!SpendOn(at)) return false;
    const std::string_view string = values_.StringOf(at, &string_);
    if (rule.pattern && !Matches(*rule.pattern, string)) return Fail(node, at, "pattern");
    // A character has one to four bytes, which often decides it.
    const Range& range = node.ranges[kLength];
    const auto bytes = std::ssize(string);
    if (range.Has(bytes) && range.Has((bytes + 3) / 4)) return true;
    const auto starts_character = [](char c) { return (c & 0xc0) != 0x80; };
    return FitsRange(node, at, kLength,
                     std::count_if(string.begin(), string.end(), starts_character));
  }

  bool FitsArray(const Node& node, size_t at) {
    const Node* const wanted = node.keyword == "contains" ? node.undecided[0] : nullptr;
    size_t count = 0, found = 0;
    for (size_t item = at + 1; item < values_[at].next; item = values_[item].next, ++count) {
      const Node* part =
          count < node.first_items.size() ? node.first_items[count] : node.other_items;
      if (!Spend(1) || (part && !Fits(*part, item))) return false;
      found += wanted && Fits(*wanted, item);
    }
    if (wanted && !node.contained.Has(found)) return Fail(node, at, "contains");
    if (node.has_unique_items && !HasUniqueItems(at)) return Fail(node, at, "uniqueItems");
    return FitsRange(node, at, kItems, count);
  }

  bool HasUniqueItems(size_t at) {
    absl::flat_hash_set<std::string> keys;
    for (size_t item = at + 1; item < values_[at].next; item = values_[item].next) {
      if (!keys.insert(KeyOf(item)).second) return false;
    }
    return true;
  }

  // Goes on after a property that doesn't fit, so that `not` can't hide a repeated one.
  bool FitsObject(const Node& node, const Rule& rule, size_t at) {
    if (!Spend(rule.named.size() / 64)) return false;
    absl::InlinedVector<uint64_t, 2> seen((rule.named.size() + 63) / 64);
    std::string buffer;
    size_t count = 0, required = 0;
    bool fits = true;
    for (size_t key = at + 1; key < values_[at].next; key = values_[key + 1].next, ++count) {
      if (!Spend(1) || !SpendOn(key)) return false;
      const std::string_view name = values_.StringOf(key, &buffer);
      const Node* own = nullptr;
      if (const std::optional<size_t> found = rule.IndexOf(name)) {
        const size_t index = *found;
        if (seen[index / 64] >> index % 64 & 1) {
          repeated_ = key;
          return Stop();
        }
        seen[index / 64] |= uint64_t{1} << index % 64;
        required += rule.named[index].is_required;
        own = rule.named[index].node;
      }
      fits = fits && FitsProperty(node, rule, own, name, key);
    }
    if (!fits) return false;
    for (size_t index = 0; required < node.required.size() && Spend(index % 8 == 0); ++index) {
      if (!rule.named[index].is_required || (seen[index / 64] >> index % 64 & 1)) continue;
      return Fail(node, at, "required", rule.named[index].name);
    }
    if (!rule.counts_properties) return true;
    if (node.ranges[kProperties].low.value < -1) KeyOf(at);  // no name counts twice
    return FitsRange(node, at, kProperties, count);
  }

  [[gnu::always_inline]] bool FitsProperty(const Node& node, const Rule& rule, const Node* own,
                                           std::string_view name, size_t key) {
    if (node.undecided_types & kObject) {
      return Fits(*node.undecided[0], key) || Fail(node, key, "propertyNames");
    }
    const Node* others = node.other_properties;
    for (const auto& [pattern, part] : rule.pattern_properties) {
      if (!Matches(*pattern, name)) continue;
      if (!Fits(*part, key + 1)) return false;
      others = nullptr;
    }
    const Node* const part = own ? own : others;
    return part == nullptr || Fits(*part, key + 1);
  }

  bool FitsOthers(const Node& node, size_t at) {
    for (const Node* part : node.all_of) {
      if (!Fits(*part, at)) return false;
    }
    if ((!node.any_of.empty() || !node.one_of.empty()) && !FitsChoice(node, at)) return false;
    if (node.negated && Fits(*node.negated, at)) return Fail(node, at, "not");
    if (node.condition == nullptr) return true;
    const Node* const branch = Fits(*node.condition, at) ? node.then : node.otherwise;
    return branch == nullptr || Fits(*branch, at);
  }

  // In a recursive union, each alternative can look at the same parts, which would take exponential
  // time. Most validations end before it pays to remember results.
  bool FitsChoice(const Node& node, size_t at) {
    if (steps_left_ >= remembers_below_ || values_[at].next == at + 1) return FitsSome(node, at);
    if (const auto known = results_.find(std::pair(&node, at)); known != results_.end()) {
      failure_ = known->second.value_or(failure_);
      return !known->second.has_value();
    }
    const bool fits = Spend(kKeySteps) && FitsSome(node, at);
    if (results_.size() == kRememberedMax) results_.clear();
    results_.emplace(std::pair(&node, at), fits ? std::nullopt : std::optional(failure_));
    return fits;
  }

  // A node has `any_of` or `one_of`, and never both.
  bool FitsSome(const Node& node, size_t at) {
    const bool takes_any = !node.any_of.empty();
    Failure furthest = {at, "type"};
    bool has_one = false;
    for (const Node* alternative : takes_any ? node.any_of : node.one_of) {
      if (!Fits(*alternative, at)) {
        if (steps_left_ < 0) return false;
        if (failure_.Progress() > furthest.Progress()) furthest = failure_;
        if (failure_.Progress() == furthest.Progress()) furthest.allowed |= failure_.allowed;
      } else if (takes_any) {
        return true;
      } else if (std::exchange(has_one, true)) {
        return Fail(node, at, "oneOf, since it fits more than one alternative");
      }
    }
    failure_ = furthest;
    return has_one;
  }

  const Rules& rules_;
  const Values& values_;
  int64_t steps_left_;
  const int64_t remembers_below_ = steps_left_ - steps_left_ / 16;
  size_t depth_ = 0;
  Failure failure_;
  size_t repeated_ = 0;  // the token of a name that an object has twice
  std::string string_, key_;
  size_t key_at_ = SIZE_MAX;
  // Of choices. nullopt: the value fits.
  absl::flat_hash_map<std::pair<const Node*, size_t>, std::optional<Failure>> results_;
};

}  // namespace

absl::Status ValidatePayload(const Rules& rules, std::string_view text) {
  Values values;
  CATAMARAN_RETURN_IF_ERROR(values.Read(text));
  return Validation(rules, values, kValidationStepsMin + kValidationStepsPerByte * text.size())
      .Run();
}

}  // namespace catamaran::schema::json
