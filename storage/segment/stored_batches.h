// Turns consecutive batches into the bytes of a segment, for repairs and compaction.
#pragma once

#include <string>
#include <string_view>

#include "base/check.h"
#include "storage/segment/seal.h"

namespace catamaran::storage {

// The owner can write and clear `log` at any time.
struct StoredBatches {
  void Add(std::string_view batch, const BatchHeader& header) {
    CATAMARAN_CHECK(batch.size() == header.size_bytes(), "a batch is sealed with another's header");
    const SealedHead head = SealBatch(key, next, header, notes);
    log.append(head.data(), head.size()).append(batch.substr(head.size()));
    next.position += batch.size();
    notes.epoch_before = header.leader_epoch;
  }

  LogKey key;
  SealPlace next;
  SealNotes notes = {};  // of the next batch
  std::string log = {};
};

}  // namespace catamaran::storage
