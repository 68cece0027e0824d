// Replaces many files, each atomically, with few syncs.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/file_system.h"

namespace catamaran::migrate {

// So many bytes wait for their commit, or else one larger file.
inline constexpr uint64_t kUncommittedBytesMax = 32 << 20;

// Blocking. One owner. Invariant: a crash leaves each file with its old or its new content. Files
// between two commits change in any order.
class Replacements {
 public:
  explicit Replacements(FileSystem& fs) : fs_(fs) {}
  ~Replacements();  // removes what isn't committed, since it might fill the disk

  absl::Status Add(const std::string& path, std::string_view content);
  // With the bytes of `from` in [begin, end). Says after each piece how large it was.
  absl::Status Add(const std::string& path, File& from, uint64_t begin, uint64_t end,
                   const std::function<void(uint64_t)>& on_copied);
  // All that was added is durable under its name afterwards.
  absl::Status Commit();

 private:
  absl::StatusOr<std::shared_ptr<File>> Begin(const std::string& path, uint64_t bytes);
  absl::Status End(File& file);

  FileSystem& fs_;
  std::vector<std::string> paths_;
  uint64_t bytes_ = 0;  // that their temporary files take
};

}  // namespace catamaran::migrate
