#include "broker/mirror/controller/mirror_controller.h"

#include "base/check.h"
#include "broker/mirror/verify/state.h"

namespace catamaran::broker::mirror {
namespace {

constexpr Duration kPromotionAnswerTime = std::chrono::seconds(8);

}  // namespace

absl::Status ControllerChanges() {
  return MakeError(Reason::kLeaderUnknown,
                   "The controller changes, and the command might be unfinished. Repeat it.");
}

MirrorController::MirrorController(const ServiceContext* context, GroupCoordinators* groups,
                                   const Lifeline& life, const metadata::Mirror& mirror)
    : context_(*context),
      groups_(*groups),
      life_(life.Branch()),
      promoting_(life.Branch()),
      mirror_(mirror) {
  Tick();
}

// A round or a clean promotion must not continue with an old selection.
void MirrorController::SetMirror(const metadata::Mirror& mirror) {
  if (mirror.revision == mirror_.revision) return;
  const metadata::Mirror before = std::exchange(mirror_, mirror);
  const bool selects_others = before.topics != mirror.topics || before.groups != mirror.groups ||
                              before.subjects != mirror.subjects ||
                              before.copies_acls != mirror.copies_acls;
  if (selects_others) {
    EndPromotion(
        MakeError(Reason::kCancelled, "The mirror's selection has changed. Repeat the promotion."));
    dry_runs_.EndAll();
    verifications_.EndAll();
  }
  if (controller_ != nullptr && (selects_others || before.is_paused != mirror.is_paused))
    rounds_.emplace(controller_.get(), life_);
}

void MirrorController::CheckInvariants() const {
  CATAMARAN_CHECK(rounds_.has_value() == (controller_ != nullptr),
                  "rounds run on the controller, and only there");
  CATAMARAN_CHECK(!promotion_.has_value() || controller_ != nullptr,
                  "only the controller promotes");
  CATAMARAN_CHECK(callers_.empty() || promotion_.has_value(),
                  "a caller waits only for a promotion that exists");
  if (rounds_.has_value()) rounds_->CheckInvariants();
}

void MirrorController::Tick() {
  life_.After(std::chrono::milliseconds(250), [this] { Tick(); });
  const bool stops = context_.sources != nullptr && context_.sources->is_stopped();
  if (controller_ != nullptr && (stops || !controller_->Leads())) Resign();
  const raft::Leadership now = context_.metadata->leadership();
  if (controller_ != nullptr || stops || !now.leads) return;
  controller_.reset(new ControllerContext{context_,
                                          groups_,
                                          mirror_,
                                          now.term,
                                          {context_.sources, mirror_, life_},
                                          {&context_, &mirror_, life_}});
  rounds_.emplace(controller_.get(), life_);
}

void MirrorController::Resign() {
  EndPromotion(ControllerChanges());
  dry_runs_.EndAll(ControllerChanges());
  verifications_.EndAll();
  returns_.EndAll(ControllerChanges());
  rounds_.reset();
  controller_.reset();
}

void MirrorController::Verify(const VerifyRequest& request, Reply<VerifyResult> reply) {
  if (controller_ == nullptr) return reply(ControllerChanges());
  verifications_.Ask(request, std::bind_front(VerifyState, controller_.get(), std::cref(life_)),
                     std::move(reply));
}

void MirrorController::Return(const ReturnRequest& request, Reply<ReturnResult> reply) {
  if (controller_ == nullptr) return reply(ControllerChanges());
  if (!returns_.Has(request))
    returns_.EndAll(
        MakeError(Reason::kCancelled, "Another return of this mirror has replaced this one."));
  returns_.Ask(request, std::bind_front(BeginReturn, controller_.get(), std::cref(life_), request),
               std::move(reply));
}

void MirrorController::Promote(PromotionRequest request, Reply<PromotionResult> reply) {
  if (controller_ == nullptr) return reply(ControllerChanges());
  if (request.is_dry_run) {
    const auto begin = [&](PromotionResult* result, PolledWork::Done done) {
      return std::make_unique<Promotion>(controller_.get(), life_, request,
                                         [result, done](PromotionResult found) {
                                           result->obstacles = std::move(found.obstacles);
                                           result->notes = std::move(found.notes);
                                           done(absl::OkStatus());
                                         });
    };
    return dry_runs_.Ask(request, begin, std::move(reply));
  }
  if (!promotion_.has_value() || promotion_->request() != request) {
    EndPromotion(
        MakeError(Reason::kCancelled, "Another promotion of this mirror has replaced this one."));
    promotion_.emplace(
        controller_.get(), life_, std::move(request),
        promoting_.Bind(std::bind_front(&MirrorController::OnPromoted, this, /*patience=*/20)));
  }
  if (callers_.empty())
    promoting_.After(kPromotionAnswerTime, [this] { Answer(PromotionResult()); });
  callers_.push_back(std::move(reply));
}

// The caller can be between two of its requests.
void MirrorController::OnPromoted(int patience, const PromotionResult& result) {
  if (!callers_.empty() || patience == 0) return EndPromotion(result);
  promoting_.After(std::chrono::milliseconds(100), [=, this] { OnPromoted(patience - 1, result); });
}

void MirrorController::Answer(const absl::StatusOr<PromotionResult>& result) {
  for (Reply<PromotionResult>& caller : std::exchange(callers_, {})) caller(result);
}

void MirrorController::EndPromotion(const absl::StatusOr<PromotionResult>& result) {
  promoting_.Cut();
  promotion_.reset();
  Answer(result);
}

}  // namespace catamaran::broker::mirror
