#include "client/cli/cluster_file/value_reader.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "client/cli/acl_check.h"
#include "client/cli/cluster_file/refusal.h"
#include "client/cli/report/setting_units.h"

namespace catamaran::cli::cluster_file {
namespace {

// The words that settings take. Another value goes to the broker as it is.
constexpr const char* kSettingWords[] = {"true",
                                         "false",
                                         "on",
                                         "off",
                                         "delete",
                                         "compact",
                                         "producer",
                                         "gzip",
                                         "uncompressed",
                                         "snappy",
                                         "lz4",
                                         "zstd",
                                         "sync",
                                         "async",
                                         "id",
                                         "full",
                                         "strict",
                                         "topic",
                                         "record",
                                         "none",
                                         "topic_record",
                                         "CreateTime",
                                         "LogAppendTime",
                                         "key",
                                         "headers",
                                         "earliest",
                                         "latest",
                                         "debug",
                                         "info",
                                         "read_committed",
                                         "read_uncommitted",
                                         "warning",
                                         "error"};

// Keeps the spaces around the word, since a broker stores them, too.
std::string InBrokersSpelling(std::string item) {
  const std::string typed(StripSpaces(item));
  if (absl::EqualsIgnoreCase(typed, "yes")) return "true";
  if (absl::EqualsIgnoreCase(typed, "no")) return "false";
  for (const char* word : kSettingWords) {
    if (IsSpellingOf(typed, word)) return item.replace(item.find(typed), typed.size(), word);
  }
  return item;
}

}  // namespace

bool IsSpellingOf(std::string_view typed, std::string_view word) {
  while (true) {
    for (std::string_view* text : {&typed, &word}) {
      text->remove_prefix(std::min(text->find_first_not_of("-_"), text->size()));
    }
    if (typed.empty() || word.empty()) return typed.empty() && word.empty();
    if (absl::ascii_tolower(typed[0]) != absl::ascii_tolower(word[0])) return false;
    typed.remove_prefix(1);
    word.remove_prefix(1);
  }
}

std::string Called(const Node& node) { return node.key.empty() ? "This entry" : Quoted(node.key); }

ValueReader::ValueReader(const std::string& source_name)
    : name_(source_name.empty() ? nullptr : std::make_shared<const std::string>(source_name)) {}

void ValueReader::FailAt(int line, std::string_view message) {
  if (errors_.size() <= kMessagesMax) errors_.emplace(line, message);
}

void ValueReader::Fail(const Node& node, std::string_view message) {
  if (&node != &missing_ && node.kind != Node::Kind::kBroken) FailAt(node.line, message);
}

void ValueReader::FailValue(const Node& node, std::string_view advice) {
  if (node.kind != Node::Kind::kText) return;
  Fail(node, Cat(Quoted(node.text), " isn't a valid value for ", PrintableCut(node.key, 255),
                 ": use ", advice, "."));
}

void ValueReader::Warn(const Node& node, std::string_view message) {
  if (warnings_.size() <= kMessagesMax) warnings_.emplace(node.line, message);
}

void ValueReader::Finish(Parsed* parsed) const {
  for (const auto& [line, message] : errors_) {
    if (parsed->errors.size() > kMessagesMax) break;
    parsed->errors.push_back(parsed->errors.size() < kMessagesMax
                                 ? InvalidFile({line, name_}, message)
                                 : InvalidFile({}, "There are more errors."));
  }
  for (const auto& [line, message] : warnings_) {
    if (parsed->warnings.size() > kMessagesMax) break;
    parsed->warnings.push_back(parsed->warnings.size() < kMessagesMax
                                   ? OnLine({line, name_}, message)
                                   : "There are more warnings.");
  }
}

const Node* ValueReader::Child(const Node& map, std::string_view key) {
  for (const Node& child : map.children) {
    if (IsSpellingOf(child.key, key)) return &child;
  }
  return nullptr;
}

const Node& ValueReader::Required(const Node& map, std::string_view key) {
  if (const Node* child = Child(map, key)) return *child;
  if (map.kind == Node::Kind::kMap || map.kind == Node::Kind::kNull) {
    Fail(map, Cat(Called(map), " needs the key ", key, "."));
  }
  return missing_;
}

const Node& ValueReader::Optional(const Node& map, std::string_view key) const {
  const Node* const child = Child(map, key);
  return child != nullptr ? *child : missing_;
}

void ValueReader::Keys(const Node& map, const std::vector<std::string>& known) {
  std::vector<const Node*> firsts(known.size());
  for (const Node& child : Entries(map)) {
    const auto found = std::find_if(known.begin(), known.end(), [&child](const std::string& key) {
      return IsSpellingOf(child.key, key);
    });
    if (found != known.end()) {
      const Node*& first = firsts[static_cast<size_t>(found - known.begin())];
      if (first != nullptr) {
        FailAt(child.line,
               Cat("The key ", *found, " is already in line ", first->line, ". Write it once."));
      }
      first = &child;
    } else if (errors_.size() <= kMessagesMax) {
      const std::optional<std::string> nearest =
          Nearest(absl::AsciiStrToLower(child.key.substr(0, 100)), known);
      FailAt(child.line, Cat(Quoted(child.key), " isn't a valid key here. ",
                             nearest ? Cat("Did you mean ", *nearest, "?")
                                     : Cat("Use ", Join(known, ", "), ".")));
    }
  }
}

const std::vector<Node>& ValueReader::Entries(const Node& node) {
  if (node.kind == Node::Kind::kMap || node.kind == Node::Kind::kNull) return node.children;
  Fail(node, Cat(Called(node), " must have keys with values, such as NAME: VALUE."));
  return missing_.children;
}

const std::vector<Node>& ValueReader::Items(const Node& node) {
  if (node.kind == Node::Kind::kList || node.kind == Node::Kind::kNull) return node.children;
  Fail(node, Cat(Called(node), " must be a list, such as [a, b]."));
  return missing_.children;
}

std::vector<Node> ValueReader::Texts(const Node& node) {
  if (node.kind == Node::Kind::kText) return {node};
  std::vector<Node> texts;
  for (const Node& each : Items(node)) {
    std::string text = Text(each);
    if (each.kind != Node::Kind::kText) continue;
    texts.push_back({.kind = each.kind,
                     .line = each.line,
                     .key = node.key.substr(0, 100),
                     .text = std::move(text)});
  }
  return texts;
}

std::string ValueReader::Text(const Node& node) {
  if (node.kind == Node::Kind::kNull) {
    Fail(node, Cat(Called(node), " has no value. For a text, write \"", node.text, "\"."));
  } else if (node.kind != Node::Kind::kText) {
    Fail(node, Cat(Called(node), " must be a single value."));
  }
  return node.text;
}

std::string ValueReader::TextOr(const Node& map, std::string_view key, const char* otherwise) {
  const Node* const child = Child(map, key);
  return child != nullptr ? Text(*child) : otherwise;
}

int64_t ValueReader::Number(const Node& node, int64_t min, int64_t max) {
  const std::string text = Text(node);
  const std::optional<int64_t> number = ParseNumber<int64_t>(text);
  // Other programs would read 010 as 8.
  if (number && *number >= min && *number <= max && Cat(*number) == text) return *number;
  FailValue(node, Cat("a whole number from ", min, " to ", max));
  return min;
}

int32_t ValueReader::Number32(const Node& node, int32_t min, int32_t max) {
  return static_cast<int32_t>(Number(node, min, max));
}

std::optional<bool> ValueReader::Flag(const Node& map, std::string_view key) {
  const Node* const child = Child(map, key);
  if (child == nullptr) return std::nullopt;
  const std::string text = InBrokersSpelling(Text(*child));
  if (text == "true" || text == "on") return true;
  if (text == "false" || text == "off") return false;
  FailValue(*child, "true or false");
  return std::nullopt;
}

std::string ValueReader::Bytes(const Node& node) {
  const std::optional<std::string> bytes = FromBase64(Text(node));
  if (!bytes.has_value()) Fail(node, Cat(Called(node), " must be in base64."));
  return bytes.value_or("");
}

std::string ValueReader::SettingValue(const std::string& name, const Node& node) {
  std::vector<std::string> items;
  if (node.kind == Node::Kind::kList) {
    for (Node& each : Texts(node)) items.push_back(std::move(each.text));
  } else {
    items = cli::Split(Text(node), ',');
  }
  const bool is_free_text = name.ends_with(".name") || name == kQueueTopics ||
                            name == "share.filter" || name == "message.format.version";
  if (!is_free_text) std::transform(items.begin(), items.end(), items.begin(), InBrokersSpelling);
  const absl::StatusOr<std::string> value = WithoutUnit(name, Join(items, ","));
  if (!value.ok()) Fail(node, FromAbsl(value.status().message()));
  return value.value_or("");
}

std::string ValueReader::Name(const Node& node, std::string name) {
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 127; };
  if (name.empty() && node.kind != Node::Kind::kText) return name;  // Text has reported it
  if (name.empty() || name.size() > 255 || std::any_of(name.begin(), name.end(), is_control)) {
    Fail(node,
         Cat(Quoted(name), " isn't a valid name: use 1 to 255 bytes, without control characters."));
  }
  return name;
}

std::string ValueReader::UserGroup(const Node& node, std::string name) {
  if (name == "*" || name.starts_with("Group:")) {
    Fail(node, Cat(Quoted(name), " isn't a valid group of users: use a name such as ops."));
  }
  return Name(node, std::move(name));
}

std::string ValueReader::TopicName(const Node& node, std::string name) {
  if (name.empty() || !HasOnlyTopicCharacters(name)) {
    Fail(node, Cat(Quoted(name),
                   " isn't a valid topic name: use only letters, digits, '.', '_' and '-'."));
  }
  return name;
}

}  // namespace catamaran::cli::cluster_file
