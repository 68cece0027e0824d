// The restore of a topic from a backup: the caller brings the batches that a restore would
// download. These functions keep no state, check the caller's rights, and reply once, on any
// thread.
#pragma once

#include "broker/service/service_context.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kBackupSourceBytesMax = 200;

// As RestoreBackupRequest.
struct BackupOrder {
  struct Partition {
    Offset start{0};
    Offset end{0};
  };
  std::string topic;
  std::string source;
  std::vector<Partition> partitions;
  int32_t replication_factor = 0;
  metadata::ConfigValues configs;
  bool leaves_no_leap = false;
  bool finishes = false;
  bool only_describes = false;
};

// The answer is null if `only_describes` and the topic could be created.
void RestoreBackup(const ServiceContext& context, const Caller& caller, BackupOrder order,
                   Reply<metadata::TopicRef> reply);

// Errors: a denial, those of FindTopic, and kInvalidArgument if the topic isn't from a backup.
absl::StatusOr<CatalogTopicRef> FindRestoredFromBackup(const ServiceContext& context,
                                                       const Caller& caller, std::string_view name,
                                                       std::string_view id);

// As RestoreBatchesRequest.
struct SavedBatches {
  PartitionIndex partition{0};
  Offset offset{0};
  Offset next{0};
  std::string batches;
};

// At the partition's leader, with the result of FindRestoredFromBackup. Returns the log's end.
void AppendSaved(const ServiceContext& context, CatalogTopicRef topic, SavedBatches saved,
                 Reply<Offset> reply);

}  // namespace catamaran::broker::mirror
