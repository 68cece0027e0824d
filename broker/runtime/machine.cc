#include "broker/runtime/machine.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <string_view>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

std::vector<std::string> LinesOfFile(const std::string& path) {
  std::vector<std::string> lines;
  std::ifstream file(path);
  for (std::string line; std::getline(file, line);) lines.push_back(std::move(line));
  return lines;
}

// nullopt for "max" and -1, which mean no limit.
std::optional<int64_t> LimitInFile(const std::string& path, size_t word = 0) {
  const std::vector<std::string> lines = LinesOfFile(path);
  if (lines.empty()) return std::nullopt;
  const std::vector<std::string_view> words = Split(lines[0], ' ');
  int64_t number = 0;
  const bool is_number = word < words.size() && absl::SimpleAtoi(ToAbsl(words[word]), &number);
  return is_number && number > 0 ? std::optional(number) : std::nullopt;
}

// From a file with lines "name number".
std::optional<int64_t> NamedLimitInFile(const std::string& path, std::string_view name) {
  for (const std::string& line : LinesOfFile(path)) {
    const std::vector<std::string_view> words = Split(line, ' ');
    if (words.size() != 2 || words[0] != name) continue;
    const std::optional<int64_t> number = ParseNumber<int64_t>(words[1]);
    if (number > 0) return number;
  }
  return std::nullopt;
}

bool ListHas(std::string_view list, std::string_view item) {
  return absl::c_linear_search(Split(list, ','), item);
}

// The path of this process's group in the hierarchy with that controller. Version 2 has one
// hierarchy, without a name. A line is "id:controllers:path".
std::optional<std::string> OwnGroup(const std::string& root, std::string_view controller) {
  for (const std::string& line : LinesOfFile(root + "/proc/self/cgroup")) {
    const size_t first = line.find(':');
    const size_t second = line.find(':', first + 1);
    if (second == std::string::npos) continue;
    const std::string controllers = line.substr(first + 1, second - first - 1);
    if (controller.empty() ? controllers.empty() : ListHas(controllers, controller))
      return line.substr(second + 1);
  }
  return std::nullopt;
}

// The directories of that group and of its ancestors, as far as they are mounted. A container often
// has only its own group. A line is "id parent device root point ... - type source options".
std::vector<std::string> GroupDirectories(const std::string& root, std::string_view controller) {
  const std::optional<std::string> group = OwnGroup(root, controller);
  std::vector<std::string> directories;
  if (!group.has_value()) return directories;
  const auto unescaped = [](std::string_view path) {
    return absl::StrReplaceAll(ToAbsl(path), {{"\\040", " "}, {"\\134", "\\"}});
  };
  for (const std::string& line : LinesOfFile(root + "/proc/self/mountinfo")) {
    const std::vector<std::string_view> words = Split(line, ' ');
    const auto dash = absl::c_find(words, "-");
    if (dash - words.begin() < 5 || words.end() - dash < 4) continue;
    if (controller.empty() ? dash[1] != "cgroup2"
                           : dash[1] != "cgroup" || !ListHas(dash[3], controller)) {
      continue;
    }
    const std::string top = words[3] == "/" ? "" : unescaped(words[3]);
    if (!Cat(*group, "/").starts_with(Cat(top, "/")) || group->starts_with("/..")) continue;
    for (std::string below = group->substr(top.size());; below.resize(below.rfind('/'))) {
      directories.push_back(Cat(root, unescaped(words[4]), below));
      if (below.empty()) break;
    }
  }
  return directories;
}

template <class Number>
void LowerLimit(std::optional<Number>& limit, std::optional<Number> other) {
  if (other.has_value()) limit = std::min(limit.value_or(*other), *other);
}

std::optional<double> QuotaOf(std::optional<int64_t> time, std::optional<int64_t> period) {
  if (!time.has_value() || !period.has_value()) return std::nullopt;
  return static_cast<double>(*time) / static_cast<double>(*period);
}

}  // namespace

Machine ReadMachine(const std::string& root) {
  Machine machine;
  cpu_set_t allowed;
  // That fails on a machine with more processors than the set has.
  machine.processors = sched_getaffinity(0, sizeof(allowed), &allowed) == 0
                           ? CPU_COUNT(&allowed)
                           : std::max<int64_t>(sysconf(_SC_NPROCESSORS_ONLN), 1);
  if (const int64_t pages = sysconf(_SC_PHYS_PAGES); pages > 0)
    machine.memory_bytes = pages * sysconf(_SC_PAGESIZE);
  for (const std::string& group : GroupDirectories(root, "")) {
    LowerLimit(machine.processor_quota,
               QuotaOf(LimitInFile(group + "/cpu.max"), LimitInFile(group + "/cpu.max", 1)));
    LowerLimit(machine.memory_limit, LimitInFile(group + "/memory.max"));
    LowerLimit(machine.memory_limit, LimitInFile(group + "/memory.high"));
  }
  for (const std::string& group : GroupDirectories(root, "cpu")) {
    LowerLimit(machine.processor_quota, QuotaOf(LimitInFile(group + "/cpu.cfs_quota_us"),
                                                LimitInFile(group + "/cpu.cfs_period_us")));
  }
  for (const std::string& group : GroupDirectories(root, "memory")) {
    LowerLimit(machine.memory_limit, LimitInFile(group + "/memory.limit_in_bytes"));
    // That of ancestors which a container doesn't see.
    LowerLimit(machine.memory_limit,
               NamedLimitInFile(group + "/memory.stat", "hierarchical_memory_limit"));
  }
  // Version 1 has a huge number for no limit.
  if (machine.memory_limit >= machine.memory_bytes) machine.memory_limit.reset();
  return machine;
}

}  // namespace catamaran::broker
