// A queue's leader in the simulated world, with the real keeper as its coordinator, and a log in
// memory.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/text.h"
#include "broker/queue/keeper/keeper.h"
#include "broker/queue/leader/led_queue.h"
#include "gmock/gmock.h"
#include "tests/broker/image_fixture.h"
#include "tests/sim/sim_executor.h"

namespace catamaran::broker {

class LedQueueTest : public ImageTest, public QueueSeams {
 protected:
  using Form = AcquireRequest::Form;
  using Outcomes = std::vector<absl::Status>;
  // Has its value once the answer has come.
  template <class Answer>
  using Later = std::shared_ptr<std::optional<absl::StatusOr<Answer>>>;

  void SetUp() override {
    Brokers(2);
    Topic("jobs", 1, {1, 2});
    id_ = {image_->FindTopic("jobs")->id, PartitionIndex(0)};
    Configure({{"share.auto.offset.reset", "earliest"}});
    keeper_.FinishLoading(image_, Now());
    ASSERT_TRUE(keeper_.Decide(CreateQueueCommand{"q"}, Now()).ok());
    queue_ = NewLeader(1);
    world_.AddObserver([this] { queue_->CheckInvariants(); });
  }
  void TearDown() override {
    queue_->Close(absl::CancelledError());
    EXPECT_EQ(home_->window_bytes, 0);
    node_.Kill();
  }

  Times Now() { return {node_.clock().Now(), node_.clock().WallNow()}; }
  void Configure(metadata::ConfigValues values) {
    metadata::UpdateConfigCommand command = {.group = "q"};
    command.set = std::move(values);
    Run(command);
  }
  std::shared_ptr<LedQueue> NewLeader(int32_t broker) {
    home_ = std::make_shared<QueueHome>(QueueHome{BrokerId(broker), executor_.get(), &node_.clock(),
                                                  pool_.get(), &counters_, this, random_.Fork()});
    home_->schedule_room = schedule_room_;
    return std::make_shared<LedQueue>(home_, "q", [] {});
  }
  // The first leader stops, and broker 2 leads.
  void FailOver() {
    queue_->Close(MakeError(Reason::kShuttingDown, "It stops."));
    Fence(1);
    queue_ = NewLeader(2);
  }

  // Broker 2 leads from now on, and broker 1 runs on. Returns the old leader, which isn't told.
  std::shared_ptr<LedQueue> MoveLeader() {
    const metadata::ImageRef before = image_;
    Drain(1, true);
    const std::shared_ptr<LedQueue> old = std::exchange(queue_, NewLeader(2));
    home_->recent_leaders.Add(Now().mono, before);
    home_->recent_leaders.Add(Now().mono, image_);
    return old;
  }

  // One batch with a record for each key.
  void Write(const std::vector<std::string>& keys, BatchBuilderOptions options = {}) {
    BatchBuilder builder(options);
    for (const std::string& key : keys) builder.Add(Now().wall, key, Cat("value of ", key));
    Append(*builder.Build(), std::ssize(keys));
  }
  void Append(std::string batch, int64_t records) {
    PatchBaseOffset(batch.data(), end_);
    PatchLeaderEpoch(batch.data(), image_->FindPartition(id_)->leader_epoch);
    end_ += records;
    batches_[end_] = Buffer::FromString(std::move(batch));
    FireWatch();
  }
  void Write(size_t count) { Write(std::vector<std::string>(count, "k")); }

  template <class Answer>
  static QueueReply<Answer> Into(const Later<Answer>& later) {
    return [later](absl::StatusOr<Answer> answer) { *later = std::move(answer); };
  }
  template <class Answer>
  absl::StatusOr<Answer> Await(const Later<Answer>& later) {
    const bool has_come =
        world_.RunUntil([&] { return later->has_value(); }, std::chrono::minutes(1));
    CATAMARAN_CHECK(has_come, "each request is answered");
    return **later;
  }
  AcquireAnswer Acquire(uint64_t holder, int32_t count, Form form = Form::kBatches) {
    const auto later = std::make_shared<Later<AcquireAnswer>::element_type>();
    queue_->Acquire(std::make_shared<PendingAcquire>(PendingAcquire{
        {"q", Holder(holder), {id_}, form, count, 1 << 20, Duration(0), std::chrono::seconds(3)},
        Into(later)}));
    return *Await(later);
  }
  // Such as "0-3 7x2": the offsets that it got, with the delivery count unless that is 1.
  std::string Get(uint64_t holder, int32_t count, Form form = Form::kBatches) {
    std::string text;
    for (const AcquiredPartition& part : Acquire(holder, count, form).partitions) {
      if (!part.status.ok()) return std::string(ReasonName(ReasonOf(part.status)));
      for (const AcquiredRange& range : part.ranges) {
        text += Cat(text.empty() ? "" : " ", range.first.value());
        if (range.end - range.first > 1) text += Cat("-", range.end.value() - 1);
        if (range.delivery_count != 1) text += Cat("x", range.delivery_count);
      }
    }
    return text;
  }
  Later<Outcomes> StartSettle(uint64_t holder, int64_t first, int64_t last, Verdict verdict,
                              std::optional<Duration> duration = {}, bool is_repeatable = false) {
    const auto later = std::make_shared<Later<Outcomes>::element_type>();
    queue_->Settle({"q",
                    {{id_, Offset(first), Offset(last + 1), Holder(holder), verdict, duration}},
                    is_repeatable},
                   Into(later));
    return later;
  }
  // "OK", or the name of the reason.
  std::string OutcomeIn(const Later<Outcomes>& later) {
    const absl::Status outcome = Await(later)->front();
    return outcome.ok() ? "OK" : std::string(ReasonName(ReasonOf(outcome)));
  }
  template <class... Arguments>
  std::string Settle(Arguments... arguments) {
    return OutcomeIn(StartSettle(arguments...));
  }
  QueueReport Inspect(Offset redrive_end = Offset(0)) {
    const auto later = std::make_shared<Later<QueueReport>::element_type>();
    const auto epochs = keeper_.Decide(DescribeQueueCommand{"q"}, Now())->outline.state_epochs;
    queue_->Inspect({"q", id_, epochs.contains(id_) ? epochs.at(id_) : 0, Offset(0), redrive_end},
                    Into(later));
    return *Await(later);
  }

