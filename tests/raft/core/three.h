// A group of three voters, and positions and entries from plain numbers.
#pragma once

#include <string>

#include "tests/raft/core/test_group.h"

namespace catamaran::raft {

inline LogPosition Position(int64_t index, int64_t term) { return {Term(term), LogIndex(index)}; }

inline Entry Command(int64_t index, int64_t term, const std::string& text = "x") {
  return {LogIndex(index), Term(term), EntryKind::kCommand, Buffer::Copy(text)};
}

struct Three : TestGroup {
  Three() { Found(MembershipOf({1, 2, 3})); }
};

}  // namespace catamaran::raft
