#include "broker/tier/catalog.h"

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/join.h"
#include "base/text.h"
#include "base/varint.h"
#include "metadata/image/tier_records.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::broker::tier {
namespace {

constexpr char kCatalogFolder[] = "catalog/";
// A contested cluster deletes none, so it stores one only in so many rounds.
constexpr int kContestedRounds = 12;
constexpr size_t kProofsOfAKindMax = 32;

std::string CatalogKey(uint64_t name) {
  return Cat(kCatalogFolder, absl::Hex(name, absl::kZeroPad16));
}

void CommitBucket(TierContext* context, metadata::BucketState state, Done done) {
  context->metadata->Submit(
      metadata::UpdateBucketCommand{std::move(state)}, {},
      context->life.Once(
          [done = std::move(done)](const absl::StatusOr<metadata::Answer>& answer) mutable {
            done(answer.status());
          }));
}

// A name can be added or forgotten during the listing, so the states before and after it count.
class CatalogLister : public Steps<CatalogLister> {
 public:
  CatalogLister(TierContext* context, Result<Catalogs> done)
      : context_(context), done_(std::move(done)) {}

  void Start() { Refresh(Step(&CatalogLister::CheckMarker)); }
  void Fail(const absl::Status& error) { done_(error); }

 private:
  void Refresh(Done done) {
    context_->metadata->Refresh(
        context_->life.Once([this, done = std::move(done)](bool is_current) mutable {
          if (!is_current)
            return done(
                MakeError(Reason::kLeaderUnknown,
                          "This broker can't reach the controller. Retry after a short pause."));
          catalogs_.state = *context_->metadata->image()->bucket();
          known_.insert(catalogs_.state.catalogs.begin(), catalogs_.state.catalogs.end());
          known_.insert(catalogs_.state.abandoned.begin(), catalogs_.state.abandoned.end());
          done(absl::OkStatus());
        }));
  }
  void CheckMarker() { Bucket(context_).CheckMarker(Step(&CatalogLister::List)); }
  void List() {
    const auto add = [this](const ListedObject& object) {
      uint64_t name = 0;
      if (absl::SimpleHexAtoi(object.key, &name) && CatalogKey(name) == kCatalogFolder + object.key)
        catalogs_.listed.insert(name);
    };
    Bucket(context_).List(kCatalogFolder, add, Step(&CatalogLister::OnListed));
  }
  void OnListed() { Refresh(Step(&CatalogLister::Compare)); }
  void Compare() {
    absl::c_set_difference(catalogs_.listed, known_, std::back_inserter(catalogs_.foreign));
    done_(catalogs_);
  }

  TierContext* const context_;
  Result<Catalogs> done_;
  Catalogs catalogs_;
  std::set<uint64_t> known_;
};

void ReplaceMarker(TierContext* context, Done done) {
  const uint64_t marker = context->NewName();
  Bucket(context).StoreMarker(
      marker, [context, marker, done = std::move(done)](const absl::Status& status) mutable {
        if (!status.ok()) return done(status);
        const metadata::BucketRef before = context->metadata->image()->bucket();
        metadata::BucketState state = before ? *before : metadata::BucketState();
        state.marker = marker;
        CommitBucket(context, state, std::move(done));
      });
}

// Objects that only this cluster's bucket has, the newest first, since a lifecycle rule deletes the
// oldest. Empty: no records depend on the bucket.
std::vector<std::string> ProofsOfBucket(const metadata::MetadataImage& image) {
  std::vector<std::pair<TimestampMs, std::string>> heads;
  for (const metadata::TopicRef& topic : image.stored_topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::TierRef& tier = topic->partitions[i].tier;
      if (!tier || tier->is_empty()) continue;
      const Row head = DecodeRow(tier->manifest).value();
      heads.emplace_back(
          head.dates.appended,
          FolderOf({topic->id, PartitionIndex(static_cast<int32_t>(i))}) + head.object.ToString());
    }
  }
  std::sort(heads.rbegin(), heads.rend());
  std::vector<std::string> keys;
  for (size_t i = 0; i < std::min(heads.size(), kProofsOfAKindMax); ++i)
    keys.push_back(heads[i].second);
  const size_t catalogs = keys.empty() ? 0 : image.bucket()->catalogs.size();
  for (size_t i = 0; i < std::min(catalogs, kProofsOfAKindMax); ++i)
    keys.push_back(CatalogKey(image.bucket()->catalogs[catalogs - 1 - i]));
  return keys;
}

}  // namespace

void ListCatalogs(TierContext* context, Result<Catalogs> done) {
  std::make_shared<CatalogLister>(context, std::move(done))->Start();
}

// In another bucket, a new marker would make all objects count as lost.
void MarkBucket(TierContext* context, bool is_forced, Done done) {
  const std::vector<std::string> keys = ProofsOfBucket(*context->metadata->image());
  if (keys.empty() || is_forced) return ReplaceMarker(context, std::move(done));
  struct Search {
    bool has_found = false;
    absl::Status error;
  };
  const auto join = Join<Search>::Of(
      keys.size(), {}, [context, one = keys[0], done = std::move(done)](Search search) mutable {
        if (search.has_found) return ReplaceMarker(context, std::move(done));
        if (!search.error.ok()) return done(search.error);
        done(MakeError(
            Reason::kInvalidConfig,
            Cat("The bucket has none of this cluster's newest objects, such as ", one,
                ", so it might be the wrong one. Nothing was changed. Check 'tier.url', and that "
                "a folder is mounted. If the bucket is the right one, pass --force. That deletes "
                "nothing: the leaders upload again what the disks have, and name what is lost.")));
      });
  for (const std::string& key : keys) {
    Bucket(context).Get(key, ObjectRange{0, 1}, [join](const absl::StatusOr<Buffer>& bytes) {
      join->Add([&bytes](Search& search) {
        search.has_found |= bytes.ok();
        if (!absl::IsNotFound(bytes.status())) search.error.Update(bytes.status());
      });
    });
  }
}

