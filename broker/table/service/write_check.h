// Checks a write to a table by itself, before its round. So no request can make another one fail.
#pragma once

#include <string_view>

#include "broker/service/service_context.h"
#include "broker/table/values.h"

namespace catamaran::broker {

inline constexpr size_t kWriteRequestIdBytesMax = 128;

// Checks the request's bounds, and the right to read that conditions need. Returns the partition
// of its keys. `topic` is what FindTable has returned for the caller.
absl::StatusOr<PartitionIndex> CheckWrite(const ServiceContext& context, const Caller& caller,
                                          const CatalogTopic& topic, const TableWrite& write);

// Pure. The log stores the result, so it must stay the same in all versions.
WriteId WriteIdOf(std::string_view principal, std::string_view request_id, const TableWrite& write);

// Returns `write` if it has the schemas that the topic demands. Replies once, on any thread.
void CheckSchemas(const ServiceContext& context, CatalogTopicRef topic, TableWrite write,
                  Reply<TableWrite> reply);

}  // namespace catamaran::broker
