#include "broker/runtime/read_allowance.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <algorithm>
#include <atomic>

#include "absl/container/flat_hash_map.h"
#include "base/mutex.h"
#include "base/net/socket.h"

namespace catamaran::broker {
namespace {

struct ReadAllowance {
  ino_t socket = 0;
  size_t bytes = 0;
};

struct ReadAllowances {
  std::atomic<bool> any{false};
  Mutex mu;
  absl::flat_hash_map<int, ReadAllowance> by_descriptor ABSL_GUARDED_BY(mu);
};

// Never destroyed: gRPC reads until the process ends.
ReadAllowances& Allowances() {
  static auto* const all = new ReadAllowances();
  return *all;
}

}  // namespace

ino_t SocketBehind(int descriptor) {
  struct stat about {};
  return fstat(descriptor, &about) == 0 && S_ISSOCK(about.st_mode) ? about.st_ino : 0;
}

void AllowReads(int descriptor, size_t bytes) {
  ReadAllowances& all = Allowances();
  MutexLock lock(&all.mu);
  all.by_descriptor[descriptor] = {SocketBehind(descriptor), bytes};
  all.any = true;
}

void AllowAllReads(int descriptor, ino_t socket) {
  {
    ReadAllowances& all = Allowances();
    MutexLock lock(&all.mu);
    const auto it = all.by_descriptor.find(descriptor);
    if (it == all.by_descriptor.end() || it->second.socket != socket) return;
    all.by_descriptor.erase(it);
    all.any = !all.by_descriptor.empty();
  }
  // The reader waits for an edge. Linux makes one when this option is set while bytes are there.
  // Through a copy, since gRPC can close the descriptor at any time.
  const Descriptor copy(fcntl(descriptor, F_DUPFD_CLOEXEC, 0));
  const int one = 1;
  if (SocketBehind(copy.get()) == socket) {
    setsockopt(copy.get(), SOL_SOCKET, SO_RCVLOWAT, &one, sizeof(one));
  }
}

std::optional<size_t> ReadsAllowed(int descriptor) {
  ReadAllowances& all = Allowances();
  if (!all.any) return std::nullopt;
  MutexLock lock(&all.mu);
  const auto it = all.by_descriptor.find(descriptor);
  if (it == all.by_descriptor.end() || it->second.socket != SocketBehind(descriptor)) {
    return std::nullopt;
  }
  return it->second.bytes;
}

void CountRead(int descriptor, size_t bytes) {
  ReadAllowances& all = Allowances();
  MutexLock lock(&all.mu);
  const auto it = all.by_descriptor.find(descriptor);
  if (it != all.by_descriptor.end()) it->second.bytes -= std::min(it->second.bytes, bytes);
}

}  // namespace catamaran::broker
