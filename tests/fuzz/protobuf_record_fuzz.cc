// The input is tried as a record and as JSON. What decodes also encodes, and gives the same JSON
// again. What encodes passes the check.
#include <cstdint>
#include <string>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/formats.h"
#include "schema/json_text.h"

namespace catamaran::schema {
namespace {

constexpr char kFuzzedSchema[] = R"(
  syntax = "proto2";
  import "google/protobuf/any.proto"; import "google/protobuf/duration.proto";
  import "google/protobuf/field_mask.proto"; import "google/protobuf/struct.proto";
  import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
  message M {
    optional string text = 1; repeated sint64 list = 2 [packed = true]; repeated M more = 3;
    map<string, M> by_name = 4; map<bool, E> flags = 5; repeated float reals = 6;
    oneof one { bytes blob = 7; fixed64 big = 8; N other = 9; }
    optional group G = 10 { optional uint32 small = 1; }
    optional google.protobuf.Any any = 11; optional google.protobuf.Value value = 12;
    optional google.protobuf.Timestamp time = 13; optional google.protobuf.Duration span = 14;
    optional google.protobuf.FieldMask mask = 15; optional google.protobuf.DoubleValue real = 16;
    extensions 100 to max;
    message N { required int32 needed = 1; }
  }
  enum E { A = 0; B = -1; }
  extend M { repeated E extra = 1000; })";

bool IsCleanRefusal(const absl::Status& status) {
  return ReasonOf(status) == Reason::kInvalidRecord && IsUtf8(FromAbsl(status.message()));
}

void FuzzRecord(const Schema& schema, std::string_view bytes) {
  const Payload payload{std::nullopt, bytes};
  const absl::Status checked = schema.Check(payload);
  const absl::StatusOr<std::string> json = schema.ToJson(payload);
  CATAMARAN_CHECK(checked.ok() || (IsCleanRefusal(checked) && !json.ok()), "both refuse");
  if (!json.ok()) return;
  CATAMARAN_CHECK(IsJson(*json), *json);
  const absl::StatusOr<std::string> encoded = schema.FromJson(*json, schema.NameOf(payload));
  CATAMARAN_CHECK(encoded.ok(), Cat(encoded.status().message(), *json));
  CATAMARAN_CHECK(schema.ToJson({std::nullopt, *encoded}) == json, *json);
}

void FuzzRecordAndJson(std::string_view input) {
  static const auto kSchema = ParseProtobuf({Format::kProtobuf, kFuzzedSchema}).value();
  FuzzRecord(*kSchema, input);
  const absl::StatusOr<std::string> encoded = kSchema->FromJson(input, "");
  CATAMARAN_CHECK(encoded.ok() ? kSchema->ToJson({std::nullopt, *encoded}).ok()
                               : IsCleanRefusal(encoded.status()),
                  input);
  if (encoded.ok()) FuzzRecord(*kSchema, *encoded);
}

}  // namespace
}  // namespace catamaran::schema

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::schema::FuzzRecordAndJson({reinterpret_cast<const char*>(data), size});
  return 0;
}
