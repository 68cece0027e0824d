#include "tests/cluster/file_damage.h"

#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace catamaran::cluster {
namespace {

namespace files = std::filesystem;

enum class Harm : uint8_t { kMissing, kOlder, kWrongBit, kZeros, kShortened };
constexpr const char* kHarmNames[] = {"missing", "older", "a wrong bit", "zeros", "shortened"};
constexpr uint64_t kZeroedBytes = 4'096;

std::vector<files::path> EntriesOf(const files::path& directory) {
  std::vector<files::path> entries(files::directory_iterator(directory), {});
  std::sort(entries.begin(), entries.end());
  return entries;
}

// Returns false if this harm can't happen to it.
bool Strike(const files::path& path, const files::path& older, Harm harm, Random& random) {
  if (harm == Harm::kMissing) return files::remove_all(path) > 0;
  if (harm == Harm::kOlder) {
    if (!files::exists(older)) return false;
    files::remove_all(path);
    files::copy(older, path);
    return true;
  }
  if (files::is_directory(path) || files::is_empty(path)) return false;
  const uint64_t size = files::file_size(path);
  const uint64_t at =
      size - 1 - random.Below(random.OneIn(2) ? size : std::min(size, kZeroedBytes));
  if (harm == Harm::kShortened) {
    files::resize_file(path, at);
    return true;
  }
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  std::string bytes(harm == Harm::kZeros ? std::min(size - at, kZeroedBytes) : 1, '\0');
  file.seekg(static_cast<std::streamoff>(at));
  if (harm == Harm::kWrongBit) bytes[0] = static_cast<char>(file.peek() ^ (1 << random.Below(8)));
  return static_cast<bool>(file << bytes << std::flush);
}

void DamagePartition(const files::path& directory, const files::path& older, Random& random) {
  const files::path copy = absl::StrCat(older.string(), ".next");
  files::copy(directory, copy);
  const std::vector<files::path> entries = EntriesOf(directory);
  std::vector<files::path> segments;
  std::copy_if(entries.begin(), entries.end(), std::back_inserter(segments),
               [](const files::path& entry) { return entry.extension() == ".log"; });
  for (bool is_done = segments.empty(); !is_done;) {
    const files::path targets[] = {directory, segments.back(),
                                   segments[random.Below(segments.size())],
                                   entries[random.Below(entries.size())]};
    const files::path& target = targets[random.Below(std::size(targets))];
    const uint64_t harm = random.Below(std::size(kHarmNames));
    is_done = Strike(target, target == directory ? older : older / target.filename(),
                     static_cast<Harm>(harm), random);
    if (is_done) std::printf("  %s: %s\n", target.c_str(), kHarmNames[harm]);
  }
  files::remove_all(older);
  files::rename(copy, older);
}

}  // namespace

void DamagePartitions(const BrokerGroup& group, int node, Random& random) {
  const files::path data = absl::StrCat(group.directory(), "/", node);
  const files::path copies = absl::StrCat(data.string(), ".older");
  files::create_directory(copies);
  for (const files::path& directory : EntriesOf(data)) {
    const std::string name = directory.filename();
    int partition = 0;
    if (files::is_directory(directory) &&
        absl::SimpleAtoi(name.substr(name.rfind('-') + 1), &partition) &&
        partition % group.size() == node - 1) {
      DamagePartition(directory, copies / name, random);
    }
  }
}

}  // namespace catamaran::cluster
