// How a mirror copies the settings of tables, and what a person has to know about them. Pure.
#pragma once

#include "broker/mirror/rules/remarks.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {

// Only a Catamaran shows them, and only to a request that names them.
inline constexpr const char* kCopiedTableSettings[] = {metadata::kTableName,
                                                       metadata::kTableBytesName};

// Continues FollowSettings, whose result is `set`. A setting that the copy can't get becomes a
// difference in `state`, so it holds up neither the records nor the other settings.
void FollowTable(const metadata::ConfigValues& theirs, const metadata::ConfigValues& ours,
                 metadata::ConfigValues* set, metadata::TopicMirror* state);

// Adds a remark if `copy` follows a table, but isn't such a table, although no person has decided
// that.
void NoteLostTable(const metadata::TopicState& copy, Remarks* remarks);

// What a promotion by force means for the tables among `topics`.
void NoteForcedTables(const std::vector<metadata::TopicRef>& topics, Remarks* notes);

}  // namespace catamaran::broker::mirror
