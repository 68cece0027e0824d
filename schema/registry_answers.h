// Reads the answers of another schema registry, which has Confluent's REST API. `schema import` and
// the mirrors both use it, so they take the same schema from the same answer. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/text.h"
#include "schema/json_text.h"

namespace catamaran::schema {

// ":.:cars" is "cars" in the default context.
inline std::string WithoutDefaultContext(const std::string& subject) {
  return subject.starts_with(":.:") ? subject.substr(3) : subject;
}

// 0: the JSON object has no such member, or it isn't a number of 32 bits.
inline int32_t NumberInAnswer(std::string_view object, std::string_view name) {
  return ParseNumber<int32_t>(JsonPartOf(object, name).value_or("")).value_or(0);
}

// The answer to GET /subjects/SUBJECT/versions/N. A member that it lacks is empty or 0.
struct VersionAnswer {
  struct Reference {
    std::string name;
    std::string subject;
    int32_t version = 0;
  };

  bool has_schema() const { return id > 0 && !text.empty(); }

  std::string subject;
  int32_t id = 0;
  std::string guid;
  std::string type;  // as the registry spells it; "AVRO" if it names none
  std::string text;
  std::string metadata;  // a JSON object, as it was sent
  std::string rule_set;  // likewise
  std::vector<Reference> references;
};

// It reads only the first `references_max` references.
inline VersionAnswer ReadVersionAnswer(std::string_view body, size_t references_max = SIZE_MAX) {
  const auto object = [body](std::string_view name) {
    const std::string_view member = JsonPartOf(body, name).value_or("");
    return std::string(member.starts_with('{') ? member : "");
  };
  VersionAnswer answer{.subject = WithoutDefaultContext(JsonTextOf(body, "subject")),
                       .id = NumberInAnswer(body, "id"),
                       .guid = JsonTextOf(body, "guid"),
                       .type = JsonTextOf(body, "schemaType"),
                       .text = JsonTextOf(body, "schema"),
                       .metadata = object("metadata"),
                       .rule_set = object("ruleSet")};
  if (answer.type.empty()) answer.type = "AVRO";
  JsonParts each(JsonPartOf(body, "references").value_or(""));
  while (answer.references.size() < references_max && each.Next()) {
    answer.references.push_back({JsonTextOf(each.value(), "name"),
                                 WithoutDefaultContext(JsonTextOf(each.value(), "subject")),
                                 NumberInAnswer(each.value(), "version")});
  }
  return answer;
}

}  // namespace catamaran::schema
