#include "broker/mirror/controller/promotion.h"

#include "absl/algorithm/container.h"
#include "base/check.h"
#include "base/offset_point.h"
#include "base/text.h"
#include "broker/mirror/controller/obstacles.h"
#include "broker/mirror/controller/omissions.h"
#include "broker/mirror/controller/own_state.h"
#include "broker/mirror/rules/tables.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker::mirror {
namespace {

constexpr Duration kSealTime = std::chrono::seconds(30);

// "83 s ago, at 2026-11-21T13:00:00.000Z"
std::string Ago(TimestampMs then, TimestampMs now) {
  return Cat(std::max<int64_t>(0, now - then) / 1'000, " s ago, at ", FormatTimestamp(then));
}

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

void Promotion::Enter(Step next) {
  using enum Step;
  constexpr std::pair<Step, Step> kTransitions[] = {
      {kConfirming, kListing},   {kConfirming, kSubmitting},  {kConfirming, kDating},
      {kListing, kLooking},      {kLooking, kWaiting},        {kWaiting, kLookingAgain},
      {kLookingAgain, kStoring}, {kStoring, kSubmitting},     {kSubmitting, kSealing},
      {kSealing, kCheckingEnds}, {kSealing, kDating},         {kSealing, kCompleting},
      {kDating, kCompleting},    {kCheckingEnds, kCompleting}};
  CATAMARAN_CHECK(next == kFinished ? step_ != kFinished
                                    : absl::c_linear_search(kTransitions, std::pair(step_, next)),
                  "a promotion takes only the steps of its table");
  step_ = next;
  CheckInvariants();
}

void Promotion::CheckInvariants() const {
  using enum Step;
  if (step_ == kFinished) return;
  CATAMARAN_CHECK(step_ > kSealing || obstacles_.empty(), "no obstacle is passed");
  CATAMARAN_CHECK(!request_.is_dry_run || step_ <= kLooking || step_ == kDating,
                  "a dry run changes nothing");
  if (request_.is_forced) {
    CATAMARAN_CHECK(!survey_.has_value() && step_ >= kSubmitting && step_ != kCheckingEnds,
                    "a promotion by force doesn't ask the source");
    return;
  }
  const size_t looks = step_ <= kLooking ? 0 : step_ <= kLookingAgain ? 1 : 2;
  CATAMARAN_CHECK(snapshots_.size() == looks || (snapshots_.empty() && topics_.empty()),
                  "a clean promotion of any topic looks at the source twice");
  CATAMARAN_CHECK(step_ < kSubmitting || command_.topics.size() == topics_.size(),
                  "the command of a clean promotion names the state that was proven");
}

std::vector<TopicId> Promotion::IdsOfTopics() const {
  std::vector<TopicId> ids;
  for (const metadata::TopicRef& topic : Named()) {
    if (topics_.contains(topic->name)) ids.push_back(topic->id);
  }
  return ids;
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
  for (const metadata::TopicRef& topic : Named()) {
    if (!topic->mirror->follows()) continue;
    topics_.insert(topic->name);
    if (request_.is_forced && !command_.is_whole) command_.topics.push_back({topic->id});
  }
  if (request_.is_forced) {
    NoteStoppedTopics();
    if (!topics_.empty()) notes_.AddAll(controller_.cautions.all());
    NoteForcedTables(Named(), &notes_);
    return request_.is_dry_run ? DateOffsets() : Submit();
  }
  if (topics_.empty() && (!command_.is_whole || controller_.mirror.is_promoted))
    return request_.is_dry_run ? Finish() : Submit();
  if (!controller_.mirror.is_paused) return List();
  obstacles_.Add(
      Cat("The mirror is paused. Run 'catamaran mirror resume ", controller_.mirror.name, "'."));
  Finish();
}

// ---- the proof ----

void Promotion::List() {
  Enter(Step::kListing);
  scope_ = controller_.Scope();
  scope_.finds_omissions = true;
  scope_.is_thorough = true;
  scope_.wants_fences = !request_.writers_stopped;
  scope_.promoting = topics_;
  AskCoordinators(/*lists_own=*/true);
}

// There can be too many own offsets for an answer. A person who keeps them needs no list.
void Promotion::AskCoordinators(bool lists_own) {
  const OffsetCopies question{.listed = IdsOfTopics(), .only_compares = lists_own};
  controller_.CopyOffsets(question, life_, [this, lists_own](const CopiedGroups& here) {
    if (!here.problems.empty() && lists_own && request_.keeps_own) return AskCoordinators(false);
    groups_here_ = here;
    obstacles_.AddAll(here.problems);
    for (const std::string& group : here.listed) {
      scope_.known_groups.insert(group);
      if (!scope_.selection.groups.Matches(group))
        obstacles_.Add(Cat("Group '", group,
                           "' is no longer selected, so its copied offsets are old. Select it "
                           "again, or delete them here."));
    }
    obstacles_.empty() ? Look(Step::kLooking) : Finish();
  });
}

void Promotion::Look(Step step) {
  Enter(step);
  stamp_ = controller_.NextStamp();
  survey_.emplace(&controller_.client, life_, scope_,
                  life_.Bind(std::bind_front(&Promotion::OnSnapshot, this)));
}

void Promotion::OnSnapshot(SourceSnapshot snapshot) {
  snapshots_.push_back(std::move(snapshot));
  if (step_ == Step::kLookingAgain || request_.is_dry_run)
    return controller_.context.mirrors->Gather(
        controller_.mirror.name, life_.Bind(std::bind_front(&Promotion::OnReport, this)));
  JudgeSource();
  obstacles_.empty() ? Wait() : Finish();
}

void Promotion::Wait() {
  Enter(Step::kWaiting);
  const MonotonicTime quiet_at = controller_.context.clock->Now() + kQuietTime;
  controller_.schemas.CatchUp(life_.Bind([this, quiet_at](const SchemaOutcome& outcome) {
    Note(outcome);
    if (!obstacles_.empty()) return Finish();
    life_.After(quiet_at - controller_.context.clock->Now(), [this] { Look(Step::kLookingAgain); });
  }));
}

void Promotion::Note(const SchemaOutcome& outcome) {
  obstacles_.AddAll(outcome.problems);
  notes_.AddAll(outcome.notes);
}

// Finds the obstacles in the last snapshot that don't end by themselves while the copy follows.
void Promotion::JudgeSource() {
  const Comparison now = controller_.Compare(snapshots_.back());
  Obstacles{now, topics_, &obstacles_}.OfSource(request_);
  if (!now.source.has_all_topics || !now.source.failures.empty()) return;
  const OwnState own{now, topics_, request_.keeps_own ? nullptr : &obstacles_, &notes_};
  own.OfGroups(groups_here_);
  own.OfRights();
  if (command_.is_whole) own.OfTopics();
}

void Promotion::OnReport(const MirrorReport& report) {
  JudgeSource();
  const Comparison now = controller_.Compare(snapshots_.back());
  const Obstacles obstacles{now, topics_, &obstacles_};
  if (obstacles_.empty()) obstacles.OfChanges(snapshots_.front());
  if (obstacles_.empty()) obstacles.OfCopies(report);
  const Omissions omissions{now, topics_, &notes_};
  omissions.OfSelection();
  omissions.OfRecords(report);
  if (now.source.failures.empty()) omissions.OfDeletedGroups(groups_here_);
  obstacles.OfAcls(&notes_);
  OffsetSet set = obstacles_.empty() ? JudgeOffsets(report) : OffsetSet();
  omissions.OfClients();
  omissions.OfSettings();
  if (request_.is_dry_run) Note(controller_.schemas.last());
  if (request_.is_dry_run || !obstacles_.empty()) return Finish();
  Enter(Step::kStoring);
  for (const std::string& name : topics_) {
    const metadata::TopicRef topic = now.image->FindTopic(name);
    command_.topics.push_back({topic->id, CountChanges(*topic)});
  }
  controller_.CopyOffsets({.stamp = stamp_, .offsets = std::move(set.offsets), .is_last = true},
                          life_, std::bind_front(&Promotion::OnOffsetsStored, this));
}

// The offsets are those of the first snapshot, so that topics that keep following have had the time
// to reach its ends. A dry run hasn't given them that time.
OffsetSet Promotion::JudgeOffsets(const MirrorReport& report) {
  const Comparison first = controller_.Compare(snapshots_.front());
  if (absl::c_all_of(first.source.groups,
                     [](const auto& group) { return group.second.offsets.empty(); }))
    return {};
  OffsetSet set = first.Offsets(&obstacles_).value_or(OffsetSet());
  set.DropStopped(report, *first.image);
  for (const std::string& name : set.stopped) {
    if (topics_.contains(name))
      obstacles_.Add(Cat("Topic '", name, "' isn't following. See 'catamaran mirror describe'."));
  }
  if (!set.stopped.empty()) notes_.Add(ExplainStoppedTopics(set.stopped));
  const std::string missing = request_.is_dry_run ? "" : set.Awaits(report, *first.image);
  if (!missing.empty()) obstacles_.Add(Cat("Group offsets wait, since ", missing));
  return set;
}

// A client can have committed here since kListing. And until now, an offset that the source has
// deleted has stayed here.
void Promotion::OnOffsetsStored(const CopiedGroups& copied) {
  obstacles_.AddAll(copied.problems);
  for (const std::string& group : copied.kept) {
    const std::string fact =
        Cat("Group '", group,
            "' keeps offsets that a client has committed here, and the source has others.");
    request_.keeps_own
        ? notes_.Add(fact)
        : obstacles_.Add(
              Cat(fact,
                  " If that was a test, delete the group's offsets in the mirrored topics "
                  "here. To keep them, promote with --keep-own."));
  }
  if (!obstacles_.empty()) return Finish();
  OffsetCopies sweep{.stamp = stamp_, .is_last = true};
  for (const auto& topic : command_.topics) sweep.listed.push_back(topic.id);
  controller_.CopyOffsets(sweep, life_, [this](const CopiedGroups& swept) {
    obstacles_.AddAll(swept.problems);
    obstacles_.empty() ? WhenCurrent(&Promotion::Submit) : Finish();
  });
}

// ---- the permanent step, and what follows it ----

void Promotion::Submit() {
  Enter(Step::kSubmitting);
  command_.now = controller_.context.clock->WallNow();
  controller_.context.metadata->Submit(
      command_, {}, life_.Bind([this](const absl::StatusOr<metadata::Answer>& answer) {
        if (!answer.ok()) {
          obstacles_.Add(Cat(answer.status().message()));
          return Finish();
        }
        Enter(Step::kSealing);
        AwaitSeals(controller_.context.clock->Now() + kSealTime);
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
  if (request_.is_forced) return DateOffsets();
  obstacles_.empty() ? CheckEnds() : Complete();
}

// A new controller doesn't know which topics the rounds have passed over, but it sees the stops.
void Promotion::NoteStoppedTopics() {
  std::set<std::string> stopped = controller_.stopped_topics;
  for (const metadata::TopicRef& topic :
       TopicsOf(controller_.mirror, *controller_.context.metadata->image())) {
    const auto has_stopped = [](const auto& each) { return each.feed->has_stopped(); };
    if (topic->mirror->follows() && absl::c_any_of(topic->partitions, has_stopped))
      stopped.insert(topic->name);
  }
  if (!stopped.empty() && !topics_.empty() && !controller_.mirror.groups.empty())
    notes_.Add(ExplainStoppedTopics(stopped));
}

// Only the controller that has read the offsets knows when. The coordinators know the last change.
void Promotion::DateOffsets() {
  Enter(Step::kDating);
  const auto end = [this](const std::string& note) {
    if (!note.empty()) notes_.Add(note);
    request_.is_dry_run ? Finish() : Complete();
  };
  if (topics_.empty()) return end("");
  if (controller_.mirror.groups.empty())
    return end("The mirror selects no groups, so their offsets aren't copied.");
  const TimestampMs now = controller_.context.clock->WallNow();
  static constexpr char kEffect[] = ". Groups get the records again that they have read since.";
  static constexpr char kUnknown[] = "The age of the copied group offsets isn't known.";
  if (controller_.offsets_read_at != kNoTimestamp)
    return end(Cat("The copied group offsets were read at the source ",
                   Ago(controller_.offsets_read_at, now), kEffect));
  controller_.CopyOffsets(
      {.listed = IdsOfTopics(), .only_compares = true}, life_, [=](const CopiedGroups& here) {
        if (here.last_copied_at != kNoTimestamp)
          return end(Cat("The copied group offsets were last changed ",
                         Ago(here.last_copied_at, now), kEffect));
        end(here.problems.empty() ? "No offsets of consumer groups were copied." : kUnknown);
      });
}

// Before the seal, an async topic can lose its end, and a super user can write to the source.
void Promotion::CheckEnds() {
  Enter(Step::kCheckingEnds);
  SurveyScope scope;
  for (const metadata::TopicRef& topic : Named()) {
    if (topic->mirror->phase != metadata::MirrorPhase::kPromoted) continue;
    if (!topics_.empty() && !topics_.contains(topic->name)) continue;
    scope.selection.topics.names.insert(topic->name);
    scope.promoted.insert(topic->name);
  }
  survey_.emplace(
      &controller_.client, life_, scope, life_.Bind([this](const SourceSnapshot& snapshot) {
        const auto is_known = [](const Bounds& bounds) { return bounds.status.ok(); };
        const bool is_whole = absl::c_all_of(snapshot.topics, [&](const auto& topic) {
          return absl::c_all_of(topic.second.partitions, is_known);
        });
        if (!is_whole || !snapshot.failures.empty())
          notes_.Add(
              "The source didn't answer the last comparison of the ends. Repeat the "
              "command to compare them.");
        controller_.Compare(snapshot).FindStrays(&obstacles_);
        if (!obstacles_.empty())
          obstacles_.Add(
              "The topics are writable already, so the mirror can't copy those "
              "records. Read them at the source, write them here, and delete the mirror.");
        Complete();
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
void Promotion::Complete() {
  Enter(Step::kCompleting);
  OffsetCopies copies;
  for (const metadata::TopicRef& topic : Named()) {
    Review(*topic);
    if (topic->mirror->phase != metadata::MirrorPhase::kForced) continue;
    int32_t index = 0;
    for (const metadata::PartitionState& state : topic->partitions) {
      const TopicPartitionId id{topic->id, PartitionIndex(index++)};
      if (state.feed && state.feed->seal.is_done)
        copies.starts.push_back({"", id, state.feed->seal.start});
    }
  }
  controller_.CopyOffsets(std::move(copies), life_, [this](const CopiedGroups& copied) {
    obstacles_.AddAll(copied.problems);
    if (!command_.is_whole) return Finish();
    controller_.schemas.Release(life_.Bind([this](const SchemaOutcome& outcome) {
      Note(outcome);
      Finish();
    }));
  });
}

void Promotion::Finish() {
  Enter(Step::kFinished);
  done_({true, obstacles_.all(), notes_.all()});
}

}  // namespace catamaran::broker::mirror
