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

// The queues of a topic that the user can see, by their setting share.times.
struct QueuesOfTopic {
  std::vector<std::string> obeying;
  std::vector<std::string> ignoring;
  bool is_whole = false;  // the topic has no others that the user can see
};

QueuesOfTopic FindQueuesOf(const GlobalOptions& global, const client::TopicDescription& topic) {
  const MonotonicTime deadline = DeadlineIn(kQueueSearchPatience);
  const auto admin = OpenImpatientAdmin(global, kQueueSearchPatience);
  if (!admin.ok()) return {};
  v1::ListQueuesRequest request;
  request.set_page_size(kQueuesSearchedMax);
  const auto page = (*admin)->Call<v1::ListQueuesResponse>(request);
  if (!page.ok()) return {};
  // A user who can't see the topic's settings usually can't see its queues either.
  QueuesOfTopic found = {.is_whole = page->next_page_token().empty() && !topic.configs.empty()};
  for (const v1::QueueSummary& queue : page->queues()) {
    if (!absl::c_linear_search(queue.topics(), topic.name)) continue;
    if (SystemClock().Now() >= deadline) return {found.obeying, found.ignoring};
    const auto config = (*admin)->DescribeGroupConfig(queue.name());
    found.is_whole &= config.ok();
    if (!config.ok()) continue;
    const bool obeys = HasSettingWithValue(config->settings, "share.times", "headers");
    (obeys ? found.obeying : found.ignoring).push_back(queue.name());
  }
  return found;
}

}  // namespace

void JobScheduling::Define(Flags& flags) {
  started_ = flags.now();
  flags.Parsed("--deliver-at", "TIME", &stamps_.delivery, ParseJobMoment,
               "Queues deliver each record no earlier than this: +3d (after the record is "
               "produced), YYYY-MM-DDThh:mm:ssZ, or milliseconds since 1970. At most 366 days "
               "ahead. Consumers and groups get it at once. Sets the header catamaran.deliver-at");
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
  const QueuesOfTopic queues = FindQueuesOf(global, topic);
  if (!fault.empty() && !queues.obeying.empty()) {
    return WrongUsage(Cat(fault, " Queue ", Printable(queues.obeying.front()),
                          " would never deliver such a record. Nothing was stored."));
  }
  if (!fault.empty()) {
    console->Warn(Cat(fault, " A queue with share.times=headers never delivers such a record."));
  } else if (!queues.ignoring.empty()) {
    console->Warn(Cat("These queues ignore the times, and deliver each record at once: ",
                      PrintableCut(Join(queues.ignoring, ", "), 200),
                      ". 'catamaran queue alter QUEUE --times headers' changes that."));
  } else if (queues.obeying.empty() && queues.is_whole) {
    console->Note(Cat("You can see no queue of ", topic.name,
                      ". Consumers and groups ignore the times, and get each record at once."));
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
