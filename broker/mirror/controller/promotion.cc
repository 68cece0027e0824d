#include "broker/mirror/controller/promotion.h"

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker::mirror {
namespace {

constexpr Duration kSealTime = std::chrono::seconds(30);

}  // namespace

Promotion::Promotion(ControllerContext* controller, const Lifeline& life, PromotionRequest request,
                     std::function<void(PromotionResult)> done)
    : controller_(*controller),
      life_(life.Branch()),
      request_(std::move(request)),
      done_(std::move(done)),
      command_{.mirror = controller->mirror.name,
               .is_forced = request_.is_forced,
               .is_whole = request_.topics.empty()} {
  WhenCurrent(&Promotion::Begin);
}

std::vector<metadata::TopicRef> Promotion::Named() const {
  std::vector<metadata::TopicRef> topics =
      TopicsOf(controller_.mirror, *controller_.context.metadata->image());
  std::erase_if(topics, [this](const auto& topic) {
    return !command_.is_whole && !request_.topics.contains(topic->name);
  });
  return topics;
}

// No later controller exists yet, so none has read offsets that could replace those of this one.
void Promotion::WhenCurrent(void (Promotion::*next)()) {
  controller_.context.metadata->Refresh(life_.Bind([this, next](bool is_current) {
    if (is_current && controller_.Leads()) return (this->*next)();
    obstacles_.Add("The controller of this cluster changes. Wait until it has one.");
    Finish();
  }));
}

void Promotion::Begin() {
  OffsetCopies question;
  for (const metadata::TopicRef& topic : Named()) {
    if (!topic->mirror->follows()) continue;
    topics_.insert(topic->name);
    question.listed.push_back(topic->id);
    if (request_.is_forced && !command_.is_whole) command_.topics.push_back({topic->id});
  }
  if (request_.is_forced ||
      (topics_.empty() && (!command_.is_whole || controller_.mirror.is_promoted)))
    return Submit();
  if (controller_.mirror.is_paused)
    obstacles_.Add(
        Cat("The mirror is paused. Run 'catamaran mirror resume ", controller_.mirror.name, "'."));
  if (controller_.mirror.groups.empty())
    notes_.Add("The mirror selects no groups, so their offsets aren't copied.");
  scope_ = controller_.Scope();
  scope_.is_thorough = true;
  scope_.wants_fences = !request_.writers_stopped;
  scope_.promoting = topics_;
  controller_.CopyOffsets(question, life_, [this](const CopiedGroups& copied) {
    obstacles_.AddAll(copied.problems);
    for (const std::string& group : copied.listed) {
      scope_.known_groups.insert(group);
      if (!scope_.selection.groups.Matches(group))
        obstacles_.Add(Cat("Group '", group,
                           "' is no longer selected, so its copied offsets are old. Select it "
                           "again, or delete them here."));
    }
    obstacles_.empty() ? Look() : Finish();
  });
}

void Promotion::Look() {
  stamp_ = controller_.NextStamp();
  survey_.emplace(&controller_.client, life_, scope_,
                  life_.Bind(std::bind_front(&Promotion::OnSnapshot, this)));
}

void Promotion::OnSnapshot(SourceSnapshot snapshot) {
  pictures_.push_back(std::move(snapshot));
  if (pictures_.size() > 1)
    return controller_.context.mirrors->Gather(
        controller_.mirror.name, life_.Bind(std::bind_front(&Promotion::OnReport, this)));
  Obstacles{controller_.Compare(pictures_[0]), topics_, &obstacles_}.OfSource(request_);
  if (!obstacles_.empty()) return Finish();
  const MonotonicTime quiet_at = controller_.context.clock->Now() + kQuietTime;
  controller_.schemas.CatchUp(life_.Bind([this, quiet_at](const SchemaOutcome& outcome) {
    Note(outcome);
    obstacles_.empty()
        ? life_.After(quiet_at - controller_.context.clock->Now(), [this] { Look(); })
        : Finish();
  }));
}

void Promotion::Note(const SchemaOutcome& outcome) {
  obstacles_.AddAll(outcome.problems);
  notes_.AddAll(outcome.notes);
}

// The offsets are those of the first snapshot, so that topics that keep following have had the time
// to reach its ends.
void Promotion::OnReport(const MirrorReport& report) {
  const Obstacles obstacles{controller_.Compare(pictures_[1]), topics_, &obstacles_};
  const metadata::ImageRef& image = obstacles.now.image;
  obstacles.OfSource(request_);
  if (obstacles_.empty()) obstacles.OfChanges(pictures_[0]);
  if (obstacles_.empty()) obstacles.OfCopies(report);
  obstacles.OfAcls(&notes_);
  if (!obstacles_.empty()) return Finish();
  OffsetSet set;
  if (absl::c_any_of(pictures_[0].groups,
                     [](const auto& group) { return !group.second.offsets.empty(); }))
    set = Comparison{pictures_[0], controller_.mirror, image}.Offsets(&obstacles_).value_or(set);
  const std::string missing = set.Awaits(report, *image);
  if (!missing.empty()) obstacles_.Add(Cat("Group offsets wait, since ", missing));
  if (!obstacles_.empty()) return Finish();
  for (const std::string& name : topics_) {
    const metadata::TopicRef topic = image->FindTopic(name);
    command_.topics.push_back({topic->id, CountChanges(*topic)});
  }
  controller_.CopyOffsets({.stamp = stamp_, .offsets = std::move(set.offsets), .is_last = true},
                          life_, std::bind_front(&Promotion::OnOffsetsStored, this));
}

// Until now, an offset that the source has deleted has stayed here.
void Promotion::OnOffsetsStored(const CopiedGroups& copied) {
  obstacles_.AddAll(copied.problems);
  if (!obstacles_.empty()) return Finish();
  for (const std::string& group : copied.kept)
    notes_.Add(Cat("Group '", group,
                   "' keeps offsets that a client has committed here, and the source has others."));
  for (const auto& [name, group] : pictures_[1].groups) {
    if (group.is_queue && !group.offsets.empty())
      notes_.Add(Cat("Queue '", Shown(name),
                     "' continues at its first unfinished records, so later ones can come again. "
                     "Its earlier dead records can't be redriven here. The source can't show "
                     "whether its gRPC workers have stopped."));
    if (group.has_no_protocol && !group.offsets.empty())
      notes_.Add(Cat(
          "Group '", Shown(name),
          "' commits without members, so the source can't show whether its clients have stopped."));
  }
  OffsetCopies sweep{.stamp = stamp_, .is_last = true};
  for (const auto& topic : command_.topics) sweep.listed.push_back(topic.id);
  controller_.CopyOffsets(sweep, life_, [this](const CopiedGroups& swept) {
    obstacles_.AddAll(swept.problems);
    obstacles_.empty() ? WhenCurrent(&Promotion::Submit) : Finish();
  });
}

void Promotion::Submit() {
  command_.now = controller_.context.clock->WallNow();
  controller_.context.metadata->Submit(
      command_, {}, life_.Bind([this](const absl::StatusOr<metadata::Answer>& answer) {
        if (answer.ok()) return AwaitSeals(controller_.context.clock->Now() + kSealTime);
        obstacles_.Add(Cat(answer.status().message()));
        Finish();
      }));
}

void Promotion::AwaitSeals(MonotonicTime deadline) {
  for (const metadata::TopicRef& topic : Named()) {
    if (IsSealed(*topic)) continue;
    if (controller_.context.clock->Now() < deadline)
      return life_.After(std::chrono::milliseconds(20), [this, deadline] { AwaitSeals(deadline); });
    obstacles_.Add(Cat("Topic '", topic->name,
                       "' has ended its copy, but a partition can't be written yet. See 'catamaran "
                       "cluster health'."));
  }
  request_.is_forced || !obstacles_.empty() ? StoreStarts() : CheckEnds();
}

// Before the seal, an async topic can lose its end, and a super user can write to the source.
void Promotion::CheckEnds() {
  SurveyScope scope;
  for (const metadata::TopicRef& topic : Named()) {
    if (topic->mirror->phase != metadata::MirrorPhase::kPromoted) continue;
    if (!topics_.empty() && !topics_.contains(topic->name)) continue;
    scope.selection.topics.names.insert(topic->name);
    scope.promoted.insert(topic->name);
  }
  survey_.emplace(&controller_.client, life_, scope,
                  life_.Bind([this](const SourceSnapshot& snapshot) {
                    const auto is_known = [](const Bounds& bounds) { return bounds.status.ok(); };
                    const bool is_whole = absl::c_all_of(snapshot.topics, [&](const auto& topic) {
                      return absl::c_all_of(topic.second.partitions, is_known);
                    });
                    if (!is_whole || !snapshot.gaps.empty())
                      notes_.Add(
                          "The source didn't answer the last comparison of the ends. Repeat the "
                          "command to compare "
                          "them.");
                    controller_.Compare(snapshot).FindStrays(&obstacles_);
                    if (!obstacles_.empty())
                      obstacles_.Add(
                          "The topics are writable already, so the mirror can't copy those "
                          "records. Read them at "
                          "the source, write them here, and delete the mirror.");
                    StoreStarts();
                  }));
}

void Promotion::Review(const metadata::TopicState& topic) {
  for (const auto& [name, value] : topic.mirror->differing)
    notes_.Add(Cat("Topic '", topic.name, "' doesn't have the source's ", name, "=", value, "."));
  const absl::StatusOr<CatalogTopicRef> known = controller_.context.catalog->FindById(topic.id);
  const bool is_earlier = command_.is_whole && !topics_.empty() && !topics_.contains(topic.name);
  if (known.ok() && !(*known)->config.takes_writes)
    (is_earlier ? notes_ : obstacles_)
        .Add(Cat("Topic '", topic.name, "' is promoted, but ",
                 IsReturned(topic) ? "was returned to the source."
                                   : "has writes=off here. Set writes=on."));
}

// A group's first commit in a partition might not have arrived. Its members would start at the end.
void Promotion::StoreStarts() {
  OffsetCopies copies;
  for (const metadata::TopicRef& topic : Named()) {
    Review(*topic);
    if (topic->mirror->phase != metadata::MirrorPhase::kForced) continue;
    int32_t index = 0;
    for (const metadata::PartitionState& state : topic->partitions) {
      const TopicPartitionId id{topic->id, PartitionIndex(index++)};
      if (state.feed && state.feed->is_sealed)
        copies.starts.push_back({"", id, state.feed->promoted_start});
    }
  }
  controller_.CopyOffsets(std::move(copies), life_, [this](const CopiedGroups& copied) {
    obstacles_.AddAll(copied.problems);
    command_.is_whole ? ReleaseSchemas() : Finish();
  });
}

void Promotion::ReleaseSchemas() {
  controller_.schemas.Release(life_.Bind([this](const SchemaOutcome& outcome) {
    Note(outcome);
    Finish();
  }));
}

}  // namespace catamaran::broker::mirror
