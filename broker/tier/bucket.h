// The cluster's folder in the object store. Whatever it stores is read back, and whatever it loads
// is checked.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/tier/context.h"
#include "broker/tier/format.h"
#include "broker/tier/store/backend.h"

namespace catamaran::broker::tier {

// The offsets that an error of Bucket::Load says are lost. nullopt: it's another error.
std::optional<storage::DamagedRange> LossOf(const absl::Status& error);
// False if only a page on the way to it is, which a repair replaces.
bool IsRecordLost(const absl::Status& error, Offset offset);
// The problem and the advice of any error.
std::string Explain(const absl::Status& error);

std::string FolderOf(const TopicPartitionId& partition);

struct StoredObject {
  ObjectName name;
  uint64_t size = 0;
  bool is_archived = false;  // as in ListedObject
};
using StoredObjects = std::vector<StoredObject>;  // sorted by name
const StoredObject* FindObject(const StoredObjects& objects, const ObjectName& name);

// The requests of the tier's jobs and readers: it gives them the cluster's folder and a deadline,
// counts them, and tells a lost object from a wrong bucket. It's a value without state, which is
// used on the context's executor and must not outlive the context. Keys are relative to the
// cluster's folder. No result comes before its method returns.
class Bucket {
 public:
  // `cluster` names another cluster's folder, which is only read.
  explicit Bucket(TierContext* context, Uuid cluster = {}) : context_(context), cluster_(cluster) {}

  // Succeeds only if the right bucket returns the same bytes (B3). After failures, it takes the
  // precautions of failed_uploads.h.
  void Store(const std::string& key, Buffer bytes, Done done) const;
  void Get(const std::string& key, std::optional<ObjectRange> range, Result<Buffer> done) const;
  void Delete(const std::string& key, Done done) const;
  // The visitor gets keys relative to `folder`.
  void List(const std::string& folder, std::function<void(const ListedObject&)> visit, Done done,
            std::string page = "") const;

  void StoreMarker(uint64_t marker, Done done) const;
  // Fails if this isn't the bucket for which tiering was enabled.
  void CheckMarker(Done done) const;

  // kCorruptLog, with LossOf(): the right bucket lacks the piece, or had other bytes twice.
  void Load(const TopicPartitionId& partition, const Row& row, Result<PieceRef> done,
            bool is_repeated = false) const;
  void ListObjects(const TopicPartitionId& partition, Result<StoredObjects> done) const;
  // Fails if these objects of a listing include archived ones that can't be read. It tries a byte
  // of at most 16, so a few among many restored ones might be found only by a later call.
  void CheckArchived(const TopicPartitionId& partition, StoredObjects objects, Done done) const;
  // nullopt: it's missing or damaged, or it's another object's.
  void LoadTrailer(const TopicPartitionId& partition, const StoredObject& object,
                   Result<std::optional<Trailer>> done) const;

 private:
  std::string WholeKey(const std::string& key) const;
  template <class Answer, class Send>
  void Request(const std::string& key, size_t bytes, Send send,
               absl::AnyInvocable<void(Answer)> done) const;
  void Put(const std::string& key, Buffer bytes, Done done) const;
  void Compare(const std::string& key, Buffer bytes, Done done) const;
  void ProbeIfNeeded(Done done) const;
  absl::Status LossError(const TopicPartitionId& partition, const Row& row, bool is_missing) const;

  TierContext* context_;
  Uuid cluster_;
};

}  // namespace catamaran::broker::tier
