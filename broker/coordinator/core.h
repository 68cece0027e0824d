// What a state machine must provide, so that PartitionCoordinator can run it with a partition as
// its log. README.md has the guarantees that it gets in return.
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "base/ids.h"
#include "base/times.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// A core decides and does nothing else: it has no threads, clock or I/O. The calls, in order:
//
// clang-format off
//   Replay(key, value)          once for each record of the log. An error means that the log is
//                               damaged (kCorruptLog) and that the core can't serve.
//   FinishLoading(image, now)   the core serves from here on.
//   Handle(command, now)        any number of times, as is Tick(now).
//   SetTopics(image, removed)   topics, settings or the feature level have changed.
//   TakeOutput(now)             the decisions since the last output. Output has, or inherits:
//       records                 what to append, in this order, each with a `key` (string) and a
//                               `value` (optional string). Any prefix must be consistent.
//       answers                 functions to call with OK once the records are committed, or with
//                               the error.
//   Close(reason)               answers all commands that still wait in the core. No calls follow.
//
// A command gets its answer in an output, or in Close. Beside that:
//
//   Reject(command, status)     answers a command that no core has seen.
//   Mark()                      a record that changes nothing when it's replayed.
//   pending_records()           how many records the next output has at least.
//   tick_interval()             how soon the next Tick is due.
// clang-format on
//
// Readers get the const core (TopicCoordinators::Visit). So whatever they need is a const method.
template <class Core>
concept CoordinatorCore = requires(Core core, const Core& reader, typename Core::Command command,
                                   std::string_view key, std::optional<std::string_view> value,
                                   const metadata::ImageRef& image,
                                   const std::vector<TopicId>& removed, const Times& now,
                                   const absl::Status& status, typename Core::Output output) {
  { core.Replay(key, value) } -> std::same_as<absl::Status>;
  core.FinishLoading(image, now);
  core.Handle(std::move(command), now);
  core.Tick(now);
  core.SetTopics(image, removed);
  { core.TakeOutput(now) } -> std::same_as<typename Core::Output>;
  core.Close(status);

  Core::Reject(std::move(command), status);
  { Core::Mark().key } -> std::convertible_to<std::string_view>;
  { reader.pending_records() } -> std::convertible_to<size_t>;
  { reader.tick_interval() } -> std::convertible_to<Duration>;

  { output.records.front().key } -> std::convertible_to<std::string_view>;
  { output.records.front().value } -> std::convertible_to<std::optional<std::string_view>>;
  output.answers.front()(status);
};

}  // namespace catamaran::broker
