#include "tests/sim/tables/deposer.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"

namespace catamaran::sim::tables {
namespace {

// After the broker's session has ended.
constexpr Duration kSuccessorTimeMax = std::chrono::seconds(4);
// Longer than a round waits for its commit.
constexpr Duration kLongAbsence = std::chrono::seconds(31);
constexpr Duration kForwardHoldMax = std::chrono::seconds(5);

const metadata::PartitionState* StateAt(const SimBroker& broker, const Partition& partition) {
  return broker.newest_image()->FindPartition(partition.id);
}

bool Leads(const SimBroker& broker, const Partition& partition) {
  const metadata::PartitionState* const state = StateAt(broker, partition);
  return state != nullptr && state->leader == broker.id();
}

}  // namespace

class Deposer::Tap final : public ServerTap {
 public:
  Tap(Deposer* deposer, SimBroker* broker) : deposer_(deposer), broker_(broker) {}
  OnAnswer OnCall(Method method, std::string_view) override {
    deposer_->OnCall(*broker_, method);
    return nullptr;
  }
  std::shared_ptr<StreamTap> OnStream(Method) override { return nullptr; }

 private:
  Deposer* const deposer_;
  SimBroker* const broker_;
};

Deposer::Deposer(Chronicle* chronicle, const Trial::Brokers* brokers)
    : chronicle_(*chronicle),
      brokers_(*brokers),
      world_(*chronicle->world.world),
      random_(world_.random().Fork()) {
  for (const auto& broker : brokers_) {
    broker->Tap(taps_.emplace_back(std::make_unique<Tap>(this, broker.get())).get());
    broker->BeforeCalls([this](Method method) { MaybeHold(method); });
  }
  if (chronicle_.plan.deposition_mean != Duration(0)) ArmLater();
}

Deposer::~Deposer() = default;

// A single broker has no successor, so it's only paused, and more rarely.
void Deposer::ArmLater() {
  const int stretch = chronicle_.plan.IsLull(world_.Now()) ? 8 : brokers_.size() == 1 ? 3 : 1;
  world_.Schedule(world_.Now() + UpTo(stretch * chronicle_.plan.deposition_mean), "arm",
                  [this] { is_armed_ = true; });
}

bool Deposer::IsReplaced(const SimBroker& broker) const {
  return absl::c_any_of(chronicle_.write_table.partitions, [&](const Partition& partition) {
    return Leads(broker, partition) && absl::c_any_of(brokers_, [&](const auto& other) {
             return Leads(*other, partition) && StateAt(*other, partition)->leader_epoch >
                                                    StateAt(broker, partition)->leader_epoch;
           });
  });
}

void Deposer::OnCall(SimBroker& broker, Method method) {
  const bool is_write = method == Method::kWriteKeys;
  if (!is_write && method != Method::kGetKey && method != Method::kListKeys) return;
  if (IsReplaced(broker))
    chronicle_.Count(is_write ? "write at a deposed leader" : "read at a deposed leader");
  const auto leads = [&broker](const Partition& partition) { return Leads(broker, partition); };
  if (!is_write || !is_armed_ || !absl::c_any_of(chronicle_.write_table.partitions, leads)) return;
  is_armed_ = false;
  const Plan& plan = *chronicle_.world.plan;
  // Before the round begins, while it's written, or while the followers copy it.
  const Duration delay =
      UpTo(random_.OneIn(2) ? plan.broker_node.task_delay_max * 8 : plan.links.delay_max * 2);
  world_.Schedule(world_.Now() + delay, "depose", [this, &broker] { Depose(broker); });
}

void Deposer::Depose(SimBroker& broker) {
  if (chronicle_.is_calm || world_.Now().since_start >= chronicle_.plan.safety) return;
  if (broker.state() != SimBroker::State::kUp) return ArmLater();
  Duration time = chronicle_.world.plan->session_timeout + UpTo(kSuccessorTimeMax);
  if (chronicle_.plan.IsLull(world_.Now() + kLongAbsence) && random_.OneIn(2)) {
    chronicle_.Count("leader away for longer than a round waits");
    time = kLongAbsence;
  }
  const bool pauses = brokers_.size() == 1 || random_.OneIn(3);
  chronicle_.Count(pauses ? "leader paused" : "leader cut off");
  chronicle_.Say(broker.host() + (pauses ? " is paused" : " is cut off from the other brokers"));
  pauses ? broker.node().Pause(time) : SetIsolated(broker, true);
  if (brokers_.size() > 1) chronicle_.deposed_broker = broker.id().value();
  world_.Schedule(world_.Now() + time, "heal", [this, &broker, pauses] {
    if (!pauses) SetIsolated(broker, false);
    chronicle_.deposed_broker = 0;
    ArmLater();
  });
}

void Deposer::SetIsolated(const SimBroker& isolated, bool is_cut) {
  const auto set = is_cut ? &SimNetwork::Cut : &SimNetwork::Heal;
  for (const auto& other : brokers_) {
    if (other.get() == &isolated) continue;
    (chronicle_.world.network->*set)(isolated.host(), other->host());
    (chronicle_.world.network->*set)(other->host(), isolated.host());
  }
}

void Deposer::MaybeHold(Method method) {
  if (method != Method::kWriteKeys && method != Method::kGetKey && method != Method::kListKeys)
    return;
  if (chronicle_.is_calm || !random_.Chance(chronicle_.plan.hold_chance)) return;
  chronicle_.Count("call between brokers held");
  chronicle_.world.network->HoldNext(UpTo(kForwardHoldMax), /*answers=*/random_.OneIn(2));
}

}  // namespace catamaran::sim::tables
