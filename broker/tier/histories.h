// The histories in a partition's folder, as a person sees and chooses them.
//
// A *history* is what one broker has uploaded between its start and its stop. Its id is a random
// number in the names of these objects. So after a rollback, and in a copy of the cluster, no new
// object can pass for one of the other side. An object of version 0.4.0 has a random number in
// that place, and so is a history by itself. After kObjectNumberMax objects, a broker begins
// another history, as it does at a restart.
#pragma once

#include "broker/tier/bucket.h"
#include "broker/tier/status.h"

namespace catamaran::broker::tier {

inline constexpr size_t kHistoriesShownMax = 20;
inline constexpr size_t kHistoriesChosenMax = 100;

struct History : StoredHistory {
  StoredObject last;  // its manifest has all records before its own
};

// By their ids. Pure.
std::vector<History> AllHistories(const StoredObjects& objects);
// Those that no other one clearly continues, the latest end first. Pure.
std::vector<History> LastHistories(const StoredObjects& objects);
// Whether two leaders' objects have an offset in common, as after a fork. An orphan of a former
// leader and a repair's object look the same. Pure.
bool HaveRivals(const StoredObjects& objects);
// Like HaveRivals, but version 0.4.0, which didn't store its confirmations, might have written one
// of the two. README.md says how its objects are recognized, and when that fails. Pure.
bool HaveOldRivals(const StoredObjects& objects);
// Keeps the first kHistoriesShownMax, and reads the times of their newest records.
void DateHistories(Bucket bucket, TopicPartitionId partition, std::vector<History> histories,
                   Result<std::vector<StoredHistory>> done);

std::string HistoryId(uint32_t id);
// kInvalidArgument.
absl::StatusOr<std::vector<uint32_t>> ParseHistoryIds(const std::vector<std::string>& texts);

}  // namespace catamaran::broker::tier
