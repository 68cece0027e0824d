// ConsumerService without gRPC: records as messages.
#pragma once

#include "broker/front/api/api_context.h"
#include "broker/service/call.h"
#include "catamaran/v1/consumer_service.pb.h"

namespace catamaran::broker {

// Thread-safe; keeps no state of its own. `context` must outlive it and the calls.
class FetchApi {
 public:
  explicit FetchApi(const ApiContext* context) : context_(context) {}

  // Forwards the call if another broker leads the partition.
  void Fetch(const CallContext& call, v1::FetchRequest request, Reply<v1::FetchResponse> reply);

 private:
  const ApiContext* const context_;
};

// What a simple fetch may return.
struct RecordLimits {
  Offset from{0};  // records below it are left out
  int32_t records_max = kFetchRecordsDefault;
  int64_t bytes_max = kFetchBytesDefault;
  size_t decompressed_bytes_max = 64u << 20;
};

// Decodes the records of the whole batches in `runs` until a limit is reached, but at least one
// record. Control batches are skipped. Sets records and next_offset (`end` when all were decoded).
absl::Status DecodeRecords(const std::vector<Buffer>& runs, Offset end, const RecordLimits& limits,
                           v1::FetchResponse* response);

}  // namespace catamaran::broker
