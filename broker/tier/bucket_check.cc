#include "broker/tier/bucket_check.h"

#include <map>

#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr size_t kProbeBytes = 4096;
constexpr ObjectRange kProbePart = {1000, 2000};
// Above 1 MiB, libcurl asks before it sends a body, and nginx by default refuses it.
constexpr size_t kLargeProbeBytes = (1 << 20) + kProbeBytes;
// For the first write, beyond the time for its connections.
constexpr Duration kFirstAnswerTime = std::chrono::seconds(2);

Buffer ProbeContent(uint64_t id) {
  Random random(id);
  std::string content(kProbeBytes, '\0');
  for (char& byte : content) byte = static_cast<char>(random.Next());
  return Buffer::FromString(std::move(content));
}

Buffer LargeProbeContent(uint64_t id) {
  const Buffer part = ProbeContent(id);
  std::string content;
  content.reserve(kLargeProbeBytes);
  while (content.size() < kLargeProbeBytes) content += part.view();
  return Buffer::FromString(std::move(content));
}

BucketVerdict VerdictOf(BucketStep step, const absl::Status& status) {
  return status.ok() ? BucketVerdict() : BucketVerdict{step, StoreTroubleOf(status)};
}

absl::Status Inconsistent(std::string problem) {
  return StoreError(
      {.problem = std::move(problem),
       .advice = "Use a store that shows each change at once, without a cache in front of it."});
}

absl::Status CompareProbe(const absl::StatusOr<Buffer>& read, const Buffer& written) {
  if (absl::IsNotFound(read.status()))
    return Inconsistent("An object that was just written is missing.");
  if (!read.ok() || read->view() == written.view()) return read.status();
  return Inconsistent("An object has other bytes than were just written.");
}

}  // namespace

// The steps after the first write, one after the other. It owns itself until the last one has
// ended.
class BucketChecker::Run : public std::enable_shared_from_this<Run> {
 public:
  Run(BucketChecker checker, uint64_t own, uint64_t shared, Done done)
      : checker_(std::move(checker)), own_(own), shared_(shared), done_(std::move(done)) {}

  void OnWritten(BucketVerdict verdict) {
    if (verdict.failed != BucketStep::kNone) return done_(std::move(verdict));
    deadline_ = checker_.Deadline();
    store_.Put(large_key_, large_, deadline_, Then(&Run::OnLargeWritten));
  }

 private:
  template <class Result>
  ObjectStore::Done<Result> Then(void (Run::*step)(const Result&)) {
    return [self = shared_from_this(), step](Result result) { (*self.*step)(result); };
  }

  void OnLargeWritten(const absl::Status& status) {
    if (!status.ok()) return End(BucketStep::kWrite, status);
    store_.Get(large_key_, std::nullopt, deadline_, Then(&Run::OnWhole));
  }

  void OnWhole(const absl::StatusOr<Buffer>& read) {
    const absl::Status same = CompareProbe(read, large_);
    if (!same.ok()) return End(BucketStep::kRead, same);
    store_.Get(key_, kProbePart, deadline_, Then(&Run::OnPart));
  }

  // A first page of one object can't have both probes, so a second page must follow.
  void OnPart(const absl::StatusOr<Buffer>& read) {
    const absl::Status same =
        CompareProbe(read, ProbeContent(own_).Sub(kProbePart.position, kProbePart.length));
    if (!same.ok()) return End(BucketStep::kRead, same);
    store_.List(checker_.folder_, "", deadline_, Then(&Run::OnPage), /*objects_max=*/1);
  }

  void OnPage(const absl::StatusOr<ObjectPage>& page) {
    if (!page.ok()) return End(BucketStep::kList, page.status());
    for (const ListedObject& object : page->objects) {
      const auto probe = unlisted_.find(object.key);
      if (probe != unlisted_.end() && probe->second == object.size) unlisted_.erase(probe);
    }
    if (unlisted_.empty()) {
      if (shared_ == 0) return End(BucketStep::kList, absl::OkStatus());
      store_.Get(checker_.KeyOf(shared_), std::nullopt, deadline_, Then(&Run::OnShared));
    } else if (page->next.empty()) {
      End(BucketStep::kList, Inconsistent("The listing lacks an object that was just written."));
    } else {
      store_.List(checker_.folder_, page->next, deadline_, Then(&Run::OnPage));
    }
  }

