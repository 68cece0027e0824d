// The store on RocksDB. Only rocks_log_store.cc and its two headers include RocksDB.
//
// If opening fails, nothing was written: the database is first opened read-only, its identity
// compared, its write-ahead log checked (wal_check.h) and every key and entry verified. Only then
// is it opened for writing.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "raft/store/log_store.h"

namespace rocksdb {
class Env;
}

namespace catamaran::raft {

// If less space than this would be free after a write, it's rejected with kStorageFull before it
// changes anything. So RocksDB always has space to flush and compact, and its own error handling
// isn't needed.
inline constexpr uint64_t kStoreFreeBytesMin = uint64_t{8} << 20;

struct RocksStoreOptions {
  std::string path;  // the store's own directory; its parent must exist, and gets .NAME.synced
  // If nil here, any cluster in the store is accepted. If nil in the store, it matches any cluster.
  StoreIdentity identity;
  // Whether to create a missing store. Set it only if there never was one: a node that takes an
  // emptied directory for a new one has lost its vote (R16 in docs/invariants.md). If false, a
  // missing store is kCorruptLog.
  bool create_if_missing = false;
  // Called on any thread with RocksDB's warnings, one line each. Can be empty.
  std::function<void(std::string_view)> on_warning;
  // Threads and files; nullptr: the operating system's. Must outlive the store.
  rocksdb::Env* env = nullptr;
  // Above 0: every memtable has this size, at least 64 KiB, so that tests see flushes.
  size_t memtable_bytes = 0;
};

// Errors in addition to those in log_store.h: kDirectoryMismatch (another cluster or replica),
// kUnsupportedVersion (a newer format), kDirectoryInUse (already open).
absl::StatusOr<std::unique_ptr<LogStore>> OpenRocksLogStore(const RocksStoreOptions& options);

// Returns the store's content, verified as by OpenRocksLogStore, without changing anything: the
// start isn't counted. For tools that inspect a stopped node. create_if_missing must be false. Same
// errors.
absl::StatusOr<OpenedStore> InspectRocksLogStore(const RocksStoreOptions& options);

}  // namespace catamaran::raft
