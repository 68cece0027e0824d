// Two schemas, with "---" between them. The second can import the first as "first". A schema that
// parses has one text in all its forms, and can read itself.
#include <cstdint>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/formats.h"

namespace catamaran::schema {
namespace {

std::shared_ptr<const Schema> Examine(const std::string& text,
                                      const std::vector<Dependency>& imports) {
  const auto parse = [&](const std::string& form) {
    return ParseProtobuf({Format::kProtobuf, form, imports});
  };
  const auto parsed = parse(text);
  if (!parsed.ok()) {
    CATAMARAN_CHECK(ReasonOf(parsed.status()) == Reason::kInvalidSchema, "it has that reason");
    CATAMARAN_CHECK(IsUtf8(FromAbsl(parsed.status().message())), "the message is UTF-8");
    return nullptr;
  }
  const Schema& schema = **parsed;
  CATAMARAN_CHECK(IsUtf8(schema.Text()), "the text is UTF-8");
  const auto printed = parse(schema.Text());
  CATAMARAN_CHECK(printed.ok() && (*printed)->Text() == schema.Text(), schema.Text());
  auto serialized = parse(schema.Serialized());
  // A descriptor is stored with its maps' entries, which isn't allowed with some options.
  if (absl::StrContains(serialized.status().message(), "before the entry of its map")) {
    serialized = ParseProtobuf({Format::kProtobuf, schema.Serialized(), imports, Grammar::kStored});
  }
  for (const auto& again : {printed, serialized}) {
    CATAMARAN_CHECK(again.ok() && (*again)->ResolvedText(false) == schema.ResolvedText(false),
                    schema.Text());
  }
  const auto stored = ParseProtobuf({Format::kProtobuf, text, imports, Grammar::kStored});
  CATAMARAN_CHECK(stored.ok() && (*stored)->Text() == schema.Text(), "it can be read when stored");
  const std::string normalized = schema.NormalizedText();
  const auto again = parse(normalized);
  CATAMARAN_CHECK(again.ok() && (*again)->NormalizedText() == normalized, normalized);
  CATAMARAN_CHECK((*again)->WhyCantRead(schema, {}).empty(), normalized);
  return *parsed;
}

void FuzzSchemas(const std::string& input) {
  // Mutations of base64 would rarely keep it valid.
  Examine(absl::Base64Escape(input), {});
  const size_t cut = input.find("---");
  const std::string first = input.substr(0, cut);
  const auto older = Examine(first, {});
  if (cut == std::string::npos) return;
  const auto newer = Examine(input.substr(cut + 3), {{"first", first}});
  if (!older || !newer) return;
  CATAMARAN_CHECK(newer->WhyCantRead(*older, {.is_reader_newer = true}).size() ==
                      newer->WhyCantRead(*older, {.is_reader_newer = false}).size(),
                  "which schema is newer changes only the texts");
}

}  // namespace
}  // namespace catamaran::schema

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::schema::FuzzSchemas({data, data + size});
  return 0;
}
