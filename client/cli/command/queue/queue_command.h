// What the `queue` commands share.
#pragma once

#include "client/cli/command/command.h"
#include "client/queue_admin.h"

namespace catamaran::cli {

inline constexpr char kQueueTopicsSetting[] = "share.topics";
inline constexpr char kQueueTimesSetting[] = "share.times";
inline constexpr char kQueueDelaySetting[] = "share.delay.ms";
inline constexpr char kQueueExpirySetting[] = "share.expiry.ms";
inline constexpr char kQueueFilterSetting[] = "share.filter";
inline constexpr char kDeadRecordsSetting[] = "share.dead.records";
inline constexpr char kDeadLetterTopicSetting[] = "errors.deadletterqueue.topic.name";

// A command about the queue queue_. It's connected when it runs.
template <class Base = Command>
class QueueCommand : public Base {
 protected:
  void DefineQueue(Flags& flags) { flags.Argument("QUEUE", &queue_).Completes(Names::kQueues); }

  std::string queue_;
  std::unique_ptr<client::QueueAdmin> queues_;

 private:
  absl::Status Prepare() override {
    CATAMARAN_RETURN_IF_ERROR(this->Connect());
    CATAMARAN_ASSIGN_OR_RETURN(queues_,
                               client::QueueAdmin::Create(MakeClientOptions(this->global_)));
    return absl::OkStatus();
  }
  absl::Status Explain(const absl::Status& failure) override {
    if (ReasonOf(failure) != Reason::kGroupNotEmpty) return failure;
    return WithHint(failure, Cat("Stop its Kafka clients first. catamaran queue describe ",
                                 ShellWord(queue_), " shows them."));
  }
};

// A usage error if `settings` delay records for longer than one of `topics` keeps them. It passes
// over topics whose settings it can't read.
absl::Status CheckDelayFitsRetention(client::Admin* admin, const std::vector<std::string>& topics,
                                     const std::map<std::string, std::string>& settings);

// Warns of each of `topics` whose retention or compaction can remove unfinished jobs. It passes
// over topics that it can't describe.
void WarnOfRemovedJobs(client::Admin* admin, const std::vector<std::string>& topics,
                       Console* console);

// The flags of `create` and `alter` for settings.
class QueueSettingFlags {
 public:
  // `is_new` adds the defaults to the help, and leaves out flags that only restore them.
  void Define(Flags& flags, bool is_new);
  // The settings of all flags. An error is a usage error.
  absl::Status Read(std::map<std::string, std::string>* settings) const;

 private:
  std::optional<int64_t> attempts_;
  std::optional<std::string> lock_;
  std::optional<std::string> backoff_;
  bool order_by_key_ = false;
  bool no_order_ = false;
  std::optional<std::string> dead_letters_;
  bool no_dead_letters_ = false;
  std::optional<std::string> from_;
  std::optional<std::string> delay_;
  std::optional<std::string> expiry_;
  std::optional<std::string> filter_;
  std::string times_;  // empty: not given
  std::vector<std::string> others_;
};

}  // namespace catamaran::cli
