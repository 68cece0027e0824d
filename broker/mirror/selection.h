// The topics and groups of a source that a person has chosen, by names and patterns.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kSelectedNamesMax = 10'000;
inline constexpr size_t kSelectedPatternsMax = 100;
inline constexpr size_t kSelectedNameBytesMax = 249;  // as for our own topics and groups

// With the numbers of Kafka's protocol, which has no subjects.
enum class SourceResource : int8_t { kSubject = 0, kTopic = 2, kGroup = 3, kCluster = 4 };
std::string_view NameOf(SourceResource resource);

// As in ACLs, "*" matches any text, and a dot is a dot.
class NamePattern {
 public:
  explicit NamePattern(std::string text);

  const std::string& text() const { return text_; }
  bool has_wildcard() const { return parts_.size() > 1; }
  bool Matches(std::string_view name) const;
  // A name that it matches. With a wildcard, one that a source is unlikely to have.
  std::string Example() const;
  // The same with `prefix` for the text before the first wildcard. So it might not match.
  std::string Example(const std::string& prefix) const;

 private:
  std::string text_;
  std::vector<std::string> parts_;  // between the wildcards
};

struct NameChoice {
  // kInvalidArgument, kLimitExceeded.
  static absl::StatusOr<NameChoice> Of(SourceResource resource,
                                       const std::vector<std::string>& texts);

  bool empty() const { return names.empty() && patterns.empty(); }
  bool Matches(const std::string& name) const;
  bool Excludes(const std::string& name) const;

  std::set<std::string> names;
  std::vector<NamePattern> patterns;    // with wildcards
  std::vector<NamePattern> exclusions;  // from the patterns, written with a "!"
};

struct Selection {
  NameChoice topics;
  NameChoice groups;
  bool acls = false;
  NameChoice subjects;
  bool subjects_are_default = false;  // so they count only if the source has a registry
};

// By its name alone, since sources don't mark all of them.
inline bool IsInternalTopic(std::string_view name) { return name.starts_with("__"); }

}  // namespace catamaran::broker::mirror
