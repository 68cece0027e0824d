// Preloaded into a broker. CATAMARAN_STUCK_IO names a directory. While it has a file "disk", writes
// to the logs hang, and with "reads" all reads of files. While it has a file "network", each read
// from a socket takes 20 ms longer.
// A file that has had this effect is one byte long.
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#include <cstdlib>
#include <string>

namespace {

bool IsStuck(const char* what) {
  static const char* const directory = std::getenv("CATAMARAN_STUCK_IO");
  return directory != nullptr && ::truncate((std::string(directory) + "/" + what).c_str(), 1) == 0;
}

void Delay() {
  const timespec delay{0, 20'000'000};
  ::nanosleep(&delay, nullptr);
}

}  // namespace

extern "C" {
ssize_t pwritev(int fd, const iovec* parts, int count, off_t position) {
  while (IsStuck("disk")) Delay();
  return ::syscall(SYS_pwritev, fd, parts, count, position, 0);
}
ssize_t pread(int fd, void* into, size_t bytes, off_t position) {
  while (IsStuck("reads")) Delay();
  return ::syscall(SYS_pread64, fd, into, bytes, position);
}
ssize_t recv(int fd, void* into, size_t bytes, int flags) {
  if (IsStuck("network")) Delay();
  return ::syscall(SYS_recvfrom, fd, into, bytes, flags, nullptr, nullptr);
}
ssize_t recvmsg(int fd, msghdr* message, int flags) {
  if (IsStuck("network")) Delay();
  return ::syscall(SYS_recvmsg, fd, message, flags);
}
}
