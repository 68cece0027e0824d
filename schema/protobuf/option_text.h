// Prints options, so that all encodings of one value give one text. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "google/protobuf/message.h"
#include "schema/protobuf/values.h"

namespace catamaran::schema::protobuf {

std::string StringLiteral(std::string_view bytes);

// The options of one file.
class OptionPrinter {
 public:
  struct Option {
    const Field* field;
    std::string value;
  };

  // `pool` defines the custom options. Without it, they are left out.
  explicit OptionPrinter(const pb::DescriptorPool* pool) : pool_(pool) {}

  // Ordered by number. A repeated option has an entry for each element.
  std::vector<Option> Print(const pb::Message& options);

 private:
  std::vector<std::string> Elements(Values values, size_t depth);
  std::string Aggregate(const pb::Descriptor& type, Values parts, size_t depth);

  const pb::DescriptorPool* const pool_;
  size_t bytes_ = 0;  // at most what has been printed
};

}  // namespace catamaran::schema::protobuf
