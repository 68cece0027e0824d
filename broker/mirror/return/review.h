// What stands against a return, and what a person has to know before it. Pure.
#pragma once

#include "broker/mirror/service/returns.h"
#include "broker/mirror/source/survey.h"

namespace catamaran::broker::mirror {

using ReturnedTopics = std::map<std::string, metadata::TopicRef>;

// The settings that stop a topic's log from changing, as far as it lacks them.
struct TopicFence {
  explicit TopicFence(const metadata::TopicState& topic);

  metadata::ConfigValues set;
  std::string text;  // with the old values
};

void FindReturnObstacles(const ReturnedTopics& topics, const LocalGroups& groups,
                         const SourceSnapshot& source, TimestampMs now, Remarks* obstacles);
// For each queue that has or might have scheduled jobs: what the source would do with them.
std::vector<std::string> DescribeScheduledJobs(const LocalGroups& groups,
                                               const SourceSnapshot& source,
                                               const metadata::MetadataImage& image);
void NoteWhatStays(const ReturnedTopics& topics, const LocalGroups& groups,
                   const SourceSnapshot& source, const metadata::MetadataImage& image,
                   Remarks* notes);
// Removes each offset of `groups` that must not replace the source's, and notes why (N11). Their
// offsets must count as the source's do. `before` is the source before the records were written,
// and `now` its latest state.
void KeepSourceOffsets(const SourceSnapshot& before, const SourceSnapshot& now, LocalGroups* groups,
                       Remarks* notes);
// Names the first 50.
std::string SomeOf(const std::vector<std::string>& names, const char* separator = ", ");

}  // namespace catamaran::broker::mirror
