#include "client/cli/cluster_file/sources.h"

#include <sys/stat.h>

#include <filesystem>
#include <set>

#include "absl/strings/match.h"
#include "client/cli/cluster_file/refusal.h"
#include "client/cli/console.h"

namespace catamaran::cli::cluster_file {
namespace {

class SourceFinder {
 public:
  // `is_named`: by the user, and not found in a folder.
  absl::Status Add(const std::string& path, bool is_named) {
    struct stat found = {};
    const bool exists = path != "-" && stat(path.c_str(), &found) == 0;
    const bool is_folder = exists && S_ISDIR(found.st_mode);
    if (!is_named && !is_folder && !HasEnding(path)) return absl::OkStatus();
    if (!is_folder) ++files_;
    // This also ends a circle of links.
    if (exists && !seen_.emplace(found.st_dev, found.st_ino).second) return absl::OkStatus();
    if (is_folder) return AddFolder(path, is_named);
    CATAMARAN_ASSIGN_OR_RETURN(std::string text, ReadSmallFile(path, kFileBytesMax));
    bytes_ += text.size();
    if (bytes_ > kFileBytesMax) {
      return Unreadable(Cat("The files have more than ", kFileBytesMax, " bytes together."));
    }
    text.shrink_to_fit();
    sources.push_back({path, std::move(text)});
    return absl::OkStatus();
  }

  std::vector<Source> sources;
  bool has_folder = false;

 private:
  static absl::Status Unreadable(std::string_view message) {
    return MakeFailure(absl::StatusCode::kInvalidArgument, "FILE_NOT_READABLE", message);
  }

  static bool HasEnding(const std::string& path) {
    return absl::EndsWithIgnoreCase(path, ".yaml") || absl::EndsWithIgnoreCase(path, ".yml") ||
           absl::EndsWithIgnoreCase(path, ".json");
  }

  absl::Status AddFolder(const std::string& folder, bool is_named) {
    has_folder = true;
    std::set<std::string> paths;
    std::error_code error;
    for (std::filesystem::directory_iterator each(folder, error), end; !error && each != end;
         each.increment(error)) {
      if (++entries_ > kFolderEntriesMax) {
        return Unreadable(Cat("The folders have more than ", kFolderEntriesMax, " entries."));
      }
      if (!each->path().filename().string().starts_with('.')) paths.insert(each->path().string());
    }
    if (error) {
      return Unreadable(
          Cat("Reading the folder ", Quoted(folder), " failed: ", error.message(), "."));
    }
    const size_t before = files_;
    for (const std::string& path : paths) CATAMARAN_RETURN_IF_ERROR(Add(path, /*is_named=*/false));
    if (!is_named || files_ > before) return absl::OkStatus();
    return Unreadable(Cat("The folder ", Quoted(folder), " has no file *.yaml, *.yml or *.json."));
  }

  std::set<std::pair<dev_t, ino_t>> seen_;
  size_t files_ = 0;
  size_t entries_ = 0;
  size_t bytes_ = 0;
};

}  // namespace

absl::StatusOr<std::vector<Source>> ReadSources(const std::vector<std::string>& paths) {
  SourceFinder finder;
  for (const std::string& path : paths) {
    CATAMARAN_RETURN_IF_ERROR(finder.Add(path, /*is_named=*/true));
  }
  if (finder.sources.size() == 1 && !finder.has_folder) finder.sources[0].name.clear();
  return std::move(finder.sources);
}

}  // namespace catamaran::cli::cluster_file