  // ---- the seams ----

  metadata::ImageRef image() const override { return image_; }
  void Refresh(absl::AnyInvocable<void(bool)> done) override { done(true); }
  absl::StatusOr<metadata::TopicRef> FindLed(const TopicPartitionId& id) override {
    if (metadata::TopicRef topic = image_->FindNamedTopic(id.topic)) return topic;
    return MakeError(Reason::kUnknownTopic, "It's gone.");
  }
  int64_t RetentionOf(const TopicPartitionId&) override { return retention_ms_; }
  bool TrustsClock(const Times&) const override { return trusts_clock_; }
  PartitionView View() const {
    PartitionView view = {start_, open_at_.value_or(end_), end_, end_};
    if (open_at_.has_value()) view.unstable_producer = ProducerId(7);
    return view;
  }
  void FireWatch() {
    if (const auto watch = std::exchange(watch_, nullptr)) watch->OnFired();
    world_.RunFor(std::chrono::milliseconds(1));
  }
  void Read(const TopicPartitionId&, ReadCommand command) override {
    watch_ = std::static_pointer_cast<BoundsWatch>(command.watch);
    ReadOutcome outcome = {View()};
    outcome.data.next_offset = command.offset;
    outcome.data.aborted = aborted_;
    if (read_errors_.contains(command.offset)) {
      return command.reply(read_errors_[command.offset], outcome);
    }
    if (command.offset < start_) {
      return command.reply(MakeError(Reason::kOffsetOutOfRange, "Deleted."), outcome);
    }
    for (auto it = batches_.upper_bound(command.offset);
         it != batches_.end() && outcome.data.bytes < command.bytes_max; ++it) {
      if (command.read_committed && it->first > View().last_stable) break;
      outcome.data.batches_runs.push_back(it->second);
      outcome.data.bytes += it->second.size();
      outcome.data.next_offset = it->first;
    }
    ++reads_;
    wide_reads_ += command.bytes_max > 1 && outcome.data.bytes > 0;
    command.reply(absl::OkStatus(), std::move(outcome));
  }
  void ListOffset(const TopicPartitionId&, OffsetCommand command) override {
    command.reply(OffsetAnswer{View(), std::nullopt, {command.end_of, cut_at_.value_or(end_)}});
  }
  void AskCoordinator(StoreQueueCommand command) override {
    if (is_coordinator_silent_) return;
    if (!has_coordinator_) return command.reply(MakeError(Reason::kLeaderUnknown, "It's away."));
    absl::StatusOr<StoreQueueAnswer> answer = keeper_.Decide(command, Now());
    if (answer.ok()) answer->is_over_memory_limit = is_over_memory_limit_;
    command.reply(std::move(answer));
    keeper_.CheckInvariants();
    records_.clear();
  }
  void WriteDeadLetters(DeadLetters dead, absl::AnyInvocable<void(absl::Status)> reply) override {
    if (!takes_letters_) return reply(MakeError(Reason::kUnknownTopic, "It doesn't exist."));
    for (DeadLetter& letter : dead.letters) letters_.push_back(std::move(letter));
    reply(absl::OkStatus());
  }

  sim::World world_{1};
  sim::SimNode node_{world_, "leader"};
  std::unique_ptr<Executor> executor_ = node_.MakeExecutor("shard");
  std::unique_ptr<IoPool> pool_ = node_.MakeIoPool();
  Counters counters_;
  std::vector<GroupLogRecord> records_;
  QueueKeeper keeper_{128 << 20, &records_, *std::make_shared<BudgetBook>()};
  std::shared_ptr<BudgetBook> budgets_ = std::make_shared<BudgetBook>();
  std::shared_ptr<ScheduleRoom> schedule_room_ = std::make_shared<ScheduleRoom>(*budgets_);
  int64_t retention_ms_ = -1;
  bool trusts_clock_ = true;
  bool has_coordinator_ = true;
  bool is_coordinator_silent_ = false;
  bool is_over_memory_limit_ = false;
  TopicPartitionId id_;
  std::map<Offset, Buffer> batches_;  // by their ends
  std::vector<storage::AbortedTransaction> aborted_;
  Offset start_{0};
  Offset end_{0};
  std::optional<Offset> cut_at_;   // where the records of a later epoch begin
  std::optional<Offset> open_at_;  // the first record of an open transaction
  std::shared_ptr<BoundsWatch> watch_;
  std::map<Offset, absl::Status> read_errors_;
  int reads_ = 0;
  int wide_reads_ = 0;  // that have found records, and that the pace of old reads can delay
  bool takes_letters_ = true;
  std::vector<DeadLetter> letters_;
  std::shared_ptr<QueueHome> home_;
  std::shared_ptr<LedQueue> queue_;
};

}  // namespace catamaran::broker
