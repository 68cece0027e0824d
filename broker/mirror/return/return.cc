#include "broker/mirror/return/return.h"

#include "base/check.h"
#include "broker/mirror/return/requests.h"
#include "broker/mirror/return/review.h"
#include "broker/mirror/service/changes.h"
#include "broker/mirror/service/local_groups.h"
#include "broker/service/admin/audited.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker::mirror {
namespace {

// Runs the stages that return.h lists. The mirror's controller owns it until its result is
// delivered, nobody asks, another return begins, or this broker is no longer the controller. It
// runs on that controller's executor.
//
// It can end between any two steps. The next attempt begins with the checks again, and continues by
// the plans in the metadata and the source's ends.
class Return : public PolledWork {
 public:
  Return(ControllerContext* controller, const Lifeline& life, ReturnRequest request,
         ReturnResult* result, Done done)
      : controller_(*controller),
        life_(life.Branch()),
        request_(std::move(request)),
        result_(*result),
        done_(std::move(done)) {
    Select();
    Plan(Stage::kChecking, topics_.empty()
                               ? Steps{&Return::CheckPartitions}
                               : Steps{&Return::ReadGroups, &Return::Look, &Return::CheckPartitions,
                                       &Return::TryRights, &Return::NoteLockouts, &Return::Note});
    if (!topics_.empty() && !request_.only_checks) {
      Plan(Stage::kFencing, {&Return::Reopen, &Return::Fence});
      Plan(Stage::kWritingRecords, {&Return::WriteRecords});
      Plan(Stage::kConfirming,
           {&Return::ReadGroups, &Return::Look, &Return::CheckEnds, &Return::ConfirmOffice});
      Plan(Stage::kWritingOffsets, {&Return::WriteOffsets});
      Plan(Stage::kClosing, {&Return::Close, &Return::CheckPartitions, &Return::CheckClosed});
    }
    Next();
  }

 private:
  enum class Stage : uint8_t {
    kChecking,
    kFencing,
    kWritingRecords,
    kConfirming,
    kWritingOffsets,
    kClosing,
  };
  using Step = void (Return::*)();
  using Steps = std::vector<Step>;
  struct Partition {
    std::string name;
    std::map<Offset, Offset> offsets;  // the groups', and what they are at the source
    int64_t records = 0;
  };

  metadata::ImageRef image() const { return context_.metadata->image(); }

  void Plan(Stage stage, const Steps& steps) {
    for (const Step step : steps) steps_.emplace_back(stage, step);
  }

  void Next() {
    if (steps_.empty() || !obstacles_.empty()) return done_(absl::OkStatus());
    const auto [stage, step] = steps_.front();
    steps_.pop_front();
    CATAMARAN_CHECK(stage == stage_ || static_cast<int>(stage) == static_cast<int>(stage_) + 1,
                    "a return leaves out no stage");
    stage_ = stage;
    CheckInvariants();
    (this->*step)();
  }

  void CheckInvariants() const {
    if (stage_ > Stage::kChecking) {
      CATAMARAN_CHECK(!request_.only_checks, "N6: a dry run changes nothing");
      const auto is_there = [this](const auto& ours) {
        return source_.topics.contains(ours.first);
      };
      CATAMARAN_CHECK(groups_.has_value() && absl::c_all_of(topics_, is_there),
                      "N6: the checks have seen the groups, and each topic at the source");
    }
    CATAMARAN_CHECK(stage_ >= Stage::kClosing || result_.groups == 0,
                    "N11: no group counts as returned before its records");
    int64_t records = 0;
    for (const auto& [id, partition] : partitions_) records += partition.records;
    CATAMARAN_CHECK(records == result_.records, "the result counts each record once");
  }

  // ---- checks ----

