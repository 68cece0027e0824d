#include "base/text.h"

namespace catamaran {

std::string JoinParts(std::initializer_list<absl::string_view> parts) {
  size_t size = 0;
  for (const absl::string_view part : parts) size += part.size();
  std::string text;
  text.reserve(size);
  for (const absl::string_view part : parts) text.append(FromAbsl(part));
  return text;
}

}  // namespace catamaran
