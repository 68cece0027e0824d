// What this registry needs to equal the source's. Pure.
#pragma once

#include "broker/mirror/schemas/copier.h"
#include "broker/mirror/schemas/reader.h"

namespace catamaran::broker::mirror {

inline constexpr int32_t kSchemaIdLeap = 1'000'000;

struct SchemaStep {
  std::string subject;
  metadata::Command command;  // a registration is still a draft
  std::string difference;     // a sentence; empty: none that a comparison names
  absl::Status status = {};
};

// The steps in their order, and what can't be copied. A subject gets at most one problem.
struct SchemaPlan {
  void Fail(const std::string& subject, std::string_view why);
  void Note(const std::string& subject, std::string_view what);

  std::deque<SchemaStep> steps;
  SchemaOutcome outcome;
  std::set<std::string> failed;  // subjects
};

NameChoice SubjectsOf(const metadata::Mirror& mirror);
metadata::Command ReleaseOf(const std::string& subject);
// It can parse, so call it on the pool.
SchemaPlan PlanCopy(const SourceRegistry& source, const metadata::MetadataImage& image);
// Releases the subjects of a promoted mirror that no other mirror copies.
SchemaPlan PlanPromoted(const metadata::Mirror& mirror, const metadata::MetadataImage& image);

}  // namespace catamaran::broker::mirror
