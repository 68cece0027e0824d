// The result of a command in every output format, and the columns that it is made from.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "client/cli/failure.h"
#include "client/cli/report/document.h"

namespace catamaran::cli {

struct Report {
  Value document;                  // json, yaml
  std::vector<std::string> names;  // name: one a line
  std::string table;               // table, with its line breaks
  std::string wide;                // wide; empty: the same as `table`
  std::string next;                // the command to try next; a hint on standard error, for people

  // Adds the text of `more` for people, after an empty line.
  void Append(const Report& more);
};

inline constexpr const char* kRepeatForReal = "repeat the command without --dry-run";

// One value of a row: a column for people, a field for scripts, or both.
struct Cell {
  std::optional<std::string> heading;
  std::string field;  // empty: none
  Value value;
  std::string text;  // for people
  std::optional<std::string> wide_text;
  bool right = false;
  bool wide_only = false;

  Cell As(std::string shown) &&;
  Cell AsWide(std::string shown) &&;
  Cell Right() &&;
  Cell Wide() &&;
  // Otherwise the cell is in no output. In a table, the condition is the same for all rows.
  Cell If(bool condition) &&;
};
// Columns and fields are printed in this order. The first cell is the row's name.
using Row = std::vector<Cell>;

// Null is empty, and an array is a list with commas.
std::string TextOf(const Value& value);

// Numbers, ids and optional ones are aligned to the right.
template <class T>
Cell Column(std::string heading, std::string field, const T& value) {
  constexpr bool kIsNumber = std::is_integral_v<T> || requires { value.value(); };
  return {std::move(heading), std::move(field), value, TextOf(value), std::nullopt, kIsNumber};
}
template <class T>
Cell Column(std::string heading, const T& value) {
  return Column(std::move(heading), "", value);
}
Cell Field(std::string field, Value value);
Cell Count(std::string heading, std::string field, int64_t count);                 // "1,234"
Cell Bytes(std::string heading, std::string field, std::optional<int64_t> bytes);  // "1.5 MiB"
Cell Leader(BrokerId leader);                                                      // "none"
std::optional<int64_t> InMilliseconds(std::optional<Duration> duration);

Value DocumentOf(const Row& row);
// One thing: an object, and "Heading:  value" lines.
Report Itemize(const Row& row);
// Several things: an array, and a table with the headings of `sample`.
Report TabulateRows(const Row& sample, const std::vector<Row>& rows);
template <class T, class RowOf>
Report Tabulate(const std::vector<T>& items, const RowOf& row_of) {
  std::vector<Row> rows;
  for (const T& item : items) rows.push_back(row_of(item));
  return TabulateRows(rows.empty() ? row_of(T{}) : rows.front(), rows);
}
// Makes the document the one member of an object.
Report Within(std::string field, Report report);
// The reports of several things as one.
Report Concatenate(const std::vector<Report>& reports);

// The text for standard output.
std::string RenderReport(const Report& report, OutputFormat format);

inline bool IsForPeople(OutputFormat format) {
  return format == OutputFormat::kTable || format == OutputFormat::kWide;
}

}  // namespace catamaran::cli
