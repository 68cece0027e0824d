// The escapes of URIs (RFC 3986). Pure.
#pragma once

#include <string>
#include <string_view>

namespace catamaran {

// Replaces each %XX by its byte. A '%' that begins no escape stays as it is, and so does a '+'.
std::string PercentDecoded(std::string_view text);

}  // namespace catamaran
