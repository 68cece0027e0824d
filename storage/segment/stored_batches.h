// Turns consecutive batches into the bytes of a segment's files, for repairs and compaction.
#pragma once

#include <string>
#include <string_view>

#include "storage/segment/binding.h"
#include "storage/segment/seal.h"

namespace catamaran::storage {

// The owner can write and clear `log` and `bind` at any time.
struct StoredBatches {
  void Add(std::string_view batch, const BatchHeader& header) {
    if (key.seals()) {
      const SealedHead head = SealBatch(key, next, header, notes);
      log.append(head.data(), head.size()).append(batch.substr(head.size()));
    } else {
      log.append(batch);
      const Offset synced = notes.follows_synced ? header.base_offset : Offset(0);
      AppendBindEntry(MakeBindEntry(key.partition, header, synced), &bind);
    }
    next.position += batch.size();
    notes.epoch_before = header.leader_epoch;
  }

  LogKey key;
  SealPlace next;
  SealNotes notes = {};  // of the next batch
  std::string log = {};
  std::string bind = {};  // empty if the log seals
};

}  // namespace catamaran::storage
