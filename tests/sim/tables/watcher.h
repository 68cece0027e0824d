// Follows a table as ListKeys describes it: a list, and then Fetch. It often falls behind.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "catamaran/v1/consumer_service.pb.h"
#include "tests/sim/tables/client.h"

namespace catamaran::sim::tables {

class Watcher final : public TableClient {
 public:
  // `table` is one of the chronicle's.
  Watcher(Chronicle* chronicle, int number, const Table* table);

  bool has_all() const;  // that is committed

 private:
  struct Copy {  // of a partition
    int64_t position = -1;
    int64_t whole_at = 0;  // pages and compaction can show a state that never was below it
    int64_t shown_at = -1;
    std::map<std::string, Shown> keys = {};  // also deleted ones, with their versions
  };

  void Restart();
  void FetchNext();
  void Apply(const Partition& partition, const v1::FetchResponse& response);

  const Table& table_;
  std::vector<Copy> copies_;  // empty while it lists
  size_t turn_ = 0;
};

}  // namespace catamaran::sim::tables
