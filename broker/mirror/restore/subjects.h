// Which schemas a restore brings back (Z6 in README.md). Pure.
#pragma once

#include "broker/mirror/restore/plan.h"

namespace catamaran::broker::mirror {

// Adds the commands for the inventory's one topic to a plan that has its settings. Fails at a
// conflict.
absl::Status PlanSubjects(const tier::Inventory& inventory, const metadata::MetadataImage& image,
                          RestorePlan* plan);

}  // namespace catamaran::broker::mirror
