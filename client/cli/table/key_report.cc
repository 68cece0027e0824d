#include "client/cli/table/key_report.h"

#include <algorithm>

#include "client/cli/report/table.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr size_t kListedColumnsMax = 100;  // without -o wide

std::string LifetimeText(const KeyEvent& entry) {
  return entry.ttl_ms > 0 ? FormatDuration(std::chrono::milliseconds(entry.ttl_ms)) : "";
}

Value::Object MembersOfKey(const KeyEvent& entry, bool keys_only) {
  Value::Object members = {BytesMember("key", entry.key)};
  if (!keys_only) {
    members.push_back(entry.value.has_value() ? BytesMember("value", *entry.value)
                                              : Value::Member("value", Value()));
  }
  members.insert(members.end(), {{"version", entry.version},
                                 {"token", entry.token},
                                 {"ttl_ms", entry.ttl_ms},
                                 {"timestamp_ms", entry.timestamp_ms},
                                 {"partition", entry.partition}});
  return members;
}

// Version, token, lifetime and partition.
std::vector<std::string> DetailsOfKey(const KeyEvent& entry) {
  return {TextOf(entry.version), TextOf(entry.token), LifetimeText(entry), Cat(entry.partition)};
}

std::string TableOfKeys(const std::vector<KeyEvent>& entries, bool keys_only, bool is_wide) {
  std::vector<Table::Column> columns = {{"KEY"}, {"VERSION", Table::Align::kRight}};
  if (is_wide) {
    for (const char* name : {"TOKEN", "TTL", "PARTITION"})
      columns.push_back({name, Table::Align::kRight});
  }
  if (!keys_only) columns.push_back({"VALUE"});
  Table table(columns);
  for (const KeyEvent& entry : entries) {
    std::vector<std::string> cells = DetailsOfKey(entry);
    if (!is_wide) cells.resize(1);
    cells.insert(cells.begin(), is_wide ? entry.key : PrintableCut(entry.key, kListedColumnsMax));
    if (!keys_only)
      cells.push_back(is_wide ? *entry.value : PrintableCut(*entry.value, kListedColumnsMax));
    table.AddRow(std::move(cells));
  }
  return table.Render();
}

}  // namespace

Value::Member BytesMember(std::string_view name, std::string_view bytes) {
  if (IsUtf8(bytes)) return {std::string(name), Value(bytes)};
  return {Cat(name, "_base64"), Value(ToBase64(bytes))};
}

Report KeyReport(const KeyEvent& entry, bool for_terminal) {
  std::string value = *entry.value;
  if (for_terminal) {
    std::vector<std::string> lines = Split(value, '\n');
    for (std::string& line : lines) line = Printable(line);
    value = Join(lines, "\n");
  }
  const std::vector<std::string> details = DetailsOfKey(entry);
  return {MembersOfKey(entry, /*keys_only=*/false),
          {entry.key},
          value + "\n",
          RenderFields({{"Key", entry.key},
                        {"Value", *entry.value},
                        {"Version", details[0]},
                        {"Token", details[1]},
                        {"TTL", details[2]},
                        {"Partition", details[3]}})};
}

Report KeysReport(const std::vector<KeyEvent>& entries, bool keys_only, OutputFormat format) {
  Report report{Value::Array()};
  if (IsForPeople(format)) {
    report.table = TableOfKeys(entries, keys_only, format == OutputFormat::kWide);
    return report;
  }
  for (const KeyEvent& entry : entries) {
    if (format == OutputFormat::kName) {
      report.names.push_back(entry.key);
    } else {
      report.document.array()->push_back(MembersOfKey(entry, keys_only));
    }
  }
  return Within("entries", std::move(report));
}

std::string RenderKeyEvent(const KeyEvent& event, bool keys_only, OutputFormat format) {
  const char* const kind = event.value.has_value() ? "put" : "delete";
  if (format == OutputFormat::kName) return Printable(event.key) + "\n";
  if (!IsForPeople(format)) {
    Value::Object members = MembersOfKey(event, keys_only);
    members.insert(members.begin(), {"event", kind});
    const Value document(std::move(members));
    return format == OutputFormat::kJson ? WriteJsonLine(document) + "\n"
                                         : "---\n" + WriteYaml(document);
  }
  std::vector<std::string> cells = {kind, Printable(event.key)};
  if (format == OutputFormat::kWide) {
    for (const std::string& detail : DetailsOfKey(event))
      cells.push_back(detail.empty() ? "-" : detail);
  }
  if (event.value.has_value() && !keys_only) cells.push_back(Printable(*event.value));
  return Join(cells, "\t") + "\n";
}

std::string WithoutDenials(std::string_view message) {
  std::string kept;
  while (!message.empty()) {
    const std::string_view sentence =
        message.substr(0, std::min(message.find(". "), message.size()) + 2);
    message.remove_prefix(sentence.size());
    if (!sentence.starts_with("Nothing was ") && !sentence.starts_with("The request was rejected"))
      kept += sentence;
  }
  while (kept.ends_with(' ')) kept.pop_back();
  return kept;
}

}  // namespace catamaran::cli
