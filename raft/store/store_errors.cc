#include "raft/store/store_errors.h"

#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::raft {

absl::Status CorruptStoreError(std::string_view what) {
  return MakeError(
      Reason::kCorruptLog,
      absl::StrCat(
          "The store of the metadata quorum is damaged: ", std::string(what),
          ". This node can no longer vote. Keep the directory, which also has the partitions, and "
          "start this node with an empty one, so that it joins as a new member."));
}

absl::Status StoreFullError(const std::string& path) {
  return MakeError(
      Reason::kStorageFull,
      absl::StrCat("The disk of the metadata quorum's store, ", path,
                   ", is full. Free disk space. The node then continues automatically."),
      {{"path", path}});
}

absl::Status StoreFailedError(const std::string& path, const std::string& what) {
  return MakeError(Reason::kStorageFailed,
                   absl::StrCat("The store of the metadata quorum in ", path, " failed: ", what,
                                ". Check the disk, then restart the node."),
                   {{"path", path}});
}

}  // namespace catamaran::raft
