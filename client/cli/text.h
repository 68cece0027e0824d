// Text functions besides base/text.h: joining, width in the terminal, byte encodings, times, sizes
// and suggestions. Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/offset_point.h"
#include "base/text.h"
#include "base/utf8.h"

namespace catamaran::cli {

std::string Join(const std::vector<std::string>& parts, std::string_view separator);
std::vector<std::string> Split(std::string_view text, char separator);

template <class T>
bool IsIn(const std::vector<T>& items, const T& item) {
  return std::find(items.begin(), items.end(), item) != items.end();
}

// Columns that `text` takes on a terminal: 2 for wide East Asian characters and emoji, 0 for
// combining marks, 1 for anything else and for each byte that isn't UTF-8.
size_t DisplayWidth(std::string_view text);
// `text` made safe for a terminal: control characters and bytes that aren't UTF-8 become \n, \t,
// \x1b and the like.
std::string Printable(std::string_view text);
// Printable(text), in quotes if a shell would change it.
std::string ShellWord(std::string_view text);
// Printable(text) cut to at most `columns_max` columns, the last one an ellipsis when cut.
std::string PrintableCut(std::string_view text, size_t columns_max);

std::string ToHex(std::string_view bytes);                     // lower case
std::optional<std::string> FromHex(std::string_view text);     // either case
std::string ToBase64(std::string_view bytes);                  // RFC 4648, padded
std::optional<std::string> FromBase64(std::string_view text);  // padding may be left out

// Replaces \n, \t, \r, \0, \\, \xHH by what they mean. nullopt for any other escape.
std::optional<std::string> Unescape(std::string_view text);

std::optional<int64_t> ParseInt64(std::string_view text);
// A whole number of bytes, alone or with KiB to TiB or k, m, g, t (1024-based), or kB to TB.
std::optional<int64_t> ParseByteSize(std::string_view text);

// "3s ago", "5m ago", "in 2h"; the date beyond 30 days; "-" for none.
std::string FormatRelativeTime(TimestampMs time, TimestampMs now);
std::string FormatDuration(Duration duration);  // "1.24 ms", "13.0 s", "18 min 45 s", "2 d 4 h"
std::string FormatBytes(double bytes);          // "512 B", "1.5 MiB"
std::string FormatCount(int64_t count);         // "1,234,567"
std::string FormatFixed(double value, int decimals);
// "1 record", "2 records".
std::string Plural(int64_t count, std::string_view singular);

// The candidate that is most similar to `word`, if it is similar enough to be a likely correction.
std::optional<std::string> Nearest(std::string_view word,
                                   const std::vector<std::string>& candidates);

}  // namespace catamaran::cli
