#include "broker/tier/bucket.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "broker/tier/store/object_store.h"

namespace catamaran::broker::tier {
namespace {

constexpr size_t kBytesPerSecondMin = 256 << 10;
constexpr size_t kArchivedTriesMax = 16;

std::string MarkerKey(uint64_t marker) {
  return Cat("marker/", absl::Hex(marker, absl::kZeroPad16));
}

bool IsGone(const absl::Status& error) {
  return absl::IsNotFound(error) || ReasonOf(error) == Reason::kCorruptLog;
}

// Ends at the first error.
void InTurn(std::vector<std::function<void(Done)>> steps, Done done) {
  if (steps.empty()) return done(absl::OkStatus());
  steps.front()([steps, done = std::move(done)](const absl::Status& status) mutable {
    status.ok() ? InTurn({steps.begin() + 1, steps.end()}, std::move(done)) : done(status);
  });
}

absl::Status StatusOf(const absl::Status& status) { return status; }
absl::Status StatusOf(const auto& result) { return result.status(); }

}  // namespace

std::optional<storage::DamagedRange> LossOf(const absl::Status& error) {
  const int64_t to = NumberIn(error, "lost_to");
  if (to <= 0) return std::nullopt;
  return storage::DamagedRange{Offset(NumberIn(error, "lost_from")), Offset(to)};
}

bool IsRecordLost(const absl::Status& error, Offset offset) {
  return LossOf(error).has_value() && offset.value() >= NumberIn(error, "records_from");
}

std::string Explain(const absl::Status& error) {
  const StoreTrouble trouble = StoreTroubleOf(error);
  return Cat(trouble.problem, trouble.advice.empty() ? "" : " ", trouble.advice);
}

std::string FolderOf(const TopicPartitionId& partition) {
  return Cat(partition.topic.uuid.ToString(), "/", partition.partition.value(), "/");
}

const StoredObject* FindObject(const StoredObjects& objects, const ObjectName& name) {
  const auto it = std::partition_point(objects.begin(), objects.end(),
                                       [&name](const auto& each) { return each.name < name; });
  return it != objects.end() && it->name == name ? &*it : nullptr;
}

std::string Bucket::WholeKey(const std::string& key) const {
  const Uuid cluster =
      cluster_.is_nil() ? context_->metadata->image()->cluster_id().uuid : cluster_;
  return Cat(cluster.ToString(), "/", key);
}

template <class Answer, class Send>
void Bucket::Request(const std::string& key, size_t bytes, Send send,
                     absl::AnyInvocable<void(Answer)> done) const {
  context_->counters->Add(Counter::kTierRequests);
  ObjectStore::Done<Answer> answered =
      context_->life.Once([context = context_, done = std::move(done)](Answer answer) mutable {
        if (!StatusOf(answer).ok()) context->counters->Add(Counter::kTierErrors);
        done(std::move(answer));
      });
  if (context_->store == nullptr) {
    return answered(
        StoreError({.problem = Cat("Broker ", context_->self.value(), " has no bucket."),
                    .advice = "Set 'tier.url' in its configuration, and restart it."}));
  }
  const Duration time =
      context_->options.request_timeout + std::chrono::seconds(bytes / kBytesPerSecondMin);
  send(WholeKey(key), context_->Now() + time, std::move(answered));
}

void Bucket::Get(const std::string& key, std::optional<ObjectRange> range,
                 Result<Buffer> done) const {
  Request<absl::StatusOr<Buffer>>(
      key, range ? range->length : 0,
      [&](std::string whole, auto... rest) {
        context_->store->Get(whole, range, std::move(rest)...);
      },
      [context = context_, done = std::move(done)](absl::StatusOr<Buffer> bytes) mutable {
        if (bytes.ok()) context->counters->Add(Counter::kTierDownloadedBytes, std::ssize(*bytes));
        done(std::move(bytes));
      });
}

void Bucket::Delete(const std::string& key, Done done) const {
  Request<absl::Status>(
      key, 0, [this](auto... all) { context_->store->Delete(std::move(all)...); },
      [context = context_, done = std::move(done)](const absl::Status& status) mutable {
        if (status.ok()) context->counters->Add(Counter::kTierDeletions);
        done(status);
      });
}

void Bucket::List(const std::string& folder, std::function<void(const ListedObject&)> visit,
                  Done done, std::string page) const {
  Request<absl::StatusOr<ObjectPage>>(
      folder, 0,
      [&](std::string whole, auto... rest) {
        context_->store->List(whole, page, std::move(rest)...);
      },
      [*this, folder, visit,
       done = std::move(done)](const absl::StatusOr<ObjectPage>& listed) mutable {
        if (!listed.ok()) return done(listed.status());
        for (const auto& [key, size, is_archived] : listed->objects) {
          visit({key.substr(key.find('/') + 1 + folder.size()), size, is_archived});
        }
        if (listed->next.empty()) return done(absl::OkStatus());
        List(folder, visit, std::move(done), listed->next);
      });
}

void Bucket::ListObjects(const TopicPartitionId& partition, Result<StoredObjects> done) const {
  const auto objects = std::make_shared<StoredObjects>();
  const auto add = [objects](const ListedObject& object) {
    if (const auto name = ObjectName::Parse(object.key))
      objects->push_back({*name, object.size, object.is_archived});
  };
  List(FolderOf(partition), add,
       [objects, done = std::move(done)](const absl::Status& status) mutable {
         if (!status.ok()) return done(status);
         std::sort(objects->begin(), objects->end(),
                   [](const auto& a, const auto& b) { return a.name < b.name; });
         done(std::move(*objects));
       });
}

void Bucket::CheckArchived(const TopicPartitionId& partition, StoredObjects objects,
                           Done done) const {
  std::erase_if(objects, [](const StoredObject& object) { return !object.is_archived; });
  const size_t count = objects.size();
  std::vector<std::function<void(Done)>> tries;
  while (!objects.empty() && tries.size() < kArchivedTriesMax) {
    std::swap(objects[context_->random.Below(objects.size())], objects.back());
    const std::string key = FolderOf(partition) + objects.back().name.ToString();
    objects.pop_back();
    tries.push_back([*this, key, count](Done next) {
      Get(key, ObjectRange{0, 1},
          [count, whole = WholeKey(key),
           then = std::move(next)](const absl::StatusOr<Buffer>& byte) mutable {
            if (byte.ok() || IsGone(byte.status())) return then(absl::OkStatus());
            StoreTrouble trouble = StoreTroubleOf(byte.status());
            trouble.problem =
                Cat("The bucket has archived ", count, " of the partition's objects, and ", whole,
                    " can't be read. ", trouble.problem);
            then(StoreError(trouble));
          });
    });
  }
  InTurn(std::move(tries), context_->life.Once(std::move(done)));
}

void Bucket::LoadTrailer(const TopicPartitionId& partition, const StoredObject& object,
                         Result<std::optional<Trailer>> done) const {
  const uint64_t size = std::max<uint64_t>(object.size, 1);
  const uint64_t length = std::min<uint64_t>(size, kTrailerBytesMax);
  Get(FolderOf(partition) + object.name.ToString(), ObjectRange{size - length, length},
      [partition, name = object.name,
       done = std::move(done)](const absl::StatusOr<Buffer>& bytes) mutable {
        if (!bytes.ok() && !IsGone(bytes.status())) return done(bytes.status());
        const std::optional<Trailer> trailer = DecodeTrailer(bytes.ok() ? bytes->view() : "");
        const bool is_its_own = trailer && trailer->partition == partition &&
                                trailer->head.object == name && trailer->head.end == name.end;
        done(is_its_own ? trailer : std::nullopt);
      });
}

void Bucket::Put(const std::string& key, Buffer bytes, Done done) const {
  Request<absl::Status>(
      key, bytes.size(),
      [&](std::string whole, auto... rest) {
        context_->store->Put(whole, bytes, std::move(rest)...);
      },
      [context = context_, size = std::ssize(bytes),
       done = std::move(done)](const absl::Status& status) mutable {
        if (status.ok()) context->counters->Add(Counter::kTierUploadedBytes, size);
        done(status);
      });
}

void Bucket::Compare(const std::string& key, Buffer bytes, Done done) const {
  const absl::Status differs = StoreError(
      {.problem = Cat("The bucket took the object ", key, ", but doesn't return the same bytes."),
       .advice = "Check the store, and any proxy before it."});
  Get(key, ObjectRange{0, bytes.size()},
      [context = context_, bytes, differs,
       done = std::move(done)](const absl::StatusOr<Buffer>& stored) mutable {
        if (!stored.ok()) return done(IsGone(stored.status()) ? differs : stored.status());
        context->Compute(
            [=] { return stored->view() == bytes.view() ? absl::OkStatus() : differs; },
            std::move(done));
      });
}

// The probe has a key of its own, so no cache and no earlier probe can answer for it.
void Bucket::ProbeIfNeeded(Done done) const {
  if (!context_->failed_uploads.needs_probe()) return done(absl::OkStatus());
  const std::string key = Cat("check/", absl::Hex(context_->NewName(), absl::kZeroPad16));
  const Buffer text = Buffer::Copy("Catamaran tries whether it can read what it writes.\n");
  InTurn({std::bind_front(&Bucket::Put, *this, key, text),
          std::bind_front(&Bucket::Compare, *this, key, text)},
         [*this, key, done = std::move(done)](const absl::Status& status) mutable {
           if (status.ok()) context_->failed_uploads.OnProbeRead();
           // Not Delete(), which counts objects with records.
           Request<absl::Status>(
               key, 0, [this](auto... all) { context_->store->Delete(std::move(all)...); },
               [](const absl::Status&) {});
           done(status);
         });
}

// A folder can be unmounted and back within an upload. With the marker between them, the write and
// the read can't both fall into that time.
void Bucket::Store(const std::string& key, Buffer bytes, Done done) const {
  const std::string folder = key.substr(0, key.rfind('/') + 1);
  if (absl::Status paused = context_->failed_uploads.Admit(folder, context_->Now()); !paused.ok())
    return context_->life.Once(std::move(done))(std::move(paused));
  const auto check = std::bind_front(&Bucket::CheckMarker, *this);
  const auto read_back = [*this, folder, key, bytes](Done next) {
    Compare(
        key, bytes,
        [context = context_, folder, then = std::move(next)](const absl::Status& status) mutable {
          context->failed_uploads.OnReadBack(folder, status, context->Now(),
                                             context->options.pause_max);
          then(status);
        });
  };
  InTurn({check, std::bind_front(&Bucket::ProbeIfNeeded, *this),
          std::bind_front(&Bucket::Put, *this, key, bytes), check, read_back},
         [context = context_, done = std::move(done)](const absl::Status& status) mutable {
           if (!status.ok()) context->failed_uploads.OnFailed();
           done(status);
         });
}

void Bucket::StoreMarker(uint64_t marker, Done done) const {
  const Buffer text = Buffer::Copy("Catamaran recognizes its bucket by this object.\n");
  InTurn({std::bind_front(&Bucket::Put, *this, MarkerKey(marker), text),
          std::bind_front(&Bucket::Compare, *this, MarkerKey(marker), text)},
         std::move(done));
}

void Bucket::CheckMarker(Done done) const {
  if (!cluster_.is_nil()) return Bucket(context_).CheckMarker(std::move(done));
  const std::string key = MarkerKey(context_->metadata->image()->bucket()->marker);
  Get(key, std::nullopt,
      [context = context_, key, done = std::move(done)](const auto& marker) mutable {
        if (!absl::IsNotFound(marker.status())) return done(marker.status());
        done(StoreError(
            {.problem = Cat("The bucket of broker ", context->self.value(),
                            " lacks this cluster's object ", key, "."),
             .advice =
                 "Check its 'tier.url', and that a folder is mounted. If the bucket is the right "
                 "one, "
                 "find out what deletes its objects, and run 'catamaran tier enable' again."}));
      });
}

absl::Status Bucket::LossError(const TopicPartitionId& partition, const Row& row,
                               bool is_missing) const {
  return MakeError(
      Reason::kCorruptLog,
      Cat("The offsets ", row.base.value(), " to ", row.end.value() - 1,
          " can't be read: the object ", WholeKey(FolderOf(partition)), row.object.ToString(),
          row.is_hole() ? " was missing or damaged at the last repair"
          : is_missing  ? " is missing from the bucket"
                        : " in the bucket is damaged",
          ". 'catamaran cluster health' says what to do."),
      {{"lost_from", Cat(row.base.value())},
       {"lost_to", Cat(row.end.value())},
       {"records_from", Cat(row.is_leaf() ? 0 : row.object.base.value())}});
}

void Bucket::Load(const TopicPartitionId& partition, const Row& row, Result<PieceRef> done,
                  bool is_repeated) const {
  if (row.is_hole())
    return context_->life.Once(std::move(done))(LossError(partition, row, /*is_missing=*/false));
  Result<PieceRef> judge = [=, *this,
                            done = std::move(done)](absl::StatusOr<PieceRef> piece) mutable {
    if (piece.ok() ? *piece != nullptr : !IsGone(piece.status())) return done(std::move(piece));
    if (is_repeated) return done(LossError(partition, row, absl::IsNotFound(piece.status())));
    CheckMarker(
        [*this, partition, row, then = std::move(done)](const absl::Status& status) mutable {
          status.ok() ? Load(partition, row, std::move(then), /*is_repeated=*/true) : then(status);
        });
  };
  Get(FolderOf(partition) + row.object.ToString(), ObjectRange{row.position, row.length},
      [context = context_, row,
       judge = std::move(judge)](const absl::StatusOr<Buffer>& bytes) mutable {
        if (!bytes.ok()) return judge(bytes.status());
        context->Compute([row, bytes] { return DecodePiece(row, *bytes); }, std::move(judge));
      });
}

}  // namespace catamaran::broker::tier
