// Prints consumed records in the requested format, and reports records that couldn't be read.
#pragma once

#include <optional>
#include <string>

#include "client/cli/failure.h"
#include "client/cli/record/record_template.h"
#include "client/consumer.h"

namespace catamaran::cli {

// Uses `format` if it is set, otherwise `output`. For people, that is the value and a line break.
void PrintRecord(std::string* out, const std::optional<RecordTemplate>& format, OutputFormat output,
                 const RecordView& view);

// The line above the records of -o wide. Empty for other formats.
std::string_view RecordHeadings(const std::optional<RecordTemplate>& format, OutputFormat output);

// "cars-0: up to 12 records were deleted before they were read. Reading resumes at offset 40."
std::string DescribeGap(const client::ReadGap& gap);

}  // namespace catamaran::cli
