// For soundness_test.py and validation_test.py. Reads lines of three parts with tabs between them,
// and prints a line for each:
//   "strict" or "lenient", a writer, a reader: the rules that the change breaks
//   "validate", a schema, a record: "valid", or "invalid" or "refused" and the message
#include <iostream>
#include <string>

#include "base/error.h"
#include "base/text.h"
#include "schema/formats.h"

int main() {
  using namespace catamaran;
  using namespace catamaran::schema;
  for (std::string line; std::getline(std::cin, line);) {
    const auto parts = Split(line, '\t');
    const auto writer = ParseJsonSchema({Format::kJson, std::string(parts.at(1))});
    if (parts[0] == "validate") {
      const absl::Status status =
          writer.ok() ? (*writer)->Validate({std::nullopt, parts.at(2)}) : writer.status();
      std::cout << (status.ok()                                  ? "valid"
                    : ReasonOf(status) == Reason::kInvalidRecord ? "invalid "
                                                                 : "refused ")
                << status.message() << '\n';
      continue;
    }
    const auto reader = ParseJsonSchema({Format::kJson, std::string(parts.at(2))});
    if (!writer.ok() || !reader.ok()) {
      std::cerr << line << '\n' << writer.status() << '\n' << reader.status() << '\n';
      return 1;
    }
    const Comparison comparison{.is_lenient = parts[0] == "lenient"};
    for (const auto& reason : (*reader)->WhyCantRead(**writer, comparison)) {
      std::cout << reason.rule << ' ';
    }
    std::cout << '\n';
  }
}
