#include "tests/sim/sim_mover.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/replica/driver/topic_catalog.h"

namespace catamaran::sim {
namespace {

constexpr Duration kPauseMin = std::chrono::milliseconds(100);
constexpr Duration kPauseMax = std::chrono::seconds(2);
constexpr int64_t kReplicasWanted = 3;
// Of the moves of all partitions together, where there's a limit.
constexpr const char* kBytesPerSecond = "500000";

}  // namespace

SimMover::SimMover(World* world, const std::vector<std::unique_ptr<SimBroker>>* brokers,
                   Coverage* coverage, const Plan& plan)
    : world_(world), brokers_(brokers), coverage_(coverage), random_(plan.seed + 77) {}

void SimMover::Begin() {
  moving_ = true;
  MoveLater();
}

metadata::ImageRef SimMover::AnyImage() const {
  for (const auto& broker : *brokers_) {
    if (broker->state() == SimBroker::State::kUp) return broker->metadata()->image();
  }
  return nullptr;
}

void SimMover::MoveLater() {
  const Duration pause(random_.Between(kPauseMin.count(), kPauseMax.count()));
  world_->Schedule(world_->Now() + pause, "move", [this] {
    if (!moving_) return;
    Move();
    MoveLater();
  });
}

void SimMover::Submit(metadata::Command command) {
  for (const auto& broker : *brokers_) {
    if (broker->state() != SimBroker::State::kUp) continue;
    return broker->metadata()->Submit(
        std::move(command), {},
        [coverage = coverage_](const absl::StatusOr<metadata::Answer>& answer) {
          if (answer.ok()) ++(*coverage)["partition moved"];
        });
  }
}

void SimMover::Move() {
  const metadata::ImageRef image = AnyImage();
  if (image == nullptr || image->topics().empty()) return;
  if (random_.OneIn(10)) {
    metadata::UpdateConfigCommand limit;
    limit.set["moves.bytes_per_second"] = random_.OneIn(2) ? kBytesPerSecond : "0";
    return Submit(std::move(limit));
  }
  if (random_.OneIn(10)) return Submit(metadata::ElectLeadersCommand{});
  auto topic = image->topics().begin();
  std::advance(topic, static_cast<int64_t>(random_.Below(image->topics().size())));
  metadata::ReassignPartitionsCommand::Target target;
  target.topic = (*topic).second->name;
  target.partition =
      PartitionIndex(static_cast<int32_t>(random_.Below((*topic).second->partitions.size())));
  const auto brokers = static_cast<int64_t>(brokers_->size());
  // As many as before, mostly; none: the move is cancelled.
  const int64_t most = std::min(kReplicasWanted, brokers);
  const int64_t count = random_.OneIn(6) ? 0 : random_.OneIn(4) ? random_.Between(1, most) : most;
  while (static_cast<int64_t>(target.replicas.size()) < count) {
    const BrokerId id(static_cast<int32_t>(random_.Between(1, brokers)));
    const auto& chosen = target.replicas;
    if (std::find(chosen.begin(), chosen.end(), id) == chosen.end()) target.replicas.push_back(id);
  }
  Submit(metadata::ReassignPartitionsCommand{{std::move(target)}});
}

std::string SimMover::Unsettled() const {
  const metadata::ImageRef image = AnyImage();
  if (image == nullptr) return " no broker is up";
  if (!image->moving().empty()) {
    const metadata::TopicRef topic = image->FindTopic(image->moving().begin()->topic);
    return absl::StrCat(" a partition of ", topic->name, " is still on its way");
  }
  for (const metadata::TopicRef& topic : image->stored_topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const std::string directory =
          broker::PartitionDirectory(*topic, PartitionIndex(static_cast<int32_t>(i)));
      for (const auto& broker : *brokers_) {
        if (metadata::Holds(topic->partitions[i].replicas, broker->id())) continue;
        if (broker->disk().Stat(directory).ok()) {
          return absl::StrCat(" ", broker->host(), " still has ", directory);
        }
      }
    }
  }
  return "";
}

}  // namespace catamaran::sim
