// The files of a partition's directory, as one listing has shown them.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/text.h"
#include "storage/log/log_config.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

// It changes no file. Blocking; owned by the job that loads the log.
class LogDirectory {
 public:
  // A missing directory has no files.
  static absl::StatusOr<LogDirectory> List(FileSystem& fs, LogIdentity identity);

  FileSystem& fs() const { return *fs_; }
  const LogIdentity& identity() const { return identity_; }
  std::string PathOf(std::string_view name) const { return Cat(identity_.directory, "/", name); }

  const std::map<std::string, uint64_t, std::less<>>& sizes() const { return sizes_; }  // by name
  const std::vector<SegmentName>& segments() const { return segments_; }                // ascending
  bool Has(std::string_view name) const { return sizes_.contains(name); }
  // 0 if it's missing.
  uint64_t SizeOf(std::string_view name) const;
  uint64_t SizeOf(const SegmentName& segment) const {
    return SizeOf(SegmentFileName(segment, kLogSuffix));
  }

  // A bad sector is damage like any other, so such a file reads as empty.
  absl::StatusOr<std::string> ReadSmallFile(std::string_view name) const;
  std::shared_ptr<SegmentFiles> FilesOf(const SegmentName& segment) const;
  // The whole file, whatever offsets it has.
  SegmentView ViewOf(std::shared_ptr<SegmentFiles> files, const LogKey& key) const;
  SegmentView ViewOf(const SegmentName& segment, const LogKey& key) const {
    return ViewOf(FilesOf(segment), key);
  }

  // kCorruptLog, for a log that doesn't open.
  absl::Status Refusal(std::string_view what) const;

 private:
  LogDirectory(FileSystem& fs, LogIdentity identity) : fs_(&fs), identity_(std::move(identity)) {}

  FileSystem* fs_;
  LogIdentity identity_;
  std::map<std::string, uint64_t, std::less<>> sizes_;
  std::vector<SegmentName> segments_;
};

}  // namespace catamaran::storage
