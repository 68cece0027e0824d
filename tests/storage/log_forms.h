// The forms in which a log can be on the disk, for tests that hold for each of them.
#pragma once

#include <map>
#include <ostream>
#include <string>

#include "gtest/gtest.h"
#include "storage/segment/segment.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {

enum class LogForm : uint8_t {
  kPlain,
  kSealed,
  kUpgraded,  // plain until the test calls MaybeUpgrade()
};
inline constexpr LogForm kLogForms[] = {LogForm::kPlain, LogForm::kSealed, LogForm::kUpgraded};
inline constexpr uint32_t kTestSalt = 0x5a17c0de;

inline std::ostream& operator<<(std::ostream& out, LogForm form) {
  constexpr const char* kNames[] = {"Plain", "Sealed", "Upgraded"};
  return out << kNames[static_cast<int>(form)];
}
inline LogForm FormOfSeed(uint64_t seed) { return kLogForms[seed % std::size(kLogForms)]; }

// At the feature level of seals, and at the one before it, damaged logs open.
inline LogConfig InForm(LogForm form, LogConfig config = {}) {
  config.opens_damaged |= form != LogForm::kPlain;
  config.seals = form == LogForm::kSealed;
  config.salt = kTestSalt;
  return config;
}

// The log seals from its next write on, if it's still open then.
inline void MaybeUpgrade(LogForm form, LogHarness& h) {
  if (form == LogForm::kUpgraded) h.log().SetConfig(InForm(LogForm::kSealed, h.log().config()));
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
