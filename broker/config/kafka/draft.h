#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "broker/config/kafka/translation.h"

namespace catamaran::broker {

// A translation in progress. The rules (rules.h) read Kafka's values from it, write ours into it,
// and say what has become of each key. TranslateProperties() owns it for one call.
//
// Only a value that a rule reads can reach a file or the report, and no rule reads a secret.
// A value that can't be understood refuses its key, and then counts as absent, so that one run
// finds all errors. A refusal is final, and the translation then has no files.
class TranslationDraft {
 public:
  using Values = std::map<std::string, std::string>;

  // `properties` must outlive it. `ignored` leaves out lines of the file, and no override.
  TranslationDraft(const std::vector<Property>& properties,
                   const std::vector<std::string>& ignored);

  bool Has(std::string_view key) const { return last_.contains(key); }
  bool IsJudged(std::string_view key) const {
    return Has(key) && !result_.outcomes[last_.find(key)->second].text.empty();
  }
  // Whether a key begins with `prefix`. Those that --ignore leaves out count, too.
  bool Mentions(std::string_view prefix) const;
  // The start of a sentence about `what`, which none of `keys` gives: "The file has no id", or
  // that --ignore leaves it out.
  std::string Lacks(std::string_view what, std::initializer_list<std::string_view> keys) const;

  // Values as Kafka reads them. nullopt: the key is absent, or is now refused.
  std::optional<std::string> Text(std::string_view key);
  std::optional<int64_t> Number(std::string_view key);
  std::optional<bool> Flag(std::string_view key);
  std::optional<std::vector<std::string>> List(std::string_view key, char separator = ',');

  // Adds sentences to the outcome of `key`, if the file has it. Of two fates, the later one in
  // KeyFate stays, but a key that is taken for one purpose is needed.
  void Say(std::string_view key, KeyFate fate, std::string_view text);
  void Refuse(std::string_view key, std::string_view why) { Say(key, KeyFate::kRefused, why); }
  void RefuseFile(std::string why);
  void Note(std::string text) { result_.notes.push_back(std::move(text)); }

  // Sets one of our keys, for broker.toml, or a cluster's setting, for cluster.yaml. Says so in the
  // outcome of `from`, which can be empty.
  void SetKey(const std::string& name, const std::string& value, std::string_view from = "");
  void SetSetting(const std::string& name, const std::string& value, std::string_view from = "");
  const Values& keys() const { return keys_; }
  const Values& settings() const { return settings_; }

  // Gives the properties that no rule has judged their outcome from known_keys.h. The result has no
  // files yet.
  Translation Finish() &&;

 private:
  // As Text(), but it can have line breaks.
  std::optional<std::string_view> RawText(std::string_view key);
  // Refuses `key` unless our files can hold `text`, which is its value or a part of it.
  bool CheckCharacters(std::string_view key, std::string_view text);

  const std::vector<Property>& properties_;
  std::map<std::string, size_t, std::less<>> last_;  // the property that counts, by key
  std::set<std::string, std::less<>> left_out_;      // the keys of the file that --ignore names
  std::set<size_t> swallowers_;  // the properties that seem to continue with a line of its own
  // Invariant: outcomes[i] is that of properties_[i]. Its text is empty until it's judged.
  Translation result_;
  Values keys_;
  Values settings_;
};

}  // namespace catamaran::broker
