// The first line is an Avro schema. The rest is tried as a binary value, and as JSON.
#include <cstdint>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/formats.h"
#include "schema/json_text.h"

namespace catamaran::schema {
namespace {

bool Says(const absl::Status& status, std::string_view words) {
  const std::string_view message = FromAbsl(status.message());
  CATAMARAN_CHECK(ReasonOf(status) == Reason::kInvalidRecord && IsUtf8(message), "it's well told");
  return message.find(words) != std::string_view::npos;
}

void TryBinary(const Schema& schema, std::string_view bytes) {
  schema.NameOf({.bytes = bytes});
  const bool is_valid = schema.Check({.bytes = bytes}).ok();
  const absl::StatusOr<std::string> json = schema.ToJson({.bytes = bytes});
  if (!json.ok()) {
    const bool is_limit = Says(json.status(), "over its limit") || Says(json.status(), "nested");
    CATAMARAN_CHECK(!is_valid || is_limit, "only a limit keeps a valid value from being shown");
    return;
  }
  CATAMARAN_CHECK(is_valid && IsJson(*json), "only a valid value is shown, and as JSON");
  const absl::StatusOr<std::string> again = schema.FromJson(*json, "");
  if (!again.ok()) {
    CATAMARAN_CHECK(Says(again.status(), "too much work"), "FromJson takes what ToJson gives");
    return;
  }
  const absl::StatusOr<std::string> same = schema.ToJson({.bytes = *again});
  CATAMARAN_CHECK(same.ok() ? *same == *json : Says(same.status(), "over its limit"),
                  "the value survives the round trip");
}

void TryValue(std::string_view input) {
  const std::string_view text = input.substr(0, input.find('\n'));
  if (text.size() == input.size() || !IsUtf8(text)) return;
  const auto schema = ParseAvro({.text = std::string(text)});
  if (!schema.ok()) return;
  const std::string_view value = input.substr(text.size() + 1);
  TryBinary(**schema, value);
  const absl::StatusOr<std::string> bytes = (*schema)->FromJson(value, "");
  CATAMARAN_CHECK(bytes.ok() || Says(bytes.status(), "."), "a refusal is a sentence");
  if (bytes.ok()) TryBinary(**schema, *bytes);
}

}  // namespace
}  // namespace catamaran::schema

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::schema::TryValue({reinterpret_cast<const char*>(data), size});
  return 0;
}
