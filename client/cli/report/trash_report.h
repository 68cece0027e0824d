// The topics in the trash: their list, and the choice among them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "client/cli/report/report.h"

namespace catamaran::cli {

struct DeletedTopic {
  std::string name;
  TopicId id;
  int64_t partition_count = 0;
  std::string deleted_by;
  int64_t revision = 0;  // of the deletion
  std::optional<TimestampMs> deleted_at = {};
  std::optional<TimestampMs> purged_at = {};  // missing until the controller's clock is confirmed
  std::optional<int64_t> size_bytes = {};     // of one copy
};
using Trash = std::vector<DeletedTopic>;  // by name, and then by revision

Report TrashReport(const Trash& trash, TimestampMs now);

// "orders (id baaa0700, 12 GiB, deleted 5m ago)" for the first ten, and how many more there are.
std::string NameDeletedTopics(const Trash& topics, TimestampMs now);

// The topics that had `name`, and whose id begins with `id_prefix`. kUnknownTopic: there is none.
absl::StatusOr<Trash> FindInTrash(const Trash& trash, const std::string& name,
                                  std::string_view id_prefix);

}  // namespace catamaran::cli
