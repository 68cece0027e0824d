#include "client/cli/cluster_file/yaml_tree.h"

#include <yaml.h>

#include <algorithm>
#include <map>

#include "base/check.h"
#include "base/text_file.h"
#include "client/cli/cluster_file/refusal.h"

namespace catamaran::cli::cluster_file {
namespace {

// A function that returns false has reported an error after which nothing more can be read.
class TreeReader {
 public:
  TreeReader(std::string_view text, YamlUsage* usage, const YamlErrorSink& report)
      : text_(text), usage_(usage), report_(report) {
    CATAMARAN_CHECK(yaml_parser_initialize(&parser_) == 1, "there is memory for a parser");
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.data()),
                                 text.size());
  }
  ~TreeReader() {
    yaml_event_delete(&event_);
    yaml_parser_delete(&parser_);
  }
  TreeReader(const TreeReader&) = delete;
  TreeReader& operator=(const TreeReader&) = delete;

  std::vector<Node> Read() {
    std::vector<Node> documents;
    if (!Next()) return documents;
    while (true) {
      if (!Next()) return documents;
      if (event_.type == YAML_STREAM_END_EVENT) break;
      Node root;
      anchors_.clear();
      if (!Next() || !ReadValue(0, &root) || !Next()) return documents;
      if (root.kind != Node::Kind::kNull) documents.push_back(std::move(root));
    }
    if (documents.empty()) report_(0, "The file is empty.");
    return documents;
  }

 private:
  static int LineOf(const yaml_mark_t& mark) { return static_cast<int>(mark.line) + 1; }
  int EventLine() const { return LineOf(event_.start_mark); }
  static std::string_view TextAt(const void* text) {
    return text == nullptr ? "" : static_cast<const char*>(text);
  }

  bool Stop(int line, std::string_view message) const {
    report_(line, message);
    return false;
  }

  bool Next() {
    yaml_event_delete(&event_);
    return yaml_parser_parse(&parser_, &event_) == 1 || StopAtSyntax();
  }

  bool IsIndentedByTab(int line) const {
    size_t start = 0;
    for (; line > 1; --line) {
      start = text_.find('\n', start);
      if (start++ == text_.npos) return false;
    }
    const size_t first = text_.find_first_not_of(" -", start);
    return first != text_.npos && text_[first] == '\t';
  }

  bool StopAtSyntax() const {
    const char* const problem = parser_.problem != nullptr ? parser_.problem : "out of memory";
    if (parser_.error == YAML_READER_ERROR) {
      const std::string_view before = text_.substr(0, parser_.problem_offset);
      return Stop(static_cast<int>(std::count(before.begin(), before.end(), '\n')) + 1,
                  Cat("This isn't valid YAML: ", problem, "."));
    }
    const int line = LineOf(parser_.problem_mark);
    if (IsIndentedByTab(line)) {
      return Stop(line, "This isn't valid YAML: the line is indented with a tab. Use spaces.");
    }
    const std::string_view context = TextAt(parser_.context);
    return Stop(
        line,
        Cat("This isn't valid YAML: ", problem,
            context.empty() ? "" : Cat(", ", context, " from line ", LineOf(parser_.context_mark)),
            context.ends_with("alias") ? ". Put a * in quotes." : "."));
  }

  bool StopAtSize() const {
    return Stop(EventLine(), Cat("A file can have ", kYamlDepthMax, " levels and ", kYamlValuesMax,
                                 " keys and values."));
  }

  // Counts a copy of `node` at `depth`, before it is made.
  bool CountCopy(const Node& node, size_t depth) {
    if (depth > kYamlDepthMax) return StopAtSize();
    usage_->copied_bytes += node.key.size() + node.text.size();
    if (++usage_->copied_values > kYamlCopiedValuesMax ||
        usage_->copied_bytes > kYamlCopiedBytesMax) {
      return Stop(EventLine(), Cat("Anchors and aliases can stand for ", kYamlCopiedValuesMax,
                                   " values and ", kYamlCopiedBytesMax >> 20, " MiB in all."));
    }
    return std::all_of(node.children.begin(), node.children.end(),
                       [&](const Node& child) { return CountCopy(child, depth + 1); });
  }

  bool ReadAlias(size_t depth, Node* node) {
    const std::string name(TextAt(event_.data.alias.anchor));
    const Node* const anchored = Lookup(anchors_, name);
    if (anchored == nullptr) {
      node->kind = Node::Kind::kBroken;
      report_(EventLine(), Cat("No value before this one in its document has the anchor ",
                               Quoted(name), ". Put a text that begins with * in quotes."));
      return true;
    }
    if (!CountCopy(*anchored, depth)) return false;
    *node = *anchored;
    node->line = EventLine();
    return true;
  }

