// A message of a ProduceSession whose records can stay in protobuf's wire format. A generated
// message would need an object for each record, and another for its key and for its value.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "base/buffer.h"
#include "broker/service/produce/encode.h"
#include "catamaran/v1/producer_service.pb.h"

namespace catamaran::broker {

// A v1::ProduceSessionRequest. Move-only.
struct ProduceMessage {
  // NOLINTNEXTLINE(google-explicit-constructor): it stands for the generated message.
  ProduceMessage(v1::ProduceSessionRequest decoded = {}) : message(std::move(decoded)) {}

  // Reads a `send` as generated code writes it, with up to `parts_max` records and headers. Returns
  // nothing for all other bytes, valid or not: the generated parser judges those.
  static std::optional<ProduceMessage> ReadUsualSend(Buffer bytes, int64_t parts_max);

  v1::ProduceSessionRequest message;
  // If set: the field `records` of message.send(), which has none itself.
  std::unique_ptr<const NewRecords> records;
};

}  // namespace catamaran::broker