void ConfirmCatalogs(TierContext* context, Result<bool> done) {
  if (!context->metadata->image()->bucket()) return done(false);
  ListCatalogs(context, [context, done = std::move(done)](absl::StatusOr<Catalogs> found) mutable {
    if (!found.ok()) return done(found.status());
    metadata::BucketState& state = found->state;
    if (!std::exchange(state.is_contested, false) && found->foreign.empty()) return done(false);
    // They stay in the bucket, where they tell a restore which objects to leave out.
    absl::c_copy(found->foreign, std::back_inserter(state.abandoned));
    const auto kept = state.abandoned.end() - std::min<ptrdiff_t>(std::ssize(state.abandoned),
                                                                  metadata::kAbandonedCatalogsMax);
    state.catalogs.insert(state.catalogs.begin(), state.abandoned.begin(), kept);
    state.abandoned.erase(state.abandoned.begin(), kept);
    if (state.catalogs.size() > metadata::kCatalogsMax) {
      std::erase_if(state.catalogs, [&](uint64_t name) { return !found->listed.contains(name); });
    }
    CommitBucket(context, state, [then = std::move(done)](const absl::Status& status) mutable {
      status.ok() ? then(true) : then(status);
    });
  });
}

void CatalogKeeper::OnTick() {
  const metadata::ImageRef image = context_->metadata->image();
  if (!image->bucket() || image->controller() != context_->self) {
    error_ = absl::OkStatus();
  } else if (context_->Now() >= again_) {
    again_ = kNever;
    ListCatalogs(context_, Step(&CatalogKeeper::OnListed));
  }
}

void CatalogKeeper::Fail(const absl::Status& error) {
  const bool is_of_bucket = ReasonOf(error) == Reason::kStorageFailed;
  if (is_of_bucket) error_ = error;
  again_ = context_->Now() + context_->options.pause_max / (is_of_bucket ? 3 : 30);
}

void CatalogKeeper::OnListed(Catalogs catalogs) {
  catalogs_ = std::move(catalogs);
  context_->Compute(
      [image = context_->metadata->image(), finds_foreign = !catalogs_.foreign.empty()] {
        return metadata::EncodeCatalog(*image, finds_foreign);
      },
      Step(&CatalogKeeper::OnEncoded));
}

void CatalogKeeper::OnEncoded(std::string content) {
  metadata::BucketState state = catalogs_.state;
  std::vector<uint64_t>& names = state.catalogs;
  state.is_contested |= !catalogs_.foreign.empty();
  oldest_.clear();
  size_t newer = 0;
  for (size_t i = state.is_contested ? 0 : names.size(); i-- > 0;) {
    const bool is_listed = catalogs_.listed.contains(names[i]);
    if (newer < context_->options.catalogs_kept) {
      newer += is_listed;
    } else if (is_listed) {
      oldest_.push_back(names[i]);
    } else {
      names.erase(names.begin() + static_cast<ptrdiff_t>(i));
    }
  }
  // After a failure, the same catalog is tried again, so that the names don't pile up.
  const bool is_ours = !names.empty() && names.back() == name_;
  const bool is_early =
      catalogs_.state.is_contested &&
      context_->Now() < made_at_ + kContestedRounds * context_->options.catalog_interval;
  const bool has_changed = Crc32c(content) != content_crc_ || !catalogs_.listed.contains(name_);
  if (!is_ours) unstored_ = Buffer();
  if (names.size() < metadata::kCatalogsMax &&
      (!is_ours || (unstored_.empty() && has_changed && !is_early))) {
    names.push_back(name_ = context_->NewName());
    content_crc_ = Crc32c(content);
    made_at_ = context_->Now();
    std::string time;
    AppendBigEndian(&time, context_->clock->WallNow().value());
    unstored_ =
        Buffer::FromString(storage::EncodeFrame(storage::FileKind::kTierCatalog, time + content));
  }
  state == catalogs_.state ? OnNamed()
                           : CommitBucket(context_, state, Step(&CatalogKeeper::OnNamed));
}

void CatalogKeeper::OnNamed() {
  if (unstored_.empty()) return DeleteOldest();
  Bucket(context_).Store(CatalogKey(name_), unstored_, Step(&CatalogKeeper::OnStored));
}

void CatalogKeeper::OnStored() {
  unstored_ = Buffer();
  DeleteOldest();
}

void CatalogKeeper::DeleteOldest() {
  if (oldest_.empty()) {
    error_ = absl::OkStatus();
    again_ = context_->Now() + context_->options.catalog_interval;
    return;
  }
  Bucket(context_).Delete(CatalogKey(oldest_.back()), Step(&CatalogKeeper::DeleteOldest));
  oldest_.pop_back();
}

}  // namespace catamaran::broker::tier
