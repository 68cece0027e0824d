// The parsers behind Parse, which has checked that the texts are UTF-8 and within the limits of
// size and number.
#pragma once

#include "schema/schema.h"

namespace catamaran::schema {

absl::StatusOr<std::shared_ptr<const Schema>> ParseAvro(const Source& source);
absl::StatusOr<std::shared_ptr<const Schema>> ParseProtobuf(const Source& source);
absl::StatusOr<std::shared_ptr<const Schema>> ParseJsonSchema(const Source& source);

}  // namespace catamaran::schema
