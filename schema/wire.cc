#include "schema/wire.h"

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/text.h"
#include "base/versions/abseil.h"

namespace catamaran::schema {

std::string GuidText(std::string_view bytes) {
  std::string text = absl::BytesToHexString(ToAbsl(bytes));
  if (bytes.size() != kGuidBytes) return text;
  for (size_t at : {20, 16, 12, 8}) text.insert(at, 1, '-');
  return text;
}

std::optional<std::string> GuidBytes(std::string_view text) {
  std::string digits(text);
  std::erase(digits, '-');
  if (digits.size() != 2 * kGuidBytes) return std::nullopt;
  std::string bytes = versions::BytesOfHex(digits);
  if (GuidText(bytes) != absl::AsciiStrToLower(ToAbsl(text))) return std::nullopt;
  return bytes;
}

}  // namespace catamaran::schema
