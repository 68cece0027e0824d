// What differs between kinds of object stores: one attempt at a request, and its errors.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/buffer.h"
#include "base/clock.h"

namespace catamaran::broker {

inline constexpr uint64_t kObjectBytesMax = 256 << 20;
// The default of tier.connect_timeout_ms. A resolver waits 5 s for a dead first name server.
inline constexpr Duration kStoreConnectTimeout = std::chrono::seconds(10);

struct ObjectRange {
  uint64_t position = 0;
  uint64_t length = 0;
  uint64_t end() const { return position + length; }
};

struct ListedObject {
  std::string key;  // another program's object can have any
  uint64_t size = 0;
  // Its storage class serves no reads. Only a read shows whether a person has restored it.
  bool is_archived = false;
  bool operator==(const ListedObject&) const = default;
};

struct ObjectPage {
  std::vector<ListedObject> objects;  // can be empty although more pages follow
  std::string next;                   // the token of the next page. Empty: this is the last
};

struct StoreRequest {
  enum class Verb : uint8_t { kPut, kGet, kList, kDelete };
  Verb verb = Verb::kGet;
  std::string key;                     // of kList: the folder
  Buffer bytes;                        // of kPut
  std::optional<ObjectRange> range;    // of kGet
  std::string page;                    // of kList
  size_t page_objects_max = SIZE_MAX;  // of kList. The store has a limit of its own
};

struct StoreResult {
  Buffer bytes;     // of kGet
  ObjectPage page;  // of kList
};

// Used only on the store's executor.
class StoreBackend {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<StoreResult>)>;

  virtual ~StoreBackend() = default;
  // `request` is valid, and lives until `done` runs. That is once, on the executor, and can be
  // after `deadline`. Errors: StoreError, MissingObject, ShortObject.
  virtual void Try(const StoreRequest& request, MonotonicTime deadline, Done done) = 0;
  // How long an attempt can wait for its connection. Thread-safe.
  virtual Duration connect_timeout() const { return Duration(0); }
};

struct StoreTrouble {
  std::string problem;        // sentences
  std::string provider_code;  // "NoSuchBucket"; can be empty
  std::string advice;         // sentences; can be empty
  bool is_transient = false;  // the same request might succeed in a moment
};
absl::Status StoreError(const StoreTrouble& trouble);    // kStorageFailed
StoreTrouble StoreTroubleOf(const absl::Status& error);  // of any error

absl::Status MissingObject(std::string_view key);                   // absl::NotFoundError
absl::Status ShortObject(std::string_view key, ObjectRange range);  // kCorruptLog

}  // namespace catamaran::broker
