#include "base/check.h"
#include "base/varint.h"
#include "schema/avro/parser.h"
#include "schema/avro/printer.h"
#include "schema/avro/resolution.h"
#include "schema/avro/values.h"
#include "schema/formats.h"
#include "schema/json_tree.h"

namespace catamaran::schema {
namespace {

class AvroSchema final : public Schema {
 public:
  absl::Status Parse(const Source& source) {
    CATAMARAN_RETURN_IF_ERROR(avro::ParseTypes(source, &graph_));
    return graph_.has_forward_names ? ParseJsonTree(Text(), kDepthMax).status() : absl::OkStatus();
  }

  Format format() const override { return Format::kAvro; }
  std::string Text() const override { return avro::PrintSchema(root(), avro::Style::kAsJava); }
  std::string NormalizedText() const override {
    return avro::PrintSchema(root(), avro::Style::kNormalized);
  }
  std::string ResolvedText(bool normalized) const override {
    return avro::PrintSchema(root(), normalized ? avro::Style::kNormalized : avro::Style::kAsJava,
                             /*resolves=*/true);
  }

  std::vector<Incompatibility> WhyCantRead(const Schema& writer,
                                           const Comparison& comparison) const override {
    CATAMARAN_CHECK(writer.format() == Format::kAvro, "both schemas have the same format");
    return avro::FindIncompatibilities(root(), static_cast<const AvroSchema&>(writer).root(),
                                       comparison.is_reader_newer);
  }

  absl::Status Check(const Payload& payload) const override {
    return avro::CheckValue(root(), payload.bytes);
  }
  absl::StatusOr<std::string> ToJson(const Payload& payload) const override {
    return avro::DecodeValue(root(), payload.bytes);
  }
  absl::StatusOr<std::string> FromJson(std::string_view json, std::string_view) const override {
    return avro::EncodeValue(root(), json);
  }

  std::string NameOf(const Payload& payload) const override {
    const avro::Type* type = &root();
    if (type->kind == avro::Kind::kUnion) {
      ByteReader reader(payload.bytes);
      const auto index = static_cast<size_t>(reader.ReadVarint64());
      if (reader.ok() && index < type->branches.size()) type = type->branches[index];
    }
    return avro::IsNamed(type->kind) ? type->name : "";
  }

 private:
  const avro::Type& root() const { return *graph_.root; }

  avro::TypeGraph graph_;
};

}  // namespace

absl::StatusOr<std::shared_ptr<const Schema>> ParseAvro(const Source& source) {
  auto schema = std::make_shared<AvroSchema>();
  CATAMARAN_RETURN_IF_ERROR(schema->Parse(source));
  return std::shared_ptr<const Schema>(std::move(schema));
}

}  // namespace catamaran::schema
