#include "schema/json_tree.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/error.h"
#include "base/text.h"
#include "base/versions/abseil.h"

namespace catamaran::schema {
namespace {

// The library's own builder has no limit of depth, and takes quadratic time for a large object.
class TreeBuilder {
 public:
  TreeBuilder(std::string_view text, size_t depth_max, JsonDialect dialect)
      : text_(text), depth_max_(depth_max), dialect_(dialect) {}

  bool null() { return Add(nullptr); }
  bool boolean(bool value) { return Add(value); }
  bool number_integer(int64_t value) { return Add(value); }
  bool number_unsigned(uint64_t value) { return Add(value); }
  bool number_float(double value, const std::string&) { return Add(value); }
  bool string(std::string& value) { return Add(std::move(value)); }
  bool binary(Json::binary_t&) { return false; }
  bool start_object(size_t) { return Open(); }
  bool start_array(size_t) { return Open(); }

  bool key(std::string& name) {
    Level& level = open_.back();
    const auto [entry, is_new] = level.positions.emplace(name, level.names.size());
    if (is_new) {
      level.names.push_back(std::move(name));
    } else {
      level.repeated = entry->second;
    }
    return true;
  }

  bool end_object() {
    Level level = Close();
    Json::object_t members;
    members.reserve(level.names.size());
    for (size_t i = 0; i < level.names.size(); ++i) {
      members.emplace_back(std::move(level.names[i]), std::move(level.values[i]));
    }
    return Add(std::move(members));
  }

  bool end_array() { return Add(Close().values); }

  bool parse_error(size_t bytes_read, const std::string&, const Json::exception& error) {
    if (text_.find_first_not_of(" \t\r\n") == std::string_view::npos) return Fail("it's empty");
    const std::string_view before = text_.substr(0, bytes_read - 1);
    const std::string_view rest = text_.substr(before.size());
    if (dialect_ != JsonDialect::kJava && (rest.starts_with("//") || rest.starts_with("/*"))) {
      return Fail(Cat("JSON has no comments. Remove the one in line ",
                      std::count(before.begin(), before.end(), '\n') + 1));
    }
    const std::string_view what = error.what();  // "[json.exception.NAME] the sentence"
    return Fail(Shown(what.substr(what.find(' ') + 1, 300)));
  }

  Json& root() { return open_.front().values.front(); }
  const std::string& problem() const { return problem_; }

 private:
  struct Level {
    Json::array_t values;
    std::vector<std::string> names;
    absl::flat_hash_map<std::string, size_t> positions;
    std::optional<size_t> repeated;  // the member whose name the next value has, too
  };

  bool Add(Json value) {
    Level& level = open_.back();
    const std::optional<size_t> at = std::exchange(level.repeated, std::nullopt);
    if (!at.has_value()) {
      level.values.push_back(std::move(value));
      return true;
    }
    if (dialect_ == JsonDialect::kStrict ||
        (dialect_ == JsonDialect::kEqualRepeats && level.values[*at] != value)) {
      return Fail(Cat("an object has \"", Shown(level.names[*at].substr(0, 100)), "\" twice"));
    }
    level.values[*at] = std::move(value);
    return true;
  }

  bool Open() {
    if (open_.size() > depth_max_) return Fail(Cat("it's nested more than ", depth_max_, " times"));
    open_.emplace_back();
    return true;
  }

  Level Close() {
    Level level = std::move(open_.back());
    open_.pop_back();
    return level;
  }

  bool Fail(std::string problem) {
    problem_ = std::move(problem);
    return false;
  }

  const std::string_view text_;
  const size_t depth_max_;
  const JsonDialect dialect_;
  std::vector<Level> open_{1};
  std::string problem_ = "it has a null byte";
};

}  // namespace

absl::StatusOr<Json> ParseJsonTree(std::string_view text, size_t depth_max, JsonDialect dialect) {
  TreeBuilder builder(text, depth_max, dialect);
  // The library would take a null byte for the end.
  if (text.find('\0') == std::string_view::npos &&
      Json::sax_parse(text, &builder, Json::input_format_t::json, /*strict=*/true,
                      /*ignore_comments=*/dialect == JsonDialect::kJava)) {
    return absl::StatusOr<Json>(versions::kInPlace, std::move(builder.root()));
  }
  return MakeError(Reason::kInvalidSchema,
                   Cat("The schema can't be read as JSON: ", builder.problem(), "."));
}

}  // namespace catamaran::schema
