#include "broker/mirror/return/return.h"

#include "broker/mirror/return/requests.h"
#include "broker/mirror/return/review.h"
#include "broker/mirror/service/changes.h"
#include "broker/mirror/service/local_groups.h"
#include "broker/service/admin/audited.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker::mirror {
namespace {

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
    if (topics_.empty()) {
      steps_ = {&Return::CheckPartitions};
    } else {
      steps_ = {&Return::ReadGroups, &Return::Look, &Return::CheckPartitions, &Return::TryRights,
                &Return::Note};
      if (!request_.only_checks)
        steps_.insert(steps_.end(), {&Return::Reopen, &Return::Fence, &Return::WriteRecords,
                                     &Return::ReadGroups, &Return::Look, &Return::CheckEnds,
                                     &Return::ConfirmOffice, &Return::WriteOffsets, &Return::Close,
                                     &Return::CheckPartitions, &Return::CheckClosed});
    }
    Next();
  }

 private:
  struct Partition {
    std::string name;
    std::map<Offset, Offset> offsets;  // the groups', and what they are at the source
    int64_t records = 0;
  };

  metadata::ImageRef image() const { return context_.metadata->image(); }

  void Next() {
    if (steps_.empty() || !obstacles_.empty()) return done_(absl::OkStatus());
    const auto step = steps_.front();
    steps_.pop_front();
    (this->*step)();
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
      } else if (!groups_.has_value()) {
        groups_ = *std::move(groups);
      } else if (*groups_ != *groups) {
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
      source_ = std::move(snapshot);
      FindReturnObstacles(topics_, *groups_, source_, context_.clock->WallNow(), &obstacles_);
      Next();
    }));
  }

  void CheckPartitions() { AskLeaders(/*only_checks=*/true); }
  void TryRights() { requests_->TryRights(*groups_, next_); }

  void Note() {
    const Remarks lesser = std::exchange(result_.notes, {});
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
    for (auto& [name, group] : *groups_) {
      for (auto& [topic, offsets] : group.offsets) Translate(name, *topics_.at(topic), &offsets);
    }
    requests_->Commit(*groups_, [this] {
      for (const auto& [name, group] : *groups_)
        result_.groups += obstacles_.empty() && !group.offsets.empty();
      Next();
    });
  }

  // A group that has read returned records at the source doesn't get them again.
  void Translate(const std::string& group, const metadata::TopicState& topic,
                 LocalGroup::Offsets* offsets) {
    const SourceGroup::Offsets& theirs = source_.groups[group].offsets[topic.name];
    for (auto& [index, offset] : *offsets) {
      const Partition& partition = partitions_.at({topic.id, PartitionIndex(index)});
      offset.first = partition.offsets.at(offset.first);
      if (!theirs.contains(index)) continue;
      const Offset there = theirs.at(index).first;
      const metadata::FeedState before = FeedOf(topic, index);  // this attempt
      const int64_t read = there - before.seal.end;
      if (there <= offset.first || read <= 0 || read > before.returned.records) continue;
      offset = theirs.at(index);
      result_.notes.Add(Cat("Group '", group, "' keeps its later offsets at the source."));
    }
  }

  ControllerContext& controller_;
  const ServiceContext& context_ = controller_.context;
  Lifeline life_;
  const ReturnRequest request_;
  ReturnResult& result_;
  Remarks& obstacles_ = result_.obstacles;
  const Done done_;
  const TurnEnd next_ = [this] { Next(); };
  std::deque<void (Return::*)()> steps_;

  ReturnedTopics topics_;  // as at the beginning, without those that were returned then
  std::map<TopicPartitionId, Partition> partitions_;  // also of those
  std::optional<LocalGroups> groups_;
  SourceSnapshot source_;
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
