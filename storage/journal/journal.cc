#include "storage/journal/journal.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::storage {

// A sync is twice as quick if it needn't make the file longer. So a file grows in few steps.
constexpr uint64_t kJournalGrowthSteps = 128;
// A sync waits for all that the disk is writing. So segments go there in pieces of this size.
constexpr uint64_t kJournalPieceBytes = 256 << 10;
// For each `file_bytes` of room. With more, their syncs take so much of the disk that one sync of
// all is better.
constexpr size_t kJournalSourcesMax = 1'024;

namespace {

// Without this, a crash could bring the file back, and it would lack what the journal had.
absl::Status SyncRemovalOf(std::string path, FileSystem& fs) {
  while (!path.empty()) {
    path = ParentDirectory(path);
    const absl::Status synced = fs.SyncDirectory(path);
    if (!absl::IsNotFound(synced)) CATAMARAN_RETURN_IF_ERROR(synced);
  }
  return absl::OkStatus();
}

}  // namespace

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
  void Uncache(uint64_t end) override { file_->Uncache(end); }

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

absl::Status Journal::SyncAll() {
  const uint64_t number = ++syncs_of_all_;
  CATAMARAN_RETURN_IF_ERROR(fs_.SyncAll());
  MutexLock lock(&mu_);
  last_good_sync_of_all_ = std::max(last_good_sync_of_all_, number);
  return absl::OkStatus();
}

bool Journal::HasSyncedAllSince(uint64_t mark) const {
  MutexLock lock(&mu_);
  return last_good_sync_of_all_ > mark;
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
  const std::string record = EncodeJournalRecord(place.id, entries);
  const std::string growth(place.bytes - record.size(), '\0');
  const std::string_view parts[] = {record, growth};
  if (!place.file->WriteAt(place.position, parts).ok()) {
    MutexLock lock(&mu_);
    if (place.half->id != place.id) return false;
    // No record can follow a gap (J4). Without sources, the file is retired at once and unsealed.
    place.half->full = true;
    place.half->sources.clear();
    return false;
  }
  CATAMARAN_RETURN_IF_ERROR(Latch(place.file->SyncData()));
  if (options_.on_appended) options_.on_appended(place.bytes);
  return true;
}

// For the records of the current file. One more block is for the seal.
uint64_t Journal::Room() const {
  const uint64_t least = std::min(options_.file_bytes, kJournalFileBytesMax - kJournalBlockBytes);
  const uint64_t sources = std::max(halves_[0].sources.size(), halves_[1].sources.size());
  return std::max(least, std::min({sources * options_.bytes_per_source, options_.wide_file_bytes,
                                   kWideJournalFileBytesMax - kJournalBlockBytes}));
}

// The entries count from here on, since even a failed write can leave a whole record.
Journal::Place Journal::Reserve(std::span<const JournalEntry> entries) {
  const uint64_t bytes = JournalRecordBytes(entries);
  MutexLock lock(&mu_);
  const uint64_t room = Room();
  if (bytes > room) return {};
  halves_[current_].full |= halves_[current_].end + bytes > room;
  if (halves_[current_].full && halves_[1 - current_].full) return {};
  if (halves_[current_].full) current_ = 1 - current_;
  Half& half = halves_[current_];
  if (half.file == nullptr) return {.half = &half};
  for (const JournalEntry& entry : entries) half.Note(entry);
  const uint64_t position = std::exchange(half.end, half.end + bytes);
  if (half.end <= half.size) return {&half, half.id, half.file, position, bytes};
  half.size = std::min(half.end + options_.file_bytes / kJournalGrowthSteps, room);
  return {&half, half.id, half.file, position, half.size - position};
}

