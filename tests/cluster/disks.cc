#include "tests/cluster/disks.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "absl/strings/str_cat.h"

namespace catamaran::cluster {
namespace {

constexpr int64_t kBlockBytes = 4'096;
constexpr Duration kStopPatience = std::chrono::seconds(30);

// A thread takes the signal when the system call in progress, a sync above all, has ended.
bool IsStopped(pid_t pid) {
  for (const auto& task :
       std::filesystem::directory_iterator(absl::StrCat("/proc/", pid, "/task"))) {
    std::ifstream file(task.path() / "stat");
    std::string text;
    std::getline(file, text);
    const size_t name_end = text.rfind(')');
    if (name_end == std::string::npos || text.substr(name_end + 2, 1) != "T") return false;
  }
  return true;
}

bool IsMountpoint(const std::string& path) {
  struct stat own = {}, parent = {};
  return ::stat(path.c_str(), &own) == 0 && ::stat((path + "/..").c_str(), &parent) == 0 &&
         own.st_dev != parent.st_dev;
}

// From one moment on, ext4 writes nothing more: neither its dirty pages nor its journal. A copy of
// the image wouldn't do, since the kernel would write during the copy, and tear it.
bool ShutDown(const std::string& mountpoint) {
  constexpr auto kShutdown = _IOR('X', 125, uint32_t);  // EXT4_IOC_SHUTDOWN
  uint32_t without_flush = 2;                           // EXT4_GOING_FLAGS_NOLOGFLUSH
  if (!IsMountpoint(mountpoint)) return false;          // it would shut down this machine's disk
  const int fd = ::open(mountpoint.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return false;
  const bool is_down = ::ioctl(fd, kShutdown, &without_flush) == 0;
  ::close(fd);
  return is_down;
}

}  // namespace

std::string Disks::Image(int node) const {
  return absl::StrCat(group_->directory(), "/", node, ".image");
}
std::string Disks::Mountpoint(int node) const {
  return absl::StrCat(group_->directory(), "/", node);
}

absl::Status Disks::Mount(int node) {
  return RunCommand({"mount", "-t", "ext4", "-o", "loop", Image(node), Mountpoint(node)});
}

absl::StatusOr<std::unique_ptr<Disks>> Disks::Make(BrokerGroup* group, int64_t bytes) {
  std::unique_ptr<Disks> disks(new Disks(group));
  for (int node = 1; node <= group->size(); ++node) {
    std::filesystem::create_directory(disks->Mountpoint(node));
    std::ofstream(disks->Image(node)).close();
    std::filesystem::resize_file(disks->Image(node), static_cast<uintmax_t>(bytes));
    // No blocks for root alone: the broker is root here.
    absl::Status made = RunCommand({"mkfs.ext4", "-q", "-F", "-m", "0", disks->Image(node)});
    if (made.ok()) made = disks->Mount(node);
    if (!made.ok()) return made;
  }
  return disks;
}

Disks::~Disks() {
  for (int node = 1; node <= group_->size(); ++node) {
    group_->Kill(node);
    RunCommand({"umount", Mountpoint(node)}).IgnoreError();
  }
}

absl::Status Disks::Fill(int node, int64_t left) {
  const std::string ballast = absl::StrCat(Mountpoint(node), "/ballast");
  const int fd = ::open(ballast.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  struct statvfs space {};
  if (fd < 0 || ::fstatvfs(fd, &space) != 0) {
    return absl::InternalError("the disk can't be filled");
  }
  int64_t size = 0;
  int64_t step = static_cast<int64_t>(space.f_bavail * space.f_frsize) - left;
  while (step >= kBlockBytes) {
    if (::posix_fallocate(fd, size, step) == 0) {
      size += step;
      if (left > 0) break;
    } else {
      step /= 2;
    }
  }
  ::close(fd);
  return absl::OkStatus();
}

void Disks::Free(int node) {
  std::error_code ignored;
  std::filesystem::remove(absl::StrCat(Mountpoint(node), "/ballast"), ignored);
  // Else the next loss of power might bring it back.
  const int fd = ::open(Mountpoint(node).c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return;
  ::syncfs(fd);
  ::close(fd);
}

absl::Status Disks::CutPower(const std::vector<int>& nodes) {
  for (int node : nodes) group_->Signal(node, SIGSTOP);
  for (int node : nodes) {
    if (!Await([&] { return IsStopped(group_->pid(node)); }, kStopPatience)) {
      return absl::DeadlineExceededError(absl::StrCat("node ", node, " doesn't stop"));
    }
  }
  for (int node : nodes) {
    if (!ShutDown(Mountpoint(node))) {
      return absl::InternalError(absl::StrCat("the disk of node ", node, " can't be shut down"));
    }
  }
  // The kernel continues stopped processes when their group's shell ends. They would
  // then meet a failed disk, which is another fault.
  for (int node : nodes) {
    if (IsStopped(group_->pid(node))) continue;
    return absl::AbortedError(
        absl::StrCat("node ", node, " was continued while its power was cut"));
  }
  for (int node : nodes) {
    group_->Kill(node);
    absl::Status changed = RunCommand({"umount", Mountpoint(node)});
    if (!changed.ok()) return changed;
    changed = Mount(node);
    if (!changed.ok()) return changed;
  }
  return absl::OkStatus();
}

}  // namespace catamaran::cluster