  // The anchor and the tag of the current event.
  std::pair<std::string, std::string> Properties() const {
    const auto of = [](const auto& data) {
      return std::pair<std::string, std::string>(TextAt(data.anchor), TextAt(data.tag));
    };
    if (event_.type == YAML_SCALAR_EVENT) return of(event_.data.scalar);
    if (event_.type == YAML_MAPPING_START_EVENT) return of(event_.data.mapping_start);
    return of(event_.data.sequence_start);
  }

  bool IsPlainScalar() const {
    return event_.type == YAML_SCALAR_EVENT && event_.data.scalar.tag == nullptr &&
           event_.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
  }

  // From the current event to the value's last one.
  bool ReadValue(size_t depth, Node* node) {
    node->line = EventLine();
    if (depth > kYamlDepthMax || ++usage_->values > kYamlValuesMax) return StopAtSize();
    if (event_.type == YAML_ALIAS_EVENT) return ReadAlias(depth, node);
    const auto [anchor, tag] = Properties();
    if (event_.type == YAML_MAPPING_START_EVENT) {
      if (!ReadMap(depth, node)) return false;
    } else if (event_.type == YAML_SEQUENCE_START_EVENT) {
      if (!ReadList(depth, node)) return false;
    } else {
      const auto& scalar = event_.data.scalar;
      node->text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
      const std::string& text = node->text;
      const bool is_null = IsPlainScalar() && (text.empty() || text == "~" || text == "null" ||
                                               text == "Null" || text == "NULL");
      node->kind = is_null ? Node::Kind::kNull : Node::Kind::kText;
    }
    if (!tag.empty() && tag != YAML_STR_TAG) {
      report_(node->line, "Tags aren't supported. Put a text that begins with ! in quotes.");
      *node = {.kind = Node::Kind::kBroken, .line = node->line};
    }
    if (anchor.empty()) return true;
    if (!CountCopy(*node, depth)) return false;
    anchors_[anchor] = *node;
    node->has_anchor = true;
    return true;
  }

  bool ReadList(size_t depth, Node* list) {
    list->kind = Node::Kind::kList;
    while (Next()) {
      if (event_.type == YAML_SEQUENCE_END_EVENT) return true;
      if (!ReadValue(depth + 1, &list->children.emplace_back())) return false;
    }
    return false;
  }

  bool ReadMap(size_t depth, Node* map) {
    map->kind = Node::Kind::kMap;
    std::map<std::string, int> lines;  // by key
    std::vector<Node> merged;
    while (Next()) {
      if (event_.type == YAML_MAPPING_END_EVENT) {
        for (Node& each : merged) Merge(std::move(each), &lines, map);
        return true;
      }
      const bool is_plain = IsPlainScalar();
      Node key;
      Node value;
      if (!ReadValue(depth + 1, &key) || !Next() || !ReadValue(depth + 1, &value)) return false;
      value.line = key.line;
      if (is_plain && key.text == "<<") {
        if (value.kind != Node::Kind::kList) {
          merged.push_back(std::move(value));
        } else {
          std::move(value.children.begin(), value.children.end(), std::back_inserter(merged));
        }
      } else if (key.text.empty()) {
        report_(key.line, "A key must be a text that isn't empty.");
      } else if (const auto [first, is_new] = lines.emplace(key.text, key.line); !is_new) {
        report_(key.line, Cat("The key ", Quoted(key.text), " is already in line ", first->second,
                              ". Write it once."));
      } else {
        value.key = std::move(key.text);
        map->children.push_back(std::move(value));
      }
    }
    return false;
  }

  // As in https://yaml.org/type/merge.html: the map's own keys win, and then the earlier merges.
  void Merge(Node from, std::map<std::string, int>* lines, Node* map) const {
    if (from.kind == Node::Kind::kBroken) return;
    if (from.kind != Node::Kind::kMap) {
      return report_(from.line, "The key << takes an alias of keys with values, such as *base.");
    }
    for (Node& each : from.children) {
      if (lines->emplace(each.key, each.line).second) map->children.push_back(std::move(each));
    }
  }

  const std::string_view text_;
  YamlUsage* const usage_;
  const YamlErrorSink& report_;
  yaml_parser_t parser_ = {};
  yaml_event_t event_ = {};
  std::map<std::string, Node> anchors_;  // of the current document; only complete values
};

}  // namespace

std::vector<Node> ReadYaml(std::string_view bytes, YamlUsage* usage, const YamlErrorSink& report) {
  const absl::StatusOr<std::string_view> text = DecodeTextFile(bytes);
  if (!text.ok()) {
    report(0, FromAbsl(text.status().message()));
    return {};
  }
  return TreeReader(text->empty() ? std::string_view("") : *text, usage, report).Read();
}

}  // namespace catamaran::cli::cluster_file
