// The operating system's file system, confined to one directory: every path is opened step by step
// from the root's descriptor with O_NOFOLLOW, so neither ".." nor a symbolic link leads out of it.
#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/magic.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/file_system.h"
#include "base/mutex.h"
#include "base/open_files.h"
#include "base/stripes.h"

namespace catamaran {
namespace {

constexpr mode_t kDirectoryMode = 0700;
constexpr mode_t kFileMode = 0600;

// Repeats a system call that a signal interrupted.
template <class Call>
auto Retrying(Call call) {
  auto result = call();
  while (result < 0 && errno == EINTR) result = call();
  return result;
}

// Owns a descriptor.
class Descriptor {
 public:
  explicit Descriptor(int fd = -1) : fd_(fd) {}
  ~Descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  int get() const { return fd_; }
  bool valid() const { return fd_ >= 0; }
  int Release() { return std::exchange(fd_, -1); }

 private:
  int fd_;
};

std::string ErrnoText(int error) {
  char buffer[128];
  // The GNU variant, which returns the text.
  return strerror_r(error, buffer, sizeof(buffer));
}

absl::Status ErrnoError(std::string_view operation, const std::string& path, int error) {
  std::string what =
      absl::StrCat("Can't ", std::string(operation), " \"", path, "\": ", ErrnoText(error));
  ErrorMetadata metadata = {{"path", path}, {"errno", absl::StrCat(error)}};
  switch (error) {
    case ENOENT:
      return absl::NotFoundError(what);
    case EEXIST:
      return absl::AlreadyExistsError(what);
    case ENOTEMPTY:
    case ENOTDIR:
    case EISDIR:
    case ELOOP:  // O_NOFOLLOW found a symbolic link
      return absl::FailedPreconditionError(what);
    case ENOSPC:
    case EDQUOT:
      return MakeError(Reason::kStorageFull,
                       absl::StrCat(what, ". Free disk space, or use a larger disk."),
                       std::move(metadata));
    case EMFILE:
    case ENFILE:
      NoteOpenFilesExhausted(SystemClock().Now());
      return MakeError(Reason::kLimitExceeded,
                       absl::StrCat(what,
                                    ". Raise the limit of open files (LimitNOFILE, ulimit "
                                    "-n)."),
                       std::move(metadata));
    case EACCES:
    case EPERM:
      return MakeError(
          Reason::kStorageFailed,
          absl::StrCat(
              what,
              ". Make the user of this process the owner of the data directory, then restart."),
          std::move(metadata));
    case EROFS:
      return MakeError(
          Reason::kStorageFailed,
          absl::StrCat(
              what,
              ". If the kernel log (dmesg) shows that the file system has stopped after an "
              "error, unmount it, and repair it with fsck. Mount it for writing, then "
              "restart."),
          std::move(metadata));
    default:
      return MakeError(Reason::kStorageFailed,
                       absl::StrCat(what,
                                    ". Check the disk and the kernel log (dmesg), then restart. "
                                    "The restart recovers all durable data."),
                       std::move(metadata));
  }
}

// Whatever the reason for a failed sync, its data might be lost, and the next sync might not report
// it again (S4 in docs/invariants.md). Thin volumes and quotas of network file systems report a
// full disk only at a sync.
absl::Status SyncError(std::string_view operation, const std::string& path, int error) {
  return ErrnoError(operation, path, error == ENOSPC || error == EDQUOT ? EIO : error);
}

// Drops the first `done` bytes of the vector; `first` is the first unfinished part.
void Advance(std::vector<iovec>& parts, size_t& first, size_t done) {
  while (first < parts.size() && done >= parts[first].iov_len) {
    done -= parts[first].iov_len;
    ++first;
  }
  if (done > 0) {
    parts[first].iov_base = static_cast<char*>(parts[first].iov_base) + done;
    parts[first].iov_len -= done;
  }
}

// When the running reads of a file system began. Thread-safe, without locks.
class RunningReads {
 public:
  // Counts as a running read while it exists, unless all places are taken by earlier ones.
  class Entry {
   public:
    explicit Entry(RunningReads& reads) {
      const MonotonicTime now = SystemClock().Now();
      for (size_t i = 0; i < kPlaces && place_ == nullptr; ++i) {
        Place& place = reads.places_.Of(NumberOfThisThread() + i);
        MonotonicTime vacant = kNever;
        if (place.began.compare_exchange_strong(vacant, now)) place_ = &place.began;
      }
    }
    Entry(const Entry&) = delete;
    ~Entry() {
      if (place_ != nullptr) place_->store(kNever, std::memory_order_relaxed);
    }

