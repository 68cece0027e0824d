#include "broker/config/kafka/draft.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/text.h"
#include "base/utf8.h"
#include "broker/config/config_keys.h"

namespace catamaran::broker {
namespace {

constexpr std::string_view kSmallLetters = "abcdefghijklmnopqrstuvwxyz";
constexpr std::string_view kSwallowedText =
    "Its value has swallowed another key or a comment. Look for a backslash at the line's end.";

// As Java's trim().
std::string_view JavaTrimmed(std::string_view text) {
  const auto is_blank = [](char c) { return static_cast<unsigned char>(c) <= ' '; };
  while (!text.empty() && is_blank(text.front())) text.remove_prefix(1);
  while (!text.empty() && is_blank(text.back())) text.remove_suffix(1);
  return text;
}

// Whether `value` has something like "key.password=", as after a lost line break.
bool HasAnotherKey(std::string_view value) {
  for (size_t dot = value.find('.'); dot != value.npos; dot = value.find('.', dot + 1)) {
    const size_t end = value.find_first_not_of(kSmallLetters, dot + 1);
    if (end == value.npos) return false;
    if (end > dot + 1 && StripSpaces(value.substr(end)).starts_with('=')) return true;
  }
  return false;
}

// Whether `key` is one of Kafka's that can decide how long records stay, or who can do what.
bool DecidesRetentionOrRights(std::string_view key) {
  constexpr std::string_view kPrefixes =
      "log.retention. log.local. log.clean log.roll. log.segment. log.message.timestamp. "
      "offsets.retention. listener advertised. port host.name controller.listener. control.plane. "
      "inter.broker.listener. security. ssl. sasl. principal. authorizer. allow.everyone. "
      "super.users max.connections auto.create.topics. delete.topic.";
  const std::vector<std::string_view> prefixes = Split(kPrefixes, ' ');
  return std::any_of(prefixes.begin(), prefixes.end(),
                     [key](std::string_view prefix) { return key.starts_with(prefix); }) &&
         FindKafkaKey(key).has_value();
}

// The key that `line` would have if it didn't continue another one, with any separator. Empty: it
// looks like a part of a value, such as a class, "User:a" or "a.example:9092,".
std::string_view SwallowedKey(std::string_view line) {
  const std::string_view key = line.substr(0, line.find_first_of("=: \t\f"));
  const std::string_view rest = JavaTrimmed(line.substr(key.size()));
  if (rest.empty() || rest == "\\" || rest.starts_with(',') ||
      LowerCase(key).find_first_not_of(Cat(kSmallLetters, "0123456789._-")) != key.npos) {
    return "";
  }
  if (key.find('.') == key.npos) return key == "listeners" || key == "port" ? key : "";
  const size_t port_end = std::min(rest.find_first_not_of("0123456789", 1), rest.size());
  const std::string_view after_port = JavaTrimmed(rest.substr(port_end));
  const bool is_address = rest.starts_with(':') && port_end > 1 &&
                          (after_port.empty() || after_port == "\\" || after_port.starts_with(','));
  return is_address && !FindKafkaKey(key).has_value() ? "" : key;
}

bool SwallowsLine(const Property& property) {
  return std::any_of(
      property.continuations.begin(), property.continuations.end(), [](const std::string& line) {
        return line.starts_with('#') || line.starts_with('!') || !SwallowedKey(line).empty();
      });
}

bool SwallowsRetentionOrRights(const Property& property) {
  const bool is_jaas =
      property.key.ends_with("jaas.config");  // it has options such as ssl.protocol
  return std::any_of(property.continuations.begin(), property.continuations.end(),
                     [is_jaas](const std::string& line) {
                       const std::string_view key = SwallowedKey(line);
                       return !key.empty() && !(is_jaas && key.starts_with("ssl.")) &&
                              DecidesRetentionOrRights(key);
                     });
}

// A line that has lost its place in a password or a PEM key is a property, too. So a key is shown
// only if it has the form of one.
std::string ShownKey(const Property& property) {
  const std::string& key = property.key;
  const bool is_plain = key.size() <= 200 && LowerCase(key).find_first_not_of(
                                                 Cat(kSmallLetters, "0123456789._-")) == key.npos;
  if (!is_plain) return "";
  const bool is_name = key.find('.') != key.npos || key.starts_with("KAFKA_");
  return (is_name && !property.value.empty()) || FindKafkaKey(key).has_value() ? key : "";
}

// Whether a property that isn't taken was probably meant to say how long records stay.
bool HidesRetention(const Property& property, bool is_known) {
  std::string text = LowerCase(is_known ? property.value : Cat(property.key, " ", property.value));
  std::replace(text.begin(), text.end(), '_', '.');
  const auto has = [&text](std::string_view part) { return text.find(part) != text.npos; };
  if (has("log.retention.") || has("cleanup.policy") || has("offsets.retention.")) return true;
  return !is_known && (has("retention") || has("log.clean"));
}

std::pair<KeyFate, std::string> JudgeByTable(const Property& property, bool is_shown) {
  const std::string& key = property.key;
  if (const std::string found = FindPlaceholder(key); !found.empty()) {
    // A template's line can stand for any key, or choose between the lines around it.
    return {KeyFate::kRefused,
            Cat("It has a placeholder", key.starts_with("${") ? Cat(", ", found, ",") : "",
                " in place of a key. Translate the file that this template produces.")};
  }
  const std::optional<KafkaKey> known = FindKafkaKey(key);
  const bool hides_retention = HidesRetention(property, known.has_value());
  if (known && !hides_retention) return {known->fate, std::string(known->reason)};

  std::string text = is_shown ? "Kafka has no such key." : "It isn't shown, and isn't a key.";
  if (known) {
    text = "Its value has swallowed another key.";
  } else if (const std::string meant = is_shown ? KafkaKeyOfVariable(key) : ""; !meant.empty()) {
    text = Cat("It's a variable. In a file, write it as ", meant, ".");
  } else if (const std::string near = is_shown ? SimilarKafkaKey(key) : ""; !near.empty()) {
    text += Cat(" Did you mean ", near, "?");
  }
  if (!hides_retention) return {KeyFate::kUnknown, text};
  return {KeyFate::kRefused, Cat(text,
                                 " Kafka ignores it, but it seems to say how long records "
                                 "stay. Correct it, or leave it out with --ignore.")};
}

}  // namespace

TranslationDraft::TranslationDraft(const std::vector<Property>& properties,
                                   const std::vector<std::string>& ignored)
    : properties_(properties) {
  for (const Property& property : properties) {
    const size_t index = result_.outcomes.size();
    result_.outcomes.push_back({property.line, ShownKey(property), KeyFate::kNotNeeded, ""});
    if (property.line != 0 && std::count(ignored.begin(), ignored.end(), property.key) > 0) {
      left_out_.insert(property.key);
      result_.outcomes[index].text = "--ignore leaves it out.";
      continue;
    }
    Say(property.key, KeyFate::kNotNeeded,
        property.line == 0 ? "--override replaces it."
                           : Cat("Line ", property.line, " replaces it."));
    last_[property.key] = index;
    if (SwallowsLine(property)) swallowers_.insert(index);
    // Such a line is missed even if no rule reads the value that has it.
    if (SwallowsRetentionOrRights(property)) Refuse(property.key, kSwallowedText);
  }
}

bool TranslationDraft::Mentions(std::string_view prefix) const {
  return std::any_of(properties_.begin(), properties_.end(),
                     [prefix](const Property& each) { return each.key.starts_with(prefix); });
}

std::string TranslationDraft::Lacks(std::string_view what,
                                    std::initializer_list<std::string_view> keys) const {
  const bool is_left_out = std::any_of(keys.begin(), keys.end(), [this](std::string_view key) {
    return left_out_.contains(key) && !Has(key);
  });
  return Cat(is_left_out ? "--ignore leaves out the file's " : "The file has no ", what);
}

std::optional<std::string_view> TranslationDraft::RawText(std::string_view key) {
  const auto it = last_.find(key);
  if (it == last_.end() || result_.outcomes[it->second].fate == KeyFate::kRefused) {
    return std::nullopt;
  }
  const Property& property = properties_[it->second];
  const std::string_view value = JavaTrimmed(property.value);
  if (swallowers_.contains(it->second) || HasAnotherKey(value)) {
    Refuse(key, kSwallowedText);
  } else if (property.follows_mark && DecidesRetentionOrRights(key)) {
    Refuse(key,
           "It decides on retention or rights. Confirm it with --override, or leave it out with "
           "--ignore.");
  } else if (const std::string placeholder = FindPlaceholder(value); !placeholder.empty()) {
    Refuse(key, Cat("It has the placeholder ", placeholder, ". Give its value with --override."));
  } else {
    return value;
  }
  return std::nullopt;
}

bool TranslationDraft::CheckCharacters(std::string_view key, std::string_view text) {
  const auto is_control = [](unsigned char c) { return (c < ' ' && c != '\t') || c == 127; };
  if (std::any_of(text.begin(), text.end(), is_control)) {
    Refuse(key,
           "Its value has a line break or another control character. Remove it, or write a "
           "backslash as \\\\.");
  } else if (!IsUtf8(text)) {
    Refuse(key, "Its value isn't UTF-8.");
  } else {
    return true;
  }
  return false;
}

std::optional<std::string> TranslationDraft::Text(std::string_view key) {
  const std::optional<std::string_view> text = RawText(key);
  if (!text.has_value() || !CheckCharacters(key, *text)) return std::nullopt;
  return std::string(*text);
}

std::optional<int64_t> TranslationDraft::Number(std::string_view key) {
  std::optional<std::string> text = Text(key);
  if (!text.has_value()) return std::nullopt;
  if (text->starts_with('+') && !text->starts_with("+-")) text->erase(0, 1);
  const std::optional<int64_t> number = ParseNumber<int64_t>(*text);
  if (!number.has_value()) {
    Refuse(key,
           "Its value isn't a valid number. Use a whole number of 64 bits, without a unit, quotes "
           "or a comment.");
  }
  return number;
}

std::optional<bool> TranslationDraft::Flag(std::string_view key) {
  const std::optional<std::string> text = Text(key);
  if (!text.has_value()) return std::nullopt;
  const std::string lower = LowerCase(*text);
  if (lower == "true" || lower == "false") return lower == "true";
  Refuse(key, "Its value isn't valid. Use true or false, without quotes or a comment.");
  return std::nullopt;
}

std::optional<std::vector<std::string>> TranslationDraft::List(std::string_view key,
                                                               char separator) {
  const std::optional<std::string_view> text = RawText(key);
  if (!text.has_value()) return std::nullopt;
  std::vector<std::string> items;
  for (const std::string_view item : Split(*text, separator)) {
    if (!CheckCharacters(key, JavaTrimmed(item))) return std::nullopt;
    if (!JavaTrimmed(item).empty()) items.emplace_back(JavaTrimmed(item));
  }
  return items;
}

void TranslationDraft::Say(std::string_view key, KeyFate fate, std::string_view text) {
  const auto it = last_.find(key);
  if (it == last_.end()) return;
  KeyOutcome& outcome = result_.outcomes[it->second];
  if (outcome.fate == KeyFate::kRefused) return;
  if (outcome.text.empty() || outcome.fate == KeyFate::kNotNeeded || fate == KeyFate::kRefused) {
    outcome.fate = fate;
    outcome.text = text;
  } else if (fate != KeyFate::kNotNeeded && outcome.text.find(text) == std::string::npos) {
    outcome.fate = std::max(outcome.fate, fate);
    outcome.text += Cat(" ", text);
  }
}

void TranslationDraft::RefuseFile(std::string why) {
  result_.outcomes.push_back({0, "", KeyFate::kRefused, std::move(why)});
}

void TranslationDraft::SetKey(const std::string& name, const std::string& value,
                              std::string_view from) {
  keys_[name] = value;
  Say(from, KeyFate::kTaken, Cat("As ", name, "=", Shown(value), "."));
}

void TranslationDraft::SetSetting(const std::string& name, const std::string& value,
                                  std::string_view from) {
  settings_[name] = value;
  Say(from, KeyFate::kTaken, Cat("As the cluster's ", name, "=", value, "."));
}

Translation TranslationDraft::Finish() && {
  for (size_t i = 0; i < properties_.size(); ++i) {
    KeyOutcome& outcome = result_.outcomes[i];
    if (outcome.text.empty()) {
      std::tie(outcome.fate, outcome.text) = JudgeByTable(properties_[i], !outcome.key.empty());
    }
    if (!properties_[i].remark.empty()) outcome.text += Cat(" ", properties_[i].remark);
  }
  return std::move(result_);
}

}  // namespace catamaran::broker
