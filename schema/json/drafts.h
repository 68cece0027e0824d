// The drafts of JSON Schema, and the keywords that demand nothing in any.
#pragma once

#include <algorithm>
#include <iterator>
#include <string_view>

namespace catamaran::schema::json {

// Sets of drafts. A schema that names none has the keywords of all.
inline constexpr unsigned kDraft4 = 1, kDraft6 = 2, kDraft7 = 4, kDraft2019 = 8, kDraft2020 = 16,
                          kAnyDraft = 31, kSince2019 = kDraft2019 | kDraft2020,
                          kSince7 = kDraft7 | kSince2019, kSince6 = kDraft6 | kSince7;

inline unsigned DraftOf(std::string_view uri) {
  unsigned draft = kDraft4;
  for (const char* name : {"/draft-04/", "/draft-06/", "/draft-07/", "/2019-09/", "/2020-12/"}) {
    if (uri.find(name) != std::string_view::npos) return draft;
    draft <<= 1;
  }
  return kAnyDraft;
}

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
