// Settles a doubt: compares the keys of a partition that this broker leads with the source's.
#pragma once

#include "base/semaphore.h"
#include "broker/kafka_wire/records.h"
#include "broker/mirror/rules/log_comparison.h"
#include "broker/mirror/source/bounds.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::mirror {

class Feeds;

inline constexpr int64_t kKeyChecksAtOnce = 4;  // of a mirror on one broker

// Reads both logs for a LogComparison, while the feed keeps copying, until it has a verdict. It
// changes nothing: its Feed, which owns it, takes the verdict and stores it. It runs on the
// mirror's executor, and ends with the doubt or with the feed.
//
// A compaction during a reading can make equal logs seem to differ. So only a difference that two
// readings in a row have found is one. Each reading is from one broker of the source, since another
// replica can have dropped a tombstone whose record the first one still had.
//
// clang-format off
//   step     | event                                                  | next
//   ---------+--------------------------------------------------------+-------------------
//   kWaiting | it's one of the first kKeyChecksAtOnce                 | kOpening
//            | the same, and it has finished shares of the keys       | kReading
//   kOpening | the transactions from before the doubt have ended here | kReading
//            | one of them has ended only at the source               | kDone, kLacksMarker
//            | they have ended, and a person has accepted the doubt   | kDone, kEqual
//   kReading | both logs are read, and have the same keys             | kDone, kEqual
//            | a key differs, as it did in the last reading           | kDone, kKeysDiffer
//            | another key differs, or the source has another leader  | kWaiting
//   both     | 20 failures in a row. The finished shares stay         | kWaiting
// clang-format on
class KeyCheck {
 public:
  enum class Verdict : uint8_t { kEqual, kKeysDiffer, kLacksMarker };
  struct Result {
    Verdict verdict = Verdict::kEqual;
    // Of a difference: our end. Otherwise all below it is equal, and in no open transaction.
    Offset end{0};
    std::string text;  // of a difference
  };

  // The copy must have reached `doubted_before`.
  KeyCheck(Feeds* all, TopicPartitionId partition, LeaderEpoch own_epoch, Offset doubted_before);
  ~KeyCheck();

  const std::optional<Result>& result() const { return result_; }
  // Why it had to begin again. Empty once it reads.
  const std::string& trouble() const { return trouble_; }
  void CheckInvariants() const;

 private:
  enum class Step : uint8_t { kWaiting, kOpening, kReading, kDone };

  bool has_turn() const { return step_ == Step::kOpening || step_ == Step::kReading; }
  void Wait(Duration pause);
  void BeginAgain();
  void Leave(Step next);
  void Look();
  void OnListed(const absl::StatusOr<kafka::MetadataResponse>& listing);
  void OnBounds(const Bounds& source);
  void Open();
  void Continue();
  void ReadOurs();
  void ReadTheirs();
  void OnFetched(const absl::StatusOr<kafka::FetchResponse>& response);
  void Take(LogComparison::Step read, absl::Status status, const std::vector<Buffer>& runs);
  void Retry(const absl::Status& why);
  void Judge();
  void Finish(Verdict verdict, Offset end, std::string text = "");

  Feeds& all_;
  const ServiceContext& context_;
  const TopicPartitionId partition_;
  const LeaderEpoch own_epoch_;
  const Offset doubted_before_;
  Lifeline life_;
  Step step_ = Step::kWaiting;
  std::optional<Result> result_;  // Invariant: exactly in kDone
  std::string trouble_;
  std::vector<std::string> differences_;  // of the last reading
  int readings_ = 0;                      // without a verdict
  // Our last stable offset, and the source's end at a time when that transaction had ended there.
  std::optional<LogComparison::Span> awaited_marker_;

  // Of one reading.
  CatalogTopicRef topic_;
  PartitionView ours_;
  Offset stable_{0};  // ours, when it began
  Bounds source_;
  // Invariant: in kReading. Otherwise only in kWaiting, and without keys.
  std::optional<LogComparison> logs_;
  int failures_ = 0;  // in a row
};

}  // namespace catamaran::broker::mirror
