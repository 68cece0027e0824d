// The reasons why a reader can't read a writer, in words. Each method adds one at the current path.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "schema/json/cases.h"
#include "schema/schema.h"

namespace catamaran::schema::json {

class Findings {
 public:
  Findings(const Comparison& comparison, std::string_view root_name);

  std::vector<std::string> path;  // "Car", ".wheels", "[]"
  std::vector<Incompatibility> found;

  void Type(const Case& c, const Node& reader);
  void Enum(const Case& c);
  void Bound(const Case& c, const Node& reader, bool is_maximum);
  void MultipleOf(const Case& c, const Node& reader);
  void Pattern(const Case& c, const Node& reader);
  void UniqueItems();
  void Required(std::string_view rule);
  void AddedToOpenObject(bool is_required);
  // `what` is "this property", "further items" or the like.
  void Forbidden(std::string_view rule, std::string_view what);
  void Narrowed(std::string_view rule, std::string_view what);
  void NoAlternative(const Case& c, bool has_similar);
  void Overlap();
  void Negation();
  void Condition(const Node& reader);
  void Undecided(const Node& reader);
  void TooComplex();

 private:
  void Add(std::string_view rule, std::string problem, std::string advice);
  // The reader demands something that the writer doesn't promise.
  void AddDemand(std::string_view rule, std::string_view demand);
  std::string Advice(std::string_view for_new_reader, std::string_view for_new_writer) const;

  const bool is_reader_newer_;
  const std::string_view reader_, writer_;  // "new" or "earlier"
};

}  // namespace catamaran::schema::json
