#include "tests/broker/coordinator/group/group_sim.h"

namespace catamaran::broker {
namespace {

constexpr Duration kTick = std::chrono::milliseconds(100);

}  // namespace

void SimCoordinator::Load() {
  auto core = std::make_unique<GroupCoordinator>(GroupOptions{.offsets_retention = kSimRetention});
  for (const GroupLogRecord& record : sim_->log().records()) {
    std::optional<std::string_view> value;
    if (record.value.has_value()) value = *record.value;
    if (absl::Status status = core->Replay(record.key, value); !status.ok()) {
      return sim_->Fail("replay: " + status.ToString());
    }
  }
  core->FinishLoading(sim_->image(), sim_->Now());
  core->CheckInvariants();
  core_ = std::move(core);
  TickLater();
}

void SimCoordinator::TickLater() {
  sim_->queue().After(kTick, [self = shared_from_this()] {
    if (self->is_gone_) return;
    self->Submit([](GroupCoordinator& core, const Times& now) { core.Tick(now); });
    self->TickLater();
  });
}

void SimCoordinator::Submit(Command command) {
  if (!serves()) return;
  queue_.push_back(std::move(command));
  if (!storing_) Run();
}

void SimCoordinator::Run() {
  const Times now = sim_->Now();
  for (Command& command : std::exchange(queue_, {})) command(*core_, now);
  GroupCoordinator::Output output = core_->TakeOutput(now);
  core_->CheckInvariants();
  if (output.records.empty()) {
    for (auto& answer : output.answers) answer(absl::OkStatus());
    return;
  }
  storing_ = true;
  auto answers = std::make_shared<decltype(output.answers)>(std::move(output.answers));
  sim_->log().Append(epoch_, std::move(output.records),
                     [self = shared_from_this(), answers](const absl::Status& stored) {
                       for (auto& answer : *answers) answer(stored);
                       if (self->is_gone_) return;
                       self->storing_ = false;
                       if (!stored.ok()) return self->Die();
                       self->sim_->OnStored(*self->core_);
                       if (!self->queue_.empty()) self->Run();
                     });
}

void SimCoordinator::Die() {
  if (is_gone_) return;
  is_gone_ = true;
  if (core_ != nullptr) core_->Close(absl::UnavailableError("gone"));
  core_ = nullptr;
  queue_.clear();
  sim_->OnCoordinatorGone(epoch_);
}

}  // namespace catamaran::broker
