// What the keywords of a JSON Schema can hold.
#pragma once

#include <algorithm>
#include <cmath>
#include <string>
#include <string_view>
#include <utility>

#include "schema/json/graph.h"
#include "schema/json_tree.h"

namespace catamaran::schema::json {

inline const Json::object_t& MembersOf(const Json& object) {
  return *object.get_ptr<const Json::object_t*>();
}
inline const std::string& StringOf(const Json& string) {
  return *string.get_ptr<const std::string*>();
}

inline Number NumberOf(const Json& number) {
  if (number.is_number_unsigned()) return number.get<uint64_t>();
  if (number.is_number_integer()) return number.get<int64_t>();
  return number.get<double>();
}

inline Types TypesNamed(const Json& name) {
  constexpr std::pair<std::string_view, Types> kNames[] = {
      {"null", kNull},       {"boolean", kBoolean},
      {"integer", kInteger}, {"number", kInteger | kFraction},
      {"string", kString},   {"array", kArray},
      {"object", kObject}};
  for (const auto& [known, types] : kNames) {
    if (name.is_string() && StringOf(name) == known) return types;
  }
  return 0;
}

// What a keyword's value must be.
struct Shape {
  const char* name;
  bool (*fits)(const Json&);
};
inline constexpr Shape kAnyShape{"", [](const Json&) { return true; }};
inline constexpr Shape kStringShape{"a string", [](const Json& j) { return j.is_string(); }};
inline constexpr Shape kBooleanShape{"true or false", [](const Json& j) { return j.is_boolean(); }};
inline constexpr Shape kNumberShape{"a number", [](const Json& j) { return j.is_number(); }};
inline constexpr Shape kObjectShape{"an object", [](const Json& j) { return j.is_object(); }};
inline constexpr Shape kArrayShape{"an array", [](const Json& j) { return j.is_array(); }};
inline constexpr Shape kBranchesShape{"an array of at least one schema",
                                      [](const Json& j) { return j.is_array() && !j.empty(); }};
inline constexpr Shape kFactorShape{"a number above 0",
                                    [](const Json& j) { return j.is_number() && NumberOf(j) > 0; }};
inline constexpr Shape kCountShape{
    "an integer of at least 0",
    [](const Json& j) { return j.is_number() && NumberOf(j) >= 0 && IsWhole(NumberOf(j)); }};
inline constexpr Shape kNamesShape{"an array of strings", [](const Json& j) {
                                     return j.is_array() &&
                                            std::all_of(j.begin(), j.end(), kStringShape.fits);
                                   }};
inline constexpr Shape kTypesShape{
    "null, boolean, integer, number, string, array or object in quotes, or an array of these",
    [](const Json& j) {
      return j.is_array() ? std::all_of(j.begin(), j.end(), TypesNamed) : TypesNamed(j) != 0;
    }};

// Whether a keyword that the parser doesn't read demands nothing of a value: by the drafts, as a
// hint for generators and forms, or as an extension such as connect.type, confluent:tags or
// x-owner.
inline bool IsAnnotation(std::string_view keyword) {
  constexpr std::string_view kNames[] = {"$comment",
                                         "$id",
                                         "$vocabulary",
                                         "contentEncoding",
                                         "contentMediaType",
                                         "contentSchema",
                                         "default",
                                         "deprecated",
                                         "discriminator",
                                         "enumNames",
                                         "errorMessage",
                                         "example",
                                         "examples",
                                         "existingJavaType",
                                         "id",
                                         "javaType",
                                         "markdownDescription",
                                         "propertyOrder",
                                         "readOnly",
                                         "self",
                                         "writeOnly"};
  return keyword.starts_with("x-") || keyword.find_first_of(".:") != std::string_view::npos ||
         std::find(std::begin(kNames), std::end(kNames), keyword) != std::end(kNames);
}

}  // namespace catamaran::schema::json
