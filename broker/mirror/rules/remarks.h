// Sentences for a person: each once, and at most kProblemsMax.
#pragma once

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "broker/mirror/verdict.h"

namespace catamaran::broker::mirror {

// A value that collects sentences in their order. If there are too many, the last one says so.
class Remarks {
 public:
  void Add(const std::string& text) {
    if (absl::c_linear_search(all_, text)) return;
    if (all_.size() < kProblemsMax) return all_.push_back(text);
    all_.back() = "There is more, which doesn't fit into this list.";
  }
  void AddAll(const auto& texts) {
    for (const std::string& text : texts) Add(text);
  }
  bool empty() const { return all_.empty(); }
  const std::vector<std::string>& all() const { return all_; }

 private:
  std::vector<std::string> all_;
};

// "'a', 'b' and 3 more". The names can have any bytes and any length.
inline std::string ListOfNames(const std::set<std::string>& names) {
  constexpr size_t kShownMax = 20;
  std::string text;
  size_t shown = 0;
  for (const std::string& name : names) {
    if (shown++ == kShownMax) return Cat(text, " and ", names.size() - kShownMax, " more");
    text += Cat(text.empty() ? "'" : ", '", Shown(name.substr(0, kSelectedNameBytesMax)), "'");
  }
  return text;
}

}  // namespace catamaran::broker::mirror
