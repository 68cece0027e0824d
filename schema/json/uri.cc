#include "schema/json/uri.h"

#include <algorithm>

#include "absl/strings/str_replace.h"
#include "base/percent_escapes.h"
#include "base/text.h"

namespace catamaran::schema::json {
namespace {

// With the colon. 0: it has none.
size_t SchemeLength(std::string_view uri) {
  const size_t end = uri.find_first_of(":/?");
  return end != std::string_view::npos && uri[end] == ':' ? end + 1 : 0;
}

size_t PathStart(std::string_view uri) {
  const size_t scheme = SchemeLength(uri);
  if (!uri.substr(scheme).starts_with("//")) return scheme;
  return std::min(uri.find('/', scheme + 2), uri.size());
}

std::string WithoutDotSegments(std::string_view uri) {
  const size_t start = PathStart(uri);
  std::vector<std::string_view> kept;
  for (std::string_view segment : Split(uri.substr(start), '/')) {
    if (segment == ".." && !kept.empty() && !kept.back().empty()) kept.pop_back();
    if (segment != "." && segment != "..") kept.push_back(segment);
  }
  std::string result(uri.substr(0, start));
  for (size_t i = 0; i < kept.size(); ++i) result.append(i > 0 ? "/" : "").append(kept[i]);
  return result;
}

}  // namespace

std::string ResolveUri(std::string_view base, std::string_view reference) {
  if (SchemeLength(reference) > 0) return WithoutDotSegments(reference);
  if (reference.starts_with("//")) {
    return WithoutDotSegments(Cat(base.substr(0, SchemeLength(base)), reference));
  }
  const std::string_view origin = base.substr(0, PathStart(base));
  if (reference.starts_with('/')) return WithoutDotSegments(Cat(origin, reference));
  const std::string_view path = base.substr(origin.size());
  const std::string_view folder =
      path.empty() && !origin.empty() ? "/" : path.substr(0, path.rfind('/') + 1);
  return WithoutDotSegments(Cat(origin, folder, reference));
}

std::vector<std::string> PointerSteps(std::string_view fragment) {
  const std::string pointer = PercentDecoded(fragment.substr(1));
  std::vector<std::string> steps;
  for (std::string_view step : Split(pointer, '/')) {
    steps.push_back(absl::StrReplaceAll(ToAbsl(step), {{"~1", "/"}, {"~0", "~"}}));
  }
  return steps;
}

}  // namespace catamaran::schema::json
