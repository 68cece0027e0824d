// Plays many stories, groups their violations, and prints the first of each group shrunk.
#pragma once

#include "tests/sim/storage/story.h"

namespace catamaran::storage_sim {

// The story with only the steps at these indexes.
Story Excerpt(const Story& story, const std::vector<uint32_t>& steps);

double ProcessorSeconds();

// Owns SIGABRT and SIGALRM: a story that fails a CHECK or hangs is named before the process ends.
class Findings {
 public:
  Findings(const PlayOptions& options, bool shrinks);

  void Try(const Story& story);
  // Returns whether everything held.
  bool Summarize(bool needs_coverage);

 private:
  std::string ReplayCommand(const Story& story) const;
  Outcome PlayWatched(const Story& story) const;
  Story Shrink(const Story& story, const Outcome& outcome) const;
  void Print(const Story& story, const Outcome& outcome) const;

  const PlayOptions options_;
  const bool shrinks_;
  uint64_t stories_ = 0;
  Coverage coverage_;
  std::map<std::string, std::vector<std::string>> groups_;  // the flags of their stories
};

}  // namespace catamaran::storage_sim
