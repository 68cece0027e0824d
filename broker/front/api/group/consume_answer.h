// A message of a Consume stream whose records are already in protobuf's wire format. A generated
// message would need an object for each record, and two more copies of its bytes.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "base/buffer.h"
#include "catamaran/v1/group_service.pb.h"

namespace catamaran::broker {

// A v1::ConsumeResponse. Its serialized form is Head(), followed by `records`.
struct ConsumeAnswer {
  std::string Head() const;

  // As in generated messages, for code that carries the answers of all methods.
  size_t ByteSizeLong() const { return Head().size() + records_bytes(); }
  std::string SerializeAsString() const;
  size_t records_bytes() const;

  v1::ConsumeResponse message;
  // Together, they are the field `records` of message.records(), or with `is_batches` the value of
  // its field `batches`. The message itself has neither.
  std::vector<Buffer> records = {};
  bool is_batches = false;
};

}  // namespace catamaran::broker