  void Select() {
    std::vector<std::string> returned;
    for (const metadata::TopicRef& topic : TopicsOf(controller_.mirror, *image())) {
      if (request_.topics.empty() ? topic->mirror->follows()
                                  : !request_.topics.contains(topic->name))
        continue;
      ++result_.topics;
      if (!IsSealed(*topic))
        obstacles_.Add(
            Cat("Topic '", topic->name, "' isn't promoted, so it has nothing to return."));
      if (IsReturned(*topic)) {
        returned.push_back(topic->name);
      } else {
        topics_[topic->name] = topic;
      }
      for (int32_t index = 0; index < std::ssize(topic->partitions); ++index)
        partitions_[{topic->id, PartitionIndex(index)}] = {topic->name};
    }
    if (result_.topics == 0)
      obstacles_.Add("The mirror has no promoted topic, so it has nothing to return.");
    if (!returned.empty())
      result_.notes.Add(
          Cat("These topics were returned before, so no records or group offsets are written for "
              "them: ",
              SomeOf(returned), "."));
  }

  void ReadGroups() {
    GroupQuestion question{
        .groups = NameChoice::Of(SourceResource::kGroup, request_.groups).value(), .life = &life_};
    for (const auto& [name, topic] : topics_) question.topics.insert(name);
    question.done = [this](absl::StatusOr<LocalGroups> groups) {
      if (!groups.ok()) {
        obstacles_.Add(Cat("The groups can't be read here. ", groups.status().message()));
      } else if (!groups_.has_value() || *groups_ == *groups) {
        groups_ = *std::move(groups);
      } else {
        obstacles_.Add("A group has changed here during the return. Stop its clients.");
      }
      Next();
    };
    ReadLocalGroups(&context_, std::move(question));
  }

  void Look() {
    SurveyScope scope{.is_thorough = true};
    for (const auto& [name, topic] : topics_) scope.promoting.insert(name);
    for (const auto& [name, group] : *groups_) scope.selection.groups.names.insert(name);
    scope.selection.topics.names = scope.promoting;
    // The source closes connections that are idle while the records are written.
    requests_.emplace(ReturnRequests{
        client_.emplace(context_.sources, controller_.mirror, life_, SourceUse::kWrites), life_,
        *context_.clock, source_, obstacles_});
    survey_.emplace(&*client_, life_, scope, life_.Bind([this](SourceSnapshot snapshot) {
      source_before_ = std::exchange(source_, std::move(snapshot));
      FindReturnObstacles(topics_, *groups_, source_, context_.clock->WallNow(), &obstacles_);
      if (!request_.allows_scheduled_jobs) RefuseScheduledJobs();
      Next();
    }));
  }

  void RefuseScheduledJobs() {
    for (const std::string& fact : DescribeScheduledJobs(*groups_, source_, *image()))
      obstacles_.Add(
          Cat(fact, " Let its workers finish them here, or pass --allow-scheduled-jobs."));
  }

  void CheckPartitions() { AskLeaders(/*only_checks=*/true); }
  // Only for the groups that will be written. The translation can only lower an offset, so a group
  // that is ahead at the source now is ahead after it, too.
  void TryRights() {
    written_ = *groups_;
    KeepSourceOffsets(source_, source_, &written_, &result_.notes);
    requests_->TryRights(written_, next_);
  }

  void NoteLockouts() { requests_->NoteLockouts(*groups_, &result_.notes, next_); }

  void Note() {
    const Remarks lesser = std::exchange(result_.notes, {});
    result_.notes.AddAll(DescribeScheduledJobs(*groups_, source_, *image()));
    NoteWhatStays(topics_, *groups_, source_, *image(), &result_.notes);
    result_.notes.AddAll(lesser.all());
    Next();
  }

  void CheckEnds() {
    for (const auto& [id, partition] : partitions_) {
      if (!topics_.contains(partition.name)) continue;
      const int32_t index = id.partition.value();
      const Bounds& theirs =
          source_.topics.at(partition.name).partitions[static_cast<size_t>(index)];
      if (theirs.end < FeedOf(*topics_.at(partition.name), index).seal.end + partition.records)
        obstacles_.Add(Cat("The source doesn't show all returned records of ",
                           PartitionName(partition.name, id.partition), ". ",
                           theirs.status.message()));
    }
    Next();
  }

