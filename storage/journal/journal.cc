#include "storage/journal/journal.h"

#include <algorithm>

#include "base/error.h"

namespace catamaran::storage {

// A sync is twice as quick if it needn't make the file longer. So a file grows in few steps.
constexpr uint64_t kJournalGrowthSteps = 32;

class Journal::GuardedFile final : public File {
 public:
  GuardedFile(Journal& journal, std::string path, std::shared_ptr<File> file)
      : journal_(journal), path_(std::move(path)), file_(std::move(file)) {}

  absl::Status WriteAt(uint64_t position, std::span<const std::string_view> parts) override {
    return file_->WriteAt(position, parts);
  }
  absl::StatusOr<size_t> ReadAt(uint64_t position, char* into, size_t length) override {
    return file_->ReadAt(position, into, length);
  }
  absl::Status SyncData() override { return file_->SyncData(); }
  absl::Status Truncate(uint64_t size) override {
    CATAMARAN_RETURN_IF_ERROR(journal_.Release(path_, size));
    return file_->Truncate(size);
  }
  absl::Status Allocate(uint64_t size) override { return file_->Allocate(size); }
  absl::StatusOr<uint64_t> Size() override { return file_->Size(); }
  void StartWriteback(uint64_t position, uint64_t length) override {
    file_->StartWriteback(position, length);
  }

 private:
  Journal& journal_;
  const std::string path_;
  const std::shared_ptr<File> file_;
};

absl::StatusOr<std::shared_ptr<File>> Journal::Open(const std::string& path, OpenMode mode) {
  if (mode == OpenMode::kCreate || mode == OpenMode::kCreateNew) {
    CATAMARAN_RETURN_IF_ERROR(Release(path));
  }
  CATAMARAN_ASSIGN_OR_RETURN(std::shared_ptr<File> file, fs_.Open(path, mode));
  return std::make_shared<GuardedFile>(*this, path, std::move(file));
}

absl::Status Journal::Rename(const std::string& from, const std::string& to) {
  for (const std::string* path : {&from, &to}) CATAMARAN_RETURN_IF_ERROR(Release(*path));
  return fs_.Rename(from, to);
}

// ---- appending ----

absl::StatusOr<bool> Journal::Append(std::span<const JournalEntry> entries) {
  CATAMARAN_RETURN_IF_ERROR(Latch(absl::OkStatus()));
  const Place place = Reserve(entries);
  if (place.half == nullptr) return false;
  if (place.file == nullptr) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool created, CreateFile(*place.half));
    return created ? Append(entries) : false;
  }
  std::string record = EncodeJournalRecord(place.id, entries);
  record.resize(place.bytes);
  if (!place.file->WriteAt(place.position, record).ok()) {
    MutexLock lock(&mu_);
    if (place.half->id == place.id) place.half->full = true;  // no record can follow a gap (J4)
    return false;
  }
  CATAMARAN_RETURN_IF_ERROR(Latch(place.file->SyncData()));
  if (options_.on_appended) options_.on_appended(record.size());
  return true;
}

// The entries count from here on, since even a failed write can leave a whole record.
Journal::Place Journal::Reserve(std::span<const JournalEntry> entries) {
  const uint64_t bytes = JournalRecordBytes(entries);
  if (bytes > options_.file_bytes) return {};
  MutexLock lock(&mu_);
  halves_[current_].full |= halves_[current_].end + bytes > options_.file_bytes;
  if (halves_[current_].full && halves_[1 - current_].full) return {};
  if (halves_[current_].full) current_ = 1 - current_;
  Half& half = halves_[current_];
  if (half.file == nullptr) return {.half = &half};
  for (const JournalEntry& entry : entries) {
    const auto [known, is_new] = half.ends.try_emplace(*entry.path, 0);
    known->second = std::max(known->second, entry.position + entry.bytes.size());
    if (is_new) half.ends[ParentDirectory(*entry.path)] = UINT64_MAX;
  }
  const uint64_t position = std::exchange(half.end, half.end + bytes);
  if (half.end <= half.size) return {&half, half.id, half.file, position, bytes};
  half.size = std::min(half.end + options_.file_bytes / kJournalGrowthSteps, options_.file_bytes);
  return {&half, half.id, half.file, position, half.size - position};
}

absl::StatusOr<bool> Journal::CreateFile(Half& half) {
  const uint64_t id = NewId();
  absl::StatusOr<std::shared_ptr<File>> file =
      fs_.Open(JournalFileName(options_.start, id), OpenMode::kCreateNew);
  if (!file.ok()) return false;
  CATAMARAN_RETURN_IF_ERROR(Latch(fs_.SyncDirectory("")));
  MutexLock lock(&mu_);
  half = {.id = id, .file = *std::move(file)};
  return true;
}

// ---- retiring ----

bool Journal::has_full_file() const {
  MutexLock lock(&mu_);
  return failure_.ok() && (halves_[0].full || halves_[1].full);
}

absl::Status Journal::Release(const std::string& path, uint64_t size) {
  bool is_needed = false;
  {
    MutexLock lock(&mu_);
    for (Half& half : halves_) {
      const auto known = half.ends.find(path);
      if (known != half.ends.end() && known->second > size) is_needed = half.full = true;
    }
  }
  return is_needed ? RetireFullFiles() : absl::OkStatus();
}

absl::Status Journal::RetireFullFiles() {
  MutexLock one_at_a_time(&retiring_);
  return RetireFull(/*keeps_files=*/true);
}

absl::Status Journal::Clear() {
  MutexLock one_at_a_time(&retiring_);
  {
    MutexLock lock(&mu_);
    for (Half& half : halves_) half.full = half.file != nullptr;
  }
  return RetireFull(/*keeps_files=*/false);
}

absl::Status Journal::RetireFull(bool keeps_files) {
  std::vector<Half*> full;
  {
    MutexLock lock(&mu_);
    CATAMARAN_RETURN_IF_ERROR(failure_);
    for (Half& half : halves_) {
      if (half.full) full.push_back(&half);
    }
  }
  if (full.empty()) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(Latch(fs_.SyncAll()));
  for (Half* half : full) CATAMARAN_RETURN_IF_ERROR(Retire(*half, keeps_files));
  return absl::OkStatus();
}

absl::Status Journal::Retire(Half& half, bool keeps_file) {
  const std::string name = JournalFileName(options_.start, half.id);
  Half next{.id = NewId(), .file = half.file, .size = half.size};
  if (!keeps_file || !fs_.Rename(name, JournalFileName(options_.start, next.id)).ok()) {
    const absl::Status removed = fs_.Remove(name);
    if (!absl::IsNotFound(removed)) CATAMARAN_RETURN_IF_ERROR(Latch(removed));
    next = {};
  }
  CATAMARAN_RETURN_IF_ERROR(Latch(fs_.SyncDirectory("")));
  if (options_.on_retired) options_.on_retired();
  MutexLock lock(&mu_);
  std::swap(half, next);
  return absl::OkStatus();
}

// Clients can't know it, so no record's value passes for a record of the journal.
uint64_t Journal::NewId() {
  MutexLock lock(&mu_);
  return random_.Next();
}

absl::Status Journal::Latch(const absl::Status& status) {
  MutexLock lock(&mu_);
  failure_.Update(status);
  return failure_;
}

}  // namespace catamaran::storage