   private:
    std::atomic<MonotonicTime>* place_ = nullptr;
  };

  // The time is read first, so a pause of this thread makes no read look older.
  Duration Longest() {
    const MonotonicTime now = SystemClock().Now();
    MonotonicTime first = now;
    for (const Place& place : places_) first = std::min(first, place.began.load());
    return now - first;
  }

 private:
  static constexpr size_t kPlaces = 64;
  struct Place {
    std::atomic<MonotonicTime> began{kNever};
  };
  Stripes<Place, kPlaces> places_;
};

class PosixFile : public File {
 public:
  PosixFile(Descriptor fd, std::string path, bool writable, std::shared_ptr<RunningReads> reads)
      : fd_(std::move(fd)), path_(std::move(path)), writable_(writable), reads_(std::move(reads)) {}

  absl::Status WriteAt(uint64_t position, std::span<const std::string_view> parts) override {
    CATAMARAN_RETURN_IF_ERROR(Writable());
    std::vector<iovec> vector;
    vector.reserve(parts.size());
    for (std::string_view part : parts) {
      if (!part.empty()) vector.push_back({const_cast<char*>(part.data()), part.size()});
    }
    for (size_t first = 0; first < vector.size();) {
      int count = static_cast<int>(std::min<size_t>(vector.size() - first, IOV_MAX));
      ssize_t done = Retrying([&] {
        return ::pwritev(fd_.get(), &vector[first], count, static_cast<off_t>(position));
      });
      if (done < 0) return ErrnoError("write", path_, errno);
      // Without this, a write without progress would repeat the loop endlessly.
      if (done == 0) return ErrnoError("write", path_, EIO);
      position += static_cast<uint64_t>(done);
      Advance(vector, first, static_cast<size_t>(done));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<size_t> ReadAt(uint64_t position, char* into, size_t length) override {
    // Some kernels let no other thread onto the core until a read of cached pages has ended.
    constexpr size_t kBytesPerCallMax = 2 << 20;
    const RunningReads::Entry running(*reads_);
    size_t got = 0;
    while (got < length) {
      const size_t wanted = std::min(length - got, kBytesPerCallMax);
      ssize_t done = Retrying([&] {
        return ::pread(fd_.get(), into + got, wanted, static_cast<off_t>(position + got));
      });
      if (done < 0) return ErrnoError("read", path_, errno);
      if (done == 0) break;
      got += static_cast<size_t>(done);
    }
    return got;
  }

  absl::Status SyncData() override {
    // Not retried on EINTR either: it's unknown which data an interrupted sync has written (S4).
    if (::fdatasync(fd_.get()) != 0) return SyncError("sync", path_, errno);
    return absl::OkStatus();
  }

  absl::Status Truncate(uint64_t size) override {
    CATAMARAN_RETURN_IF_ERROR(Writable());
    int result = Retrying([&] { return ::ftruncate(fd_.get(), static_cast<off_t>(size)); });
    return result == 0 ? absl::OkStatus() : ErrnoError("truncate", path_, errno);
  }

  absl::Status Allocate(uint64_t size) override {
    CATAMARAN_RETURN_IF_ERROR(Writable());
    CATAMARAN_ASSIGN_OR_RETURN(uint64_t now, Size());
    if (size <= now) return absl::OkStatus();
    int result = Retrying([&] {
      return ::fallocate(fd_.get(), 0, static_cast<off_t>(now), static_cast<off_t>(size - now));
    });
    if (result == 0 || errno == EOPNOTSUPP) return absl::OkStatus();
    return ErrnoError("reserve space for", path_, errno);
  }

  absl::StatusOr<uint64_t> Size() override {
    struct stat info {};
    if (::fstat(fd_.get(), &info) != 0) return ErrnoError("read the attributes of", path_, errno);
    return static_cast<uint64_t>(info.st_size);
  }

  void StartWriteback(uint64_t position, uint64_t length) override {
    // Only a hint: the next sync reports any error.
    (void)::sync_file_range(fd_.get(), static_cast<off64_t>(position), static_cast<off64_t>(length),
                            SYNC_FILE_RANGE_WRITE);
  }

  void Uncache(uint64_t end) override {
    // The length 0 would mean the whole file.
    if (end > 0) (void)::posix_fadvise(fd_.get(), 0, static_cast<off_t>(end), POSIX_FADV_DONTNEED);
  }

 private:
  absl::Status Writable() const {
    if (writable_) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat("\"", path_, "\" is open for reading only"));
  }

  const Descriptor fd_;
  const std::string path_;
  const bool writable_;
  const std::shared_ptr<RunningReads> reads_;
};

class PosixLock : public DirectoryLock {
 public:
  explicit PosixLock(Descriptor fd) : fd_(std::move(fd)) {}

