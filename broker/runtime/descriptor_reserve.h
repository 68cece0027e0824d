// How files and connections share the descriptors of the process. The last ones are reserved for
// files: accept4() refuses a connection that would get one of them (broker/process/accept.cc),
// except for probes.
#pragma once

#include <sys/resource.h>

#include <algorithm>

namespace catamaran::broker {

// Logs give up descriptors for connections, down to so many.
inline constexpr rlim_t kLogFilesKept = 800;
// Each open file takes memory of the kernel, and a limit can be a billion.
inline constexpr rlim_t kLogFilesMax = 250'000;
// As many as logs keep and the metadata store can have open, and a few for probes; or an eighth of
// all if there are few. Without a free one, the metadata store stops permanently.
inline constexpr rlim_t kReservedDescriptorsMax = kLogFilesKept + 100;

// How many files the logs can keep open, if no connection has a higher descriptor than `highest`:
// a third of the limit, and less if files and connections together could pass three quarters of it.
constexpr rlim_t LogFilesWithin(rlim_t limit, rlim_t highest) {
  const rlim_t shared = limit - limit / 4;
  const rlim_t left = shared - std::min(shared, highest);
  return std::min({limit / 3, kLogFilesMax, std::max(left, kLogFilesKept)});
}

// How many are reserved, if `descriptor` is one of them; else 0. A new descriptor gets the lowest
// free number, so the number shows how many are in use.
inline rlim_t ReserveWith(int descriptor) {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return 0;
  const rlim_t reserve = std::min(kReservedDescriptorsMax, limit.rlim_cur / 8);
  return static_cast<rlim_t>(descriptor) >= limit.rlim_cur - reserve ? reserve : 0;
}

// Set by a thread that answers probes, and keeps only a few connections on reserved descriptors.
inline thread_local bool accepts_reserved_descriptors = false;

}  // namespace catamaran::broker
