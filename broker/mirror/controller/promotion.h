// One attempt to promote topics.
#pragma once

#include "base/polled.h"
#include "broker/mirror/controller/controller_context.h"

namespace catamaran::broker::mirror {

// For so long, the source's ends and offsets must be unchanged.
inline constexpr Duration kQuietTime = std::chrono::seconds(5);

// Proves that a promotion loses nothing (N3 in docs/invariants.md), or takes a person's word for
// it, and then ends the copy. Only the command in kSubmitting is permanent. Nothing about the
// attempt is stored before it, so any obstacle or failure leads to kFinished, and the next attempt
// begins again. A repeat after the command does the remaining steps.
//
// clang-format off
//   step          | waits for                            | next
//   --------------+--------------------------------------+-----------------------------------------
//   kConfirming   | proof that this is the controller    | kListing; kSubmitting if it's forced or
//                 |                                      | no topic follows; kDating if it's a
//                 |                                      | forced dry run
//   kListing      | the groups that have offsets here    | kLooking
//   kLooking      | a snapshot of the source             | kWaiting. A dry run also asks how far
//                 |                                      | the copies are, and ends here
//   kWaiting      | the schemas, and kQuietTime          | kLookingAgain
//   kLookingAgain | a snapshot, and how far copies are   | kStoring
//   kStoring      | the last group offsets, and proof    | kSubmitting
//                 | that this is still the controller    |
//   kSubmitting   | the command that ends the copy       | kSealing
//   kSealing      | all partitions to take writes        | kCheckingEnds; kDating if it's forced;
//                 |                                      | kCompleting after 30 s
//   kCheckingEnds | the source's ends, once more         | kCompleting
//   kDating       | the age of the copied offsets        | kCompleting. A dry run ends here
//   kCompleting   | groups' starts, and writable schemas | kFinished
// clang-format on
//
// The MirrorController owns it, and uses it on the executor of the mirrors. `controller` must
// outlive it. The destructor ends it in any step.
class Promotion : public PolledWork {
 public:
  // It calls `done` once, which must not destroy it within that call.
  Promotion(ControllerContext* controller, const Lifeline& life, PromotionRequest request,
            std::function<void(PromotionResult)> done);

  const PromotionRequest& request() const { return request_; }

 private:
  enum class Step : uint8_t {
    kConfirming,
    kListing,
    kLooking,
    kWaiting,
    kLookingAgain,
    kStoring,
    kSubmitting,
    kSealing,
    kCheckingEnds,
    kDating,
    kCompleting,
    kFinished,
  };

  // Checks the table above, and then the invariants. So both hold in production, too.
  void Enter(Step next);
  void CheckInvariants() const;

  std::vector<metadata::TopicRef> Named() const;
  std::vector<TopicId> IdsOfTopics() const;
  void WhenCurrent(void (Promotion::*next)());
  void Begin();
  void List();
  void AskCoordinators(bool lists_own);
  void Look(Step step);
  void OnSnapshot(SourceSnapshot snapshot);
  void Wait();
  void JudgeSource();
  void OnReport(const MirrorReport& report);
  OffsetSet JudgeOffsets(const MirrorReport& report);
  void OnOffsetsStored(const CopiedGroups& copied);
  void Submit();
  void AwaitSeals(MonotonicTime deadline);
  void CheckEnds();
  void NoteStoppedTopics();
  void DateOffsets();
  void Review(const metadata::TopicState& topic);
  void Complete();
  void Note(const SchemaOutcome& outcome);
  void Finish();

  ControllerContext& controller_;
  Lifeline life_;
  const PromotionRequest request_;
  const std::function<void(PromotionResult)> done_;
  Step step_ = Step::kConfirming;
  std::set<std::string> topics_;  // the named ones that followed at the beginning
  // Invariant: when a clean one is submitted, it has each of `topics_`.
  metadata::PromoteTopicsCommand command_;
  SurveyScope scope_;
  CopiedGroups groups_here_;  // the answer of kListing
  std::optional<Survey> survey_;
  std::vector<SourceSnapshot> snapshots_;  // Invariant: one for each look that has ended
  int64_t stamp_ = 0;                      // of the last look
  Remarks obstacles_;  // Invariant: empty at the beginning of each step up to kSealing
  Remarks notes_;
};

}  // namespace catamaran::broker::mirror
