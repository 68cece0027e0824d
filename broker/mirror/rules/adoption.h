// How a log with records of its own joins the source's: by an adoption, or a rewind (N9). Pure.
#pragma once

#include "metadata/image/descent.h"

namespace catamaran::broker::mirror {

// Whether the mirror wants this topic, if it's selected.
bool Adopts(const metadata::Mirror& mirror, const metadata::TopicState& topic);

// The state after a look at our log, whose disk has `epochs` from `start` to `end`.
metadata::FeedState FindParting(metadata::FeedState state, Offset start, Offset stable, Offset end,
                                const std::vector<metadata::SourceEpoch>& epochs);

// After a person's consent. Only if it can_rewind().
metadata::FeedState Rewound(const metadata::FeedState& state);

}  // namespace catamaran::broker::mirror
