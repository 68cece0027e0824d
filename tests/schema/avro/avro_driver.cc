// Answers java/Comparison.java, a line for each line. Tabs separate the parts of a line.
//
//   pair READER WRITER   the writer's Text, its NormalizedText, and the rules that the pair breaks
//   decode HEX           the JSON of a value of the last writer
//   encode JSON          the value in hex
#include <iostream>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "base/versions/abseil.h"
#include "schema/formats.h"

namespace catamaran::schema {
namespace {

class Driver {
 public:
  absl::StatusOr<std::string> Answer(const std::vector<std::string_view>& parts) {
    if (parts[0] == "pair") return Compare(std::string(parts[1]), std::string(parts[2]));
    if (parts[0] == "encode") {
      const absl::StatusOr<std::string> bytes = writer_->FromJson(parts[1], "");
      return bytes.ok() ? absl::BytesToHexString(*bytes) : bytes;
    }
    const std::string bytes = versions::BytesOfHex(parts[1]);
    if (absl::Status status = writer_->Check({.bytes = bytes}); !status.ok()) return status;
    return writer_->ToJson({.bytes = bytes});
  }

 private:
  absl::StatusOr<std::string> Compare(const std::string& reads, const std::string& writes) {
    const auto reader = ParseAvro({.text = reads});
    const auto writer = ParseAvro({.text = writes});
    if (!reader.ok() || !writer.ok()) return (reader.ok() ? writer : reader).status();
    writer_ = *writer;
    std::string answer = Cat(writer_->Text(), "\t", writer_->NormalizedText());
    for (const Incompatibility& why : (*reader)->WhyCantRead(*writer_, {})) {
      answer += Cat("\t", why.rule);
    }
    return answer;
  }

  std::shared_ptr<const Schema> writer_;
};

}  // namespace
}  // namespace catamaran::schema

int main() {
  catamaran::schema::Driver driver;
  for (std::string line; std::getline(std::cin, line);) {
    const absl::StatusOr<std::string> answer = driver.Answer(catamaran::Split(line, '\t'));
    std::cout << (answer.ok() ? *answer : "error: " + answer.status().ToString()) << std::endl;
  }
}