  // A later controller might have finished the return, and the groups might run at the source.
  void ConfirmOffice() {
    context_.metadata->Refresh(life_.Bind([this](bool is_current) {
      if (!is_current || !controller_.Leads())
        obstacles_.Add("The controller of this cluster changes. Wait until it has one.");
      Next();
    }));
  }

  void CheckClosed() {
    for (const auto& [name, topic] : topics_) {
      const metadata::TopicRef now = image()->FindTopic(topic->id);
      if (now == nullptr || !IsReturned(*now))
        obstacles_.Add(Cat("Topic '", name, "' was changed here during the return."));
    }
    Next();
  }

  // ---- the metadata ----

  // Before the fence, with which an earlier return would count as this one.
  void Reopen() { MarkDone(false); }
  void Close() { MarkDone(true); }

  void MarkDone(bool is_done) {
    Commands commands;
    size_t count = 0;
    const metadata::ImageRef now = image();
    for (const auto& [id, partition] : partitions_) {
      const metadata::TopicRef topic = now->FindTopic(id.topic);
      if (topic == nullptr || !topics_.contains(partition.name)) continue;
      metadata::FeedState feed = FeedOf(*topic, id.partition.value());
      if (!feed.seal.is_done || std::exchange(feed.returned.is_done, is_done) == is_done) continue;
      if (count++ % metadata::kFeedChangesMax == 0)
        commands.push_back(metadata::UpdateFeedsCommand());
      std::get<metadata::UpdateFeedsCommand>(commands.back())
          .changes.push_back({id, std::nullopt, feed});
    }
    SubmitChanges(context_, BrokerItself(), std::move(commands),
                  life_.Bind([this](const absl::Status& status) {
                    if (!status.ok())
                      obstacles_.Add(Cat("The return's state can't be stored. ", status.message()));
                    Next();
                  }));
  }

  void Fence() {
    std::vector<metadata::TopicRef> all;
    for (const auto& [name, topic] : topics_) all.push_back(topic);
    InTurns(life_, kReturnedAtOnce, all, std::bind_front(&Return::FenceTopic, this), next_);
  }

  void FenceTopic(const metadata::TopicRef& topic, const TurnEnd& end) {
    const TopicFence fence(*topic);
    if (fence.set.empty() || !obstacles_.empty()) return end();
    const auto answered = life_.Bind([=, this](const absl::Status& status) {
      if (!status.ok())
        obstacles_.Add(
            Cat("Topic '", topic->name, "' can't be made read-only. ", status.message()));
      end();
    });
    context_.metadata->Submit(
        metadata::UpdateTopicConfigCommand{topic->name, fence.set, {}, topic->version}, {},
        [=, audit = context_.security.audit](const absl::StatusOr<metadata::Answer>& answer) {
          if (audit != nullptr)
            audit->Record(BrokerItself(),
                          {"return_fence", "topic", topic->name, fence.text, answer.status()});
          answered(answer.status());
        });
  }

  // ---- records ----

  void WriteRecords() {
    for (const auto& [name, group] : *groups_) {
      for (const auto& [topic, offsets] : group.offsets) {
        for (const auto& [index, offset] : offsets) {
          const auto found = partitions_.find({topics_.at(topic)->id, PartitionIndex(index)});
          if (found != partitions_.end()) {
            found->second.offsets.emplace(offset.first, offset.first);
          } else {
            obstacles_.Add(Cat("Topic '", topic, "' has just got more partitions."));
          }
        }
      }
    }
    AskLeaders(/*only_checks=*/false);
  }

  void AskLeaders(bool only_checks) {
    const int64_t attempt = controller_.NextStamp();
    std::vector<PartitionOrder> orders;
    for (const auto& [id, partition] : partitions_) {
      if (!only_checks && !topics_.contains(partition.name)) continue;
      orders.push_back({controller_.mirror.name, id, only_checks, {}, attempt});
      if (only_checks) continue;
      for (const auto& [ours, theirs] : partition.offsets) orders.back().offsets.push_back(ours);
    }
    InTurns(life_, kReturnedAtOnce, std::move(orders), std::bind_front(&Return::AskLeader, this),
            next_);
  }

