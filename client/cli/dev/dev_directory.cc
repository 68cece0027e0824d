#include "client/cli/dev/dev_directory.h"

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>

#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

namespace fs = std::filesystem;

absl::Status DirectoryFailed(const std::string& path, std::string_view why) {
  return MakeFailure(absl::StatusCode::kInternal, "DIRECTORY_FAILED",
                     Cat("\"", Printable(path), "\": ", why, "."),
                     "--data selects another directory.");
}

std::string RestartPath(const std::string& directory, int id) {
  return DevBrokerFolder(directory, id) + "/restart";
}

}  // namespace

bool HasDevCluster(const std::string& directory) {
  std::error_code error;
  return fs::exists(DevStatePath(directory), error);
}

absl::StatusOr<DevCluster> LoadDevCluster(const std::string& directory) {
  const std::string path = DevStatePath(directory);
  std::ifstream file(path, std::ios::binary);
  if (!file) {
    if (HasDevCluster(directory)) return DirectoryFailed(path, "it can't be read");
    return DevCluster();
  }
  const std::string text(std::istreambuf_iterator<char>(file), {});
  return ReadDevCluster(text, path);
}

absl::Status SaveDevCluster(const std::string& directory, const DevCluster& cluster) {
  const std::string path = DevStatePath(directory);
  const std::string fresh = path + ".new";
  {
    std::ofstream file(fresh, std::ios::binary | std::ios::trunc);
    file << WriteDevCluster(cluster);
    if (!file.flush()) return DirectoryFailed(fresh, "it can't be written");
  }
  if (std::rename(fresh.c_str(), path.c_str()) != 0) {
    return DirectoryFailed(path, std::strerror(errno));
  }
  return absl::OkStatus();
}

absl::Status PrepareDevDirectory(const std::string& directory) {
  std::error_code error;
  fs::create_directories(directory, error);
  if (error) return DirectoryFailed(directory, error.message());
  if (HasDevCluster(directory)) return absl::OkStatus();
  fs::directory_iterator it(directory, error);
  if (error) return DirectoryFailed(directory, error.message());
  for (; it != fs::directory_iterator(); it.increment(error)) {
    if (it->path() == DevLockPath(directory)) continue;
    return MakeFailure(
        absl::StatusCode::kFailedPrecondition, "NOT_A_DEV_DIRECTORY",
        Cat("The directory \"", Printable(directory), "\" contains \"",
            Printable(it->path().filename().string()), "\", which wasn't created by dev start."),
        "Pass an empty or new directory with --data.");
  }
  return absl::OkStatus();
}

absl::StatusOr<Descriptor> LockDevDirectory(const std::string& directory) {
  const std::string path = DevLockPath(directory);
  Descriptor fd(open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!fd.is_open()) return DirectoryFailed(path, std::strerror(errno));
  // The lock then becomes a shared one, so that a restarted broker can have it, too.
  if (flock(fd.get(), LOCK_EX | LOCK_NB) == 0 && flock(fd.get(), LOCK_SH | LOCK_NB) == 0) return fd;
  if (errno != EWOULDBLOCK) return DirectoryFailed(path, std::strerror(errno));
  return MakeFailure(
      absl::StatusCode::kAlreadyExists, "ALREADY_RUNNING",
      Cat("A cluster is already running in ", Printable(directory), "."),
      Cat("catamaran dev status --data ", ShellWord(directory),
          " shows it, and catamaran dev stop --data ", ShellWord(directory), " stops it."));
}

absl::StatusOr<DevShare> ShareDevDirectory(const std::string& directory) {
  DevShare share{Descriptor(open(DevLockPath(directory).c_str(), O_RDWR | O_CLOEXEC)),
                 Descriptor(open(directory.c_str(), O_RDONLY | O_CLOEXEC))};
  if (!share.lock.is_open() || !share.turn.is_open())
    return DirectoryFailed(directory, std::strerror(errno));
  if (flock(share.turn.get(), LOCK_EX | LOCK_NB) != 0) {
    return MakeFailure(absl::StatusCode::kAborted, "RESTART_IN_PROGRESS",
                       "Another broker of this cluster is being restarted.",
                       "Repeat the command when that restart is done.");
  }
  if (flock(share.lock.get(), LOCK_SH | LOCK_NB) == 0) return share;
  return DirectoryFailed(DevLockPath(directory), std::strerror(errno));
}

absl::Status AskForRestart(const std::string& directory, int id) {
  const std::string path = RestartPath(directory, id);
  return std::ofstream(path) ? absl::OkStatus() : DirectoryFailed(path, std::strerror(errno));
}

bool TakeRestart(const std::string& directory, int id) {
  return unlink(RestartPath(directory, id).c_str()) == 0;
}

absl::Status PrepareBrokerFolder(const std::string& directory, int id) {
  const std::string folder = DevBrokerFolder(directory, id);
  const std::string log = DevLogPath(directory, id);
  std::error_code error;
  fs::create_directories(folder, error);
  if (error) return DirectoryFailed(folder, error.message());
  if (fs::exists(log, error)) fs::rename(log, log + ".old", error);
  return error ? DirectoryFailed(log, error.message()) : absl::OkStatus();
}

absl::Status DeleteDevCluster(const std::string& directory) {
  std::vector<std::string> paths;
  // In an open cluster, folders with these names are the user's.
  if (LoadDevCluster(directory).value_or(DevCluster()).secure) {
    paths = {DevSecretsFolder(directory), DevClientsFolder(directory)};
  }
  for (int id = 1; id <= kDevBrokersMax; ++id) paths.push_back(DevBrokerFolder(directory, id));
  // These two identify the directory as ours, so they are deleted last.
  paths.push_back(DevStatePath(directory));
  paths.push_back(DevLockPath(directory));
  for (const std::string& path : paths) {
    std::error_code error;
    fs::remove_all(path, error);
    if (error) return DirectoryFailed(path, error.message());
  }
  std::error_code not_empty;
  fs::remove(directory, not_empty);
  return absl::OkStatus();
}

}  // namespace catamaran::cli
