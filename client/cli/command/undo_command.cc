#include "client/cli/command/undo_command.h"

#include <map>

#include "base/error.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr size_t kOffsetsPerWordMax = 20;

// Unlike ShellWord, the shell reads it as exactly these bytes, also those that can't be shown.
std::string ExactShellWord(std::string_view text) {
  if (Printable(text) == text) return ShellWord(text);
  std::string escaped;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    escaped +=
        std::isalnum(byte) ? std::string(1, c) : Cat("\\", byte / 64, byte / 8 % 8, byte % 8);
  }
  return Cat("\"$(printf '", escaped, "')\"");
}

// A value that begins with a dash could be taken for a flag.
std::string FlagWithValue(std::string_view flag, std::string_view value) {
  return Cat(flag, value.starts_with('-') ? "=" : " ", ExactShellWord(value));
}

std::vector<std::string> OffsetFlagsOf(const UndoneReset& reset,
                                       const std::vector<PositionMove>& moves) {
  std::map<std::string, std::vector<std::string>> lists;  // by topic
  std::map<std::string, size_t> counts;
  for (const PositionMove& move : moves) {
    const bool stays = move.from == (move.removes ? std::nullopt : std::optional(move.to));
    if (stays && !reset.finished_jobs.contains(move.partition)) continue;
    const std::string& topic = move.partition.topic;
    if (counts[topic]++ % kOffsetsPerWordMax == 0) lists[topic].emplace_back();
    std::string& list = lists[topic].back();
    list += Cat(list.empty() ? "" : ",", move.partition.partition.value(), "=",
                move.from.has_value() ? Cat(move.from->value()) : "none");
  }
  std::vector<std::string> flags;
  for (const auto& [topic, words] : lists) {
    for (const std::string& list : words) {
      flags.push_back(FlagWithValue("--offsets", Cat(topic, ":", list)));
    }
  }
  for (const auto& [partition, jobs] : reset.finished_jobs) {
    flags.push_back(
        FlagWithValue("--finished-jobs", Cat(partition.topic, ":", partition.partition.value(), "=",
                                             jobs.below.value(), "@", jobs.before.value())));
  }
  return flags;
}

}  // namespace

absl::StatusOr<TopicOffsets> ParseTopicOffsets(std::string_view text) {
  const auto invalid = [text] {
    return MakeError(Reason::kInvalidArgument,
                     Cat("\"", PrintableCut(text, 100),
                         "\" isn't a valid value of --offsets: use TOPIC:PARTITION=OFFSET, such as "
                         "cars:0=1500,1=320."));
  };
  const size_t colon = text.find(':');
  if (colon == 0 || colon == text.npos) return invalid();
  TopicOffsets parsed{std::string(text.substr(0, colon)), {}};
  for (const std::string& entry : Split(text.substr(colon + 1), ',')) {
    const std::vector<std::string> sides = Split(entry, '=');
    if (sides.size() != 2) return invalid();
    const int32_t partition = ParseNumber<int32_t>(sides[0]).value_or(-1);
    const int64_t offset = ParseInt64(sides[1]).value_or(-1);
    if (partition < 0 || (offset < 0 && sides[1] != "none")) return invalid();
    parsed.offsets.emplace_back(PartitionIndex(partition),
                                offset < 0 ? std::nullopt : std::optional(Offset(offset)));
  }
  if (parsed.offsets.empty()) return invalid();
  return parsed;
}

std::string UndoCommandOf(const UndoneReset& reset, const std::vector<PositionMove>& moves) {
  const std::vector<std::string> offsets = OffsetFlagsOf(reset, moves);
  if (offsets.empty()) return "";
  std::vector<std::string> words;
  for (const auto& [name, value] : reset.variables) {
    words.push_back(Cat(name, "=", ExactShellWord(value)));
  }
  words.push_back("catamaran");
  for (const auto& [key, value] : reset.typed) {
    if (value.empty()) continue;
    const std::string flag = Cat("--", Join(Split(key, '_'), "-"));
    words.push_back(key == "tls" ? flag : FlagWithValue(flag, value));
  }
  words.push_back(reset.command);
  const bool looks_like_flag = reset.name.starts_with('-');
  if (!looks_like_flag) words.push_back(ExactShellWord(reset.name));
  words.insert(words.end(), reset.flags.begin(), reset.flags.end());
  const char* const separator = offsets.size() == 1 ? " " : " \\\n    ";
  return Cat(Join(words, " "), separator, Join(offsets, separator),
             looks_like_flag ? Cat(" -- ", ExactShellWord(reset.name)) : "");
}

}  // namespace catamaran::cli