  void OnShared(const absl::StatusOr<Buffer>& read) {
    if (!absl::IsNotFound(read.status())) {
      return End(BucketStep::kShare, CompareProbe(read, ProbeContent(shared_)));
    }
    End(BucketStep::kShare,
        StoreError({.problem = "Its bucket lacks an object that another broker has just written.",
                    .advice = "Give all brokers the same bucket and prefix in tier.url."}));
  }

  void End(BucketStep step, const absl::Status& status) {
    verdict_ = VerdictOf(step, status);
    deadline_ = checker_.Deadline();
    checker_.Delete(large_key_, deadline_, Then(&Run::OnLargeDeleted));
  }

  void OnLargeDeleted(const BucketVerdict& deletion) {
    if (verdict_.failed == BucketStep::kNone) verdict_ = deletion;
    checker_.Delete(key_, deadline_, Then(&Run::OnDeleted));
  }

  void OnDeleted(const BucketVerdict& deletion) {
    done_(verdict_.failed == BucketStep::kNone ? deletion : verdict_);
  }

  const BucketChecker checker_;
  const uint64_t own_;
  const uint64_t shared_;
  Done done_;
  ObjectStore& store_ = *checker_.store_;
  const std::string key_ = checker_.KeyOf(own_);
  const std::string large_key_ = key_ + "-large";
  const Buffer large_ = LargeProbeContent(own_);
  std::map<std::string, uint64_t> unlisted_ = {{key_, kProbeBytes}, {large_key_, kLargeProbeBytes}};
  MonotonicTime deadline_;
  BucketVerdict verdict_;  // of the first step that has failed
};

BucketChecker::BucketChecker(ObjectStore* store, Clock* clock, ClusterId cluster)
    : store_(store), clock_(clock), folder_(Cat(cluster.uuid.ToString(), "/check/")) {}

void BucketChecker::Check(uint64_t own, uint64_t shared, Done done) const {
  if (store_ == nullptr) return WriteProbe(own, std::move(done));
  WriteProbe(own, [run = std::make_shared<Run>(*this, own, shared, std::move(done))](
                      BucketVerdict verdict) { run->OnWritten(std::move(verdict)); });
}

void BucketChecker::WriteProbe(uint64_t id, Done done) const {
  if (store_ == nullptr) {
    return done({BucketStep::kConfigure,
                 {.problem = "The configuration names no bucket.",
                  .advice = "Set tier.url, and restart the broker."}});
  }
  store_->Put(KeyOf(id), ProbeContent(id), clock_->Now() + FirstWriteTime(),
              [done = std::move(done)](absl::Status status) mutable {
                done(VerdictOf(BucketStep::kWrite, status));
              });
}

// It might wait for the look-ups of two names, of STS and of the store. Later requests find the
// keys and the connection ready.
Duration BucketChecker::FirstWriteTime() const {
  const Duration connection = store_ == nullptr ? Duration(0) : store_->connect_timeout();
  return std::max(kBucketCheckTime, connection + kFirstAnswerTime);
}

void BucketChecker::DeleteProbe(uint64_t id, Done done) const {
  Delete(KeyOf(id), Deadline(), std::move(done));
}

void BucketChecker::Delete(const std::string& key, MonotonicTime deadline, Done done) const {
  store_->Delete(
      key, deadline,
      [store = store_, key, deadline, done = std::move(done)](absl::Status status) mutable {
        if (!status.ok()) return done(VerdictOf(BucketStep::kDelete, status));
        store->Get(key, std::nullopt, deadline,
                   [then = std::move(done)](absl::StatusOr<Buffer> read) mutable {
                     if (absl::IsNotFound(read.status())) return then({});
                     then(VerdictOf(BucketStep::kDelete,
                                    read.ok() ? Inconsistent("A deleted object can still be read.")
                                              : read.status()));
                   });
      });
}

std::string BucketChecker::KeyOf(uint64_t id) const {
  return Cat(folder_, absl::Hex(id, absl::kZeroPad16));
}

}  // namespace catamaran::broker
