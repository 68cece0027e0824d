// How the controller recognizes a request that it has carried out before, by its request id and a
// fingerprint of its command. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "metadata/controller/controller.h"
#include "metadata/image/hash.h"

namespace catamaran::metadata {

// RequestResultRecord.command. Persisted, never renumber.
enum class CommandNumber : int32_t {
  kCreateTopic = 1,
  kDeleteTopic = 2,
  kCreatePartitions = 3,
  kUpdateTopicConfig = 4,
  kUpdateConfig = 5,
  kUpdateSecurity = 6,
  kDeleteSchemas = 7,
  kUpdateSchemaSettings = 8,
  kUndeleteTopic = 9,
  kPurgeTopic = 10,
};

struct Fingerprint {
  CommandNumber number;
  std::string name;
  StableHash hash;
};

// kInvalidArgument.
absl::Status CheckRequestId(const std::string& id);
// nullopt: such a command isn't repeated by request id.
std::optional<Fingerprint> TakeFingerprint(const Command& command);
// A decision without records. kInvalidArgument: `result` is that of another command.
// kUnknownTopic: its topic has been deleted since.
absl::StatusOr<Decision> AnswerRepeated(const RequestResult& result, const Fingerprint& fingerprint,
                                        const Command& command, const MetadataImage& image);

}  // namespace catamaran::metadata
