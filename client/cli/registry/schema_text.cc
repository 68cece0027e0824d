#include "client/cli/registry/schema_text.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "client/cli/text.h"
#include "schema/json_text.h"

namespace catamaran::cli {
namespace {

constexpr size_t kDiffContextLines = 3;

std::string IndentJson(std::string_view json) {
  std::string out;
  size_t depth = 0;
  const auto break_line = [&] {
    out.append("\n").append(2 * std::min(depth, schema::kDepthMax), ' ');
  };
  char last = 0;
  while (!json.empty()) {
    const char c = json.front();
    const std::string_view token = c == '"' ? TakeJsonValue(&json) : json.substr(0, 1);
    if (c != '"') json.remove_prefix(1);
    if (absl::ascii_isspace(static_cast<unsigned char>(c))) continue;
    const bool was_opened = last == '{' || last == '[';
    const bool closes = c == '}' || c == ']';
    if (closes) --depth;
    if (last == ',' || was_opened != closes) break_line();
    out.append(token).append(c == ':' ? " " : "");
    if (c == '{' || c == '[') ++depth;
    last = c;
  }
  return out;
}

using DiffSide = std::span<const std::string_view>;

// One of ' ', '-' and '+' for each line, with the fewest changes: Myers, "An O(ND) Difference
// Algorithm and Its Variations", section 3.
std::string FewestEdits(DiffSide before, DiffSide after) {
  const int64_t width = std::ssize(before), height = std::ssize(after);
  // ends[d][i]: how many lines of `before` a path has passed after i removals and d - i additions.
  std::vector<std::vector<int64_t>> ends;
  const auto adds = [&ends](size_t d, size_t i) {
    return i == 0 || (i < d && ends[d - 1][i - 1] < ends[d - 1][i]);
  };
  const auto start = [&](size_t d, size_t i) -> int64_t {
    return d == 0 ? 0 : adds(d, i) ? ends[d - 1][i] : ends[d - 1][i - 1] + 1;
  };
  const auto trace = [&](size_t d, size_t i) {
    std::string edits;
    for (;; --d) {
      edits.append(static_cast<size_t>(ends[d][i] - start(d, i)), ' ');
      if (d == 0) return std::string(edits.rbegin(), edits.rend());
      edits.push_back(adds(d, i) ? '+' : '-');
      if (edits.back() == '-') --i;
    }
  };
  for (size_t d = 0; d <= size_t{kDiffEditsMax}; ++d) {
    ends.emplace_back();
    for (size_t i = 0; i <= d; ++i) {
      int64_t x = start(d, i);
      int64_t y = x + static_cast<int64_t>(d) - 2 * static_cast<int64_t>(i);
      while (x < width && y < height &&
             before[static_cast<size_t>(x)] == after[static_cast<size_t>(y)]) {
        ++x, ++y;
      }
      ends[d].push_back(x);
      if (x == width && y == height) return trace(d, i);
    }
  }
  return std::string(before.size(), '-').append(after.size(), '+');
}

std::string EditsOf(DiffSide before, DiffSide after) {
  const size_t shorter = std::min(before.size(), after.size());
  size_t head = 0, tail = 0;
  while (head < shorter && before[head] == after[head]) ++head;
  while (head + tail < shorter && before.last(tail + 1)[0] == after.last(tail + 1)[0]) ++tail;
  return Cat(std::string(head, ' '),
             FewestEdits(before.subspan(head, before.size() - head - tail),
                         after.subspan(head, after.size() - head - tail)),
             std::string(tail, ' '));
}

std::vector<std::string_view> LinesOfText(std::string_view text) {
  std::vector<std::string_view> lines = catamaran::Split(text, '\n');
  lines.pop_back();
  return lines;
}

}  // namespace

std::span<const std::string_view> WordsOf(client::SchemaFormat) {
  static constexpr std::string_view kWords[] = {"", "AVRO", "PROTOBUF", "JSON"};
  return kWords;
}

std::span<const std::string_view> WordsOf(client::SchemaCompatibility) {
  static constexpr std::string_view kWords[] = {
      "",     "NONE",           "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
      "FULL", "FULL_TRANSITIVE"};
  return kWords;
}

std::span<const std::string_view> WordsOf(client::SchemaMode) {
  static constexpr std::string_view kWords[] = {"", "READWRITE", "READONLY", "READONLY_OVERRIDE",
                                                "IMPORT"};
  return kWords;
}

bool IsSameWord(std::string_view typed, std::string_view word) {
  std::string upper = absl::AsciiStrToUpper(ToAbsl(typed));
  std::replace(upper.begin(), upper.end(), '-', '_');
  return upper == word;
}

std::optional<int32_t> ParseSchemaVersion(std::string_view word) {
  if (word == "latest") return client::kLatestVersion;
  const std::optional<int32_t> number = ParseNumber<int32_t>(word);
  return number >= 1 ? number : std::nullopt;
}

std::optional<client::SchemaReference> ParseReference(std::string_view word) {
  const size_t equals = word.find('=');
  if (equals == word.npos || !IsUtf8(word)) return std::nullopt;
  client::SchemaReference reference{std::string(word.substr(0, equals)),
                                    std::string(word.substr(equals + 1))};
  if (const size_t colon = reference.subject.rfind(':'); colon != word.npos) {
    const std::optional<int32_t> version = ParseSchemaVersion(reference.subject.substr(colon + 1));
    if (!version.has_value()) return std::nullopt;
    reference.version = *version;
    reference.subject.resize(colon);
  }
  if (reference.name.empty() || reference.subject.empty()) return std::nullopt;
  return reference;
}

std::string ReferenceText(const client::SchemaReference& reference) {
  return Printable(Cat(reference.name, "=", reference.subject, ":", reference.version));
}

std::optional<client::SchemaFormat> FormatOfFile(std::string_view path) {
  const std::string name = absl::AsciiStrToLower(ToAbsl(path));
  if (name.ends_with(".avsc")) return client::SchemaFormat::kAvro;
  if (name.ends_with(".proto")) return client::SchemaFormat::kProtobuf;
  if (name.ends_with(".json")) return client::SchemaFormat::kJson;
  return std::nullopt;
}

absl::StatusOr<std::shared_ptr<const schema::Schema>> ParseDescribed(
    const client::SchemaDescription& description) {
  schema::Source source{static_cast<schema::Format>(description.schema.format),
                        description.schema.text};
  for (const auto& [name, text] : description.dependencies) {
    source.dependencies.push_back({name, text});
  }
  source.grammar = schema::Grammar::kStored;
  return schema::Parse(source);
}

std::string ReadableText(const client::Schema& schema) {
  const bool is_json = schema.format != client::SchemaFormat::kProtobuf && IsJson(schema.text);
  std::string text = is_json ? IndentJson(schema.text) : schema.text;
  text.erase(text.find_last_not_of("\r\n") + 1);
  std::string out;
  for (std::string& line : Split(text, '\n')) {
    if (line.ends_with('\r')) line.pop_back();
    std::vector<std::string> parts = Split(line, '\t');
    for (std::string& part : parts) part = Printable(part);
    out.append(Join(parts, "\t")).push_back('\n');
  }
  return out;
}

std::string DiffLines(std::string_view before, std::string_view after) {
  const std::vector<std::string_view> old_lines = LinesOfText(before),
                                      new_lines = LinesOfText(after);
  const std::string edits = EditsOf(old_lines, new_lines);
  const std::string unchanged(2 * kDiffContextLines + 1, ' ');
  // An empty range is named by the line before it.
  const auto range = [](size_t from, size_t until) {
    return Cat(from + (until > from ? 1 : 0), ",", until - from);
  };
  std::string out;
  size_t at = 0, x = 0, y = 0;  // in `edits`, `old_lines` and `new_lines`
  for (size_t change; (change = edits.find_first_not_of(' ', at)) != edits.npos;) {
    const size_t skipped = change - at - std::min(change - at, kDiffContextLines);
    const size_t old_from = x += skipped, new_from = y += skipped;
    const size_t last = edits.find_last_not_of(' ', edits.find(unchanged, change));
    std::string hunk;
    for (at += skipped; at < std::min(last + 1 + kDiffContextLines, edits.size()); ++at) {
      hunk.append(1, edits[at]).append(edits[at] == '+' ? new_lines[y] : old_lines[x]).append("\n");
      if (edits[at] != '+') ++x;
      if (edits[at] != '-') ++y;
    }
    out += Cat("@@ -", range(old_from, x), " +", range(new_from, y), " @@\n", hunk);
  }
  return out;
}

}  // namespace catamaran::cli
