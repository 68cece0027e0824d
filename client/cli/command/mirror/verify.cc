#include <atomic>
#include <set>

#include "base/mutex.h"
#include "base/thread_executor.h"
#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {

// The brokers do the comparing. The command asks for all but the records first, and then for many
// partitions at once, with one thread for each, since a call blocks.
class MirrorVerify : public MirrorCommand {
  // A broker reads 16 partitions at a time.
  static constexpr size_t kPartitionsForEachBroker = 32;
  static constexpr size_t kPartitionsAtOnceMax = 128;
  // A source that is down costs seconds for each partition.
  static constexpr int kUnreadableInARowMax = 100;
  static constexpr int64_t kShownPartitionsMax = 100;  // of those that differ

  // One partition, or all but the records. Only one thread uses it at a time.
  struct Part {
    std::string topic;
    int32_t partition = 0;
    absl::StatusOr<v1::VerifyMirrorResponse> result = v1::VerifyMirrorResponse();
  };

  void Define(Flags& flags) override {
    flags.Help(
        "Read both sides again, and compare the records, settings, group offsets, ACLs and "
        "schemas. It names what it leaves out. With topics, it compares only their records. The "
        "exit code is 10 if something differs, is hidden or can't be read, and 8 if something that "
        "is selected wasn't compared",
        "  catamaran mirror verify old\n"
        "  catamaran mirror verify old orders payments");
    flags.Argument("SOURCE", &source_);
    flags.Topic(&topics_).Required(false);
  }

  absl::Status Explain(const absl::Status& failure) override {
    if (ReasonOf(failure) != Reason::kOutcomeUnknown) return failure;
    return MakeFailure(failure.code(), "UNAVAILABLE",
                       "The comparison has no result. It changes nothing.", "Repeat it.");
  }

  Outcome Run() override {
    if (topics_.empty()) {
      std::vector<Part> rest(1);
      CATAMARAN_RETURN_IF_ERROR(CompareAll(&rest, 1));
      topics_ = {""};
    }
    CATAMARAN_ASSIGN_OR_RETURN(std::vector<Part> parts, ListPartitions());
    CATAMARAN_ASSIGN_OR_RETURN(const auto cluster, admin_->DescribeCluster());
    const size_t at_once = std::clamp(kPartitionsForEachBroker * cluster.brokers.size(),
                                      kPartitionsForEachBroker, kPartitionsAtOnceMax);
    CATAMARAN_RETURN_IF_ERROR(CompareAll(&parts, at_once));
    if (differing_ > kShownPartitionsMax)
      differences_.push_back(Cat("In all, ", differing_, " partitions differ."));
    if (const int64_t left = std::ssize(parts) - partitions_; left > 0) {
      is_partial_ = true;
      notes_.push_back(Cat("It has ended after ", kUnreadableInARowMax,
                           " partitions in a row that can't be read, and leaves out ",
                           Plural(left, "partition"), ". Name topics to compare them."));
    }
    return ShowResult();
  }

  absl::StatusOr<std::vector<Part>> ListPartitions() const {
    std::vector<Part> parts;
    for (const std::string& name : std::set(topics_.begin(), topics_.end())) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto described, Describe(name));
      for (const v1::Mirror& mirror : described.mirrors()) {
        for (const v1::MirroredTopic& topic : mirror.topics()) {
          for (int32_t index = 0; index < topic.partition_count(); ++index)
            parts.push_back({topic.topic(), index});
        }
      }
    }
    return parts;
  }

  absl::Status CompareAll(std::vector<Part>* parts, size_t at_once) {
    std::atomic<size_t> next = 0;
    Mutex mutex;
    CondVar ended;
    size_t working = std::min(parts->size(), at_once);  // guarded by `mutex`
    std::vector<std::unique_ptr<Executor>> threads(working);
    for (std::unique_ptr<Executor>& thread : threads) {
      thread = MakeThreadExecutor("verify", SystemClock());
      thread->Post([&] {
        for (size_t i = next++; i < parts->size() && !stops_; i = next++) Compare(&(*parts)[i]);
        MutexLock lock(&mutex);
        if (--working == 0) ended.Signal();
      });
    }
    const auto is_over = [&] {
      MutexLock lock(&mutex);
      if (working > 0) ended.WaitFor(&mutex, kTick);
      return working == 0;
    };
    while (!is_over())
      console_->Progress(Cat("Compared ", Plural(records_.load(), "record"), " ..."));
    for (const Part& part : *parts) {
      CATAMARAN_RETURN_IF_ERROR(part.result.status());
      if (part.result->finished()) Take(part);
    }
    return absl::OkStatus();
  }

  // On any thread.
  void Compare(Part* part) {
    v1::VerifyMirrorRequest request;
    request.set_source(source_);
    request.set_topic(part->topic);
    request.set_partition(part->partition);
    request.set_attempt(attempt_);
    while (part->result.ok() && !part->result->finished() && !stops_) {
      const int64_t before = part->result->record_count();
      part->result = admin_->Call<v1::VerifyMirrorResponse>(request);
      if (part->result.ok()) records_ += part->result->record_count() - before;
    }
    if (part->result.ok() && !part->result->unreadable()) {
      unreadable_in_a_row_ = 0;
    } else if (!part->result.ok() || ++unreadable_in_a_row_ >= kUnreadableInARowMax) {
      stops_ = true;
    }
  }

  void Take(const Part& part) {
    const v1::VerifyMirrorResponse& result = *part.result;
    const bool has_records = !part.topic.empty();
    const std::string where = has_records ? Cat(part.topic, "-", part.partition, ": ") : "";
    partitions_ += has_records;
    groups_equal_ += result.group_count();
    is_partial_ |= result.partial();
    for (const std::string& text : result.notes()) notes_.push_back(where + text);
    if (has_records && !result.differences().empty() && ++differing_ > kShownPartitionsMax) return;
    for (const std::string& text : result.differences()) differences_.push_back(where + text);
  }

  Outcome ShowResult() {
    const bool is_equal = differences_.empty();
    const int64_t records = records_;
    const Report report{Members({{"source", source_},
                                 {"equal", is_equal},
                                 {"partial", is_partial_},
                                 {"partition_count", partitions_},
                                 {"record_count", records},
                                 {"group_count", groups_equal_},
                                 {"differences", differences_},
                                 {"notes", notes_}}),
                        {source_},
                        Cat(is_equal ? (is_partial_ ? "Equal where compared: " : "Equal: ")
                                     : Cat("Not equal:\n", Bulleted(differences_), "Compared: "),
                            Plural(partitions_, "partition"), ", ", Plural(records, "record"), ", ",
                            Plural(groups_equal_, "group"), ".\n", Bulleted(notes_))};
    if (!is_equal) return Show(report, ExitCode::kUnhealthy);
    return Show(report, is_partial_ ? ExitCode::kPartial : ExitCode::kOk);
  }

  const int64_t attempt_ = (SystemClock().Now() - MonotonicTime()).count();
  // Shared by the threads.
  std::atomic<int64_t> records_ = 0;
  std::atomic<int> unreadable_in_a_row_ = 0;
  std::atomic<bool> stops_ = false;
  // Of the comparisons that have finished.
  int64_t partitions_ = 0;
  int64_t differing_ = 0;  // partitions
  int64_t groups_equal_ = 0;
  bool is_partial_ = false;  // something that is selected wasn't compared
  std::vector<std::string> differences_;
  std::vector<std::string> notes_;
};

template std::unique_ptr<Command> New<MirrorVerify>();

}  // namespace catamaran::cli
