// What base/http/http_client.h promises, of libcurl with a server on loopback and of the
// simulation.
#define CPPHTTPLIB_OPENSSL_SUPPORT  // as the library was built
#define CPPHTTPLIB_ZLIB_SUPPORT
#if __has_include(<brotli/decode.h>)
#define CPPHTTPLIB_BROTLI_SUPPORT
#endif
#include <httplib.h>

#include "base/error.h"
#include "base/text.h"
#include "gmock/gmock.h"
#include "tests/base/runtime_fixture.h"
#include "tests/sim/http/sim_http.h"

namespace catamaran {
namespace {

// The parameter says whether the client is the real one.
class HttpClientContract : public testing::TestWithParam<bool> {
 protected:
  HttpClientContract() {
    if (!GetParam()) {
      client_ = std::make_unique<sim::SimHttp>(
          world_, [this](const HttpCall& call) { return Serve(call); });
      return;
    }
    const auto handle = [this](const httplib::Request& request, httplib::Response& response) {
      const std::optional<HttpReply> reply =
          Serve({.method = request.method,
                 .url = url_ + request.target,
                 .headers = {request.headers.begin(), request.headers.end()},
                 .body = Buffer::Copy(request.body)});
      if (!reply.has_value()) return static_cast<void>(test_ended_.WaitFor(1));
      response.status = reply->status;
      for (const auto& [name, value] : reply->headers) response.set_header(name, value);
      response.body = reply->body;
    };
    server_.Get(".*", handle).Put(".*", handle).Post(".*", handle).Delete(".*", handle);
    server_.set_read_timeout(60).set_write_timeout(60);
    url_ = Cat("http://127.0.0.1:", server_.bind_to_any_port("127.0.0.1"));
    thread_->Post([this] { server_.listen_after_bind(); });
    client_ = MakeCurlClient().value();
    EXPECT_TRUE(Call({.url = url_ + "/"}).ok());  // so it runs, and can be stopped
  }
  ~HttpClientContract() override {
    client_.reset();
    test_ended_.Add();
    server_.stop();
  }

  std::optional<HttpReply> Serve(HttpCall call) {
    const std::string target = call.url.substr(url_.size());
    if (target == "/moved") return HttpReply{302, {{"location", url_ + "/"}}, "gone"};
    if (target == "/silent") {
      silenced_.Add();
      return std::nullopt;
    }
    return HttpReply{200,
                     {{"seen", Cat(call.method, " ", target, " <", call.headers["Note"], ">")}},
                     Cat(call.body.view())};
  }

  bool Await(Gate& gate) {
    return GetParam() ? gate.WaitFor(1)
                      : world_.RunUntil([&gate] { return gate.count() > 0; }, kAwaitMax);
  }
  absl::StatusOr<HttpReply> Call(HttpCall call) {
    if (GetParam()) return SendAndWait(*client_, std::move(call));
    absl::StatusOr<HttpReply> reply;
    client_->Send(std::move(call),
                  [&reply](absl::StatusOr<HttpReply> got) { reply = std::move(got); });
    world_.RunFor(kAwaitMax);
    return reply;
  }
  Reason FailureOf(HttpCall call) { return ReasonOf(Call(std::move(call)).status()); }

  std::string url_ = "http://server.invalid";
  Gate silenced_;
  Gate test_ended_;
  sim::World world_{1};
  httplib::Server server_;
  const std::unique_ptr<Executor> thread_ = MakeThreadExecutor("server", SystemClock());
  std::unique_ptr<HttpClient> client_;
};
INSTANTIATE_TEST_SUITE_P(Clients, HttpClientContract, testing::Bool());

TEST_P(HttpClientContract, PassesMethodTargetHeadersAndBodyUnchanged) {
  const std::string large = std::string(3 << 20, '\0') + "end";
  for (const auto& [method, body] : std::vector<std::pair<std::string, std::string>>{
           {"PUT", large}, {"GET", ""}, {"PUT", ""}, {"POST", "a=b"}, {"DELETE", ""}}) {
    absl::StatusOr<HttpReply> reply = Call({.method = method,
                                            .url = url_ + "/a/../b?z=%2F&a",
                                            .keeps_dots = true,
                                            .headers = {{"Note", "a: b"}, {"Content-Type", "x/y"}},
                                            .body = Buffer::Copy(body),
                                            .reply_bytes_max = large.size()});
    ASSERT_TRUE(reply.ok()) << reply.status();
    EXPECT_EQ(reply->headers["seen"], method + " /a/../b?z=%2F&a <a: b>");
    EXPECT_EQ(reply->headers["content-length"], Cat(body.size()));
    EXPECT_TRUE(reply->body == body) << method;
  }
}

TEST_P(HttpClientContract, FollowsNoRedirectionAndLimitsTheReply) {
  EXPECT_EQ(Call({.url = url_ + "/moved", .reply_bytes_max = 4}).value().status, 302);
  EXPECT_EQ(FailureOf({.url = url_ + "/moved", .reply_bytes_max = 3}), Reason::kLimitExceeded);
}

TEST_P(HttpClientContract, RefusesOtherSchemesAndLineBreaks) {
  EXPECT_EQ(FailureOf({.url = "file:///dev/null"}), Reason::kInvalidArgument);
  EXPECT_EQ(FailureOf({.url = url_, .headers = {{"Note", "a\r\nOther: b"}}}),
            Reason::kInvalidArgument);
  EXPECT_EQ(FailureOf({.url = url_, .login = {{"a\nOther: b", "secret"}}}),
            Reason::kInvalidArgument);
}

TEST_P(HttpClientContract, ASilentServerCausesATimeout) {
  const std::string url = url_ + "/silent";
  EXPECT_EQ(FailureOf({.url = url, .timeout = Duration(0)}), Reason::kDeadlineExceeded);
  EXPECT_EQ(
      FailureOf({.url = url, .timeout = 2 * kAwaitMax, .silence_max = std::chrono::seconds(1)}),
      Reason::kDeadlineExceeded);
}

TEST_P(HttpClientContract, ACallThatHangsHoldsUpNeitherOthersNorTheStop) {
  const auto never = [](absl::StatusOr<HttpReply> reply) { ADD_FAILURE() << reply.status(); };
  client_->Send({.url = url_ + "/silent", .timeout = 4 * kAwaitMax}, never);
  ASSERT_TRUE(Await(silenced_));
  EXPECT_TRUE(Call({.url = url_ + "/"}).ok());
  client_->Stop();
  client_->Send({.url = url_ + "/"}, never);
  world_.RunFor(5 * kAwaitMax);
  EXPECT_EQ(ReasonOf(SendAndWait(*client_, {.url = url_}, true).status()), Reason::kCancelled);
}

}  // namespace
}  // namespace catamaran
