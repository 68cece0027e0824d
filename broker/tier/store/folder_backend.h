// A folder as an object store: each object is a file, whose path is its key.
#pragma once

#include <functional>
#include <memory>

#include "base/executor.h"
#include "base/file_system.h"
#include "broker/tier/store/backend.h"

namespace catamaran::broker {

struct FolderOptions {
  // Called on the pool for each attempt, so a folder can come and go as a bucket can.
  std::function<absl::StatusOr<std::shared_ptr<FileSystem>>()> open;
  IoPool* pool = nullptr;
  Executor* executor = nullptr;
  size_t page_objects = 100'000;  // many, since each page reads whole directories
};

// The pool must end first.
std::unique_ptr<StoreBackend> MakeFolderBackend(FolderOptions options);

}  // namespace catamaran::broker
