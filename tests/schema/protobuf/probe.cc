// Answers against_python.py. A line of words in base64 gets a line of words in base64:
//   writer, reader, record, its JSON
//   => the reader's first rule against the writer, the serialized writer, Check's error,
//      the record as JSON, the JSON as a record
#include <iostream>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "base/text.h"
#include "schema/formats.h"

namespace catamaran::schema {
namespace {

template <class T>
T Must(absl::StatusOr<T> result) {
  CATAMARAN_CHECK(result.ok(), FromAbsl(result.status().message()));
  return *std::move(result);
}

void Answer(const std::string& line) {
  std::vector<std::string> words;
  for (std::string_view word : Split(line, ' ')) {
    CATAMARAN_CHECK(absl::Base64Unescape(ToAbsl(word), &words.emplace_back()), "it's base64");
  }
  const auto writer = Must(ParseProtobuf({Format::kProtobuf, words.at(0)}));
  const auto reasons =
      Must(ParseProtobuf({Format::kProtobuf, words.at(1)}))->WhyCantRead(*writer, {});
  const Payload payload{std::nullopt, words.at(2)};
  for (const std::string& word :
       {reasons.empty() ? "" : reasons[0].rule, writer->Serialized(),
        std::string(writer->Check(payload).message()), writer->ToJson(payload).value_or(""),
        Must(writer->FromJson(words.at(3), ""))}) {
    std::cout << absl::Base64Escape(word) << ' ';
  }
  std::cout << std::endl;
}

}  // namespace
}  // namespace catamaran::schema

int main() {
  for (std::string line; std::getline(std::cin, line);) catamaran::schema::Answer(line);
}
