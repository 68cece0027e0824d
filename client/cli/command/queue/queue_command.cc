#include "client/cli/command/queue/queue_command.h"

#include "client/cli/command/settings.h"

namespace catamaran::cli {
namespace {

std::optional<std::string> ParseAsMilliseconds(std::string_view word) {
  const std::optional<int64_t> ms = InMilliseconds(ParseDuration(word));
  return ms.has_value() ? std::optional(Cat(*ms)) : std::nullopt;
}

std::optional<std::string> ParseBackoff(std::string_view word) {
  if (word == "none") return "";
  std::vector<std::string> delays;
  for (const std::string& part : Split(word, ',')) {
    const std::optional<std::string> ms = ParseAsMilliseconds(part);
    if (!ms.has_value()) return std::nullopt;
    delays.push_back(*ms);
  }
  return Join(delays, ",");
}

std::optional<std::string> ParseQueueStart(std::string_view word) {
  if (word == "earliest" || word == "start") return "earliest";
  if (word == "latest" || word == "end") return "latest";
  // Without the sign, a number could be meant as an offset.
  const std::optional<Duration> age =
      word.starts_with('-') ? ParseDuration(word.substr(1)) : std::nullopt;
  if (!age.has_value()) return std::nullopt;
  return Cat("by_duration:PT", std::chrono::ceil<std::chrono::seconds>(*age).count(), "S");
}

}  // namespace

void QueueSettingFlags::Define(Flags& flags, bool is_new) {
  const auto about = [is_new](std::string_view text, std::string_view usual) {
    return is_new ? Cat(text, ". Default: ", usual) : std::string(text);
  };
  flags.Number("--attempts", &attempts_, 1, 1'000,
               about("How often a record is delivered before it's dead", "5"));
  flags.Parsed("--lock", "DURATION", &lock_, ParseAsMilliseconds,
               about("How long a record stays locked unless its lock is renewed, 1s to 12h", "30s"),
               "duration: use a number with a unit (ms, s, m or h), such as 30s");
  flags.Parsed(
      "--backoff", "DURATION,...", &backoff_, ParseBackoff,
      about("The delay after each failed attempt, or none. The last delay repeats", "1s,5s,30s,2m"),
      "backoff: use durations separated by commas, such as 1s,10s,5m, or none");
  Flag ordered =
      flags.Switch("--order-by-key", &order_by_key_,
                   "Deliver a record only when all earlier ones with its key are finished");
  if (!is_new) ordered.Excludes({flags.Switch("--no-order", &no_order_, "Undo --order-by-key")});
  Flag dead_letters = flags.Plain(
      "--dead-letters", "TOPIC", &dead_letters_,
      about("The topic for copies of dead records. It's created if it's missing", "dlq.QUEUE"));
  dead_letters.Completes(Names::kTopics)
      .Excludes({flags.Switch("--no-dead-letters", &no_dead_letters_,
                              "Drop dead records. They can't be redriven then")});
  flags
      .Parsed("--from", "START", &from_, ParseQueueStart,
              about("Where to start in topics that the queue hasn't read yet: earliest, latest, or "
                    "a time before then such as -1h",
                    "earliest"),
              "start: use earliest, latest, or a time before now such as -1h")
      .Completes(std::vector<std::string>{"earliest", "latest"});
  flags.Plain(is_new ? "-c,--config" : "-c,--set,--config", "NAME=VALUE", &others_,
              "Another setting, such as share.partition.max.record.locks=500");
}

absl::Status QueueSettingFlags::Read(std::map<std::string, std::string>* settings) const {
  std::vector<std::string> words = others_;
  if (attempts_.has_value()) words.push_back(Cat("share.delivery.count.limit=", *attempts_));
  if (lock_.has_value()) words.push_back("share.record.lock.duration.ms=" + *lock_);
  if (backoff_.has_value()) words.push_back("share.retry.backoff.ms=" + *backoff_);
  if (order_by_key_ || no_order_)
    words.push_back(Cat("share.ordering=", no_order_ ? "none" : "key"));
  if (dead_letters_.has_value() || no_dead_letters_) {
    words.push_back(Cat(kDeadLetterTopicSetting, "=", dead_letters_.value_or("")));
  }
  if (from_.has_value()) words.push_back("share.auto.offset.reset=" + *from_);
  return ParseSettings(words, settings);
}

}  // namespace catamaran::cli
