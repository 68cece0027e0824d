#include "tests/sim/storage/controller.h"

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller.h"

namespace catamaran::storage_sim {

Controller::Controller(int partitions, uint64_t seed)
    : random_(seed), image_(std::make_shared<metadata::MetadataImage>()) {
  for (int id = 0; id < kBrokers; ++id) {
    Register(id, /*after_blackout=*/false);
    Unfence(id);
  }
  Require(metadata::RaiseFeatureLevelCommand{0});
  metadata::CreateTopicCommand create;
  create.name = "t";
  for (int partition = 0; partition < partitions; ++partition) {
    auto& replicas = create.assignments.emplace_back();
    for (int i = 0; i < kBrokers; ++i) replicas.push_back(BrokerId((partition + i) % kBrokers));
  }
  Require(create);
  topic_ = image_->FindTopic(create.name)->id;
}

absl::Status Controller::Submit(const metadata::Command& command) {
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::Decision decision,
                             metadata::Handle(command, {}, *image_, limits_, random_));
  if (decision.records.empty()) return absl::OkStatus();
  metadata::ImageBuilder builder(image_);
  for (const metadata::Record& record : decision.records) {
    const absl::Status replayed = builder.Replay(record);
    CATAMARAN_CHECK(replayed.ok(), replayed.ToString());
  }
  image_ = builder.Build()->image;
  return absl::OkStatus();
}

void Controller::Require(const metadata::Command& command) {
  const absl::Status status = Submit(command);
  CATAMARAN_CHECK(status.ok(), status.ToString());
}

void Controller::Register(int id, bool after_blackout) {
  metadata::RegisterBrokerCommand command;
  command.broker = BrokerId(id);
  command.directory = DirectoryId{Uuid::FromRandom(9, id + 1)};
  command.incarnation = IncarnationId{random_.NextUuid()};
  command.address = Cat("broker", id, ":7400");
  command.cluster = ClusterId{Uuid::FromRandom(1, 2)};
  if (after_blackout) limits_.without_heartbeat = {BrokerId(0), BrokerId(1), BrokerId(2)};
  Require(command);
  limits_.without_heartbeat.clear();
}

void Controller::Fence(int id, bool stopped_cleanly) {
  if (broker(id).fenced) return;
  Require(metadata::FenceBrokerCommand{BrokerId(id), broker(id).epoch, stopped_cleanly});
}

void Controller::Unfence(int id) {
  Require(metadata::UnfenceBrokerCommand{BrokerId(id), broker(id).epoch, image_->revision()});
}

}  // namespace catamaran::storage_sim
