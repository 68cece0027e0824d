#include "broker/mirror/controller/round.h"

#include "base/text.h"
#include "broker/mirror/service/changes.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kTopicCommandsAtOnce = 100;
constexpr Duration kLookAgainAfter = std::chrono::seconds(1);

}  // namespace

void Rounds::Begin() {
  next_at_ = controller_.context.clock->Now() + kRoundInterval;
  problems_ = {};
  if (controller_.mirror.is_paused) return End();
  begun_ = {{}, controller_.NextStamp(), controller_.context.clock->WallNow()};
  survey_.emplace(&controller_.client, life_, controller_.Scope(),
                  life_.Bind([this](SourceSnapshot snapshot) {
                    snapshot_ = std::move(snapshot);
                    problems_.AddAll(snapshot_.gaps);
                    problems_.AddAll(controller_.schemas.last().problems);
                    Compare().FindStrays(&problems_);
                    UpdateTopics("");
                  }));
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
    if (command.ok() && command->has_value()) commands.push_back(**command);
  }
  if (commands.empty()) return UpdateQueues();
  const auto awaited = std::make_shared<size_t>(commands.size());
  for (metadata::MirrorTopicCommand& command : commands) {
    if (!command.feeds.empty()) command.state.adopted_at = controller_.context.clock->WallNow();
    controller_.context.metadata->Submit(
        command, {},
        life_.Bind([this, note, awaited, name = command.name,
                    last = commands.back().name](const absl::StatusOr<metadata::Answer>& answer) {
          note(name, answer.status());
          if (--*awaited == 0) UpdateTopics(last);
        }));
  }
}

void Rounds::UpdateQueues() {
  const Comparison comparison = Compare();
  Commands commands;
  for (const auto& [name, group] : snapshot_.groups) {
    const auto set = comparison.PlanQueue(name);  // TakeOffsets names a failure
    if (set.ok() && !set->empty() && commands.size() < kTopicCommandsAtOnce)
      commands.push_back(metadata::UpdateConfigCommand{.set = *set, .group = name});
  }
  if (commands.empty()) return UpdateAcls();
  SubmitChanges(
      controller_.context, BrokerItself(), commands, life_.Bind([this](const absl::Status& status) {
        if (!status.ok())
          problems_.Add(Cat("The settings of a queue can't be copied. ", status.message()));
        UpdateAcls();
      }));
}

void Rounds::UpdateAcls() {
  const AclPlan plan = Compare().Acls();
  problems_.AddAll(plan.problems.all());
  if (plan.commands.empty()) return TakeOffsets();
  size_t added = 0;
  size_t removed = 0;
  for (const metadata::UpdateSecurityCommand& command : plan.commands) {
    added += command.add_acls.size();
    removed += command.remove_acls.size();
  }
  const std::string detail =
      Cat(controller_.mirror.name, ": ", added, " added, ", removed, " removed");
  SubmitChanges(controller_.context, BrokerItself(), {plan.commands.begin(), plan.commands.end()},
                life_.Bind([this, detail](const absl::Status& status) {
                  if (Audit* audit = controller_.context.security.audit)
                    audit->Record(BrokerItself(), {"mirror_acls", "cluster", "", detail, status});
                  if (!status.ok())
                    problems_.Add(Cat("The ACLs can't be copied. ", status.message()));
                  TakeOffsets();
                }));
}

void Rounds::TakeOffsets() {
  if (controller_.mirror.groups.empty() || controller_.mirror.is_promoted) return End();
  std::optional<OffsetSet> set = Compare().Offsets(&problems_);
  if (set.has_value() && (!waiting_.has_value() || waiting_->set.IsUndoneBy(*set)))
    waiting_ = {*std::move(set), begun_.stamp,
                snapshot_.gaps.empty() ? begun_.read_at : report_.offsets_at};
  if (!waiting_.has_value()) return End();
  controller_.context.mirrors->Gather(controller_.mirror.name,
                                      life_.Bind(std::bind_front(&Rounds::OnReport, this)));
}

void Rounds::OnReport(const MirrorReport& report) {
  const std::string missing = waiting_->set.Awaits(report, *controller_.context.metadata->image());
  if (missing.empty()) {
    return controller_.CopyOffsets(
        {.stamp = waiting_->stamp, .offsets = std::move(waiting_->set.offsets)}, life_,
        [this](const CopiedGroups& copied) {
          problems_.AddAll(copied.problems);
          for (const std::string& group : copied.kept)
            problems_.Add(Cat("Group '", group,
                              "' has committed here, so it doesn't get the source's offsets. "
                              "Unless it has moved, delete it here."));
          if (copied.problems.empty())
            report_ = {.offsets_at = waiting_->read_at, .groups = waiting_->set.groups};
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
  report_.problems = problems_.all();
  snapshot_ = {};
  life_.After(std::max(kLookAgainAfter, next_at_ - controller_.context.clock->Now()),
              [this] { Begin(); });
}

}  // namespace catamaran::broker::mirror
