// The database interface that the store needs: ordered keys in a few families, and batches that are
// atomic and synced. Implementations: RocksDB (rocks_log_store.cc), and for simulations a map with
// seeded faults (tests/raft/store/sim_store.h). All code that knows the meaning of the keys is one
// layer above, in kv_log_store.h, so simulations run that code and not a copy of it.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "raft/store/records.h"

namespace catamaran::raft {

// Applied in order: later steps see earlier ones.
struct KvStep {
  enum class Kind : uint8_t { kPut, kDelete, kDeleteRange };
  Kind kind = Kind::kPut;
  StoreFamily family = StoreFamily::kMeta;
  std::string key;
  std::string value;  // kPut: the value; kDeleteRange: the end, exclusive
};

class KvBatch {
 public:
  void Put(StoreFamily family, std::string key, std::string value) {
    Add({KvStep::Kind::kPut, family, std::move(key), std::move(value)});
  }
  void Delete(StoreFamily family, std::string key) {
    Add({KvStep::Kind::kDelete, family, std::move(key), {}});
  }
  void DeleteRange(StoreFamily family, std::string from, std::string end) {
    if (from < end) Add({KvStep::Kind::kDeleteRange, family, std::move(from), std::move(end)});
  }
  const std::vector<KvStep>& steps() const { return steps_; }
  size_t bytes() const { return bytes_; }  // of keys and values
  bool empty() const { return steps_.empty(); }

 private:
  void Add(KvStep step) {
    bytes_ += step.key.size() + step.value.size();
    steps_.push_back(std::move(step));
  }
  std::vector<KvStep> steps_;
  size_t bytes_ = 0;
};

// One call at a time; calls block.
class Kv {
 public:
  virtual ~Kv() = default;

  // Atomic, and durable when it returns OK. kStorageFull: nothing was changed, and a later Write
  // might succeed. After any other error the outcome is unknown, and the caller must not write any
  // more.
  virtual absl::Status Write(const KvBatch& batch) = 0;

  virtual absl::StatusOr<std::optional<std::string>> Get(StoreFamily family,
                                                         std::string_view key) = 0;
  // Visits keys in order from `from`, until `visit` returns false or an error. Returns that error.
  using Visit = std::function<absl::StatusOr<bool>(std::string_view key, std::string_view value)>;
  virtual absl::Status Scan(StoreFamily family, std::string_view from, const Visit& visit) = 0;
  // Returns the greatest key that is at most `at`, with its value.
  virtual absl::StatusOr<std::optional<std::pair<std::string, std::string>>> FindLast(
      StoreFamily family, std::string_view at) = 0;
};

}  // namespace catamaran::raft
