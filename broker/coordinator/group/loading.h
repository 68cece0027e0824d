// Fills a GroupTable from the records of its partition. A part of a GroupCoordinator.
//
// Invariant: any prefix of the records, also after compaction, gives groups that hold their own
// invariants. What a prefix has left half done is completed or removed by the first output.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "broker/coordinator/group/group_table.h"

namespace catamaran::broker {

class GroupLoader {
 public:
  explicit GroupLoader(GroupTable& table) : table_(table) {}

  // kCorruptLog: the record can't be read.
  absl::Status Replay(std::string_view key, std::optional<std::string_view> value);
  // Call it after the last record, when the table has its image.
  void Finish(const Times& now);

 private:
  void FinishGroup(Group& group, ClassicGroup classic, const Times& now);
  // Decides the group's kind from the records of both kinds, and removes those that are void.
  void ChooseKind(Group& group, ClassicGroup classic, const Times& now);

  GroupTable& table_;
  // Until Finish(): the log can have records of both kinds for one group.
  std::map<std::string, ClassicGroup> replayed_classic_;
};

}  // namespace catamaran::broker
