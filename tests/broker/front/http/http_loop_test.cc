#include "broker/front/http/http_loop.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "base/thread_executor.h"
#include "broker/runtime/latch.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/broker/front/http/raw_client.h"

namespace catamaran::broker {
namespace {

using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr size_t kLargeAnswerBytes = 8u << 20;

// After its pieces, it has nothing more to say.
struct ScriptedStream : HttpStream {
  void Next(Take take) override {
    if (sent == pieces.size()) return;
    const auto& [bytes, then] = pieces[sent++];
    take(bytes, then);
  }
  void Cancel() override { cancelled.Set(); }

  std::vector<std::pair<std::string, Then>> pieces;
  size_t sent = 0;
  Latch cancelled;
};

class HttpLoopTest : public ::testing::Test {
 protected:
  // /echo/... answers from another thread. /kept leaves its reply in kept_.
  void Start() {
    std::vector<HttpRoute> routes;
    routes.push_back({"POST", "/echo/*",
                      [this](const HttpCaller&, HttpRequest request, HttpResponder reply) {
                        worker_->Post(
                            [text = Cat("<", request.path, " ", request.body, ">"),
                             done = std::move(reply)]() mutable { done({.body = text}); });
                      },
                      10});
    routes.push_back({"GET", "/large", [](const HttpCaller&, HttpRequest, HttpResponder reply) {
                        reply({.body = std::string(kLargeAnswerBytes, 'x') + "end"});
                      }});
    routes.push_back({"GET", "/kept", [this](const HttpCaller&, HttpRequest, HttpResponder reply) {
                        kept_ = std::move(reply);
                      }});
    routes.push_back(
        {"GET", "/stream", [this](const HttpCaller&, HttpRequest, HttpResponder reply) {
           reply({.stream = stream_});
         }});
    server_ = *HttpLoop::Start(options_, std::move(routes));
  }

  static std::string Post(std::string_view path, size_t bytes, std::string_view more = "") {
    return Cat("POST ", path, " HTTP/1.1\r\nHost: x\r\nContent-Length: ", bytes, "\r\n", more,
               "\r\n");
  }

  RawClient Sending(std::string_view bytes) {
    RawClient client(server_->port());
    EXPECT_TRUE(client.Send(bytes));
    return client;
  }

