// For soundness_test.py. Reads lines of "strict" or "lenient", a writer and a reader, with tabs
// between them. Prints a line for each: the rules that the change breaks.
#include <iostream>
#include <string>

#include "base/text.h"
#include "schema/formats.h"

int main() {
  using namespace catamaran::schema;
  for (std::string line; std::getline(std::cin, line);) {
    const auto parts = catamaran::Split(line, '\t');
    const auto writer = ParseJsonSchema({Format::kJson, std::string(parts.at(1))});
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
