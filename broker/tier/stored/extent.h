// Which offsets of a partition the bucket has, also after its last catalog.
#pragma once

#include <map>

#include "broker/tier/histories.h"

namespace catamaran::broker::tier {

// What is known of a partition besides its objects, and what a person wants.
struct ExtentTerms {
  std::optional<metadata::TierState> known;  // of the last catalog of the history that counts
  bool is_current = false;                   // this cluster's metadata has all its commits
  bool has_fork = false;                     // the cluster was rolled back or copied
  bool is_contested = false;                 // and nobody has said which history counts
  // How far each history has come in the catalogs that a person has abandoned.
  std::map<uint32_t, Offset> abandoned;

  std::vector<uint32_t> chosen;     // histories
  bool takes_continued = false;     // a chosen one counts also if another seems to continue it
  bool includes_deleted = false;    // it begins at the oldest object, and not at the known start
  TimestampMs from = kNoTimestamp;  // leaves before the first record of this time are left out
};

struct Extent {
  Offset end() const { return head ? head->end : start; }

  Offset start{0};
  std::optional<Row> head;  // can begin after `start`, if deleted records are included
  // The last histories, if some have records that it leaves out.
  std::vector<StoredHistory> histories;
  bool is_chosen = false;     // by a person
  bool needs_choice = false;  // several of them compete
  // After a fork or a choice: no catalog of the history that counts names the head's history.
  bool is_unproven = false;
  bool has_rivals = false;  // the objects suggest a fork, also if none is known
};

void FindExtent(Bucket bucket, TopicPartitionId partition, ExtentTerms terms, Result<Extent> done);

}  // namespace catamaran::broker::tier
