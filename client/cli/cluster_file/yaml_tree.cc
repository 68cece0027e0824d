#include "client/cli/cluster_file/yaml_tree.h"

#include <yaml.h>

#include <algorithm>
#include <map>

#include "base/check.h"
#include "client/cli/cluster_file/refusal.h"

namespace catamaran::cli::cluster_file {
namespace {

class TreeReader {
 public:
  explicit TreeReader(std::string_view text) : text_(text) {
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

  absl::StatusOr<Node> Read() {
    CATAMARAN_RETURN_IF_ERROR(Skip(2));  // to the start of the document
    if (event_.type == YAML_STREAM_END_EVENT) return InvalidFile(0, "The file is empty.");
    CATAMARAN_RETURN_IF_ERROR(Skip(1));
    Node root;
    CATAMARAN_RETURN_IF_ERROR(ReadValue(0, &root));
    CATAMARAN_RETURN_IF_ERROR(Skip(2));  // past its end
    if (event_.type == YAML_STREAM_END_EVENT) return root;
    return InvalidFile(Line(), "A second document begins here. Use one file for each.");
  }

 private:
  static int LineOf(const yaml_mark_t& mark) { return static_cast<int>(mark.line) + 1; }
  int Line() const { return LineOf(event_.start_mark); }

  absl::Status Skip(int events) {
    for (; events > 0; --events) {
      yaml_event_delete(&event_);
      if (yaml_parser_parse(&parser_, &event_) != 1) return SyntaxError();
    }
    return absl::OkStatus();
  }

  absl::Status SyntaxError() const {
    const char* const problem = parser_.problem != nullptr ? parser_.problem : "out of memory";
    if (parser_.error == YAML_READER_ERROR) {
      const std::string_view before = text_.substr(0, parser_.problem_offset);
      return InvalidFile(static_cast<int>(std::count(before.begin(), before.end(), '\n')) + 1,
                         Cat("This isn't text in UTF-8: ", problem, "."));
    }
    const std::string context =
        parser_.context == nullptr
            ? std::string()
            : Cat(", ", parser_.context, " from line ", LineOf(parser_.context_mark));
    return InvalidFile(LineOf(parser_.problem_mark),
                       Cat("This isn't valid YAML: ", problem, context, "."));
  }

  bool HasTag() const {
    if (event_.type == YAML_SCALAR_EVENT) return event_.data.scalar.tag != nullptr;
    if (event_.type == YAML_MAPPING_START_EVENT) return event_.data.mapping_start.tag != nullptr;
    return event_.data.sequence_start.tag != nullptr;
  }

  // From the current event to the value's last one.
  absl::Status ReadValue(size_t depth, Node* node) {
    node->line = Line();
    if (event_.type == YAML_ALIAS_EVENT) {
      return InvalidFile(Line(),
                         "Aliases aren't supported. Write the value out, or put a text that "
                         "begins with * in quotes.");
    }
    if (HasTag()) {
      return InvalidFile(Line(), "Tags aren't supported. Put a text that begins with ! in quotes.");
    }
    if (depth > kYamlDepthMax || ++values_ > kYamlValuesMax) {
      return InvalidFile(Line(), Cat("A file can have ", kYamlDepthMax, " levels and ",
                                     kYamlValuesMax, " keys and values."));
    }
    if (event_.type == YAML_MAPPING_START_EVENT) return ReadMap(depth, node);
    if (event_.type == YAML_SEQUENCE_START_EVENT) return ReadList(depth, node);
    const auto& scalar = event_.data.scalar;
    node->text.assign(reinterpret_cast<const char*>(scalar.value), scalar.length);
    const std::string& text = node->text;
    const bool is_null =
        scalar.style == YAML_PLAIN_SCALAR_STYLE &&
        (text.empty() || text == "~" || text == "null" || text == "Null" || text == "NULL");
    node->kind = is_null ? Node::Kind::kNull : Node::Kind::kText;
    return absl::OkStatus();
  }

  absl::Status ReadList(size_t depth, Node* list) {
    list->kind = Node::Kind::kList;
    while (true) {
      CATAMARAN_RETURN_IF_ERROR(Skip(1));
      if (event_.type == YAML_SEQUENCE_END_EVENT) return absl::OkStatus();
      CATAMARAN_RETURN_IF_ERROR(ReadValue(depth + 1, &list->children.emplace_back()));
    }
  }

  absl::Status ReadMap(size_t depth, Node* map) {
    map->kind = Node::Kind::kMap;
    std::map<std::string, int> lines;
    while (true) {
      CATAMARAN_RETURN_IF_ERROR(Skip(1));
      if (event_.type == YAML_MAPPING_END_EVENT) return absl::OkStatus();
      Node key;
      CATAMARAN_RETURN_IF_ERROR(ReadValue(depth + 1, &key));
      if (key.text.empty()) return InvalidFile(key.line, "A key must be a text that isn't empty.");
      if (const auto [first, is_new] = lines.emplace(key.text, key.line); !is_new) {
        return InvalidFile(key.line, Cat("The key ", Quoted(key.text), " is already in line ",
                                         first->second, ". Write it once."));
      }
      CATAMARAN_RETURN_IF_ERROR(Skip(1));
      Node& value = map->children.emplace_back();
      CATAMARAN_RETURN_IF_ERROR(ReadValue(depth + 1, &value));
      value.key = std::move(key.text);
      value.line = key.line;
    }
  }

  const std::string_view text_;
  yaml_parser_t parser_ = {};
  yaml_event_t event_ = {};
  size_t values_ = 0;
};

}  // namespace

absl::StatusOr<Node> ReadYaml(std::string_view text) {
  return TreeReader(text.empty() ? std::string_view("") : text).Read();
}

}  // namespace catamaran::cli::cluster_file