  static constexpr std::string_view kExpect = "Expect: 100-continue\r\n";
  static constexpr std::string_view kClose = "Connection: close\r\n";
  HttpOptions options_;
  HttpResponder kept_;
  const std::shared_ptr<ScriptedStream> stream_ = std::make_shared<ScriptedStream>();
  std::unique_ptr<Executor> worker_ = MakeThreadExecutor("worker", SystemClock());
  std::unique_ptr<HttpLoop> server_;
};

TEST_F(HttpLoopTest, OneConnectionGetsItsAnswersInOrder) {
  Start();
  RawClient client = Sending(Post("/echo/a", 1) + "1" + Post("/nothing", 0) + Post("/large", 0) +
                             Post("/echo/b", 1) + "2");
  EXPECT_THAT(client.ReadThrough(">"), EndsWith("</echo/a 1>"));
  EXPECT_THAT(client.ReadThrough(".\n"), EndsWith("Use /echo/*, /large, /kept or /stream.\n"));
  EXPECT_THAT(client.ReadThrough(".\n"), HasSubstr("\r\nAllow: GET, HEAD\r\n"));
  EXPECT_THAT(client.ReadThrough(">"), EndsWith("</echo/b 2>"));
  ASSERT_TRUE(client.Send("GET /large HTTP/1.1\r\nHost: x\r\n\r\n" + Post("/echo/c", 0, kClose)));
  const std::string rest = client.ReadToEnd();
  EXPECT_GT(rest.size(), kLargeAnswerBytes);
  EXPECT_NE(rest.find("xendHTTP/1.1 200"), std::string::npos);
  EXPECT_TRUE(rest.ends_with("</echo/c >"));
}

TEST_F(HttpLoopTest, OnlyAWholeStreamGetsItsLastChunk) {
  using enum HttpStream::Then;
  stream_->pieces = {{"a", kMore}, {"", kMore}, {"0123456789", kEnd}, {"b", kBreak}, {"c", kEnd}};
  Start();
  const std::string request = "GET /stream HTTP/1.1\r\nHost: x\r\n\r\n";
  EXPECT_THAT(Sending(request).ReadToEnd(),
              EndsWith("\r\n\r\n1\r\na\r\na\r\n0123456789\r\n0\r\n\r\n"));
  EXPECT_THAT(Sending(request).ReadToEnd(), EndsWith("\r\n\r\n1\r\nb\r\n"));
  EXPECT_THAT(Sending("GET /stream HTTP/1.0\r\n\r\n").ReadToEnd(), EndsWith("utf-8\r\n\r\nc"));
}

TEST_F(HttpLoopTest, ASilentStreamEndsWhenItsClientLeaves) {
  Start();
  EXPECT_THAT(Sending("GET /stream HTTP/1.1\r\nHost: x\r\n\r\n").ReadThrough("\r\n\r\n"),
              HasSubstr("Transfer-Encoding: chunked"));
  EXPECT_TRUE(stream_->cancelled.WaitUntil(SystemClock().Now() + std::chrono::seconds(30)).ok());
}

TEST_F(HttpLoopTest, AsksOnlyForABodyThatItTakes) {
  Start();
  RawClient client = Sending(Post("/echo/a", 2, kExpect));
  EXPECT_EQ(client.ReadThrough("\r\n\r\n"), "HTTP/1.1 100 Continue\r\n\r\n");
  ASSERT_TRUE(client.Send("12"));
  EXPECT_THAT(client.ReadThrough(">"), EndsWith("</echo/a 12>"));
  EXPECT_THAT(Sending(Post("/echo/a", 11, kExpect)).ReadToEnd(), StartsWith("HTTP/1.1 413"));
}

TEST_F(HttpLoopTest, AnUnreadBodyIsNotTakenForARequest) {
  Start();
  const std::string body = Post("/echo/hidden", 0);
  EXPECT_THAT(Sending(Post("/nothing", body.size()) + body).ReadToEnd(), EndsWith("/stream.\n"));
}

TEST_F(HttpLoopTest, AllBodiesTogetherAreLimited) {
  options_.bodies_bytes_max = 15;
  Start();
  RawClient first = Sending(Post("/echo/a", 10, kExpect));
  ASSERT_THAT(first.ReadThrough("\r\n\r\n"), StartsWith("HTTP/1.1 100"));
  EXPECT_THAT(Sending(Post("/echo/b", 6)).ReadToEnd(), StartsWith("HTTP/1.1 503"));
  first.EndSending();
  EXPECT_EQ(first.ReadToEnd(), "");
  RawClient second(server_->port());
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(second.Send(Post("/echo/b", 10) + "0123456789"));
    EXPECT_THAT(second.ReadThrough(">"), StartsWith("HTTP/1.1 200"));
  }
}

TEST_F(HttpLoopTest, AMissingBodyAndAnIdleConnectionEndInTime) {
  options_.body_timeout = options_.idle_timeout = std::chrono::milliseconds(20);
  Start();
  EXPECT_EQ(Sending(Post("/echo/a", 2) + "1").ReadToEnd(), "");
  EXPECT_THAT(Sending(Post("/echo/a", 0)).ReadToEnd(), HasSubstr("Connection: keep-alive"));
}

TEST_F(HttpLoopTest, ALateReplyDoesNothing) {
  options_.handler_timeout = std::chrono::milliseconds(20);
  Start();
  EXPECT_THAT(Sending("GET /kept HTTP/1.1\r\nHost: x\r\n\r\n").ReadToEnd(),
              StartsWith("HTTP/1.1 503"));
  server_.reset();
  kept_({.body = "late"});
}

}  // namespace
}  // namespace catamaran::broker
