// Plays stories. The same story always has the same outcome.
#pragma once

#include "tests/sim/storage/story.h"

namespace catamaran::storage_sim {

Outcome Play(const Story& story, const PlayOptions& options);

// For each broker, the kind of each harm that its first partition can get after the story's steps.
std::vector<std::vector<HarmKind>> SurveyHarms(const Story& story);

}  // namespace catamaran::storage_sim
