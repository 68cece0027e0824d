// The bytes of an HTTP connection: they give the same requests in whatever pieces they arrive, and
// no request exceeds its limits.
#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "broker/front/http/http_parser.h"

namespace catamaran::broker {
namespace {

constexpr size_t kBodyBytesMax = 100;

std::vector<HttpRequest> RequestsOf(std::string_view bytes, size_t piece) {
  std::vector<HttpRequest> requests;
  HttpParser parser;
  size_t allowed = 0;
  while (true) {
    switch (parser.Parse()) {
      case HttpParser::Event::kNeedMore:
        if (bytes.empty()) return requests;
        parser.Add(bytes.substr(0, piece));
        bytes.remove_prefix(std::min(piece, bytes.size()));
        break;
      case HttpParser::Event::kHead:
        allowed = parser.AllowBody(kBodyBytesMax);
        CATAMARAN_CHECK(allowed <= kBodyBytesMax, "the route's limit holds");
        break;
      case HttpParser::Event::kRequest:
        requests.push_back(parser.Take());
        CATAMARAN_CHECK(requests.back().body.size() <= allowed, "a body is what was counted");
        break;
      case HttpParser::Event::kRefused:
        CATAMARAN_CHECK(parser.refusal().status >= "400", "a refusal is an error");
        return requests;
    }
  }
}

}  // namespace
}  // namespace catamaran::broker

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using catamaran::broker::RequestsOf;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto whole = RequestsOf(bytes, size);
  for (const size_t piece : {1, 7}) {
    CATAMARAN_CHECK(RequestsOf(bytes, piece) == whole, "the pieces don't matter");
  }
  return 0;
}
