#include "broker/front/http/http_parser.h"

#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

// The body of the first request, or the status code of its refusal. A body can have 10 bytes.
std::string ParsedAs(std::string_view bytes, size_t piece) {
  HttpParser parser;
  for (size_t at = 0; at < bytes.size(); at += piece) {
    parser.Add(bytes.substr(at, piece));
    HttpParser::Event event = parser.Parse();
    if (event == HttpParser::Event::kHead) {
      parser.AllowBody(10);
      event = parser.Parse();
    }
    if (event == HttpParser::Event::kRequest) return parser.Take().body;
    if (event == HttpParser::Event::kRefused) return std::string(parser.refusal().status, 0, 3);
  }
  return "incomplete";
}

std::string Repeated(std::string_view text, size_t times) {
  std::string all;
  for (size_t i = 0; i < times; ++i) all += text;
  return all;
}

TEST(HttpParser, FindsTheBodyOrRefusesInWhateverPiecesARequestArrives) {
  const std::string post = "POST / HTTP/1.1\r\nHost: x\r\n";
  const std::string chunked = post + "Transfer-Encoding: Chunked\r\n\r\n";
  for (const auto& [bytes, outcome] : std::vector<std::pair<std::string, std::string>>{
           {post + "\r\nnext", ""},
           {post + "Content-Length: 10\r\n\r\n0123456789next", "0123456789"},
           {post + "Content-Length: 10\r\n\r\n012345678", "incomplete"},
           {post + "Content-Length: 11\r\n\r\n", "413"},
           {chunked + "2;a=b\r\n01\r\n8\r\n23456789\r\n0\r\nSum: 1\r\n\r\nnext", "0123456789"},
           {chunked + "0\r\n\r\n", ""},
           {chunked + "2\r\n01\r\n9\r\n", "413"},
           {chunked + "2\r\n01\r\nffffffffffffffff\r\n", "413"},
           {chunked + "zz\r\n", "400"},
           {chunked + "0\r\n" + Repeated("A: b\r\n", 3000), "431"},
           {post + Repeated("A: b\r\n", 3000) + "\r\n", "431"},
           {Repeated("\r\n", 9000), "400"},
           {post + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nxx", "400"},
           {post + "Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n", "400"},
           {post + "Transfer-Encoding: gzip\r\n\r\n", "501"},
           {post + "Transfer-Encoding: gzip\r\nTransfer-Encoding: chunked\r\n\r\n", "501"},
           {"POST / HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n", "501"},
           {post + "Expect: a miracle\r\n\r\n", "417"},
           {post + "A : b\r\n\r\n", "400"},
           {post + "A: b\nC: d\r\n\r\n", "400"},
           {post + "Host: y\r\n\r\n", "400"},
           {"GET / HTTP/1.1\r\n\r\n", "400"},
           {"GET / HTTP/1.0\r\n\r\n", ""}}) {
    for (const size_t piece : {size_t{1}, size_t{5}, bytes.size()}) {
      EXPECT_EQ(ParsedAs(bytes, piece), outcome) << bytes.substr(0, 120) << " by " << piece;
    }
  }
}

TEST(HttpParser, RefusesAnEndlessLineBeforeAChunk) {
  const std::string bytes = "POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n1;" +
                            std::string(kHttpHeadBytesMax, 'a');
  for (const size_t piece : {size_t{1}, size_t{5}, bytes.size()}) {
    // Current versions of Beast call it invalid before it has reached our limit.
    const std::string outcome = ParsedAs(bytes, piece);
    EXPECT_TRUE(outcome == "431" || outcome == "400") << outcome << " by " << piece;
  }
}

TEST(HttpParser, SplitsTheTargetJoinsHeadersAndIgnoresTrailers) {
  HttpParser parser;
  parser.Add(
      "PUT https://x:1/a%2Fb?c=/d HTTP/1.1\r\nHOST: x\r\nA: 1\r\na:  2 \r\n"
      "Transfer-Encoding: chunked\r\n\r\n0\r\nAuthorization: late\r\n\r\n");
  ASSERT_EQ(parser.Parse(), HttpParser::Event::kHead);
  ASSERT_EQ(parser.Parse(), HttpParser::Event::kRequest);
  const HttpRequest request = parser.Take();
  EXPECT_EQ(request.method, "PUT");
  EXPECT_EQ(request.path, "/a%2Fb");
  EXPECT_EQ(request.query, "c=/d");
  EXPECT_EQ(request.header("a"), "1, 2");
  EXPECT_EQ(request.header("authorization"), "");
  EXPECT_TRUE(parser.idle());
}

TEST(HttpMessage, AHeadHasTheDateAndNoInjectedHeader) {
  const HttpResponse response{.status = "204 No Content", .headers = {{"A", "b\r\nC: d"}}};
  EXPECT_EQ(HeadOf(response, false, TimestampMs(784'111'777'000)),
            "HTTP/1.1 204 No Content\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\n"
            "Connection: close\r\nA: b\r\n\r\n");
}

}  // namespace
}  // namespace catamaran::broker
