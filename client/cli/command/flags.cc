#include "client/cli/command/flags.h"

#include <cstdlib>

#include "client/cli/command/command_tree.h"

namespace catamaran::cli {
namespace {

constexpr const char* kBrokerExpected = "broker id: use a whole number, such as 1";
constexpr const char* kDurationExpected =
    "duration: use a number with a unit (ms, s, m, h or d), such as 30s";

// CLI11 converts the word. Its current versions would take "2,3" for 23, and "true" for 1.
bool IsOneWholeNumber(const std::string& word) {
  char* end = nullptr;
  std::strtoll(word.c_str(), &end, /*base=*/0);
  return *end == '\0';
}

}  // namespace

std::optional<BrokerId> ParseBrokerId(std::string_view word) {
  const std::optional<int32_t> number = ParseNumber<int32_t>(word);
  return number >= 0 ? std::optional(BrokerId(*number)) : std::nullopt;
}

Flag Flag::Required(bool required) {
  option_->required(required);
  return *this;
}

Flag Flag::Environment(const std::string& variable) {
  option_->envname(variable);
  return *this;
}

Flag Flag::Completes(Names names) {
  offer_->names = names;
  return *this;
}

Flag Flag::Completes(std::vector<std::string> words) {
  offer_->words = std::move(words);
  return *this;
}

Flag Flag::InRange(int min, int max) {
  option_->check(CLI::Range(min, max).description(""));
  return *this;
}

Flag Flag::OneOf(const std::vector<std::string>& words) {
  option_->check(CLI::IsMember(words));
  return Completes(words);
}

Flag Flag::Path() {
  option_->check([](const std::string& path) -> std::string {
    if (!path.starts_with('~')) return "";
    return Cat("\"", Printable(path),
               "\" starts with ~, which the shell didn't replace with your home directory. Use "
               "$HOME instead, or ./",
               Printable(path), " if the name really starts with ~");
  });
  return Completes(Names::kFiles);
}

void Flag::Excludes(const std::vector<Flag>& others) {
  for (const Flag& other : others) {
    if (other.option_ != option_) option_->excludes(other.option_);
  }
}

std::string Flags::Invalid(std::string_view word, std::string_view expected) {
  return Cat("\"", Printable(word), "\" isn't a valid ", expected);
}

Flag Flags::Finish(CLI::Option* option, const std::string& type) {
  option->type_name(type)->required(option->get_positional());
  option->transform(std::function<std::string(std::string)>(WithPlainValues));  // before the checks
  if (!option->get_positional()) option->allow_extra_args(false);
  return {option, &(*offers_)[option]};
}

Flag Flags::Add(const std::string& names, const std::string& type, const std::string& about,
                bool many, Reader reader) {
  const auto ignore = [](const auto&) {};  // `reader` has stored the value by then
  CLI::Option* option =
      many ? app_->add_option_function<std::vector<std::string>>(names, ignore, about)
           : app_->add_option_function<std::string>(names, ignore, about);
  return Finish(option->check(std::move(reader)), type);
}

void Flags::Help(const std::string& about, const std::string& examples) {
  app_->description(about)->footer(examples);
}

Flag Flags::Switch(const std::string& names, bool* target, const std::string& about) {
  return Finish(app_->add_flag(names, *target, about), "");
}

template <class T>
Flag Flags::Plain(const std::string& names, const std::string& type, T* target,
                  const std::string& about) {
  CLI::Option* option = nullptr;
  if constexpr (std::is_same_v<T, std::optional<std::string>>) {
    // Current versions of CLI11 would take an empty text for none.
    option = app_->add_option_function<std::string>(
        DisguisedName(names), [target](const std::string& text) { *target = text; }, about);
  } else {
    option = app_->add_option(DisguisedName(names), *target, about);
  }
  if constexpr (std::is_same_v<T, std::optional<int64_t>> ||
                std::is_same_v<T, std::vector<int32_t>>) {
    option->check([](const std::string& word) {
      return IsOneWholeNumber(word) ? "" : Invalid(word, "number: use one whole number");
    });
  }
  if (option->get_items_expected_max() > 1) option->description(about + " (repeatable)");
  return Finish(option, type);
}
using Text = const std::string&;
template Flag Flags::Plain(Text, Text, std::string*, Text);
template Flag Flags::Plain(Text, Text, std::optional<std::string>*, Text);
template Flag Flags::Plain(Text, Text, std::optional<int64_t>*, Text);
template Flag Flags::Plain(Text, Text, std::vector<std::string>*, Text);
template Flag Flags::Plain(Text, Text, std::vector<int32_t>*, Text);

Flag Flags::Period(const std::string& names, Duration* target, const std::string& about) {
  return Parsed(names, "DURATION", target, ParseDuration, about, kDurationExpected);
}

Flag Flags::Wait(const std::string& name, std::optional<Duration>* target, const std::string& usual,
                 const std::string& about) {
  CLI::Option* option = app_->add_flag(Cat(name, "{", usual, "}"));
  option->description(Cat(about, ". Gives up after ", usual, ", or after ", name, "=DURATION"));
  option->check([target](const std::string& word) {
    *target = ParseDuration(word);
    return target->has_value() ? "" : Invalid(word, kDurationExpected);
  });
  return Finish(option, "");
}

Flag Flags::Broker(BrokerId* target) {
  return Parsed("BROKER", "", target, ParseBrokerId, "", kBrokerExpected)
      .Completes(Names::kBrokers);
}

Flag Flags::Brokers(std::vector<BrokerId>* target) {
  const auto read = [target](const std::string& word) {
    target->push_back(ParseBrokerId(word).value_or(kNoBroker));
    return target->back() == kNoBroker ? Invalid(word, kBrokerExpected) : "";
  };
  return Add("BROKER", "", "", /*many=*/true, read).Completes(Names::kBrokers);
}

Flag Flags::Partitions(std::vector<int32_t>* target, const std::string& about) {
  const auto read = [target](const std::string& word) {
    target->push_back(ParseNumber<int32_t>(word).value_or(-1));
    return target->back() < 0 ? Invalid(word, "partition number: use 0 or more.") : "";
  };
  return Add("-p,--partition", "N", about + " (repeatable)", /*many=*/true, read);
}

Flag Flags::Replicas(const std::string& name, Assignments* target, const std::string& about) {
  return Add(name, "BROKER,...", about, /*many=*/true, [target](const std::string& word) {
    std::vector<BrokerId>& replicas = target->emplace_back();
    for (const std::string& part : Split(word, ',')) {
      replicas.push_back(ParseBrokerId(part).value_or(kNoBroker));
      if (replicas.back() != kNoBroker) continue;
      return Invalid(word, "list of brokers: use broker ids separated by commas, such as 1,2,3");
    }
    return std::string();
  });
}

Flag Flags::Key(const ContextKey& key, Context* target, const std::string& about) {
  std::string name = Cat("--", key.name);
  std::replace(name.begin(), name.end(), '_', '-');
  std::string* const value = &(*target)[key.name];
  const std::string type = key.type;
  if (type.empty()) return Finish(app_->add_flag(name, *value, about), "");
  const Flag flag = Plain(name == "--brokers" ? "-b,--brokers" : name, type, value, about);
  return type == "FILE" ? Flag(flag).Path() : flag;
}

Flag Flags::Exec(std::vector<std::string>* target, const std::string& about) {
  const auto read = [target](const std::string& word) {
    target->push_back(word.substr(kExecWordPrefix.size()));
    return std::string();
  };
  return Add("--exec", "COMMAND [ARG...]", about, /*many=*/true, read).Completes(Names::kFiles);
}

void Flags::Yes(bool* target) {
  Switch("-y,--yes", target,
         "Don't ask for confirmation. Required if standard input isn't a terminal");
}

Flag Flags::AllowPartial(bool* target, const std::string& missing) {
  return Switch("--allow-partial", target, "Exit with 0 instead of 8 if " + missing);
}

void Flags::DryRun(bool* target) {
  Switch("--dry-run", target,
         "Validate the request and show what would change, but change nothing");
}

std::function<TimeRule()> Flags::AnyTime() {
  CLI::Option* option = app_->add_flag("--any-time");
  option->description(
      "Accept every number as a time in milliseconds since 1970, also implausible ones such as 0");
  return [option] { return option->count() > 0 ? TimeRule::kAny : TimeRule::kPlausible; };
}

}  // namespace catamaran::cli
