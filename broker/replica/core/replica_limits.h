// Bounds and pauses of one replica (replica_core.h).
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/batch/batch.h"
#include "base/clock.h"

namespace catamaran::broker {

// Bounds per partition; past them the answer is OVERLOADED. A large batch counts as the largest
// usual one, since its front has admitted it to a budget of large requests.
inline constexpr size_t kQueuedProduceBytesMax = 64u << 20;
inline constexpr size_t kQueuedProducesMax = 10'000;
inline constexpr size_t kWaitingAcksMax = 100'000;
inline constexpr size_t kParkedReadsMax = 10'000;
inline constexpr size_t kReadWatchesMax = 100'000;
inline constexpr size_t kWaitingDeletionsMax = 1'000;
inline constexpr size_t kWaitingForOpenMax = 10'000;  // requests of any kind while the log opens
// Markers can exceed the bounds of produces by so many, since readers wait for them.
inline constexpr size_t kExtraMarkersMax = 100'000;
inline constexpr size_t kExtraMarkerBytesMax = kExtraMarkersMax * 128;
// Batches wait for a shared write up to this size. The write then still fits on the shard.
inline constexpr size_t kGatheredBytesMax = 48 << 10;
// A sync that runs and one that joins the service's next round.
inline constexpr int kSyncsInFlightMax = 2;

// To one follower: sent and not acknowledged. A larger batch goes alone.
inline constexpr int64_t kCopyWindowBytes = 8 << 20;
inline constexpr int64_t kCopyMessageBytes = 1 << 20;
static_assert(kCopyMessageBytes < kCopyWindowBytes, "copies are pipelined");
// To one that isn't in sync, at first: what it catches up on comes in small pieces, since every
// sync that a producer waits for waits for the pieces on its disk, too. Doubled each time that the
// follower falls back in spite of them, or it would never catch up.
inline constexpr int64_t kCatchUpWindowBytes = 128 << 10;
// To one that is far away more of them are on their way together, as many as it takes to bring this
// much a second.
inline constexpr int64_t kCatchUpBytesPerSecond = 16 << 20;
// A follower is told of a new high watermark with the next batches, or after this.
inline constexpr Duration kTellFollowersAfter = std::chrono::milliseconds(5);
// The same where no reader can wait for it. Such a message costs nearly as much as a small batch.
inline constexpr Duration kTellUnreadFollowersAfter = std::chrono::milliseconds(100);
// How soon a follower asks again, and how soon copies that found no room try again.
inline constexpr Duration kFollowAgainAfter = std::chrono::milliseconds(50);
inline constexpr Duration kFollowAgainAfterDamage = std::chrono::seconds(1);
inline constexpr Duration kKeepAsideAgainAfter = std::chrono::seconds(10);
inline constexpr Duration kCopyAgainAfter = std::chrono::milliseconds(2);
inline constexpr Duration kProposeAgainAfter = std::chrono::milliseconds(200);
inline constexpr Duration kReportAgainAfter = std::chrono::seconds(1);
// A broker that has served for this long no longer expects the others to be starting, too. A log
// that is busy for this long can't be compared.
inline constexpr Duration kAbsentAfter = std::chrono::seconds(3);
// In a row, by errors of the disk: then a log is given up, where others have it.
inline constexpr int kFailedOpeningsMax = 5;

// The wall clock was set when it goes on by so much more or less than the monotonic one, between
// two rounds of maintenance.
inline constexpr int64_t kClockStepMs = 60'000;

// How long a client is told to wait after OVERLOADED.
inline constexpr int64_t kOverloadedRetryMs = 100;

}  // namespace catamaran::broker
