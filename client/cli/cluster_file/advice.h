// Warnings about a file's settings, as `topic create` and `config set` give them. A file can have
// hundreds of topics with the same setting, so each warning comes once, with names. Pure.
#pragma once

#include <string>
#include <vector>

#include "client/cli/cluster_file/execute.h"

namespace catamaran::cli::cluster_file {

// The doubtful values of the whole file.
std::vector<std::string> DoubtsOfFile(const Model& file);

// The doubtful values that the steps set, and the brokers' notes on what the steps change.
// `results`: by step.
std::vector<std::string> AdviceOnSteps(const std::vector<Step>& steps,
                                       const std::vector<StepResult>& results);

// "a; b; c; 7 more", for `shown_max` 3.
std::string SomeOf(std::vector<std::string> names, size_t shown_max, std::string_view separator);

}  // namespace catamaran::cli::cluster_file
