// A bucket of immutable objects. README.md has its invariants and failures.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <string>

#include "base/executor.h"
#include "base/random.h"
#include "broker/tier/store/backend.h"

namespace catamaran::broker {

// A key is names between single slashes. A name has up to 200 letters, digits, '-' and '_'. No key
// can also be a folder of other keys.
inline constexpr size_t kObjectKeyBytesMax = 512;
inline constexpr size_t kStoreOperationsMax = 256;
inline constexpr int kStoreAttemptsMax = 5;

// Gives each operation a deadline and retries, and limits their number. Its backend makes the
// single attempts, on the store's own executor. The broker's process owns it through a RealStore.
//
// Thread-safe. Each `done` runs once, on any thread, perhaps before the method returns, and must be
// quick. All methods can fail with
// - kStorageFailed, which StoreTroubleOf explains. A change might still take effect, at any time;
// - kShuttingDown, of which the same is true;
// - kOverloaded or kInternal: too many operations run, or the caller broke a rule of this header.
class ObjectStore {
 public:
  template <class Result>
  using Done = absl::AnyInvocable<void(Result)>;

  // Destroy it when `executor` no longer runs anything.
  ObjectStore(std::string url, std::unique_ptr<StoreBackend> backend, Clock* clock,
              Executor* executor, Random random);

  const std::string& url() const { return url_; }
  Duration connect_timeout() const { return backend_->connect_timeout(); }

  void Put(std::string key, Buffer bytes, MonotonicTime deadline, Done<absl::Status> done);
  // Without a range: all of it. A range can't be empty. absl::IsNotFound: there is no such object.
  // kCorruptLog: it ends before the range does.
  void Get(std::string key, std::optional<ObjectRange> range, MonotonicTime deadline,
           Done<absl::StatusOr<Buffer>> done);
  // The objects at any depth below `folder`, such as "a/b/". `page` is empty for the first one.
  void List(std::string folder, std::string page, MonotonicTime deadline,
            Done<absl::StatusOr<ObjectPage>> done, size_t objects_max = SIZE_MAX);
  // Also succeeds if there is no such object.
  void Delete(std::string key, MonotonicTime deadline, Done<absl::Status> done);

  // Ends all operations, and refuses later ones. No attempt begins after `stopped` has run.
  void Stop(Task stopped);

 private:
  struct Operation {
    StoreRequest request;
    MonotonicTime deadline;
    StoreBackend::Done done;  // null: it has ended, and waits only for its attempt or pause
    TimerId timer = kNoTimer;
    int attempts = 0;
    absl::Status failure;  // the last
  };

  void Submit(StoreRequest request, MonotonicTime deadline, StoreBackend::Done done);
  void Begin(Operation begun);
  void Attempt(uint64_t id);
  void OnAttempt(uint64_t id, absl::StatusOr<StoreResult> result);
  void End(Operation& operation, absl::StatusOr<StoreResult> result);

  const std::string url_;
  Clock* const clock_;
  Executor* const executor_;
  std::atomic<bool> stopping_{false};
  // Owned by the executor.
  const std::unique_ptr<StoreBackend> backend_;
  Random random_;
  uint64_t last_id_ = 0;
  // Invariant: each has one attempt or pause under way. So a backend that hangs gets no more than
  // kStoreOperationsMax requests.
  std::map<uint64_t, Operation> operations_;
};

}  // namespace catamaran::broker
