// For tests that look at the files of a log, or change them.
#pragma once

#include <map>
#include <string>

#include "gtest/gtest.h"
#include "storage/segment/segment.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {

inline constexpr uint32_t kTestSalt = 0x5a17c0de;

inline LogConfig Salted(LogConfig config = {}) {
  config.salt = kTestSalt;
  return config;
}

inline bool HasAside(FileSystem& fs) { return fs.List("aside").ok(); }

inline absl::Status RunJob(LogHarness& h, MaintenanceJob job) {
  job.Run();
  return h.log().FinishMaintenance(std::move(job));
}

inline std::string SegmentPath(int64_t base, std::string_view suffix = kLogSuffix) {
  return "topic-3/" + SegmentFileName(Offset(base), suffix);
}

// The files of a log's directory, by path.
using LogFiles = std::map<std::string, std::string>;

inline LogFiles ReadLogFiles(FileSystem& fs) {
  LogFiles files;
  for (const FileInfo& file : fs.List("topic-3").value_or(std::vector<FileInfo>())) {
    const std::string path = "topic-3/" + file.name;
    files[path] = ReadWholeFile(fs, path, file.size).value();
  }
  return files;
}

// In place, so an open log sees them, too.
inline void WriteLogFiles(FileSystem& fs, const LogFiles& files) {
  ASSERT_TRUE(fs.MakeDirectory("topic-3").ok());
  for (const auto& [path, bytes] : files) {
    const std::shared_ptr<File> file = fs.Open(path, OpenMode::kCreate).value();
    ASSERT_TRUE(file->WriteAt(0, bytes).ok() && file->Truncate(bytes.size()).ok());
  }
}

}  // namespace catamaran::storage
