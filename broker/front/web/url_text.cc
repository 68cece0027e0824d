#include "broker/front/web/url_text.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {

absl::StatusOr<std::map<std::string, std::string>> ParseUrlQuery(std::string_view query) {
  std::map<std::string, std::string> parameters;
  for (const std::string_view part : Split(query, '&')) {
    if (part.empty()) continue;
    const size_t equals = std::min(part.find('='), part.size());
    const std::string name = UrlDecoded(part.substr(0, equals));
    const std::string_view value = part.substr(std::min(equals + 1, part.size()));
    if (!parameters.emplace(name, UrlDecoded(value)).second) {
      return MakeError(Reason::kInvalidArgument,
                       Cat("The parameter `", Shown(name), "` is repeated. Give it once."));
    }
  }
  return parameters;
}

std::string_view CookieOf(std::string_view header, std::string_view name) {
  for (std::string_view cookie : Split(header, ';')) {
    cookie = StripSpaces(cookie);
    if (cookie.starts_with(name) && cookie.substr(name.size()).starts_with('=')) {
      return cookie.substr(name.size() + 1);
    }
  }
  return {};
}

}  // namespace catamaran::broker
