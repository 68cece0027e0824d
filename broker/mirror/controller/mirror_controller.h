// Runs the rounds, promotions and returns of one mirror, while this broker is the controller.
#pragma once

#include "broker/mirror/controller/promotion.h"
#include "broker/mirror/controller/round.h"
#include "broker/mirror/return/return.h"
#include "broker/mirror/verify/verifications.h"

namespace catamaran::broker::mirror {

// kLeaderUnknown.
absl::Status ControllerChanges();

// Every broker has one for each mirror, which Mirrors owns and uses on its executor. Four times a
// second, it looks whether this broker is the controller. When it becomes that, it starts the
// rounds. When it no longer is, it ends all work, and tells the callers to ask again. The
// constructor's pointers must outlive it.
//
// Invariant: rounds, a promotion, dry runs, comparisons and a return exist only with `controller_`.
// At most one promotion runs, and `callers_` wait for that one.
class MirrorController {
 public:
  MirrorController(const ServiceContext* context, GroupCoordinators* groups, const Lifeline& life,
                   const metadata::Mirror& mirror);

  void SetMirror(const metadata::Mirror& mirror);
  MirrorReport report() const { return rounds_.has_value() ? rounds_->report() : MirrorReport(); }
  void Promote(PromotionRequest request, Reply<PromotionResult> reply);
  void Verify(const VerifyRequest& request, Reply<VerifyResult> reply);
  void Return(const ReturnRequest& request, Reply<ReturnResult> reply);
  // Answers the callers. The destructor doesn't.
  void Resign();
  void CheckInvariants() const;

 private:
  void Tick();
  void OnPromoted(int patience, const PromotionResult& result);
  void Answer(const absl::StatusOr<PromotionResult>& result);
  void EndPromotion(const absl::StatusOr<PromotionResult>& result);

  const ServiceContext& context_;
  GroupCoordinators& groups_;
  Lifeline life_;
  Lifeline promoting_;
  metadata::Mirror mirror_;
  std::unique_ptr<ControllerContext> controller_;  // null: another broker is the controller
  std::optional<Rounds> rounds_;
  std::optional<Promotion> promotion_;
  // They change nothing, so they don't end the promotion.
  Polled<PromotionRequest, PromotionResult> dry_runs_{
      life_, {"dry runs of a promotion", 4, std::chrono::seconds(8)}};
  Verifications verifications_{life_, {.name = "comparisons of a mirror", .runs_max = 4}};
  Polled<ReturnRequest, ReturnResult> returns_{life_,
                                               {"returns of a mirror", 1, std::chrono::seconds(8)}};
  std::vector<Reply<PromotionResult>> callers_;
};

}  // namespace catamaran::broker::mirror
