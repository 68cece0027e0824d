#include "client/cli/report/report.h"

#include "client/cli/report/table.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

bool IsShown(const Cell& cell, bool wide) {
  return cell.heading.has_value() && (wide || !cell.wide_only);
}

// Headings and texts.
std::vector<std::pair<std::string, std::string>> ShownCells(const Row& row, bool wide) {
  std::vector<std::pair<std::string, std::string>> cells;
  for (const Cell& cell : row) {
    if (!IsShown(cell, wide)) continue;
    cells.emplace_back(*cell.heading, wide ? cell.wide_text.value_or(cell.text) : cell.text);
  }
  return cells;
}

std::string TableOf(const Row& sample, const std::vector<Row>& rows, bool wide) {
  std::vector<Table::Column> columns;
  for (const Cell& cell : sample) {
    if (IsShown(cell, wide))
      columns.push_back({*cell.heading, cell.right ? Table::Align::kRight : Table::Align::kLeft});
  }
  Table table(columns);
  for (const Row& row : rows) {
    std::vector<std::string> texts;
    for (auto& [heading, text] : ShownCells(row, wide)) texts.push_back(std::move(text));
    table.AddRow(std::move(texts));
  }
  return table.Render();
}

}  // namespace

void Report::Append(const Report& more) {
  if (wide.empty()) wide = table;
  const std::string_view separator = table.empty() ? "" : "\n";
  table.append(separator).append(more.table);
  wide.append(separator).append(RenderReport(more, OutputFormat::kWide));
}

Cell Cell::As(std::string shown) && {
  text = std::move(shown);
  return std::move(*this);
}

Cell Cell::AsWide(std::string shown) && {
  wide_text = std::move(shown);
  return std::move(*this);
}

Cell Cell::Right() && {
  right = true;
  return std::move(*this);
}

Cell Cell::Wide() && {
  wide_only = true;
  return std::move(*this);
}

Cell Cell::If(bool condition) && { return condition ? std::move(*this) : Cell(); }

std::string TextOf(const Value& value) {
  if (value.string() != nullptr) return *value.string();
  if (value.integer() != nullptr) return std::to_string(*value.integer());
  if (value.boolean() != nullptr) return *value.boolean() ? "yes" : "no";
  if (value.array() == nullptr) return "";
  std::vector<std::string> items;
  for (const Value& item : *value.array()) items.push_back(TextOf(item));
  return Join(items, ",");
}

Cell Field(std::string field, Value value) {
  return {std::nullopt, std::move(field), std::move(value)};
}

Cell Count(std::string heading, std::string field, int64_t count) {
  return Column(std::move(heading), std::move(field), count).As(FormatCount(count));
}

Cell Bytes(std::string heading, std::string field, std::optional<int64_t> bytes) {
  return Column(std::move(heading), std::move(field), bytes)
      .As(bytes.has_value() ? FormatBytes(static_cast<double>(*bytes)) : "");
}

Cell Leader(BrokerId leader) {
  return Column("LEADER", "leader", leader).As(leader == kNoBroker ? "none" : TextOf(leader));
}

std::optional<int64_t> InMilliseconds(std::optional<Duration> duration) {
  if (!duration.has_value()) return std::nullopt;
  return *duration / std::chrono::milliseconds(1);
}

Value DocumentOf(const Row& row) {
  Value::Object members;
  for (const Cell& cell : row) {
    if (!cell.field.empty()) members.emplace_back(cell.field, cell.value);
  }
  return members;
}

Report Itemize(const Row& row) {
  return {DocumentOf(row),
          {TextOf(row.front().value)},
          RenderFields(ShownCells(row, false)),
          RenderFields(ShownCells(row, true))};
}

Report TabulateRows(const Row& sample, const std::vector<Row>& rows) {
  Report report{Value::Array(), {}, TableOf(sample, rows, false), TableOf(sample, rows, true)};
  for (const Row& row : rows) {
    report.document.array()->push_back(DocumentOf(row));
    report.names.push_back(TextOf(row.front().value));
  }
  return report;
}

Report Within(std::string field, Report report) {
  report.document = Members({{std::move(field), std::move(report.document)}});
  return report;
}

Report Concatenate(const std::vector<Report>& reports) {
  Report all{Value::Array()};
  for (const Report& report : reports) {
    all.document.array()->push_back(report.document);
    all.names.insert(all.names.end(), report.names.begin(), report.names.end());
    all.Append(report);
  }
  return all;
}

std::string RenderReport(const Report& report, OutputFormat format) {
  switch (format) {
    case OutputFormat::kTable:
      return report.table;
    case OutputFormat::kWide:
      return report.wide.empty() ? report.table : report.wide;
    case OutputFormat::kJson:
      return WriteJsonPretty(report.document);
    case OutputFormat::kYaml:
      return WriteYaml(report.document);
    case OutputFormat::kName: {
      std::string lines;
      for (const std::string& name : report.names) lines.append(Printable(name)).push_back('\n');
      return lines;
    }
  }
  return "";
}

}  // namespace catamaran::cli
