// The feature levels of the metadata. Each level adds records, files or messages, and none of them
// is written while the cluster's level is lower (FeatureLevelRecord). A released level never
// changes.
//
// Most of the broker includes this header, so a new level leaves it alone: raise the number in
// feature_level.cc, and declare the level's constant beside the code that waits for it.
#pragma once

#include <cstdint>

namespace catamaran::metadata {

// The levels that this version supports.
inline constexpr int32_t kFeatureLevelMin = 1;
extern const int32_t kFeatureLevelMax;

// From this level on, settings can be changed at run time.
inline constexpr int32_t kFeatureLevelOfConfigs = 2;
// From this level on, partitions can be reassigned, brokers can be removed, and the metadata lists
// deleted topics.
inline constexpr int32_t kFeatureLevelOfMoves = 3;
// From this level on, if all replicas of a partition might have lost records, the one with the
// longest reported log is elected.
inline constexpr int32_t kFeatureLevelOfLogEnds = 3;
// From this level on, brokers can be marked as having a slow disk.
inline constexpr int32_t kFeatureLevelOfSlowDisks = 4;
// From this level on, partitions remember their last unclean election, brokers set aside committed
// data that the cluster lacks, and a move that only removes replicas waits until one is verified.
inline constexpr int32_t kFeatureLevelOfAside = 5;
// From this level on, groups have settings, and the default of min.insync.replicas isn't stored in
// topics.
inline constexpr int32_t kFeatureLevelOfGroupConfigs = 5;
inline constexpr int32_t kFeatureLevelOfComputedMinInSync = 5;
// From this level on, the metadata has users, ACLs and quotas.
inline constexpr int32_t kFeatureLevelOfSecurity = 6;
// From this level on, there are transactions: their markers, records and calls between brokers.
inline constexpr int32_t kFeatureLevelOfTransactions = 7;
// From this level on, acknowledged records can be in a broker's journal alone.
inline constexpr int32_t kFeatureLevelOfJournal = 8;
// From this level on, the metadata has schemas, and topics have settings to check records by them.
inline constexpr int32_t kFeatureLevelOfSchemas = 9;
// From this level on, there are queues: their settings, records and calls between brokers.
inline constexpr int32_t kFeatureLevelOfQueues = 10;
// From this level on, brokers and the metadata remember what was committed, reports of logs have
// signs of loss, logs open with holes, and brokers can be marked as having a full disk.
inline constexpr int32_t kFeatureLevelOfIntactCopies = 11;
// From this level on, what a principal creates has it as its owner, and the metadata has logouts.
inline constexpr int32_t kFeatureLevelOfBudgets = 12;
// From this level on, the registry takes what schema::Grammar::kOriginal refuses, reserves ids, and
// knows when a version was registered. A topic can have schema.validation.*=strict.
inline constexpr int32_t kFeatureLevelOfForeignSchemas = 13;
// From this level on, a queue's locks outlast a handover and a broken stream, brokers list their
// workers, and a transaction's record says when it began.
inline constexpr int32_t kFeatureLevelOfLastingLocks = 14;
// From this level on, a file of the journal can be larger than 32 MiB.
inline constexpr int32_t kFeatureLevelOfWideJournal = 14;
// From this level on, tiering can be enabled.
inline constexpr int32_t kFeatureLevelOfTiers = 15;
// From this level on, entries and snapshots say which controller has written them (lineage.h).
inline constexpr int32_t kFeatureLevelOfReigns = 16;
// From this level on, there are mirrors, and topics have the setting `writes`.
inline constexpr int32_t kFeatureLevelOfMirrors = 17;

}  // namespace catamaran::metadata