void Journal::Half::Note(const JournalEntry& entry) {
  const uint64_t entry_end = entry.position + entry.bytes.size();
  const auto [known, is_new] = last_entries.try_emplace(*entry.path);
  LastEntry& last = known->second;
  last.end = std::max(last.end, entry_end);
  if (is_new || last.file.lock() != entry.file) {
    last.file = entry.file;
    sources.push_back({*entry.path, entry.file});
  }
  if (is_new) last_entries[ParentDirectory(*entry.path)].end = UINT64_MAX;
  const uint64_t piece = entry.position - entry.position % kJournalPieceBytes;
  if (entry_end >= piece + kJournalPieceBytes) pieces.push_back({entry.file, piece});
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

bool Journal::has_chores() const {
  MutexLock lock(&mu_);
  return !halves_[current_].pieces.empty() || NextStep() != Step::kNone;
}

absl::Status Journal::DoChores() {
  std::vector<Piece> pieces;
  {
    MutexLock lock(&mu_);
    pieces.swap(halves_[current_].pieces);
  }
  for (const Piece& piece : pieces) {
    if (auto file = piece.file.lock()) file->StartWriteback(piece.position, kJournalPieceBytes);
  }
  for (bool was_due = true; was_due;) {
    CATAMARAN_ASSIGN_OR_RETURN(was_due, TakeStep());
  }
  return absl::OkStatus();
}

// The appends set the pace: all sources are due when 3/4 of the other file are used. If the disk
// hasn't synced them by 7/8, the rest is synced at once.
Journal::Step Journal::NextStep() const {
  const Half& filling = halves_[current_];
  const Half& former = halves_[1 - current_];
  if (!failure_.ok() || (!former.full && !filling.full)) return Step::kNone;
  const uint64_t room = Room();
  const bool is_late = filling.full || filling.end > room / 8 * 7;
  const bool has_too_many = former.sources.size() * options_.file_bytes >
                            kJournalSourcesMax * (room + kJournalBlockBytes);
  if (is_late || former.sources.empty() || has_too_many) return Step::kSyncAll;
  const uint64_t due_at = room / 4 * 3 * former.sources_synced / former.sources.size();
  return filling.end >= due_at ? Step::kSyncSource : Step::kNone;
}

absl::StatusOr<bool> Journal::TakeStep() {
  MutexLock one_at_a_time(&retiring_);
  Half* half = nullptr;
  {
    MutexLock lock(&mu_);
    const Step step = NextStep();
    if (step == Step::kNone) return false;
    if (step == Step::kSyncSource) half = &halves_[1 - current_];
  }
  bool is_synced = half != nullptr;
  if (is_synced && half->sources_synced == 0) {
    CATAMARAN_ASSIGN_OR_RETURN(is_synced, Seal(*half));
  }
  if (is_synced) {
    CATAMARAN_ASSIGN_OR_RETURN(is_synced, SyncSource(half->sources[half->sources_synced]));
  }
  if (!is_synced) {
    CATAMARAN_RETURN_IF_ERROR(RetireFull(/*keeps_files=*/true));
  } else if (half->sources_synced + 1 == half->sources.size()) {
    CATAMARAN_RETURN_IF_ERROR(Retire(*half, /*keeps_file=*/true));
  } else {
    MutexLock lock(&mu_);
    ++half->sources_synced;
  }
  return true;
}

// An empty record, so that damage to the one before it isn't taken for a torn write.
absl::StatusOr<bool> Journal::Seal(const Half& half) {
  std::string record = EncodeJournalRecord(half.id, {});
  record.resize(kJournalBlockBytes);
  if (!half.file->WriteAt(half.end, record).ok()) return false;
  CATAMARAN_RETURN_IF_ERROR(Latch(half.file->SyncData()));
  return true;
}

absl::StatusOr<bool> Journal::SyncSource(const Source& source) {
  const std::shared_ptr<File> file = source.file.lock();
  const uint64_t syncs_of_all = syncs_of_all_;
  const absl::Status synced = file == nullptr ? absl::OkStatus() : file->SyncData();
  if (absl::IsNotFound(synced) || ReasonOf(synced) == Reason::kLimitExceeded) return false;
  CATAMARAN_RETURN_IF_ERROR(Latch(synced));
  // A file that was closed after its last write syncs all, and so might each of the next ones.
  if (syncs_of_all != syncs_of_all_) return false;
  const absl::Status found = fs_.Stat(source.path).status();
  if (absl::IsNotFound(found)) {
    CATAMARAN_RETURN_IF_ERROR(Latch(SyncRemovalOf(source.path, fs_)));
    return true;
  }
  // Another handle might not report that the file's writes have failed.
  return file != nullptr && found.ok();
}

absl::Status Journal::Release(const std::string& path, uint64_t size) {
  bool is_needed = false;
  {
    MutexLock lock(&mu_);
    for (Half& half : halves_) {
      const auto known = half.last_entries.find(path);
      if (known != half.last_entries.end() && known->second.end > size)
        is_needed = half.full = true;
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
  CATAMARAN_RETURN_IF_ERROR(Latch(SyncAll()));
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
