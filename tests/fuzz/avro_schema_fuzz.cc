// Each line is an Avro schema. One that parses can be printed and parsed again without a change,
// reads its own data, and is compared with the one before it. A third line refers to the first.
#include <cstdint>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/formats.h"

namespace catamaran::schema {
namespace {

void CheckPrinting(const Schema& schema, Source source) {
  source.text = schema.Text();
  const auto again = ParseAvro(source);
  CATAMARAN_CHECK(again.ok() && (*again)->Text() == source.text, "Text is a fixed point");
  source.text = schema.NormalizedText();
  const auto normalized = ParseAvro(source);
  CATAMARAN_CHECK(normalized.ok() && (*normalized)->NormalizedText() == source.text,
                  "NormalizedText is a fixed point");
  const std::vector<Incompatibility> own = schema.WhyCantRead(**normalized, {});
  CATAMARAN_CHECK(own.empty() || own[0].rule == "TOO_COMPLEX" ||
                      source.text.find("aliases") != std::string::npos ||
                      !source.dependencies.empty(),
                  "a schema reads its own data, unless aliases make a field ambiguous");
}

void CheckComparison(const Schema& reader, const Schema& writer) {
  const std::vector<Incompatibility> all = reader.WhyCantRead(writer, {});
  CATAMARAN_CHECK(all.size() <= kIncompatibilitiesMax, "the reasons are limited");
  CATAMARAN_CHECK(all.size() == reader.WhyCantRead(writer, {.is_reader_newer = false}).size(),
                  "which schema is newer changes only the words");
  for (const Incompatibility& why : all) {
    CATAMARAN_CHECK(IsUtf8(why.path) && IsUtf8(why.problem) && IsUtf8(why.advice), "it's UTF-8");
  }
}

void TrySchemas(std::string_view input) {
  const std::vector<std::string_view> lines = Split(input, '\n');
  std::shared_ptr<const Schema> previous;
  for (size_t i = 0; i < lines.size() && i < 3 && IsUtf8(lines[i]); ++i) {
    Source source{.text = std::string(lines[i])};
    if (i == 2) source.dependencies.push_back({"first", std::string(lines[0])});
    source.grammar = input.size() % 2 == 0 ? Grammar::kNew : Grammar::kStored;
    const auto schema = ParseAvro(source);
    if (!schema.ok()) {
      CATAMARAN_CHECK(ReasonOf(schema.status()) == Reason::kInvalidSchema, "it has the reason");
      CATAMARAN_CHECK(IsUtf8(FromAbsl(schema.status().message())), "the message is UTF-8");
      continue;
    }
    CheckPrinting(**schema, source);
    if (previous != nullptr) CheckComparison(**schema, *previous);
    previous = *schema;
  }
}

}  // namespace
}  // namespace catamaran::schema

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::schema::TrySchemas({reinterpret_cast<const char*>(data), size});
  return 0;
}
