// Runs the rounds, promotions and returns of one mirror, while this broker is the controller.
#pragma once

#include "broker/mirror/controller/promotion.h"
#include "broker/mirror/controller/round.h"
#include "broker/mirror/return/return.h"
#include "broker/mirror/verify/verifications.h"

namespace catamaran::broker::mirror {

// kLeaderUnknown.
absl::Status ControllerChanges();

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
  Verifications verifications_{life_};
  Polled<ReturnRequest, ReturnResult> returns_{life_,
                                               {"returns of a mirror", 1, std::chrono::seconds(8)}};
  std::vector<Reply<PromotionResult>> callers_;
};

}  // namespace catamaran::broker::mirror
