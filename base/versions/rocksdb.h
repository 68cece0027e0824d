// What differs between Debian's RocksDB 7.8 and current versions (README.md).
#pragma once

#include <rocksdb/db.h>
#include <rocksdb/version.h>

#include <memory>

namespace catamaran::versions {

// What DB::Open fills in. A std::unique_ptr<rocksdb::DB> can be made of it, by a move.
#if ROCKSDB_MAJOR < 10
using OpenedRocksDb = rocksdb::DB*;
#else
using OpenedRocksDb = std::unique_ptr<rocksdb::DB>;
#endif

}  // namespace catamaran::versions
