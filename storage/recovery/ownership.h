// Whether a directory has the log of the partition that opens it. Its file `topic-id` can be lost,
// damaged, or from a former topic of the same name. Both functions only read, and are blocking.
#pragma once

#include "storage/log/history_file.h"
#include "storage/recovery/log_directory.h"

namespace catamaran::storage {

enum class Ownership : uint8_t {
  kUnused,  // no log has stored anything there
  kNamed,   // `topic-id` names the partition
  kProven,  // other files do, so `topic-id` has to be written again
  kBlank,   // it has neither a name nor a batch, so it has to be removed
};

struct OwnershipHints {
  LogKey key;                    // the partition, with the salt of the data directory
  bool has_history = false;      // an intact one that names the partition
  bool was_stored_here = false;  // this broker has synced records of the partition
};
// kTopicIdMismatch: it's another partition's. kCorruptLog: nothing shows whose it is.
absl::StatusOr<Ownership> FindOwnership(const LogDirectory& directory, const OwnershipHints& hints);

// kCorruptLog for a log from before seals, whose batches would all look damaged. A broker converts
// those at its start, but a command can meet others. `history` is null if it's lost.
absl::Status CheckConverted(const LogDirectory& directory, const LogHistory* history);

}  // namespace catamaran::storage
