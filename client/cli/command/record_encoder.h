// The flags of `produce` that choose a schema for its keys or its values, and the encoding.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/batch/batch.h"
#include "client/cli/command/command.h"
#include "schema/schema.h"

namespace catamaran::cli {

class RecordEncoder {
 public:
  // `side` is "key" or "value", and `header` the header that can name its schema.
  RecordEncoder(std::string side, std::string_view header)
      : side_(std::move(side)), header_(header) {}

  void Define(Flags& flags);
  absl::Status Validate() const;
  bool is_on() const { return !query_.subject.empty() || id_.has_value(); }
  // Gets the schema, if it's on.
  absl::Status Open(const GlobalOptions& global, const std::string& topic, Console* console);
  // Replaces the JSON in `data` by a view that is valid until the next call. Null stays null.
  // `number` and `line` are the record's place in the input, for kInvalidRecord.
  absl::Status Encode(std::optional<std::string_view>* data, std::span<const RecordHeader> headers,
                      int64_t number, int64_t line);

 private:
  const std::string side_;
  const std::string_view header_;
  client::SchemaQuery query_{.with_dependencies = true};
  std::optional<int32_t> id_;
  std::string message_;
  std::shared_ptr<const schema::Schema> schema_;
  std::string encoded_;
};

}  // namespace catamaran::cli
