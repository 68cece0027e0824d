#include "broker/tier/store/object_store.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "base/backoff.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

constexpr Duration kFirstPauseMax = std::chrono::milliseconds(100);
constexpr size_t kKeyNameBytesMax = 200;

bool IsKeyName(std::string_view name) {
  const auto is_plain = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  };
  return !name.empty() && name.size() <= kKeyNameBytesMax && absl::c_all_of(name, is_plain);
}

bool IsValid(const StoreRequest& request) {
  std::string_view key = request.key;
  if (request.verb == StoreRequest::Verb::kList) {
    if (!key.ends_with('/')) return false;
    key.remove_suffix(1);
  }
  const ObjectRange range = request.range.value_or(ObjectRange{0, 1});
  return key.size() <= kObjectKeyBytesMax && absl::c_all_of(Split(key, '/'), IsKeyName) &&
         request.bytes.size() <= kObjectBytesMax && range.position < range.end() &&
         range.end() <= kObjectBytesMax && request.page_objects_max > 0;
}

absl::Status StoreStops() {
  return MakeError(Reason::kShuttingDown,
                   "This broker is stopping, and no longer uses the bucket.");
}

StoreBackend::Done WithStatus(ObjectStore::Done<absl::Status> done) {
  return [done = std::move(done)](absl::StatusOr<StoreResult> result) mutable {
    done(std::move(result).status());
  };
}

template <class Part>
StoreBackend::Done WithPart(Part StoreResult::*part, ObjectStore::Done<absl::StatusOr<Part>> done) {
  return [part, done = std::move(done)](absl::StatusOr<StoreResult> result) mutable {
    result.ok() ? done(std::move((*result).*part)) : done(std::move(result).status());
  };
}

}  // namespace

ObjectStore::ObjectStore(std::string url, std::unique_ptr<StoreBackend> backend, Clock* clock,
                         Executor* executor, Random random)
    : url_(std::move(url)),
      clock_(clock),
      executor_(executor),
      backend_(std::move(backend)),
      random_(random) {}

void ObjectStore::Put(std::string key, Buffer bytes, MonotonicTime deadline,
                      Done<absl::Status> done) {
  Submit({.verb = StoreRequest::Verb::kPut, .key = std::move(key), .bytes = std::move(bytes)},
         deadline, WithStatus(std::move(done)));
}

void ObjectStore::Get(std::string key, std::optional<ObjectRange> range, MonotonicTime deadline,
                      Done<absl::StatusOr<Buffer>> done) {
  Submit({.verb = StoreRequest::Verb::kGet, .key = std::move(key), .range = range}, deadline,
         WithPart(&StoreResult::bytes, std::move(done)));
}

void ObjectStore::List(std::string folder, std::string page, MonotonicTime deadline,
                       Done<absl::StatusOr<ObjectPage>> done, size_t objects_max) {
  Submit({.verb = StoreRequest::Verb::kList,
          .key = std::move(folder),
          .page = std::move(page),
          .page_objects_max = objects_max},
         deadline, WithPart(&StoreResult::page, std::move(done)));
}

void ObjectStore::Delete(std::string key, MonotonicTime deadline, Done<absl::Status> done) {
  Submit({.verb = StoreRequest::Verb::kDelete, .key = std::move(key)}, deadline,
         WithStatus(std::move(done)));
}

void ObjectStore::Stop(Task stopped) {
  stopping_ = true;
  executor_->Post([this, stopped = std::move(stopped)]() mutable {
    for (auto& [id, operation] : operations_) End(operation, StoreStops());
    stopped();
  });
}

void ObjectStore::Submit(StoreRequest request, MonotonicTime deadline, StoreBackend::Done done) {
  if (stopping_) return done(StoreStops());
  if (!IsValid(request)) {
    return done(
        MakeError(Reason::kInternal, Cat("The key, size or range of the object '",
                                         Shown(request.key.substr(0, 200)), "' isn't valid.")));
  }
  executor_->Post(
      [this, operation = Operation{std::move(request), deadline, std::move(done)}]() mutable {
        Begin(std::move(operation));
      });
}

void ObjectStore::Begin(Operation begun) {
  if (stopping_) return begun.done(StoreStops());
  if (operations_.size() >= kStoreOperationsMax) {
    return begun.done(
        MakeError(Reason::kOverloaded, Cat("This broker already has ", kStoreOperationsMax,
                                           " requests to the bucket. Retry after a pause.")));
  }
  begun.failure = StoreError({.problem = "The bucket didn't answer in time.",
                              .advice = "Check the store's load, and the network to it.",
                              .is_transient = true});
  if (begun.deadline <= clock_->Now()) return begun.done(std::move(begun.failure));
  Operation& operation = operations_[++last_id_] = std::move(begun);
  operation.timer = executor_->PostAt(
      operation.deadline, [this, &operation] { End(operation, std::move(operation.failure)); });
  Attempt(last_id_);
}

void ObjectStore::Attempt(uint64_t id) {
  Operation& operation = operations_.at(id);
  if (operation.done == nullptr) {
    operations_.erase(id);
    return;
  }
  ++operation.attempts;
  backend_->Try(
      operation.request, operation.deadline,
      [this, id](absl::StatusOr<StoreResult> result) { OnAttempt(id, std::move(result)); });
}

void ObjectStore::OnAttempt(uint64_t id, absl::StatusOr<StoreResult> result) {
  Operation& operation = operations_.at(id);
  if (operation.done != nullptr && operation.attempts < kStoreAttemptsMax &&
      StoreTroubleOf(result.status()).is_transient) {
    operation.failure = std::move(result).status();
    // At random, so that the brokers don't return to a busy store all at once.
    const int64_t longest = DoublingPause(kFirstPauseMax, operation.attempts - 1).count();
    const Duration pause(random_.Between(longest / 2, longest));
    executor_->PostAt(clock_->Now() + pause, [this, id] { Attempt(id); });
    return;
  }
  End(operation, std::move(result));
  operations_.erase(id);
}

void ObjectStore::End(Operation& operation, absl::StatusOr<StoreResult> result) {
  if (operation.done == nullptr) return;
  executor_->Cancel(operation.timer);
  std::exchange(operation.done, nullptr)(std::move(result));
}

}  // namespace catamaran::broker
