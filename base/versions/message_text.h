// Messages as text that is stored or compared. In current versions of protobuf, DebugString() and
// ShortDebugString() begin with a link, and vary their spaces on purpose.
#pragma once

#include <string>

#include "google/protobuf/message.h"
#include "google/protobuf/text_format.h"

namespace catamaran::versions {

// What ShortDebugString() returns in Debian's protobuf.
inline std::string OneLineText(const google::protobuf::Message& message) {
  google::protobuf::TextFormat::Printer printer;
  printer.SetSingleLineMode(true);
  printer.SetExpandAny(true);
  std::string text;
  if (printer.PrintToString(message, &text) && text.ends_with(' ')) text.pop_back();
  return text;
}

}  // namespace catamaran::versions
