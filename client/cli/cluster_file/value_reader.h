// Turns the nodes of a file into values, in the forms in which people write them. Pure.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "client/cli/cluster_file/parse.h"
#include "client/cli/cluster_file/yaml_tree.h"
#include "client/cli/text.h"

namespace catamaran::cli::cluster_file {

// Of the errors of one run, and of its warnings. A last one says that there are more.
inline constexpr size_t kMessagesMax = 1'000;

// Whether both are equal but for letter case, - and _, as READ_ONLY and readOnly are.
bool IsSpellingOf(std::string_view typed, std::string_view word);

// Collects the errors and warnings of one source. After an error, a function returns an empty
// value, so that the caller goes on and finds the next one. One thread.
class ValueReader {
 public:
  explicit ValueReader(const std::string& source_name);

  Line LineOf(const Node& node) const { return {node.line, name_}; }
  void FailAt(int line, std::string_view message);
  // Does nothing for a node that is missing or broken, since that has its error.
  void Fail(const Node& node, std::string_view message);
  // Does nothing for a node that isn't text, since Text reports that.
  void FailValue(const Node& node, std::string_view advice);
  void Warn(const Node& node, std::string_view message);
  // Appends what was collected, by line.
  void Finish(Parsed* parsed) const;

  // The keys that these take can have any spelling in the file. Null: there is none.
  static const Node* Child(const Node& map, std::string_view key);
  const Node& Required(const Node& map, std::string_view key);
  const Node& Optional(const Node& map, std::string_view key) const;  // a missing one is null
  void Keys(const Node& map, const std::vector<std::string>& known);

  const std::vector<Node>& Entries(const Node& node);
  const std::vector<Node>& Items(const Node& node);
  // The texts of a list, or a single one. They have the list's key.
  std::vector<Node> Texts(const Node& node);

  std::string Text(const Node& node);
  std::string TextOr(const Node& map, std::string_view key, const char* otherwise);
  int64_t Number(const Node& node, int64_t min, int64_t max);
  int32_t Number32(const Node& node, int32_t min, int32_t max = INT32_MAX);
  std::optional<bool> Flag(const Node& map, std::string_view key);
  std::string Bytes(const Node& node);
  // As brokers take it: without a unit, a list with commas, and a word in their spelling.
  std::string SettingValue(const std::string& name, const Node& node);

  // The calls for users, ACLs, quotas and subjects have no dry run that would check their names.
  std::string Name(const Node& node, std::string name);
  std::string UserGroup(const Node& node, std::string name);
  std::string TopicName(const Node& node, std::string name);

  template <class Enum, size_t kCount>
  Enum Choice(const Node& node, const std::pair<const char*, Enum> (&choices)[kCount]) {
    const std::string text = Text(node);
    std::vector<std::string> words;
    for (const auto& [word, value] : choices) {
      if (IsSpellingOf(text, word)) return value;
      words.emplace_back(word);
    }
    FailValue(node, Join(words, ", "));
    return choices[0].second;
  }

 private:
  // A set, since each alias of a value repeats that value's error.
  using Messages = std::set<std::pair<int, std::string>>;

  const std::shared_ptr<const std::string> name_;  // null: it has none
  const Node missing_ = {};
  Messages errors_;
  Messages warnings_;
};

// "This entry", or its key.
std::string Called(const Node& node);

}  // namespace catamaran::cli::cluster_file
