#include "broker/service/transactions/marker_waits.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/backoff.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/service/transactions/watch.h"

namespace catamaran::broker {
namespace {

// A marker usually takes one replicated write.
constexpr Duration kMarkerLookPauseFirst = std::chrono::microseconds(500);
constexpr Duration kMarkerLookPauseMax = std::chrono::milliseconds(100);

static_assert(kMarkerWaitMax > 2 * kInquiryInterval, "the watch ends an orphan meanwhile");

}  // namespace

// One call of Await. Its steps follow each other on the context's executor, where its timer can
// end it at any time.
class MarkerWaits::Wait : public std::enable_shared_from_this<Wait> {
 public:
  Wait(std::shared_ptr<MarkerWaits> waits, FoundPartition partition, Reply<PartitionView> reply)
      : waits_(std::move(waits)),
        context_(waits_->context_),
        partition_(std::move(partition)),
        reply_(std::move(reply)) {}

  // On any thread. Usually nothing is open, and this one look is all.
  void Start() {
    ListBounds([self = shared_from_this()](const absl::StatusOr<OffsetAnswer>& answer) {
      if (!answer.ok()) return self->reply_(answer.status());
      const PartitionView& view = answer->view;
      if (view.unstable_producer == kNoProducerId || !self->CanAsk()) return self->reply_(view);
      self->context_->executor->Post([self, view] { self->Begin(view); });
    });
  }

 private:
  // A mirror's transactions have their coordinators at the source.
  bool CanAsk() const {
    const metadata::ImageRef image = context_->metadata->image();
    const auto& mirror = partition_.topic->topic->mirror;
    return image->feature_level() >= kFeatureLevelOfMarkerWaits &&
           image->FindTopic(kTransactionsTopic) != nullptr && !(mirror && mirror->follows());
  }

  void ListBounds(OffsetReply then) {
    OffsetCommand command;
    command.wants_end = true;
    command.expected_epoch = partition_.expected_epoch;
    command.reply = std::move(then);
    context_->replicas->ListOffset(*partition_.topic, partition_.partition, std::move(command));
  }

  // A callback for any thread, which continues with `step` unless the wait has ended.
  template <class Result>
  Reply<Result> Then(void (Wait::*step)(const absl::StatusOr<Result>&)) {
    return [self = shared_from_this(), step](absl::StatusOr<Result> result) {
      self->context_->executor->Post([self, step, result = std::move(result)] {
        if (self->reply_ != nullptr) (self.get()->*step)(result);
      });
    };
  }

  void Begin(const PartitionView& view) {
    first_high_watermark_ = view.high_watermark;
    timer_ = context_->executor->PostAt(context_->clock->Now() + kMarkerWaitMax,
                                        [self = shared_from_this()] {
                                          self->timer_ = kNoTimer;
                                          self->End(self->TookTooLong());
                                        });
    AskAbout(view);
  }

  void AskAbout(const PartitionView& view) {
    asked_ = view;
    const TopicPartitionId id = {partition_.topic->topic->id, partition_.partition};
    waits_->Ask({{{view.unstable_producer, ProducerEpoch(0)}, id}, Then(&Wait::OnAnswer)});
  }

  // Even "open" needs another look: it can be about the producer's next transaction.
  void OnAnswer(const absl::StatusOr<bool>& is_open) {
    is_open_ = is_open.value_or(false);
    if (context_->activity->stopping) {
      return End(MakeError(Reason::kShuttingDown, "The broker is stopping. Retry at another one."));
    }
    if (is_open_) return ListBounds(Then(&Wait::OnBounds));
    const Duration pause =
        std::min(DoublingPause(kMarkerLookPauseFirst, pauses_++), kMarkerLookPauseMax);
    context_->executor->PostAt(context_->clock->Now() + pause, [self = shared_from_this()] {
      if (self->reply_ != nullptr) self->ListBounds(self->Then(&Wait::OnBounds));
    });
  }

  void OnBounds(const absl::StatusOr<OffsetAnswer>& answer) {
    if (!answer.ok()) return End(answer.status());
    const PartitionView& view = answer->view;
    const bool has_moved = view.last_stable != asked_.last_stable;
    if (view.last_stable >= first_high_watermark_ || (is_open_ && !has_moved)) return End(view);
    if (has_moved) pauses_ = 0;
    AskAbout(view);
  }

  void End(absl::StatusOr<PartitionView> result) {
    if (timer_ != kNoTimer) context_->executor->Cancel(std::exchange(timer_, kNoTimer));
    std::exchange(reply_, nullptr)(std::move(result));
  }

  absl::Status TookTooLong() const {
    const std::string name = PartitionName(partition_.topic->topic->name, partition_.partition);
    return MakeError(
        Reason::kLeaderUnknown,
        Cat("The transaction of producer id ", asked_.unstable_producer.value(), " at offset ",
            asked_.last_stable.value(), " of ", name,
            " might be committed, but its coordinator doesn't answer or hasn't ended it there yet. "
            "The request was rejected, since it could miss acknowledged records. Retry after a "
            "short pause. If that lasts, see 'catamaran cluster health'."),
        {{"partition", name}});
  }

  const std::shared_ptr<MarkerWaits> waits_;
  const ServiceContext* const context_;
  const FoundPartition partition_;
  Reply<PartitionView> reply_;  // null once it has ended
  TimerId timer_ = kNoTimer;
  Offset first_high_watermark_{0};
  PartitionView asked_;   // the look before the last question
  bool is_open_ = false;  // the answer to it
  int pauses_ = 0;        // for that transaction
};

void MarkerWaits::Await(FoundPartition partition, Reply<PartitionView> reply) {
  std::make_shared<Wait>(shared_from_this(), std::move(partition), std::move(reply))->Start();
}

void MarkerWaits::Ask(Question question) {
  const PartitionIndex coordinator = CoordinatorOf(question.inquiry.producer.id);
  {
    MutexLock lock(&mu_);
    Line& line = LineOf(coordinator);
    line.waiting.push_back(std::move(question));
    if (std::exchange(line.is_asking, true)) return;
  }
  AskWaiting(coordinator);
}

void MarkerWaits::AskWaiting(PartitionIndex coordinator) {
  std::vector<Question> asked;
  {
    MutexLock lock(&mu_);
    Line& line = LineOf(coordinator);
    const auto end = line.waiting.begin() +
                     static_cast<ptrdiff_t>(std::min(line.waiting.size(), kInquiriesPerCallMax));
    asked.assign(std::move_iterator(line.waiting.begin()), std::move_iterator(end));
    line.waiting.erase(line.waiting.begin(), end);
    line.is_asking = !asked.empty();
  }
  if (asked.empty()) return;
  Inquiries inquiries = {.coordinator = coordinator, .asks_undecided = true};
  for (const Question& question : asked) inquiries.all.push_back(question.inquiry);
  manager_->Inquire(manager_->LeaderOf(coordinator), std::move(inquiries),
                    [self = shared_from_this(), coordinator, asked = std::move(asked)](
                        const absl::StatusOr<InquiryAnswer>& answer) mutable {
                      for (size_t i = 0; i < asked.size(); ++i) {
                        answer.ok() ? asked[i].is_open(absl::c_binary_search(answer->undecided, i))
                                    : asked[i].is_open(answer.status());
                      }
                      self->AskWaiting(coordinator);
                    });
}

}  // namespace catamaran::broker
