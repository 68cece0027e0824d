// Preloaded into a broker: its syncs fail with EIO, and reach no disk, while there is a file named
// by the broker's process id in the directory that CATAMARAN_FAILING_SYNCS names. While there is
// one with ".slow" behind the id, each sync takes longer, by as many milliseconds as the file has
// bytes. While there is one with ".stopped", ftruncate() fails while syncfs() succeeds, as on an
// ext4 of Linux 6.1 that has stopped after an error.
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <string>

namespace {

// Empty: nothing is to fail or to take longer.
const std::string& Flag() {
  static const char* const directory = std::getenv("CATAMARAN_FAILING_SYNCS");
  static const std::string flag =
      directory == nullptr ? "" : std::string(directory) + "/" + std::to_string(::getpid());
  return flag;
}

bool Fails() { return !Flag().empty() && ::access(Flag().c_str(), F_OK) == 0; }

bool HasStopped() { return !Flag().empty() && ::access((Flag() + ".stopped").c_str(), F_OK) == 0; }

void MaybeDelay() {
  struct stat slow {};
  if (Flag().empty() || ::stat((Flag() + ".slow").c_str(), &slow) != 0) return;
  const timespec delay{slow.st_size / 1'000, slow.st_size % 1'000 * 1'000'000};
  ::nanosleep(&delay, nullptr);
}

int Sync(long call, int fd) {
  MaybeDelay();
  if (!Fails()) return static_cast<int>(::syscall(call, fd));
  errno = EIO;
  return -1;
}

}  // namespace

extern "C" {
int fsync(int fd) { return Sync(SYS_fsync, fd); }
int fdatasync(int fd) { return Sync(SYS_fdatasync, fd); }
int syncfs(int fd) noexcept { return Sync(SYS_syncfs, fd); }
int ftruncate(int fd, off_t size) noexcept {
  if (!HasStopped()) return static_cast<int>(::syscall(SYS_ftruncate, fd, size));
  errno = EROFS;
  return -1;
}
}
