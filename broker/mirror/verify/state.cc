#include "broker/mirror/verify/state.h"

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "broker/mirror/controller/obstacles.h"
#include "broker/mirror/controller/omissions.h"
#include "broker/mirror/controller/own_state.h"
#include "broker/mirror/controller/round.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker::mirror {
namespace {

// One comparison of all but the records. It takes a snapshot of the source, has the coordinators
// compare the offsets, asks how the rounds do, and compares the schemas. If something differs, it
// begins once more after the rounds have had time to follow. It changes nothing on either side.
// The MirrorController's Verifications own it, on the executor of the mirrors.
class StateVerification : public Verification {
 public:
  StateVerification(ControllerContext* controller, const Lifeline& life, VerifyResult* result,
                    Done done)
      : controller_(*controller), life_(life.Branch()), result_(*result), done_(std::move(done)) {
    Look();
  }

 private:
  void Look() {
    result_ = {};
    SurveyScope scope = controller_.Scope();
    scope.finds_omissions = !controller_.mirror.is_promoted;
    if (!scope.promoted.empty())
      result_.notes.Add("Of promoted topics, only the records before the promotion are compared.");
    survey_.emplace(&controller_.client, life_, scope,
                    life_.Bind(std::bind_front(&StateVerification::OnSnapshot, this)));
  }

  void OnSnapshot(SourceSnapshot snapshot) {
    const Comparison now = controller_.Compare(snapshots_.emplace_back(std::move(snapshot)));
    result_.differences.AddAll(now.source.failures);
    now.FindDenied(&result_.differences);
    for (const auto& [name, theirs] : now.source.topics) CompareTopic(now, name);
    now.FindStrays(&result_.differences);
    now.FindOffsetsPastEnds(&result_.differences);
    OffsetCopies question{.only_compares = true};
    following_.clear();
    for (const metadata::TopicRef& ours : TopicsOf(now.mirror, *now.image)) {
      if (!ours->mirror->follows()) continue;
      following_.insert(ours->name);
      question.listed.push_back(ours->id);
      CompareCopy(now, *ours);
    }
    if (!now.mirror.is_promoted)
      result_.is_partial = Omissions{now, following_, &result_.notes}.OfSelection();
    Omissions{now, following_, &result_.notes}.OfOtherEffects();
    Obstacles{now, {}, &result_.differences}.OfAcls(&result_.notes);
    OffsetSet set;
    if (!now.source.groups.empty()) set = now.Offsets(&result_.differences).value_or(set);
    if (!set.stopped.empty()) result_.notes.Add(ExplainStoppedTopics(set.stopped));
    result_.groups = set.groups;
    question.offsets = std::move(set.offsets);
    controller_.CopyOffsets(std::move(question), life_,
                            std::bind_front(&StateVerification::OnOffsets, this));
  }

  // The other direction: from a topic here to the source.
  void CompareCopy(const Comparison& now, const metadata::TopicState& ours) {
    if (now.source.has_all_topics && !now.source.denied_topics.contains(ours.name) &&
        now.CopyOf(ours.name) == nullptr)
      return result_.differences.Add(
          Cat("The source has deleted topic '", ours.name, "', or has created it again."));
    const auto has_stopped = [](const auto& each) { return each.feed->has_stopped(); };
    if (absl::c_any_of(ours.partitions, has_stopped))
      result_.differences.Add(
          Cat("Topic '", ours.name, "' has stopped. 'catamaran mirror describe' says why."));
  }

  // Returns the groups for which it has named a difference.
  std::set<std::string> CompareOwnState(const CopiedGroups& here) {
    const Comparison now = controller_.Compare(snapshots_.back());
    if (!now.source.has_all_topics || !now.source.failures.empty()) return {};
    const OwnState own{now, following_, &result_.differences, &result_.notes};
    own.OfTopics();
    own.OfRights();
    Omissions{now, following_, &result_.notes}.OfDeletedGroups(here);
    return own.OfGroups(here);
  }

  void CompareTopic(const Comparison& now, const std::string& name) {
    const auto command = now.PlanTopic(name);
    if (!command.ok() || command->has_value()) {
      result_.differences.Add(Cat("Topic '", name,
                                  "' is missing here, or has other partitions or settings.",
                                  command.ok() ? "" : " ", command.status().message()));
    } else if (const metadata::TopicRef ours = now.CopyOf(name)) {
      for (const auto& [key, value] : ours->mirror->differing)
        result_.differences.Add(
            Cat("Topic '", name, "' doesn't have the source's ", key, "=", value, "."));
    }
  }

  void OnOffsets(const CopiedGroups& compared) {
    controller_.context.mirrors->Gather(
        controller_.mirror.name,
        life_.Bind(std::bind_front(&StateVerification::OnReport, this, compared)));
  }

  // The copy of a busy group is never equal. It passes if the rounds keep storing it.
  void OnReport(const CopiedGroups& compared, const MirrorReport& report) {
    const bool do_offsets_follow =
        report.problems.empty() &&
        report.offsets_at >= begun_at_ - kRoundInterval / std::chrono::milliseconds(1) &&
        !controller_.mirror.is_paused;
    result_.differences.AddAll(compared.problems);
    const std::set<std::string> named = CompareOwnState(compared);
    for (const std::string& name : std::set(compared.kept.begin(), compared.kept.end())) {
      --result_.groups;
      if (named.contains(name)) continue;
      const SourceGroup& first = snapshots_.front().groups[name];
      const SourceGroup& last = snapshots_.back().groups[name];
      if (do_offsets_follow && (first.offsets != last.offsets || first.finished != last.finished)) {
        result_.is_partial = true;
        result_.notes.Add(
            Cat("Group '", name, "' is committing at the source, so its offsets aren't compared."));
      } else {
        result_.differences.Add(Cat("Group '", name, "' has other offsets here."));
      }
    }
    if (controller_.mirror.is_promoted) return done_(absl::OkStatus());
    controller_.schemas.Compare(life_.Bind([this](const SchemaOutcome& outcome) {
      result_.differences.AddAll(outcome.problems);
      result_.notes.AddAll(outcome.notes);
      if (result_.differences.empty() || snapshots_.size() > 1) return done_(absl::OkStatus());
      life_.After(2 * kRoundInterval, [this] { Look(); });
    }));
  }

  ControllerContext& controller_;
  Lifeline life_;
  VerifyResult& result_;
  const Done done_;
  const TimestampMs begun_at_ = controller_.context.clock->WallNow();
  std::optional<Survey> survey_;
  std::vector<SourceSnapshot> snapshots_;  // one for each look
  std::set<std::string> following_;        // the topics that followed at the last one
};

}  // namespace

std::unique_ptr<Verification> VerifyState(ControllerContext* controller, const Lifeline& life,
                                          VerifyResult* result, Verification::Done done) {
  return std::make_unique<StateVerification>(controller, life, result, std::move(done));
}

}  // namespace catamaran::broker::mirror
