// The controller's decisions: turns a command and the current image into records and an answer.
// Pure. It changes nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "base/random.h"
#include "metadata/image/commands.h"
#include "metadata/image/image.h"
#include "metadata/image/replay.h"

namespace catamaran::metadata {

// A topic in the trash that a decision erases although no request names it.
struct UnaskedPurge {
  TopicRef topic;
  std::string cause;  // for a person
};

struct Decision {
  std::vector<Record> records;  // empty: nothing has to be changed
  // The topic for the answer, which is looked up in the image after the records.
  TopicId topic;
  // Or the broker whose settings are the answer. kNoBroker: the cluster's.
  std::optional<BrokerId> configs_of;
  std::optional<std::string> configs_of_group;  // takes precedence
  // Set if the answer doesn't depend on the next image.
  std::optional<Answer> answer;
  std::vector<UnaskedPurge> purges;
};

// Errors have a Reason (base/error.h), and then nothing is changed: kInvalidTopicName,
// kInvalidArgument, kInvalidConfig, kTopicExists, kUnknownTopic, kTopicIdMismatch,
// kVersionMismatch, kReplicationUnavailable, kNotEnoughReplicas, kLimitExceeded, kUnknownBroker,
// kUnsupportedVersion. `random` is only used for topic ids. Everything else depends only on the
// arguments.
absl::StatusOr<Decision> Handle(const Command& command, const CommandOptions& options,
                                const MetadataImage& image, const ControllerLimits& limits,
                                Random& random);

// The answer to the command. `after` is the image after the decision's records.
Answer AnswerOf(const Decision& decision, const MetadataImage& after);

}  // namespace catamaran::metadata
