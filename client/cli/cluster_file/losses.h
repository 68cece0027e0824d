// Which records a plan deletes. Only a broker has that rule, so this asks one.
#pragma once

#include <string>
#include <vector>

#include "catamaran/v1/topic_service.pb.h"
#include "client/cli/cluster_file/plan.h"
#include "client/cli/report/document.h"

namespace catamaran::cli::cluster_file {

inline constexpr size_t kPreviewedChangesMax = 10'000;  // in one call

using Losses = v1::PreviewDeletionResponse;

// Of all steps together.
absl::StatusOr<Losses> PreviewSteps(client::Admin* admin, const std::vector<Step>& steps);

// The others are pure.

// Replaces the plan's guesses in Change::deletes_records by the broker's answer. Adds a refusal for
// each protected topic that would lose records, and warnings that say what is lost.
void NoteLosses(const Losses& losses, Plan* plan);

// An array, for scripts.
Value LossesDocument(const Losses& losses);

}  // namespace catamaran::cli::cluster_file
