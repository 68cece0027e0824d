// What a reader makes of a compacted log.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "storage/log/partition_log.h"

namespace catamaran::broker {

// The last value of each key that isn't deleted.
inline std::map<std::string, std::string> ValuesIn(const storage::PartitionLog& stored) {
  std::map<std::string, std::string> values;
  auto& log = const_cast<storage::PartitionLog&>(stored);
  for (Offset next = log.log_start(); next < log.end();) {
    auto result = log.PlanRead(next, 1 << 20, log.end())->Run();
    EXPECT_TRUE(result.ok()) << result.status();
    if (!result.ok()) return values;
    next = result->next_offset;
    for (const Buffer& run : result->batches_runs) {
      for (std::string_view rest = run.view(); !rest.empty();) {
        const size_t size = ParseBatchHeader(rest)->size_bytes();
        const auto batch = BatchRecords::Open(rest.substr(0, size), 1 << 20);
        const auto records = batch->ReadAll();
        for (const Record& record : *records) {
          values.erase(std::string(*record.key));
          if (record.value.has_value()) {
            values[std::string(*record.key)] = std::string(*record.value);
          }
        }
        rest.remove_prefix(size);
      }
    }
  }
  return values;
}

}  // namespace catamaran::broker
