// The schema registry as one caller can see it, at one moment.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "broker/service/schemas/drafts.h"
#include "broker/service/schemas/verdicts.h"
#include "metadata/image/schema_rules.h"
#include "schema/wire.h"

namespace catamaran::broker {

// Each function authorizes the caller first, or takes what another one has returned. Pointers live
// as long as the reader. Some functions parse, so don't use a reader on a shard.
class SchemaReader {
 public:
  using Version = metadata::SubjectVersion;

  // With `is_trial`, a schema that the caller can't read is "not found" instead of denied: newer
  // metadata might have a subject that makes it readable.
  SchemaReader(const ServiceContext& context, Caller caller, bool is_trial = false)
      : context_(context),
        caller_(std::move(caller)),
        is_trial_(is_trial),
        image_(context.metadata->image()) {}

  absl::StatusOr<metadata::SchemaRef> ById(int32_t id) const;
  absl::StatusOr<metadata::SchemaRef> ByGuid(std::string_view guid) const;
  absl::StatusOr<const Version*> VersionOf(std::string_view subject, int32_t version,
                                           bool with_deleted) const;
  absl::StatusOr<metadata::VersionList> Versions(std::string_view subject, bool with_deleted) const;
  absl::StatusOr<const Version*> Find(SchemaDraft draft, bool with_deleted) const;
  absl::StatusOr<SchemaVerdict> Check(SchemaDraft draft, int32_t version,
                                      metadata::Compatibility rule) const;
  // The subject's own settings, and those in effect.
  absl::StatusOr<std::pair<metadata::SchemaSettings, metadata::SchemaSettings>> Settings(
      std::string_view subject) const;
  // Visits the versions of each subject with `prefix`, from the subject `first` on, until `visit`
  // returns false. Subjects that the caller can't read are left out.
  absl::Status ForEachSubject(std::string_view prefix, std::string_view first, bool with_deleted,
                              absl::FunctionRef<bool(const metadata::VersionList&)> visit) const;

  metadata::SchemaRef SchemaOf(const Version& version) const;
  metadata::Compatibility RuleOf(const Version& version) const;
  metadata::VersionList UsesOf(const metadata::StoredSchema& stored, bool with_deleted) const;
  // The latest of those in `subject`. Null: there is none.
  const Version* UseIn(std::string_view subject, const metadata::StoredSchema& stored,
                       bool with_deleted) const;
  std::vector<int32_t> ReferrersOf(const Version& version, bool with_deleted) const;
  std::vector<schema::Dependency> DependenciesOf(const metadata::StoredSchema& stored) const;
  absl::StatusOr<ParsedSchema> Parsed(const metadata::StoredSchema& stored) const;

  // For decoding, where nothing is an error or audited. 0 and null: there is none.
  int32_t IdOf(const schema::Framed& framed) const;
  ParsedSchema ParsedIfReadable(int32_t id) const;

  // CompleteDraft, for a caller that can read what the draft refers to.
  absl::StatusOr<ParsedDraft> Complete(SchemaDraft* draft, bool with_deleted) const;
  const metadata::MetadataImage& image() const { return *image_; }  // checks no rights

 private:
  const metadata::SchemaState& state() const { return image_->schemas(); }
  absl::Status AuthorizeRead(std::string_view subject) const;
  absl::Status AuthorizeRead(std::string_view subject, int32_t version) const;
  absl::StatusOr<metadata::SchemaRef> Readable(metadata::SchemaRef stored,
                                               const std::string& name) const;

  const ServiceContext& context_;
  const Caller caller_;
  const bool is_trial_;
  const metadata::ImageRef image_;
};

}  // namespace catamaran::broker
