// How a command declares its help and its flags. Hides CLI11, which takes seconds to compile.
//
// `names` is "-p,--partition", or a word in capitals for an argument, which is required. `type`
// stands for the value in the help. Targets must live as long as the parser.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/cli/contexts.h"
#include "client/cli/record/offset_expression.h"
#include "client/cli/text.h"

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace catamaran::cli {

// What a shell offers for a value.
enum class Names : uint8_t {
  kNone,
  kTopics,
  kGroups,
  kQueues,
  kTransactions,
  kSubjects,
  kBrokers,
  kFiles
};
struct Offer {
  Names names = Names::kNone;
  std::vector<std::string> words;
};
using Offers = std::map<const CLI::Option*, Offer>;

// The parser gets each word of --exec with this before it, so that none has a meaning of its own.
inline constexpr std::string_view kExecWordPrefix = "word:";

// Replicas by partition, the preferred leader first.
using Assignments = std::vector<std::vector<BrokerId>>;

std::optional<BrokerId> ParseBrokerId(std::string_view word);

// A declared flag or argument.
class Flag {
 public:
  Flag(CLI::Option* option, Offer* offer) : option_(option), offer_(offer) {}

  Flag Required(bool required = true);
  Flag Environment(const std::string& variable);
  Flag Completes(Names names);
  Flag Completes(std::vector<std::string> words);
  Flag OneOf(const std::vector<std::string>& words);
  Flag InRange(int min, int max);
  // A file or directory. Paths that start with ~ are rejected: they would create a directory of
  // that name, and a user who later deletes it might delete the home directory.
  Flag Path();
  // Can't be combined with `others`, which can include this flag.
  void Excludes(const std::vector<Flag>& others);

 private:
  friend class Flags;

  CLI::Option* option_;
  Offer* offer_;
};

class Flags {
 public:
  Flags(CLI::App* app, Offers* offers, TimestampMs now) : app_(app), offers_(offers), now_(now) {}

  // What relative times refer to.
  TimestampMs now() const { return now_; }

  void Help(const std::string& about, const std::string& examples);

  Flag Switch(const std::string& names, bool* target, const std::string& about);
  // For a string, an optional string or int64_t, or a vector of strings or int32_t. The flag of a
  // vector can be repeated, each time with one word.
  template <class T>
  Flag Plain(const std::string& names, const std::string& type, T* target,
             const std::string& about);
  template <class T>
  Flag Argument(const std::string& name, T* target) {
    return Plain(name, "", target, "");
  }

  // A value that `parse` reads. For an invalid one, `parse` returns nullopt or an error. The user
  // then sees "... isn't a valid `expected`", or the message of that error.
  template <class T, class Parse>
  Flag Parsed(const std::string& names, const std::string& type, T* target, Parse parse,
              const std::string& about, const std::string& expected = "") {
    return Add(names, type, about, /*many=*/false, [=](const std::string& word) -> std::string {
      const auto value = parse(word);
      if constexpr (requires { value.status(); }) {
        if (!value.ok()) return std::string(value.status().message());
      } else {
        if (!value.has_value()) return Invalid(word, expected);
      }
      *target = *value;
      return "";
    });
  }

  // A whole number, or a size with a unit if `type` is BYTES.
  template <class T>
  Flag Number(const std::string& names, T* target, int64_t min, int64_t max,
              const std::string& about, std::string expected = "", const std::string& type = "N") {
    const auto parse = [min, max, is_size = type == "BYTES"](std::string_view word) {
      const std::optional<int64_t> number = is_size ? ParseByteSize(word) : ParseInt64(word);
      return number >= min && number <= max ? number : std::nullopt;
    };
    if (expected.empty()) expected = Cat("number: use a whole number from ", min, " to ", max);
    return Parsed(names, type, target, parse, about, expected);
  }

  template <class T>
  Flag Choice(const std::string& names, T* target, std::vector<std::pair<std::string, T>> choices,
              const std::string& about) {
    std::vector<std::string> words;
    for (const auto& choice : choices) words.push_back(choice.first);
    const auto parse = [choices](std::string_view word) -> std::optional<T> {
      for (const auto& [name, value] : choices) {
        if (name == word) return value;
      }
      return std::nullopt;
    };
    return Parsed(names, Join(words, "|"), target, parse, about,
                  Cat("choice: use ", Join(words, ", ")))
        .Completes(words);
  }

  Flag Period(const std::string& names, Duration* target, const std::string& about);
  // A flag with an optional duration after "=". Without one, it means `usual`.
  Flag Wait(const std::string& name, std::optional<Duration>* target, const std::string& usual,
            const std::string& about);
  // The argument TOPIC, for one or several existing topics.
  template <class T>
  Flag Topic(T* target) {
    return Argument("TOPIC", target).Completes(Names::kTopics);
  }
  Flag Broker(BrokerId* target);
  Flag Brokers(std::vector<BrokerId>* target);
  Flag Partitions(std::vector<int32_t>* target, const std::string& about = "Only this partition");
  Flag Replicas(const std::string& name, Assignments* target,
                const std::string& about =
                    "Brokers for the replicas of the next partition, the preferred leader first. "
                    "Repeat it for each partition. Default: the cluster chooses");
  // A flag for a key of a context, which `target` has afterwards if it was typed.
  Flag Key(const ContextKey& key, Context* target, const std::string& about);
  // --exec, which takes all later words. So does "--" after the command's argument.
  Flag Exec(std::vector<std::string>* target, const std::string& about);
  void Yes(bool* target);
  // `missing` continues "Exit with 0 instead of 8 if ".
  Flag AllowPartial(bool* target, const std::string& missing);
  void DryRun(bool* target);
  // Adds --any-time. Flags that take a time read numbers by the result.
  std::function<TimeRule()> AnyTime();

 private:
  // Stores a word, and returns nothing or why it's invalid.
  using Reader = std::function<std::string(const std::string& word)>;

  static std::string Invalid(std::string_view word, std::string_view expected);
  Flag Add(const std::string& names, const std::string& type, const std::string& about, bool many,
           Reader reader);
  Flag Finish(CLI::Option* option, const std::string& type);

  CLI::App* const app_;
  Offers* const offers_;
  const TimestampMs now_;
};

}  // namespace catamaran::cli
