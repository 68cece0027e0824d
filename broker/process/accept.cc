// Replaces accept4() of the C library for gRPC 1.51, which closes a port permanently if it can't
// accept a connection because no file descriptor is left. This version accepts such a connection
// with a reserved descriptor and closes it, so that the client notices and the port stays open. It
// rejects connections before the last descriptor is used, since files need some, too.
#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <vector>

#include "base/clock.h"
#include "base/mutex.h"
#include "base/open_files.h"
#include "broker/runtime/descriptor_reserve.h"
#include "broker/runtime/logging.h"
#include "storage/segment/cache_pool.h"

namespace catamaran::broker {
namespace {

constexpr Duration kTellAgainAfter = std::chrono::seconds(10);

bool PassesByItself(int error) {
  return error == EMFILE || error == ENFILE || error == ENOBUFS || error == ENOMEM;
}

// Thread-safe.
class SpareDescriptors {
 public:
  SpareDescriptors() { Fill(); }

  // Other threads can have taken some of them when they were released.
  bool incomplete() const { return incomplete_.load(std::memory_order_relaxed); }
  void Fill() {
    MutexLock lock(&mu_);
    FillLocked();
  }
  // Accepts the next connection and closes it. False: there is none, or no reserved descriptor is
  // left.
  bool RefuseNext(int listener) {
    MutexLock lock(&mu_);
    FillLocked();
    long refused = -1;
    while (refused < 0 && !spares_.empty()) {
      close(spares_.back());
      spares_.pop_back();
      refused = syscall(SYS_accept4, listener, nullptr, nullptr, SOCK_CLOEXEC);
      if (refused < 0 && !PassesByItself(errno)) break;
    }
    if (refused >= 0) close(static_cast<int>(refused));
    FillLocked();
    return refused >= 0;
  }

 private:
  // More than one, since another thread might take a released descriptor first.
  static constexpr size_t kSpares = 8;

  void FillLocked() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    while (spares_.size() < kSpares) {
      const int spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
      if (spare < 0) break;
      spares_.push_back(spare);
    }
    incomplete_.store(spares_.size() < kSpares, std::memory_order_relaxed);
  }

  Mutex mu_;
  std::vector<int> spares_ ABSL_GUARDED_BY(mu_);
  std::atomic<bool> incomplete_{false};
};

// Never destroyed: connections arrive until the process ends.
SpareDescriptors& Spares() {
  static auto* const spares = new SpareDescriptors();
  return *spares;
}

// Opened at the start, while descriptors are free.
[[maybe_unused]] const SpareDescriptors& opened = Spares();

// The logs don't get these descriptors back: it's unknown when the connections have ended.
void CloseLogFilesFor(int connection) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  storage::FileHandlePool().LowerCapacity(
      LogFilesWithin(limit.rlim_cur, static_cast<rlim_t>(connection)));
}

void TellNowAndThen() {
  static std::atomic<Duration::rep> tell_from{0};
  const Duration::rep now = SystemClock().Now().since_start.count();
  Duration::rep from = tell_from;
  if (now < from || !tell_from.compare_exchange_strong(from, now + kTellAgainAfter.count())) return;
  Log(LogLevel::kError, "connection_refused",
      "New connections are refused: the process has reached its limit of open files. Raise the "
      "limit (LimitNOFILE, ulimit -n), or reduce the number of client connections.");
}

}  // namespace
}  // namespace catamaran::broker

// After EINTR, the caller accepts the next connection. After EAGAIN, it waits for one.
extern "C" int accept4(int listener, sockaddr* address, socklen_t* length, int flags) {
  catamaran::broker::SpareDescriptors& spares = catamaran::broker::Spares();
  const auto taken = static_cast<int>(syscall(SYS_accept4, listener, address, length, flags));
  const int error = errno;
  if (taken >= 0) catamaran::broker::CloseLogFilesFor(taken);
  if (taken >= 0 && spares.incomplete()) spares.Fill();
  if (taken >= 0 && catamaran::broker::ReserveWith(taken) > 0) {
    catamaran::NoteOpenFilesExhausted(catamaran::SystemClock().Now());
    if (catamaran::broker::accepts_reserved_descriptors) return taken;
    close(taken);
    catamaran::broker::TellNowAndThen();
    errno = EINTR;
    return -1;
  }
  errno = error;
  if (taken >= 0 || !catamaran::broker::PassesByItself(error)) return taken;
  if (error == EMFILE || error == ENFILE) {
    catamaran::NoteOpenFilesExhausted(catamaran::SystemClock().Now());
  }
  const bool refused = spares.RefuseNext(listener);
  catamaran::broker::TellNowAndThen();
  errno = refused ? EINTR : EAGAIN;
  return -1;
}
