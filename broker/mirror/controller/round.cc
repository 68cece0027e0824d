#include "broker/mirror/controller/round.h"

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/mirror/controller/own_state.h"
#include "broker/mirror/rules/copy.h"
#include "broker/mirror/rules/tables.h"
#include "broker/mirror/service/changes.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "metadata/image/open_names.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kTopicCommandsAtOnce = 100;
constexpr Duration kLookAgainAfter = std::chrono::seconds(1);
// The search reads all ACLs of the source. Once it has found something, each round repeats it.
constexpr Duration kSearchInterval = std::chrono::seconds(60);

// Whether the same command would fail again.
bool IsRejection(const absl::Status& status) {
  if (status.ok()) return false;
  const Reason reason = ReasonOf(status);
  return absl::IsInvalidArgument(status) || reason == Reason::kLimitExceeded ||
         reason == Reason::kTopicExists || reason == Reason::kUnsupportedVersion;
}

}  // namespace

void Rounds::CheckInvariants() const {
  if (!waiting_.has_value()) return;
  CATAMARAN_CHECK(waiting_->stamp <= begun_.stamp, "the waiting offsets were read by a round");
  for (const CopiedOffset& offset : waiting_->set.offsets)
    CATAMARAN_CHECK(waiting_->set.ends.contains(offset.partition),
                    "a copied offset waits for the records of its partition");
}

void Rounds::Begin() {
  next_at_ = controller_.context.clock->Now() + kRoundInterval;
  problems_ = {};
  if (controller_.mirror.is_paused) return End();
  begun_ = {{}, controller_.NextStamp(), controller_.context.clock->WallNow()};
  SurveyScope scope = controller_.Scope();
  scope.finds_omissions = controller_.context.clock->Now() >= search_at_;
  survey_.emplace(&controller_.client, life_, scope,
                  life_.Bind([this, searches = scope.finds_omissions](SourceSnapshot snapshot) {
                    snapshot_ = std::move(snapshot);
                    if (searches && snapshot_.failures.empty() && snapshot_.denied_topics.empty() &&
                        snapshot_.denied_groups.empty())
                      search_at_ = controller_.context.clock->Now() + kSearchInterval;
                    if (searches && snapshot_.has_all_topics && snapshot_.failures.empty())
                      NoteCautions();
                    std::erase_if(controller_.rejected_topics, [this](const std::string& name) {
                      return !snapshot_.topics.contains(name);
                    });
                    problems_.AddAll(snapshot_.failures);
                    Compare().FindDenied(&problems_);
                    Compare().FindOffsetsPastEnds(&problems_);
                    problems_.AddAll(controller_.schemas.last().problems);
                    Compare().FindStrays(&problems_);
                    if (!HasOpenNames(*controller_.context.metadata->image()))
                      return UpdateTopics("");
                    UpdateAcls([this] { UpdateTopics(""); });
                  }));
}

// A promotion by force doesn't ask the source, so it reports what would have blocked a clean one.
void Rounds::NoteCautions() {
  const Comparison now = Compare();
  std::set<std::string> copies;
  for (const auto& [name, theirs] : snapshot_.topics) {
    if (now.CopyOf(name) != nullptr) copies.insert(name);
  }
  Remarks& cautions = controller_.cautions = {};
  if (snapshot_.might_hide) cautions.Add(kMightHide);
  now.FindDenied(&cautions);
  OwnState{now, copies, nullptr, &cautions, "--force"}.OfRights();
}

void Rounds::UpdateTopics(const std::string& after) {
  const Comparison comparison = Compare();
  const auto note = [this](const std::string& name, const absl::Status& status) {
    if (!status.ok())
      problems_.Add(Cat("Topic '", name, "' can't be created or updated. ", status.message()));
  };
  std::vector<metadata::MirrorTopicCommand> commands;
  for (auto it = snapshot_.topics.upper_bound(after);
       it != snapshot_.topics.end() && commands.size() < kTopicCommandsAtOnce; ++it) {
    // Its records might be read with the wrong schemas.
    if (controller_.schemas.last().has_conflict &&
        (comparison.image->FindTopic(it->first) == nullptr ||
         comparison.AwaitsAdoption(it->first))) {
      problems_.Add("New topics wait until each selected subject is read without a conflict.");
      continue;
    }
    const auto command = comparison.PlanTopic(it->first);
    note(it->first, command.status());
    if (const metadata::TopicRef ours = comparison.CopyOf(it->first))
      NoteLostTable(*ours, &problems_);
    if (command.ok() && command->has_value()) commands.push_back(**command);
  }
  if (commands.empty()) return EndFirstTopics();
  const auto awaited = std::make_shared<size_t>(commands.size());
  for (metadata::MirrorTopicCommand& command : commands) {
    if (!command.feeds.empty()) command.state.adopted_at = controller_.context.clock->WallNow();
    controller_.context.metadata->Submit(
        command, {},
        life_.Bind([this, note, awaited, name = command.name,
                    last = commands.back().name](const absl::StatusOr<metadata::Answer>& answer) {
          note(name, answer.status());
          controller_.rejected_topics.erase(name);
          if (IsRejection(answer.status())) controller_.rejected_topics.insert(name);
          if (--*awaited == 0) UpdateTopics(last);
        }));
  }
}

