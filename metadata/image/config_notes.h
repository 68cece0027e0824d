// Tells people which of a topic's settings don't do what their names say.
#pragma once

#include <vector>

#include "metadata/image/image.h"
#include "metadata/image/topic_config.h"

namespace catamaran::metadata {

// DescribeTopicConfig for a topic that exists: with the default of min.insync.replicas for its
// replicas, and with a note on each value that was set and has no effect or counts as another.
std::vector<DescribedConfig> DescribeTopic(const TopicState& topic, const TopicDefaults& own,
                                           const TopicDefaults& cluster,
                                           bool is_tiering_enabled = false,
                                           int64_t batch_limit = kUsualBatchBytesMax);

// The note on a value that holds whatever the topic is, such as for a default. Empty: none.
std::string NoteOnValue(const ConfigDefinition& definition, std::string_view value,
                        int64_t batch_limit = kUsualBatchBytesMax);

}  // namespace catamaran::metadata
