#include "schema/schema.h"

#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/formats.h"

namespace catamaran::schema {
namespace {

absl::Status CheckSourceText(std::string_view text) {
  if (text.size() > kTextBytesMax) {
    return MakeError(Reason::kInvalidSchema,
                     Cat("The schema has ", text.size(), " bytes, and the limit is ", kTextBytesMax,
                         ". Move some of its types into schemas that it refers to."));
  }
  if (IsUtf8(text)) return absl::OkStatus();
  return MakeError(Reason::kInvalidSchema, "The schema isn't UTF-8. Save it with that encoding.");
}

}  // namespace

absl::StatusOr<std::shared_ptr<const Schema>> Parse(const Source& source) {
  CATAMARAN_RETURN_IF_ERROR(CheckSourceText(source.text));
  size_t bytes = 0;
  for (const Dependency& dependency : source.dependencies) {
    CATAMARAN_RETURN_IF_ERROR(CheckSourceText(dependency.text));
    bytes += dependency.text.size();
  }
  if (source.dependencies.size() > kDependenciesMax || bytes > kDependencyBytesMax) {
    return MakeError(Reason::kInvalidSchema,
                     Cat("The schema depends on more than ", kDependenciesMax, " schemas or ",
                         kDependencyBytesMax, " bytes. Remove references."));
  }
  switch (source.format) {
    case Format::kAvro:
      return ParseAvro(source);
    case Format::kProtobuf:
      return ParseProtobuf(source);
    case Format::kJson:
      return ParseJsonSchema(source);
  }
  return MakeError(Reason::kInvalidSchema, "The schema's format is unknown.");
}

}  // namespace catamaran::schema