 private:
  const Descriptor fd_;  // closing it releases the lock
};

// The file systems whose syncfs() is known to make data durable and to report errors. FUSE answers
// it without asking its server, so all file systems based on FUSE are excluded.
bool SyncfsIsASync(int root) {
  struct statfs facts {};
  if (::fstatfs(root, &facts) != 0) return false;
  constexpr uint32_t kKnown[] = {EXT4_SUPER_MAGIC, XFS_SUPER_MAGIC, BTRFS_SUPER_MAGIC,
                                 OVERLAYFS_SUPER_MAGIC};
  return std::find(std::begin(kKnown), std::end(kKnown), static_cast<uint32_t>(facts.f_type)) !=
         std::end(kKnown);
}

class PosixFileSystem : public FileSystem {
 public:
  PosixFileSystem(Descriptor root, std::string root_path)
      : root_(std::move(root)),
        root_path_(std::move(root_path)),
        syncfs_is_a_sync_(SyncfsIsASync(root_.get())) {}

  absl::StatusOr<std::shared_ptr<File>> Open(const std::string& path, OpenMode mode) override {
    int flags = O_RDWR;
    if (mode == OpenMode::kRead) flags = O_RDONLY;
    if (mode == OpenMode::kCreate) flags |= O_CREAT;
    if (mode == OpenMode::kCreateNew) flags |= O_CREAT | O_EXCL;
    CATAMARAN_ASSIGN_OR_RETURN(Descriptor fd, OpenFile(path, flags));
    return std::make_shared<PosixFile>(std::move(fd), path, mode != OpenMode::kRead, reads_);
  }
  Duration LongestRunningRead() const override { return reads_->Longest(); }

  absl::Status Rename(const std::string& from, const std::string& to) override {
    CATAMARAN_ASSIGN_OR_RETURN(Place source, FindPlace(from));
    CATAMARAN_ASSIGN_OR_RETURN(Place target, FindPlace(to));
    int result = ::renameat(source.directory(), source.name.c_str(), target.directory(),
                            target.name.c_str());
    return result == 0 ? absl::OkStatus() : NameError("rename", from, errno);
  }

  absl::Status Remove(const std::string& path) override {
    CATAMARAN_ASSIGN_OR_RETURN(Place place, FindPlace(path));
    int result = ::unlinkat(place.directory(), place.name.c_str(), 0);
    return result == 0 ? absl::OkStatus() : NameError("remove", path, errno);
  }

  absl::Status MakeDirectory(const std::string& path) override {
    CATAMARAN_ASSIGN_OR_RETURN(Place place, FindPlace(path));
    if (::mkdirat(place.directory(), place.name.c_str(), kDirectoryMode) == 0) {
      return absl::OkStatus();
    }
    if (errno != EEXIST) return ErrnoError("create the directory", path, errno);
    return CheckDirectories(path);  // OK if a directory already exists there
  }

  absl::Status RemoveDirectory(const std::string& path) override {
    CATAMARAN_ASSIGN_OR_RETURN(Place place, FindPlace(path));
    int result = ::unlinkat(place.directory(), place.name.c_str(), AT_REMOVEDIR);
    return result == 0 ? absl::OkStatus() : NameError("remove the directory", path, errno);
  }

