#include "client/cli/command/queue/queue_command.h"

#include "base/job_times.h"
#include "client/cli/command/settings.h"
#include "client/cli/report/setting_units.h"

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

// A number alone could mean seconds, as in --lock, or milliseconds, as in the setting.
std::optional<std::string> ParseJobWait(std::string_view word) {
  if (word == "none" || word == "0") return "0";
  const std::optional<int64_t> ms = word.empty() ? std::nullopt : ParseTimeWithUnit(word);
  return ms.has_value() && *ms <= kJobWaitMsMax ? std::optional(Cat(*ms)) : std::nullopt;
}

// Refuses what other tools' filters would read otherwise, such as a!=b, a=b|c and a=b,c=d, since
// the records that a filter leaves out are finished. The broker checks the rest.
std::optional<std::string> ParseJobFilter(std::string_view word) {
  if (word == "none") return "";
  const size_t equals = word.find('=');
  const bool is_plain = equals != word.npos && word.find_first_of("!<>|*") == word.npos &&
                        word.find('=', equals + 1) == word.npos;
  return is_plain ? std::optional(std::string(word)) : std::nullopt;
}

}  // namespace

absl::Status CheckDelayFitsRetention(client::Admin* admin, const std::vector<std::string>& topics,
                                     const std::map<std::string, std::string>& settings) {
  const auto delay = settings.find(kQueueDelaySetting);
  const int64_t delay_ms = delay == settings.end() ? 0 : ParseInt64(delay->second).value_or(0);
  if (delay_ms <= 0) return absl::OkStatus();
  for (const std::string& name : topics) {
    const auto topic = admin->DescribeTopic(name);
    if (!topic.ok() || !topic->retention.has_value()) continue;
    const int64_t age_ms = topic->retention->age_ms;
    if (age_ms < 0 || delay_ms <= age_ms) continue;
    return WrongUsage(Cat("With a delay of ", WithUnit(kQueueDelaySetting, delay->second),
                          ", topic ", name, " would delete records before they are due: it has ",
                          "retention.ms=", age_ms,
                          ". Raise that, or use a shorter delay. Nothing was changed."));
  }
  return absl::OkStatus();
}

void WarnOfRemovedJobs(client::Admin* admin, const std::vector<std::string>& topics,
                       Console* console) {
  for (const std::string& name : topics) {
    const auto topic = admin->DescribeTopic(name);
    if (!topic.ok() || !topic->retention.has_value()) continue;
    std::vector<std::string> limits;
    for (const auto& [setting, value] : {std::pair("retention.ms", topic->retention->age_ms),
                                         {"retention.bytes", topic->retention->partition_bytes}}) {
      if (value >= 0) limits.push_back(Cat(setting, "=", WithUnit(setting, Cat(value))));
    }
    if (topic->retention->is_compacted) limits.push_back("cleanup.policy=compact");
    if (limits.empty()) continue;
    console->Warn(Cat("Topic ", name, " has ", Join(limits, " and "),
                      ", so it can delete jobs that no worker has finished. 'catamaran queue "
                      "describe' counts such jobs, and health names the queue."));
  }
}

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
                              "Write no dead letters. With share.dead.records=keep, which a new "
                              "queue has, dead records can still be redriven")});
  flags
      .Parsed("--from", "START", &from_, ParseQueueStart,
              about("Where to start in topics that the queue hasn't read yet: earliest, latest, or "
                    "a time before then such as -1h",
                    "earliest"),
              "start: use earliest, latest, or a time before now such as -1h")
      .Completes(std::vector<std::string>{"earliest", "latest"});
  constexpr char kWaitExpected[] =
      "duration: use a number with a unit (ms, s, m, h or d) of at most 366d, such as 30m, or none";
  flags.Parsed("--delay", "DURATION", &delay_, ParseJobWait,
               about("Deliver no record until this long after its timestamp, or none", "none"),
               kWaitExpected);
  flags.Parsed(
      "--expiry", "DURATION", &expiry_, ParseJobWait,
      about("A record that is unfinished this long after it was due is dead, or none", "none"),
      kWaitExpected);
  flags.Parsed("--filter", "NAME=A,B", &filter_, ParseJobFilter,
               about("Deliver only records whose header NAME is A or B, or none. Other records "
                     "count as finished, also after a change of the filter",
                     "none"),
               "filter: use a header's name and its values, such as type=mail,sms, or none. For "
               "names or values with one of !<>|*=, use --config share.filter=NAME=A,B");
  flags.Choice<std::string>(
      "--times", &times_, {{"headers", "headers"}, {"off", "off"}},
      about("Whether the queue obeys the headers that 'produce --deliver-at' and --expire-at set",
            "headers"));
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
  if (delay_.has_value()) words.push_back(Cat(kQueueDelaySetting, "=", *delay_));
  if (expiry_.has_value()) words.push_back(Cat(kQueueExpirySetting, "=", *expiry_));
  if (filter_.has_value()) words.push_back(Cat(kQueueFilterSetting, "=", *filter_));
  if (!times_.empty()) words.push_back(Cat(kQueueTimesSetting, "=", times_));
  return ParseSettings(words, settings);
}

}  // namespace catamaran::cli
