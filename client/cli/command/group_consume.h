// Implements `catamaran consume --group`.
#pragma once

#include "client/cli/command/command.h"
#include "client/cli/record/record_decoder.h"
#include "client/cli/record/record_template.h"

namespace catamaran::cli {

struct ConsumeOptions {
  std::string topic;
  // With a group: reads these topics as a member, from the group's committed offsets.
  std::string group;                // empty: no group
  std::vector<std::string> topics;  // `topic` and further ones
  std::vector<int32_t> partitions;  // empty: all
  OffsetRange offsets;
  std::optional<int64_t> num;
  std::optional<RecordTemplate> format;
  client::IsolationLevel isolation = client::IsolationLevel::kReadCommitted;
  bool allows_partial = false;
};

// Prints records as a member of a group, and commits the offsets of the printed records.
Outcome ConsumeInGroup(const GlobalOptions& global, const ConsumeOptions& command,
                       RecordDecoder* decoder, Console* console);

}  // namespace catamaran::cli
