#include "client/cli/doctor/machine.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/resource.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>
#include <system_error>

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr int kSyncsMax = 100;
constexpr size_t kSyncBytes = 4096;
constexpr Duration kSyncBudget = std::chrono::seconds(3);

std::string NearestThatIsThere(const std::string& directory) {
  std::error_code error;
  std::filesystem::path path = std::filesystem::absolute(directory, error).lexically_normal();
  while (!std::filesystem::exists(path, error) && path.has_relative_path()) {
    path = path.parent_path();
  }
  return path.string();
}

std::string FileSystemName(const std::string& path) {
  struct statfs facts {};
  if (statfs(path.c_str(), &facts) != 0) return "";
  // Only file systems that are unsuitable for a broker.
  if (facts.f_type == TMPFS_MAGIC || facts.f_type == RAMFS_MAGIC) return "tmpfs";
  if (facts.f_type == 0x65735546) return "fuse";  // older headers lack FUSE_SUPER_MAGIC
  return facts.f_type == NFS_SUPER_MAGIC ? "nfs" : "";
}

void TimeSyncs(DiskFacts* facts) {
  std::string name = facts->looked_at + "/.catamaran-doctor-XXXXXX";
  const Descriptor fd(mkostemp(name.data(), O_CLOEXEC));
  if (!fd.is_open()) {
    facts->sync_trouble = Cat("creating a file in it failed: ", std::strerror(errno));
    return;
  }
  unlink(name.c_str());  // so that the file is removed whatever happens
  const std::string block(kSyncBytes, 'x');
  std::vector<Duration> took;
  const MonotonicTime end = SystemClock().Now() + kSyncBudget;
  while (took.size() < size_t{kSyncsMax} && SystemClock().Now() < end) {
    const MonotonicTime began = SystemClock().Now();
    const bool written = write(fd.get(), block.data(), block.size()) == ssize_t{kSyncBytes};
    if (!written || fdatasync(fd.get()) != 0) {
      facts->sync_trouble = Cat("writing a file in it failed: ", std::strerror(errno));
      return;
    }
    took.push_back(SystemClock().Now() - began);
  }
  std::sort(took.begin(), took.end());
  facts->syncs = static_cast<int>(took.size());
  facts->sync_median = took[took.size() / 2];
  facts->sync_p99 = took[(took.size() - 1) * 99 / 100];
  facts->sync_longest = took.back();
}

}  // namespace

DiskFacts LookAtDisk(const std::string& directory) {
  DiskFacts facts;
  facts.directory = directory;
  facts.looked_at = NearestThatIsThere(directory);
  struct statvfs space {};
  if (!std::filesystem::is_directory(facts.looked_at)) {
    facts.trouble = Cat(facts.looked_at, " isn't a directory");
  } else if (statvfs(facts.looked_at.c_str(), &space) != 0) {
    facts.trouble = std::strerror(errno);
  }
  if (!facts.trouble.empty()) return facts;
  facts.free_bytes = static_cast<int64_t>(space.f_bavail * space.f_frsize);
  facts.total_bytes = static_cast<int64_t>(space.f_blocks * space.f_frsize);
  facts.file_system = FileSystemName(facts.looked_at);
  TimeSyncs(&facts);
  return facts;
}

PortFacts LookAtPort(int port) {
  PortFacts facts;
  facts.port = port;
  facts.free = IsPortFree("0.0.0.0", port);
  if (!facts.free) facts.listener = FindListener(port);
  return facts;
}

OpenFilesLimit LookAtOpenFiles() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return {};
  auto number = [](rlim_t value) {
    return value > rlim_t{INT_MAX} ? int64_t{INT_MAX} : static_cast<int64_t>(value);
  };
  return {number(limit.rlim_cur), number(limit.rlim_max)};
}

}  // namespace catamaran::cli
