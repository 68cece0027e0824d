// Counts what was left out of the input because it isn't part of a record, such as the byte order
// marks and CRs of other systems. The command then reports it.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "schema/json_splitter.h"

namespace catamaran::cli {

struct InputNotes : JsonNotes {
  bool byte_order_mark = false;
  Lines carriage_returns;  // lines that ended in CR LF
  Lines blank;             // skipped, since they can't be records
  Lines blank_records;     // blank lines that are records
};

// "Record 11 of the input (line 11)". Leaves out line 0.
std::string NameInput(int64_t record, int64_t line);

// One sentence for each kind except blank_records. `can_keep`: --keep-delimiter can be passed.
std::vector<std::string> DescribeNotes(const InputNotes& notes, bool can_keep);
// A sentence about blank_records, which are stored unchanged. Empty: there are none.
std::string DescribeBlankRecords(const InputNotes& notes);

}  // namespace catamaran::cli
