#include "client/cli/command/job_scheduling.h"

#include "absl/algorithm/container.h"
#include "catamaran/v1/queue_service.pb.h"

namespace catamaran::cli {
namespace {

// Brokers count the records of each queue that they list, so the search ends after one page.
constexpr int32_t kQueuesSearchedMax = 100;
constexpr Duration kQueueSearchPatience = std::chrono::milliseconds(500);

bool HasSettingWithValue(const std::vector<client::ConfigValue>& settings, std::string_view name,
                         std::string_view value) {
  return absl::c_any_of(settings, [&](const client::ConfigValue& setting) {
    return setting.name == name && setting.value == value;
  });
}

// A queue of the topic with share.times=headers. Empty: the user can see none. nullopt: not known.
std::optional<std::string> FindObeyingQueue(const GlobalOptions& global,
                                            const client::TopicDescription& topic) {
  const MonotonicTime deadline = DeadlineIn(kQueueSearchPatience);
  const auto admin = OpenImpatientAdmin(global, kQueueSearchPatience);
  if (!admin.ok()) return std::nullopt;
  v1::ListQueuesRequest request;
  request.set_page_size(kQueuesSearchedMax);
  const auto page = (*admin)->Call<v1::ListQueuesResponse>(request);
  if (!page.ok()) return std::nullopt;
  // A user who can't see the topic's settings usually can't see its queues either.
  bool is_known = page->next_page_token().empty() && !topic.configs.empty();
  for (const v1::QueueSummary& queue : page->queues()) {
    if (!absl::c_linear_search(queue.topics(), topic.name)) continue;
    if (SystemClock().Now() >= deadline) return std::nullopt;
    const auto config = (*admin)->DescribeGroupConfig(queue.name());
    is_known &= config.ok();
    if (config.ok() && HasSettingWithValue(config->settings, "share.times", "headers"))
      return queue.name();
  }
  return is_known ? std::optional(std::string()) : std::nullopt;
}

}  // namespace

void JobScheduling::Define(Flags& flags) {
  started_ = flags.now();
  flags.Parsed("--deliver-at", "TIME", &stamps_.delivery, ParseJobMoment,
               "Queues deliver each record no earlier than this: +3d (after the record is "
               "produced), 2030-05-17T09:00:00Z, or milliseconds since 1970. Consumers and groups "
               "get it at once. Sets the header catamaran.deliver-at");
  flags.Parsed("--expire-at", "TIME", &stamps_.expiry, ParseJobMoment,
               "Queues give up each record that is unfinished at this time, which has the forms "
               "of --deliver-at. Sets the header catamaran.expire-at");
}

absl::Status JobScheduling::Validate(std::span<const RecordHeader> typed) const {
  for (const RecordHeader& header : typed) {
    if (!stamps_.Sets(header.key)) continue;
    return WrongUsage(
        Cat("The header ", header.key, " is given twice, by -H and by its flag. Pass it once."));
  }
  const std::string fault = stamps_.FaultIn({started_, started_});
  return fault.empty() ? absl::OkStatus() : WrongUsage(fault);
}

absl::Status JobScheduling::Open(const GlobalOptions& global, const client::TopicDescription& topic,
                                 std::span<const RecordHeader> typed, Console* console) {
  if (topic.retention.has_value()) retention_ms_ = topic.retention->age_ms;
  topic_sets_timestamps_ =
      HasSettingWithValue(topic.configs, "message.timestamp.type", "LogAppendTime");
  if (!stamps_.any() && !HasJobHeader(typed)) return absl::OkStatus();
  const JobContext context = ContextOf(kNoTimestamp);
  if (const std::string fault = stamps_.FaultIn(context); !fault.empty())
    return WrongUsage(Cat(fault, " Nothing was stored."));
  std::vector<RecordHeader> headers(typed.begin(), typed.end());
  stamps_.Stamp(context.now, &headers);
  const std::string fault = FaultOfJobHeaders(headers, context);
  if (fault.empty() && global.quiet) return absl::OkStatus();
  const std::optional<std::string> queue = FindObeyingQueue(global, topic);
  if (!fault.empty() && !queue.value_or("").empty()) {
    return WrongUsage(Cat(fault, " Queue ", Printable(*queue),
                          " would never deliver such a record. Nothing was stored."));
  }
  if (!fault.empty()) {
    console->Warn(Cat(fault, " A queue with share.times=headers never delivers such a record."));
  } else if (queue == "") {
    console->Note(Cat("No queue of ", topic.name,
                      " that you can see has share.times=headers. Other queues, consumers and "
                      "groups ignore the times, and get each record at once."));
  }
  return absl::OkStatus();
}

absl::Status JobScheduling::Apply(const InputRecord& record, int64_t number,
                                  std::vector<RecordHeader>* headers) {
  const bool has_own_times = HasJobHeader(record.headers);
  if (!stamps_.any() && !has_own_times) return absl::OkStatus();
  const JobContext context = ContextOf(record.timestamp);
  if (const std::string fault = stamps_.FaultIn(context); !fault.empty())
    return WrongUsage(Cat(NameInput(number, record.line), " wasn't stored. ", fault));
  stamps_.Stamp(context.now, headers);
  if (!has_own_times) return absl::OkStatus();
  const std::string fault = FaultOfJobHeaders(*headers, context);
  if (!fault.empty() && faulty_records_++ == 0)
    first_fault_ = Cat(NameInput(number, record.line), " has an invalid time. ", fault);
  return absl::OkStatus();
}

void JobScheduling::WarnOfInput(Console* console) const {
  if (faulty_records_ == 0) return;
  console->Warn(Cat(first_fault_, " A queue with share.times=headers never delivers such a record.",
                    faulty_records_ > 1
                        ? Cat(" The input has ", FormatCount(faulty_records_), " of them.")
                        : std::string()));
}

JobContext JobScheduling::ContextOf(TimestampMs timestamp) const {
  const TimestampMs now = SystemClock().WallNow();
  const bool is_kept = timestamp >= TimestampMs(0) && !topic_sets_timestamps_;
  return {now, is_kept ? timestamp : now, retention_ms_};
}

}  // namespace catamaran::cli