  absl::StatusOr<std::vector<FileInfo>> List(const std::string& directory) override {
    CATAMARAN_ASSIGN_OR_RETURN(Descriptor fd, OpenDirectory(directory));
    std::unique_ptr<DIR, int (*)(DIR*)> stream(::fdopendir(fd.get()), &::closedir);
    if (stream == nullptr) return ErrnoError("list", directory, errno);
    const int listed = fd.Release();  // the stream owns it
    std::vector<FileInfo> infos;
    for (;;) {
      errno = 0;
      const dirent* entry = ::readdir(stream.get());
      if (entry == nullptr && errno != 0) return ErrnoError("list", directory, errno);
      if (entry == nullptr) break;
      std::string name = entry->d_name;
      if (name == "." || name == "..") continue;
      // A directory has no size to ask for, and a data directory has thousands of them.
      if (entry->d_type == DT_DIR) {
        infos.push_back({std::move(name), /*is_directory=*/true, 0});
        continue;
      }
      struct stat info {};
      if (::fstatat(listed, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
        if (errno == ENOENT) continue;  // removed meanwhile
        return ErrnoError("read the attributes of", directory + "/" + name, errno);
      }
      infos.push_back(ToFileInfo(std::move(name), info));
    }
    std::sort(infos.begin(), infos.end(),
              [](const FileInfo& a, const FileInfo& b) { return a.name < b.name; });
    return infos;
  }

  absl::StatusOr<FileInfo> Stat(const std::string& path) override {
    CATAMARAN_ASSIGN_OR_RETURN(Place place, FindPlace(path));
    struct stat info {};
    if (::fstatat(place.directory(), place.name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
      return ErrnoError("read the attributes of", path, errno);
    }
    return ToFileInfo(place.name, info);
  }

  absl::Status SyncDirectory(const std::string& directory) override {
    const absl::StatusOr<Descriptor> fd = OpenDirectory(directory);
    // syncfs() needs no new descriptor.
    if (ReasonOf(fd.status()) == Reason::kLimitExceeded && syncfs_is_a_sync_) return SyncAll();
    CATAMARAN_RETURN_IF_ERROR(fd.status());
    if (::fsync(fd->get()) != 0) return SyncError("sync the directory", directory, errno);
    return ProveRunning();
  }

  absl::Status SyncAll() override {
    // Reports write-back errors since Linux 5.8; before that only those of metadata. The kernel
    // reports an error only once per descriptor. Here all callers get it.
    const uint64_t begun_before = syncs_begun_;
    MutexLock lock(&sync_mu_);
    // One that began during this call covers it. So no caller waits for more than two.
    if (syncs_begun_ != begun_before) return sync_failure_;
    ++syncs_begun_;
    if (sync_failure_.ok() && ::syncfs(root_.get()) != 0) {
      sync_failure_ = SyncError("sync the file system of", root_path_, errno);
    }
    if (sync_failure_.ok()) sync_failure_ = ProveRunning();
    return sync_failure_;
  }

  bool SyncAllIsReliable() const override { return syncfs_is_a_sync_; }

  absl::StatusOr<FreeSpace> GetFreeSpace() override {
    struct statvfs info {};
    if (Retrying([&] { return ::fstatvfs(root_.get(), &info); }) != 0) {
      return ErrnoError("read the free space of", root_path_, errno);
    }
    return FreeSpace{uint64_t{info.f_bavail} * info.f_frsize,
                     uint64_t{info.f_blocks} * info.f_frsize};
  }

  absl::StatusOr<std::unique_ptr<DirectoryLock>> Lock(const std::string& path) override {
    CATAMARAN_ASSIGN_OR_RETURN(Descriptor fd, OpenFile(path, O_RDWR | O_CREAT));
    if (Retrying([&] { return ::flock(fd.get(), LOCK_EX | LOCK_NB); }) != 0) {
      if (errno == EWOULDBLOCK) return DirectoryInUseError(root_path_ + "/" + path);
      return ErrnoError("lock", path, errno);
    }
    if (syncfs_is_a_sync_) {
      // Opened again, since a duplicate would keep the lock.
      CATAMARAN_ASSIGN_OR_RETURN(Descriptor probe, OpenFile(path, O_RDWR));
      MutexLock lock(&probe_mu_);
      probe_ = std::move(probe);
    }
    return std::make_unique<PosixLock>(std::move(fd));
  }

 private:
  // A name in an open directory, or a path from the root.
  struct Place {
    int directory() const { return opened.valid() ? opened.get() : root; }
    int root = -1;
    Descriptor opened;
    std::string name;
  };

  // Call it after a sync. An ext4 that has stopped after an error writes nothing anymore, but on
  // Linux 6.1 syncfs() and the fsync() of a directory still succeed, as do appends. A change of a
  // file's size fails. The lock file serves for that, since it has no content and exists even on a
  // full disk. Every process that writes to a data directory has locked it.
  absl::Status ProveRunning() {
    MutexLock lock(&probe_mu_);
    if (!probe_.valid()) return absl::OkStatus();
    const int probe = probe_.get();
    for (const off_t size : {1, 0}) {
      if (Retrying([&] { return ::ftruncate(probe, size); }) == 0) continue;
      if (errno == ENOSPC || errno == EDQUOT) break;  // only a running one looks for room
      return ErrnoError("sync the file system of", root_path_, errno);
    }
    return absl::OkStatus();
  }

  static FileInfo ToFileInfo(std::string name, const struct stat& info) {
    bool is_directory = S_ISDIR(info.st_mode);
    return {std::move(name), is_directory, is_directory ? 0 : static_cast<uint64_t>(info.st_size)};
  }

  // Errors of operations on names. Two of the codes don't mean that the disk has failed.
  static absl::Status NameError(std::string_view operation, const std::string& path, int error) {
    if (error == EINVAL) {
      return absl::FailedPreconditionError(
          absl::StrCat("Can't ", std::string(operation), " \"", path,
                       "\": a directory can't be moved into itself"));
    }
    return ErrnoError(operation, path, error == EEXIST ? ENOTEMPTY : error);
  }

  // Opens the directory at a valid path or, for "", the root. O_PATH is quicker, and is enough to
  // reach the names in it.
  absl::StatusOr<Descriptor> OpenDirectory(const std::string& path, int access = O_RDONLY) {
    if (!path.empty()) CATAMARAN_RETURN_IF_ERROR(ValidatePath(path));
    const int flags = access | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
    Descriptor fd;
    for (size_t at = 0; at == 0 || (fd.valid() && at < path.size());) {
      const size_t slash = std::min(path.find('/', at), path.size());
      const std::string name = path.empty() ? "." : path.substr(at, slash - at);
      const int parent = at == 0 ? root_.get() : fd.get();
      fd = Descriptor(Retrying([&] { return ::openat(parent, name.c_str(), flags); }));
      at = slash + 1;
    }
    if (!fd.valid()) return ErrnoError("open the directory", path, errno);
    return fd;
  }

  // Names can also be changed without a descriptor. So if descriptors ran out in the middle of an
  // operation, it can still be undone. This is safe only if no other user can put a symbolic link
  // into the directories meanwhile.
  absl::StatusOr<Place> FindPlace(const std::string& path) {
    CATAMARAN_RETURN_IF_ERROR(ValidatePath(path));
    const std::string parent = ParentDirectory(path);
    absl::StatusOr<Descriptor> directory = OpenDirectory(parent, O_PATH);
    if (ReasonOf(directory.status()) == Reason::kLimitExceeded) {
      CATAMARAN_RETURN_IF_ERROR(CheckDirectories(parent));
      return Place{root_.get(), Descriptor(-1), path};
    }
    CATAMARAN_RETURN_IF_ERROR(directory.status());
    return Place{-1, *std::move(directory), path.substr(parent.empty() ? 0 : parent.size() + 1)};
  }

  absl::Status CheckDirectories(const std::string& path) const {
    for (std::string part = path; !part.empty(); part = ParentDirectory(part)) {
      struct stat info {};
      if (::fstatat(root_.get(), part.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) {
        return ErrnoError("read the attributes of", part, errno);
      }
      if (!S_ISDIR(info.st_mode)) return ErrnoError("open the directory", part, ENOTDIR);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<Descriptor> OpenFile(const std::string& path, int flags) {
    CATAMARAN_ASSIGN_OR_RETURN(Place place, FindPlace(path));
    // O_NONBLOCK: opening must not block if the path is a FIFO. It has no effect on regular files.
    Descriptor fd(Retrying([&] {
      return ::openat(place.directory(), place.name.c_str(),
                      flags | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK, kFileMode);
    }));
    if (!fd.valid()) return ErrnoError("open", path, errno);
    struct stat info {};
    if (::fstat(fd.get(), &info) != 0) return ErrnoError("read the attributes of", path, errno);
    if (S_ISDIR(info.st_mode)) return ErrnoError("open", path, EISDIR);
    return fd;
  }

  const Descriptor root_;
  const std::string root_path_;
  const bool syncfs_is_a_sync_;
  const std::shared_ptr<RunningReads> reads_ = std::make_shared<RunningReads>();
  Mutex sync_mu_;
  std::atomic<uint64_t> syncs_begun_{0};  // raised under sync_mu_
  absl::Status sync_failure_ ABSL_GUARDED_BY(sync_mu_);
  Mutex probe_mu_;
  Descriptor probe_ ABSL_GUARDED_BY(probe_mu_);  // of the lock file, for ProveRunning
};

}  // namespace

absl::StatusOr<std::unique_ptr<FileSystem>> OpenPosixFileSystem(const std::string& root) {
  // The root itself can be a symbolic link: the operator chose it.
  Descriptor fd(Retrying([&] { return ::open(root.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); }));
  if (!fd.valid()) return ErrnoError("open the data directory", root, errno);
  return std::make_unique<PosixFileSystem>(std::move(fd), root);
}

}  // namespace catamaran
