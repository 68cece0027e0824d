// Topics for coordinators under test: images made by the controller's own rules.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/random.h"
#include "metadata/controller/controller.h"
#include "metadata/image/replay.h"

namespace catamaran::broker {

class TestTopics {
 public:
  explicit TestTopics(uint64_t seed = 1) : random_(seed) { AddBroker(1, "r1"); }

  void AddBroker(int32_t id, const std::string& rack) {
    metadata::RegisterBrokerCommand command;
    command.broker = BrokerId(id);
    command.directory = DirectoryId{random_.NextUuid()};
    command.incarnation = IncarnationId{random_.NextUuid()};
    command.address = "localhost:7400";
    command.rack = rack;
    command.cluster = ClusterId{Uuid::FromRandom(1, 2)};
    Run(command);
    const int64_t epoch = image_->brokers().at(BrokerId(id)).epoch;
    Run(metadata::UnfenceBrokerCommand{BrokerId(id), epoch, image_->revision()});
  }
  TopicId Create(const std::string& name, int32_t partitions,
                 metadata::Assignments assignments = {}) {
    metadata::CreateTopicCommand command;
    command.name = name;
    command.partition_count = partitions;
    command.replication_factor = assignments.empty() ? 1 : 0;
    command.assignments = std::move(assignments);
    Run(command);
    return image_->FindTopic(name)->id;
  }
  void Grow(const std::string& name, int32_t partitions) {
    Run(metadata::CreatePartitionsCommand{name, partitions, {}});
  }
  void Delete(const std::string& name) {
    Run(metadata::DeleteTopicCommand{.name = name, .purge = true});
  }
  // The image lists deleted topics only once it has a feature level.
  void Finalize() { Run(metadata::RaiseFeatureLevelCommand{}); }
  void Configure(const std::string& group, metadata::ConfigValues values) {
    Run(metadata::UpdateConfigCommand{.set = std::move(values), .group = group});
  }

  const metadata::ImageRef& image() const { return image_; }

 private:
  void Run(const metadata::Command& command) {
    auto decision = metadata::Handle(command, {}, *image_, {}, random_);
    CATAMARAN_CHECK(decision.ok(), decision.status().ToString());
    metadata::ImageBuilder builder(image_);
    for (const metadata::Record& record : decision->records) {
      CATAMARAN_CHECK(builder.Replay(record).ok(), "the controller's own record");
    }
    image_ = builder.Build()->image;
  }

  Random random_;
  metadata::ImageRef image_ = std::make_shared<metadata::MetadataImage>();
};

}  // namespace catamaran::broker
