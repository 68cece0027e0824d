// Catalogs are copies of the tiered topics' metadata in the bucket. The metadata has each one's
// name before the bucket does, so another name reveals a copy of the cluster, or a rollback.
#pragma once

#include <set>

#include "broker/tier/bucket.h"

namespace catamaran::broker::tier {

struct Catalogs {
  metadata::BucketState state;  // after the listing
  std::set<uint64_t> listed;
  std::vector<uint64_t> foreign;
};
// Also checks the marker.
void ListCatalogs(TierContext* context, Result<Catalogs> done);

// Stores a new marker, which enables tiering. Unless it `is_forced`, the bucket must have one of
// this cluster's objects, if there are any.
void MarkBucket(TierContext* context, bool is_forced, Done done);
// Notes that this history counts, and that the foreign catalogs are abandoned.
// False: there was nothing to confirm.
void ConfirmCatalogs(TierContext* context, Result<bool> done);

// While this broker is the controller: looks for foreign catalogs, stores one after each change,
// and deletes the oldest. The Tier owns it, and ticks it on its executor. One round runs at a time:
// list, encode, commit the new name, store, delete.
class CatalogKeeper : public Steps<CatalogKeeper> {
 public:
  explicit CatalogKeeper(TierContext* context) : context_(context) {}

  void OnTick();
  void Fail(const absl::Status& error);
  const absl::Status& error() const { return error_; }  // of the bucket, in the last round

 private:
  void OnListed(Catalogs catalogs);
  void OnEncoded(std::string content);
  void OnNamed();
  void OnStored();
  void DeleteOldest();

  TierContext* const context_;
  MonotonicTime again_;  // kNever during a round
  absl::Status error_;
  Catalogs catalogs_;
  std::vector<uint64_t> oldest_;  // to delete
  // The last one that this broker has made.
  uint64_t name_ = 0;
  uint32_t content_crc_ = 0;
  MonotonicTime made_at_;
  Buffer unstored_;
};

}  // namespace catamaran::broker::tier
