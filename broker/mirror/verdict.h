// What one broker has found out about a source. All its texts are short and UTF-8.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/mirror/selection.h"
#include "metadata/image/security.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kMissingRightsMax = 3'000;
inline constexpr size_t kProblemsMax = 100;

struct MissingRight {
  SourceResource resource = SourceResource::kCluster;
  bool is_name = true;  // or a pattern
  std::string name;
  std::string_view operation;  // a literal
  auto operator<=>(const MissingRight&) const = default;
};

struct Problem {
  bool is_warning = false;
  std::string message;
  auto operator<=>(const Problem&) const = default;
};

// As WayBackState in mirror_service.proto. A later one is worse.
enum class WayBack : uint8_t { kWorks = 1, kNeedsRights, kNotChecked, kBlocked };

// What a move from the source will need: disks here, and a way back.
struct Outlook {
  std::optional<int64_t> source_bytes;  // of one replica of each selected partition
  WayBack way_back = WayBack::kNotChecked;
  std::map<std::string, std::set<std::string>> way_back_notes;  // with their topics or groups
  std::optional<int64_t> window_ms;  // after a promotion, in which a return is possible
};

struct Verdict {
  bool passes() const {
    return missing.empty() && (problems.empty() || problems.begin()->first.is_warning);
  }

  void Miss(MissingRight right) {
    missing.insert(std::move(right));
    Trim(missing, kMissingRightsMax);
  }
  void Fail(std::string message, std::string subject = "") {
    Note({false, std::move(message)}, std::move(subject));
  }
  void Warn(std::string message, std::string subject = "") {
    Note({true, std::move(message)}, std::move(subject));
  }

  std::string cluster_id;
  int32_t brokers = 0;
  int32_t topics = 0;
  int32_t partitions = 0;
  int32_t groups = 0;
  std::set<MissingRight> missing;
  std::map<Problem, std::set<std::string>> problems;  // with their addresses, topics or groups
  bool is_truncated = false;
  bool has_registry = false;           // the source's file names one
  metadata::SecurityState::Acls acls;  // of the source, if the check has read them
  std::optional<Outlook> outlook;      // only if the source has granted all rights for a copy

 private:
  void Note(Problem problem, std::string subject) {
    std::set<std::string>& subjects = problems[std::move(problem)];
    if (!subject.empty()) subjects.insert(std::move(subject));
    Trim(problems, kProblemsMax);
  }
  void Trim(auto& sorted, size_t size_max) {
    if (sorted.size() <= size_max) return;
    sorted.erase(std::prev(sorted.end()));
    is_truncated = true;
  }
};

}  // namespace catamaran::broker::mirror