  void AskLeader(const PartitionOrder& order, const TurnEnd& end) {
    // One that has begun is followed to its end, so that nothing is written after the answer.
    if (!obstacles_.empty()) return end();
    Poll({}, order, end);
  }

  void Poll(Retries retries, const PartitionOrder& order, const TurnEnd& end) {
    const metadata::ImageRef now = image();
    const metadata::PartitionState* state = now->FindPartition(order.partition);
    context_.mirrors->ReturnRecords(
        state != nullptr ? state->leader : kNoBroker, order,
        life_.Bind(std::bind_front(&Return::OnOutcome, this, retries, order, end)));
  }

  void OnOutcome(Retries retries, const PartitionOrder& order, const TurnEnd& end,
                 const absl::StatusOr<PartitionOutcome>& outcome) {
    Partition& partition = partitions_.at(order.partition);
    if (!outcome.ok()) {
      const std::optional<Duration> pause = retries.Next(context_.clock->Now());
      if (pause && ReasonOf(outcome.status()) != Reason::kInvalidArgument)
        return life_.After(*pause, [=, this] { Poll(retries, order, end); });
      obstacles_.Add(Cat(PartitionName(partition.name, order.partition.partition), ": ",
                         outcome.status().message()));
      return end();
    }
    if (outcome->records > partition.records) {
      result_.records += outcome->records - std::exchange(partition.records, outcome->records);
      retries = {};
    }
    if (!outcome->is_finished) return Poll(retries, order, end);
    obstacles_.AddAll(outcome->obstacles);
    result_.notes.AddAll(outcome->notes);
    if (outcome->offsets.size() == order.offsets.size()) {
      for (size_t i = 0; i < order.offsets.size(); ++i)
        partition.offsets.at(order.offsets[i]) = outcome->offsets[i];
    } else if (obstacles_.empty()) {
      obstacles_.Add(Cat(MalformedAnswer().message()));
    }
    end();
  }

  // ---- offsets ----

  void WriteOffsets() {
    written_ = *groups_;
    for (auto& [name, group] : written_) {
      for (auto& [topic, offsets] : group.offsets) {
        const TopicId id = topics_.at(topic)->id;
        for (auto& [index, offset] : offsets)
          offset.first = partitions_.at({id, PartitionIndex(index)}).offsets.at(offset.first);
      }
    }
    KeepSourceOffsets(source_before_, source_, &written_, &result_.notes);
    requests_->Commit(written_, [this] {
      for (const auto& [name, group] : *groups_)
        result_.groups += obstacles_.empty() && !group.offsets.empty();
      Next();
    });
  }

  ControllerContext& controller_;
  const ServiceContext& context_ = controller_.context;
  Lifeline life_;
  const ReturnRequest request_;
  ReturnResult& result_;
  Remarks& obstacles_ = result_.obstacles;
  const Done done_;
  const TurnEnd next_ = [this] { Next(); };
  std::deque<std::pair<Stage, Step>> steps_;  // that are left
  Stage stage_ = Stage::kChecking;

  ReturnedTopics topics_;  // as at the beginning, without those that were returned before
  std::map<TopicPartitionId, Partition> partitions_;  // of all selected topics
  std::optional<LocalGroups> groups_;                 // as they are here
  LocalGroups written_;                               // the offsets that the source is to get
  SourceSnapshot source_;                             // at the last look
  SourceSnapshot source_before_;                      // at the look before it
  std::optional<SourceClient> client_;
  std::optional<Survey> survey_;
  std::optional<ReturnRequests> requests_;
};

}  // namespace

std::unique_ptr<PolledWork> BeginReturn(ControllerContext* controller, const Lifeline& life,
                                        const ReturnRequest& request, ReturnResult* result,
                                        PolledWork::Done done) {
  return std::make_unique<Return>(controller, life, request, result, std::move(done));
}

}  // namespace catamaran::broker::mirror
