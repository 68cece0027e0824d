#include "broker/mirror/verify/state.h"

#include "base/text.h"
#include "broker/mirror/controller/obstacles.h"
#include "broker/mirror/controller/round.h"

namespace catamaran::broker::mirror {
namespace {

// If something differs, it looks once more after the rounds have had time to follow.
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
    const SurveyScope scope = controller_.Scope();
    if (!scope.promoted.empty())
      result_.notes.Add("Of promoted topics, only the records before the promotion are compared.");
    survey_.emplace(&controller_.client, life_, scope,
                    life_.Bind(std::bind_front(&StateVerification::OnSnapshot, this)));
  }

  void OnSnapshot(SourceSnapshot snapshot) {
    const Comparison now = controller_.Compare(pictures_.emplace_back(std::move(snapshot)));
    result_.differences.AddAll(now.source.gaps);
    for (const auto& [name, theirs] : now.source.topics) CompareTopic(now, name);
    now.FindStrays(&result_.differences);
    Obstacles{now, {}, &result_.differences}.OfAcls(&result_.notes);
    OffsetSet set;
    if (!now.source.groups.empty()) set = now.Offsets(&result_.differences).value_or(set);
    result_.groups = set.groups;
    controller_.CopyOffsets({.offsets = std::move(set.offsets), .only_compares = true}, life_,
                            std::bind_front(&StateVerification::OnOffsets, this));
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
    for (const std::string& name : std::set(compared.kept.begin(), compared.kept.end())) {
      --result_.groups;
      !do_offsets_follow ||
              pictures_.front().groups[name].offsets == pictures_.back().groups[name].offsets
          ? result_.differences.Add(Cat("Group '", name, "' has other offsets here."))
          : result_.notes.Add(Cat(
                "Group '", name, "' is committing at the source, so its offsets aren't compared."));
    }
    if (controller_.mirror.is_promoted) return done_(absl::OkStatus());
    controller_.schemas.Compare(life_.Bind([this](const SchemaOutcome& outcome) {
      result_.differences.AddAll(outcome.problems);
      result_.notes.AddAll(outcome.notes);
      if (result_.differences.empty() || pictures_.size() > 1) return done_(absl::OkStatus());
      life_.After(2 * kRoundInterval, [this] { Look(); });
    }));
  }

  ControllerContext& controller_;
  Lifeline life_;
  VerifyResult& result_;
  const Done done_;
  const TimestampMs begun_at_ = controller_.context.clock->WallNow();
  std::optional<Survey> survey_;
  std::vector<SourceSnapshot> pictures_;
};

}  // namespace

std::unique_ptr<Verification> VerifyState(ControllerContext* controller, const Lifeline& life,
                                          VerifyResult* result, Verification::Done done) {
  return std::make_unique<StateVerification>(controller, life, result, std::move(done));
}

}  // namespace catamaran::broker::mirror