// A later topic has no backlog to leave out, but its records can have old timestamps. After a
// failure, the next round repeats this.
void Rounds::EndFirstTopics() {
  metadata::Mirror next = controller_.mirror;
  if (next.from == kNoTimestamp || std::exchange(next.has_first_topics, true) ||
      !snapshot_.has_all_topics || controller_.schemas.last().has_conflict)
    return UpdateQueues();
  controller_.context.metadata->Submit(
      metadata::UpdateMirrorCommand{next}, {},
      life_.Bind([this](const absl::StatusOr<metadata::Answer>&) { UpdateQueues(); }));
}

void Rounds::UpdateQueues() {
  const Comparison comparison = Compare();
  Commands commands;
  for (const auto& [name, group] : snapshot_.groups) {
    const auto set = comparison.PlanQueue(name);  // TakeOffsets names a failure
    if (set.ok() && !set->empty() && commands.size() < kTopicCommandsAtOnce)
      commands.push_back(metadata::UpdateConfigCommand{.set = *set, .group = name});
  }
  const auto next = [this] { UpdateAcls([this] { TakeOffsets(); }); };
  if (commands.empty()) return next();
  SubmitChanges(
      controller_.context, BrokerItself(), commands,
      life_.Bind([this, next](const absl::Status& status) {
        if (!status.ok())
          problems_.Add(Cat("The settings of a queue can't be copied. ", status.message()));
        next();
      }));
}

void Rounds::UpdateAcls(std::function<void()> next) {
  const AclPlan plan = Compare().Acls();
  problems_.AddAll(plan.problems.all());
  if (plan.commands.empty()) return next();
  size_t added = 0;
  size_t removed = 0;
  for (const metadata::UpdateSecurityCommand& command : plan.commands) {
    added += command.add_acls.size();
    removed += command.remove_acls.size();
  }
  const std::string detail =
      Cat(controller_.mirror.name, ": ", added, " added, ", removed, " removed");
  SubmitChanges(controller_.context, BrokerItself(), {plan.commands.begin(), plan.commands.end()},
                life_.Bind([this, detail, next](const absl::Status& status) {
                  if (Audit* audit = controller_.context.security.audit)
                    audit->Record(BrokerItself(), {"mirror_acls", "cluster", "", detail, status});
                  if (!status.ok())
                    problems_.Add(Cat("The ACLs can't be copied. ", status.message()));
                  next();
                }));
}

void Rounds::TakeOffsets() {
  if (controller_.mirror.groups.empty() || controller_.mirror.is_promoted) return End();
  std::optional<OffsetSet> set = Compare().Offsets(&problems_);
  if (set.has_value() && (!waiting_.has_value() || waiting_->set.IsUndoneBy(*set)))
    waiting_ = {*std::move(set), begun_.stamp,
                snapshot_.failures.empty() ? begun_.read_at : report_.offsets_at};
  if (!waiting_.has_value()) return End();
  controller_.context.mirrors->Gather(controller_.mirror.name,
                                      life_.Bind(std::bind_front(&Rounds::OnReport, this)));
}

void Rounds::OnReport(const MirrorReport& report) {
  const metadata::ImageRef image = controller_.context.metadata->image();
  waiting_->set.DropStopped(report, *image);
  const std::string missing = waiting_->set.Awaits(report, *image);
  if (missing.empty()) {
    return controller_.CopyOffsets(
        {.stamp = waiting_->stamp, .offsets = std::move(waiting_->set.offsets)}, life_,
        [this](const CopiedGroups& copied) {
          problems_.AddAll(copied.problems);
          for (const std::string& group : copied.kept)
            problems_.Add(Cat("Group '", group,
                              "' has committed here, so it doesn't get the source's offsets. "
                              "Unless it has moved, delete it here."));
          const OffsetSet& stored = waiting_->set;
          if (!stored.stopped.empty()) problems_.Add(ExplainStoppedTopics(stored.stopped));
          if (copied.problems.empty()) {
            report_ = {.offsets_at = waiting_->read_at, .groups = stored.groups};
            controller_.offsets_read_at = std::max(controller_.offsets_read_at, waiting_->read_at);
            controller_.stopped_topics = stored.stopped;
          }
          waiting_.reset();
          End();
        });
  }
  if (controller_.context.clock->Now() + kLookAgainAfter < next_at_)
    return life_.After(kLookAgainAfter, [this] { TakeOffsets(); });
  problems_.Add(Cat("Group offsets wait, since ", missing));
  End();
}

void Rounds::End() {
  problems_.AddAll(left_behind_.problems());
  report_.problems = problems_.all();
  snapshot_ = {};
  life_.After(std::max(kLookAgainAfter, next_at_ - controller_.context.clock->Now()),
              [this] { Begin(); });
}

}  // namespace catamaran::broker::mirror
