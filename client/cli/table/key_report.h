// The keys of a table, their changes and the errors of writes, as text. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client/cli/report/report.h"
#include "client/cli/table/key_view.h"

namespace catamaran::cli {

// "key", or "key_base64" if the bytes aren't UTF-8, as in the JSON of records.
Value::Member BytesMember(std::string_view name, std::string_view bytes);

// The value is in `table` as it is. For a terminal, all but its line breaks are made printable.
Report KeyReport(const KeyEvent& entry, bool for_terminal);
// Only the part for `format` is filled in, since a table can have a million keys.
Report KeysReport(const std::vector<KeyEvent>& entries, bool keys_only, OutputFormat format);
// One line, or one document of YAML.
std::string RenderKeyEvent(const KeyEvent& event, bool keys_only, OutputFormat format);

// The message of a write with an unknown outcome can quote the rejection of a later attempt. Leaves
// out its sentences that would deny the effect of the whole write.
std::string WithoutDenials(std::string_view message);

}  // namespace catamaran::cli
