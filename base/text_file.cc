#include "base/text_file.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"

namespace catamaran {
namespace {

// `valid`: the bytes before the first one that can't be text.
absl::Status NotText(std::string_view valid, std::string_view encoding) {
  const auto line = std::count(valid.begin(), valid.end(), '\n') + 1;
  return MakeError(Reason::kInvalidArgument,
                   Cat("Line ", line, " isn't text in ", encoding,
                       ": the file is binary, or has another encoding, such as UTF-16. Save it as ",
                       encoding, "."),
                   {{"line", Cat(line)}});
}

}  // namespace

absl::StatusOr<std::string_view> DecodeTextFile(std::string_view bytes) {
  const size_t valid = std::min(ValidUtf8Bytes(bytes), bytes.find('\0'));
  if (valid < bytes.size()) return NotText(bytes.substr(0, valid), "UTF-8");
  return WithoutByteOrderMark(bytes);
}

absl::StatusOr<std::string> DecodeLatin1File(std::string_view bytes) {
  const size_t valid = bytes.find('\0');
  if (valid < bytes.size()) return NotText(bytes.substr(0, valid), "Latin-1");
  std::string text;
  for (const char byte : bytes) AppendUtf8(static_cast<unsigned char>(byte), &text);
  return text;
}

}  // namespace catamaran
