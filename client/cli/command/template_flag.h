// The flag of `produce` and `consume` for the format of records.
#pragma once

#include "client/cli/command/flags.h"
#include "client/cli/record/record_template.h"

namespace catamaran::cli {

inline Flag DefineTemplate(Flags& flags, std::optional<RecordTemplate>* target,
                           const std::string& about) {
  const auto parse = [](std::string_view word) {
    absl::StatusOr<RecordTemplate> parsed = RecordTemplate::Parse(word);
    return parsed.ok() ? std::optional(*std::move(parsed)) : std::nullopt;
  };
  return flags.Parsed(
      "-f,--format", "TEMPLATE", target, parse, about,
      "template: use the tokens %t %p %o %k %v %h %T %%, the modifiers {hex} {base64} {json} {iso} "
      "and the escapes \\n \\t \\r \\0 \\\\ \\xHH");
}

}  // namespace catamaran::cli
