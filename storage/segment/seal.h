// The seal, by which a stored batch proves its own place (docs/formats.md). Kafka's checksum covers
// neither a batch's offset nor its leader epoch, nor whose it is. So on the disk, that checksum is
// masked with all of these. Sizes and positions don't change, and readers get Kafka's bytes back.
// All functions are pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/batch/batch.h"
#include "base/ids.h"
#include "storage/journal/journal_entry.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

inline constexpr size_t kMagicPosition = 16;
inline constexpr size_t kSealedHeadBytes = sizeof(SealedHead);

// What the files of one log are checked against.
struct LogKey {
  TopicPartitionId partition;
  uint32_t salt = 0;  // clients don't know it, so a record's value can't pass for a batch
  // The batches below it got their seals from a conversion (migrate/). Nothing shows who has
  // compacted them, and the log might not know all their epochs.
  Offset sealed_from{0};
};

struct SealPlace {
  SegmentName segment;
  uint64_t position = 0;
};

// What a sealed batch says about the batches before it.
struct SealNotes {
  LeaderEpoch epoch_before = kNoLeaderEpoch;  // of its predecessor, if that was known
  bool follows_synced = false;                // all were durable when it was written
};

// Any header on the disk, with Kafka's magic and checksum. Nothing is verified yet: a seal of
// another place gives a checksum that the batch doesn't have.
struct StoredHeader {
  BatchHeader header;
  std::optional<SealNotes> seal;  // none: it has Kafka's magic, and proves nothing
};

inline bool IsSealedMagic(char magic) { return (static_cast<uint8_t>(magic) & 0x80) != 0; }

// What replaces the first bytes of the batch with this header.
SealedHead SealBatch(const LogKey& key, const SealPlace& place, const BatchHeader& header,
                     const SealNotes& notes);
// nullopt: no batch can begin with these bytes.
std::optional<StoredHeader> ParseStoredHeader(const LogKey& key, const SealPlace& place,
                                              std::string_view bytes);
// Puts Kafka's magic and checksum back.
void UnsealBatch(const BatchHeader& header, char* batch);

// The same for a framed file (checkpoint_file.h): in another partition's directory, it has a wrong
// checksum. So has an index beside another segment than that which ends at `of`.
std::string SealFrame(const LogKey& key, std::string frame, const SealPlace& of = {});
// The frame to decode. Empty, which no decoder takes, if the file has no seal.
std::string UnsealFrame(const LogKey& key, std::string file, const SealPlace& of = {});

}  // namespace catamaran::storage
