#include "broker/front/http/http_parser.h"

// Beast 1.81 asserts that the last chunk arrives in one piece, although it handles the other case.
#define BOOST_DISABLE_ASSERTS

#include <algorithm>
#include <boost/beast/http/basic_parser.hpp>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

namespace beast = boost::beast;

constexpr std::string_view kBadRequest = "400 Bad Request";

std::string_view FromBeast(beast::string_view text) { return {text.data(), text.size()}; }

bool IsWord(std::string_view text, std::string_view word) {
  return absl::EqualsIgnoreCase(ToAbsl(text), ToAbsl(word));
}

// A target can be a whole URL (RFC 9112, 3.2.2).
void SplitTarget(std::string_view target, HttpRequest* request) {
  const size_t question = std::min(target.find('?'), target.size());
  request->query = target.substr(std::min(question + 1, target.size()));
  std::string_view path = target.substr(0, question);
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (path.starts_with(scheme))
      path.remove_prefix(std::min(path.find('/', scheme.size()), path.size()));
  }
  request->path = path.empty() ? "/" : path;
}

std::optional<HttpResponse> RefusalOfHead(const HttpRequest& request, bool is_1_0) {
  // RFC 9112, 3.2. Two of them are joined by a comma.
  if ((!is_1_0 && !request.headers.contains("host")) ||
      request.header("host").find_first_of(", \t/\\@") != std::string_view::npos) {
    return HttpResponse{kBadRequest, "The request needs exactly one valid Host header.\n"};
  }
  // RFC 9112, 6.1. Beast would take the body for the next request.
  if (request.headers.contains("transfer-encoding") &&
      (is_1_0 || !IsWord(request.header("transfer-encoding"), "chunked"))) {
    return HttpResponse{"501 Not Implemented",
                        "The only supported Transfer-Encoding is chunked, with HTTP/1.1.\n"};
  }
  if (request.headers.contains("expect") && !IsWord(request.header("expect"), "100-continue")) {
    return HttpResponse{"417 Expectation Failed", "The only supported Expect is 100-continue.\n"};
  }
  return std::nullopt;
}

}  // namespace

// One request, as far as Beast has reported it.
class HttpParser::Message final : public beast::http::basic_parser<true> {
 public:
  Message() {
    header_limit(kHttpHeadBytesMax);
    body_limit(boost::none);  // it depends on the route
  }

  // False, and refuses, if the body can't have `bytes` more.
  bool Fits(uint64_t bytes) {
    if (bytes <= body_bytes_max - request.body.size()) return true;
    refusal = {"413 Content Too Large",
               Cat("The body of this request can have at most ", body_bytes_max, " bytes.\n")};
    return false;
  }

  HttpRequest request;
  bool is_1_0 = false;
  bool has_head = false;
  size_t body_bytes_max = 0;
  std::optional<HttpResponse> refusal;

 private:
  using Error = beast::error_code;
  using Text = beast::string_view;

  void on_request_impl(beast::http::verb, Text method, Text target, int version, Error&) override {
    request.method = FromBeast(method);
    SplitTarget(FromBeast(target), &request);
    is_1_0 = version == 10;
  }
  void on_field_impl(beast::http::field, Text name, Text value, Error&) override {
    if (has_head) return;  // a trailer
    const auto [header, first] =
        request.headers.try_emplace(absl::AsciiStrToLower(ToAbsl(FromBeast(name))));
    header->second.append(first ? "" : ", ").append(FromBeast(value));
  }
  // Only newer versions of Beast have this function, and call it instead.
  void on_trailer_field_impl(beast::http::field, Text, Text, Error&) {}
  void on_header_impl(Error&) override {
    has_head = true;
    refusal = RefusalOfHead(request, is_1_0);
  }
  size_t on_body_impl(Text bytes, Error&) override {
    if (Fits(bytes.size())) request.body.append(FromBeast(bytes));
    return bytes.size();
  }
  void on_chunk_header_impl(uint64_t bytes, Text, Error&) override { Fits(bytes); }
  size_t on_chunk_body_impl(uint64_t, Text bytes, Error& error) override {
    return on_body_impl(bytes, error);
  }
  void on_response_impl(int, Text, int, Error&) override {}
  void on_body_init_impl(const boost::optional<uint64_t>&, Error&) override {}
  void on_finish_impl(Error&) override {}
};

HttpParser::HttpParser() : message_(std::make_unique<Message>()) {}
HttpParser::~HttpParser() = default;

HttpParser::Event HttpParser::Parse() {
  Message& message = *message_;
  const bool in_head = !message.has_head;
  std::string_view rest = input_;
  while (!message.refusal && !message.is_done() && in_head != message.has_head) {
    // RFC 9112, 2.2: empty lines before a request are ignored.
    if (!message.got_some() && rest.starts_with("\r\n") && head_bytes_ + 2 < kHttpHeadBytesMax) {
      rest.remove_prefix(2);
      head_bytes_ += 2;
      continue;
    }
    if (rest.empty() || (!message.got_some() && rest == "\r")) break;
    // Beast limits only the part of a head that it gets at once, and no line of a chunked body.
    const size_t room = kHttpHeadBytesMax - (in_head ? head_bytes_ : 0);
    beast::error_code error;
    const size_t used =
        message.put(boost::asio::const_buffer(rest.data(), std::min(rest.size(), room)), error);
    const bool needs_more = error == beast::http::error::need_more;
    if (error == beast::http::error::header_limit || (needs_more && rest.size() >= room)) {
      message.refusal = {"431 Request Header Fields Too Large",
                         Cat("Headers can have at most ", kHttpHeadBytesMax, " bytes.\n")};
    } else if (error && !needs_more) {
      message.refusal = {kBadRequest,
                         Cat("The request isn't valid HTTP/1.1: ", error.message(), ".\n")};
    }
    rest.remove_prefix(used);
    if (in_head) head_bytes_ += used;
    if (needs_more) break;
  }
  input_.erase(0, input_.size() - rest.size());
  if (message.refusal) return Event::kRefused;
  if (in_head) return message.has_head ? Event::kHead : Event::kNeedMore;
  return message.is_done() ? Event::kRequest : Event::kNeedMore;
}

const HttpRequest& HttpParser::request() const { return message_->request; }
bool HttpParser::keep_alive() const { return message_->keep_alive(); }
bool HttpParser::is_1_0() const { return message_->is_1_0; }
bool HttpParser::has_body() const { return !message_->is_done(); }
HttpResponse HttpParser::refusal() const { return *message_->refusal; }

bool HttpParser::expects_continue() const {
  return has_body() && !message_->refusal && !message_->is_1_0 &&
         request().headers.contains("expect");
}

size_t HttpParser::AllowBody(size_t bytes_max) {
  message_->body_bytes_max = bytes_max;
  if (message_->chunked()) return bytes_max;
  const uint64_t bytes = message_->content_length().value_or(0);
  return message_->Fits(bytes) ? bytes : 0;
}

HttpRequest HttpParser::Take() {
  head_bytes_ = 0;
  return std::move(std::exchange(message_, std::make_unique<Message>())->request);
}

}  // namespace catamaran::broker
