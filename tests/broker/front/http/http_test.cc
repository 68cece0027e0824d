#include "broker/front/http/http.h"

#include <httplib.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "broker/front/http/http_parser.h"
#include "broker/runtime/latch.h"
#include "broker/runtime/listen.h"
#include "broker/runtime/logging.h"
#include "gtest/gtest.h"
#include "tests/broker/front/http/raw_client.h"

namespace catamaran::broker {
namespace {

struct Probes {
  std::atomic<bool> ready{false};
};

HttpSources SourcesOf(Probes* probes) {
  HttpSources sources;
  sources.metrics = [] { return std::string("metric 1\n"); };
  sources.detail = [] { return std::string("detail 2\n"); };
  sources.live = [] { return std::vector<ProbeCheck>{{"event_loops", true, ""}}; };
  sources.started = [] { return std::vector<ProbeCheck>{{"recovery", true, "ended"}}; };
  sources.ready = [probes] {
    return std::vector<ProbeCheck>{{"metadata", true, "loaded"},
                                   {"serving", probes->ready.load(), "the broker is stopping"}};
  };
  return sources;
}

TEST(Http, AnswersMetricsAndProbesWithReasons) {
  Probes probes;
  absl::StatusOr<std::unique_ptr<HttpServer>> server = HttpServer::Start({}, SourcesOf(&probes));
  ASSERT_TRUE(server.ok()) << server.status();
  ASSERT_GT((*server)->port(), 0);
  httplib::Client client("127.0.0.1", (*server)->port());
  auto metrics = client.Get("/metrics");
  ASSERT_TRUE(metrics);
  EXPECT_EQ(metrics->status, 200);
  EXPECT_EQ(metrics->body, "metric 1\n");
  EXPECT_EQ(client.Get("/metrics/detail")->body, "detail 2\n");
  const auto ranges = client.Get("/metrics", httplib::Headers{{"Range", "bytes=0-,0-,0-"}});
  ASSERT_TRUE(ranges);
  EXPECT_EQ(ranges->status, 200);
  EXPECT_EQ(ranges->body, "metric 1\n") << "one copy, however many are asked for";
  EXPECT_NE(metrics->get_header_value("Content-Type").find("version=0.0.4"), std::string::npos);
  EXPECT_EQ(client.Get("/livez")->status, 200);
  EXPECT_EQ(client.Get("/startupz")->status, 200);
  auto ready = client.Get("/readyz");
  ASSERT_TRUE(ready);
  EXPECT_EQ(ready->status, 503);
  EXPECT_EQ(ready->body, "[+] metadata: loaded\n[-] serving: the broker is stopping\nnot ok\n");
  probes.ready = true;
  EXPECT_EQ(client.Get("/readyz")->status, 200);
  auto missing = client.Get("/nothing");
  ASSERT_TRUE(missing);
  EXPECT_EQ(missing->status, 404);
  EXPECT_NE(missing->body.find("/readyz"), std::string::npos);
  auto post = client.Post("/metrics", "x", "text/plain");
  EXPECT_TRUE(!post || post->status >= 400);
}

TEST(Http, ATakenPortIsATypedError) {
  Probes probes;
  absl::StatusOr<std::unique_ptr<HttpServer>> first = HttpServer::Start({}, SourcesOf(&probes));
  ASSERT_TRUE(first.ok());
  HttpOptions options;
  options.port = (*first)->port();
  absl::StatusOr<std::unique_ptr<HttpServer>> second =
      HttpServer::Start(options, SourcesOf(&probes));
  EXPECT_EQ(ReasonOf(second.status()), Reason::kAddressInUse) << second.status();
  EXPECT_NE(second.status().message().find("listen.http"), absl::string_view::npos);
  options.host = "192.0.2.1";
  options.port = 0;
  EXPECT_EQ(ReasonOf(HttpServer::Start(options, SourcesOf(&probes)).status()),
            Reason::kInvalidConfig);
}

bool Connects(int family, int port) {
  sockaddr_storage address{};
  socklen_t length = sizeof(sockaddr_in);
  if (family == AF_INET6) {
    auto* const six = reinterpret_cast<sockaddr_in6*>(&address);
    *six = {};
    six->sin6_family = AF_INET6;
    six->sin6_port = htons(static_cast<uint16_t>(port));
    six->sin6_addr = in6addr_loopback;
    length = sizeof(sockaddr_in6);
  } else {
    auto* const four = reinterpret_cast<sockaddr_in*>(&address);
    four->sin_family = AF_INET;
    four->sin_port = htons(static_cast<uint16_t>(port));
    four->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  }
  const Descriptor client(socket(family, SOCK_STREAM, 0));
  return connect(client.get(), reinterpret_cast<const sockaddr*>(&address), length) == 0;
}

// As for gRPC, so that all ports of a broker are open to the same clients.
TEST(Listen, BothWildcardsMeanAllAddressesOfBothFamilies) {
  const bool has_six = ListenOn("::1", 0, "listen.http").ok();
  for (const char* wildcard : {"0.0.0.0", "::"}) {
    Probes probes;
    HttpOptions options;
    options.host = wildcard;
    auto server = HttpServer::Start(options, SourcesOf(&probes));
    ASSERT_TRUE(server.ok()) << server.status();
    EXPECT_TRUE(Connects(AF_INET, (*server)->port())) << wildcard;
    EXPECT_EQ(Connects(AF_INET6, (*server)->port()), has_six) << wildcard;
    for (const char* other : {"0.0.0.0", "::"}) {
      EXPECT_EQ(ReasonOf(CheckListenable(other, (*server)->port(), "listen.client")),
                Reason::kAddressInUse);
    }
  }
}

// Takes milliseconds on an idle machine; behind a client that is waited for it would take that
// one's deadline, five seconds.
constexpr Duration kProbeMax = std::chrono::seconds(4);

void ExpectLive(int port) {
  const auto start = SystemClock().Now();
  RawClient probe(port);
  ASSERT_TRUE(probe.connected());
  ASSERT_TRUE(probe.Send("GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n"));
  EXPECT_EQ(probe.ReadToEnd().substr(0, 15), "HTTP/1.1 200 OK");
  EXPECT_LT(SystemClock().Now() - start, kProbeMax);
}

TEST(Http, DrippingClientsDelayNobody) {
  Probes probes;
  auto server = *HttpServer::Start({}, SourcesOf(&probes));
  std::vector<RawClient> dripping;
  for (int i = 0; i < 100; ++i) {
    dripping.emplace_back(server->port());
    ASSERT_TRUE(dripping.back().connected());
  }
  for (char byte : std::string("GET /metrics")) {
    for (RawClient& client : dripping) ASSERT_TRUE(client.Send(std::string_view(&byte, 1)));
    ExpectLive(server->port());
  }
  // One of them goes on to the end and is answered like anybody.
  ASSERT_TRUE(dripping[50].Send(" HTTP/1.0\r\n\r\n"));
  EXPECT_NE(dripping[50].ReadToEnd().find("metric 1"), std::string::npos);
}

TEST(Http, MoreConnectionsThanTheTableHoldsDelayNobody) {
  Probes probes;
  auto server = *HttpServer::Start({}, SourcesOf(&probes));
  std::vector<RawClient> silent;
  for (size_t i = 0; i < kHttpConnectionsMax + 50; ++i) silent.emplace_back(server->port());
  ExpectLive(server->port());
  // The oldest had to go.
  EXPECT_EQ(silent.front().ReadToEnd(), "");
}

TEST(Http, ADripperIsClosedAtItsDeadline) {
  Probes probes;
  auto server = *HttpServer::Start({}, SourcesOf(&probes));
  RawClient client(server->port());
  ASSERT_TRUE(client.Send("G"));
  const auto start = SystemClock().Now();
  EXPECT_EQ(client.ReadToEnd(), "");
  EXPECT_LT(SystemClock().Now() - start, 3 * kHttpHeadTimeout / 2);
}

TEST(Http, TheFirstLineDecidesTheAnswer) {
  Probes probes;
  auto server = *HttpServer::Start({}, SourcesOf(&probes));
  for (const auto& [line, status, end] : std::vector<std::tuple<std::string, int, std::string>>{
           {"GET /metrics?name[]=a/b HTTP/1.1", 200, "Content-Length: 9\r\n\r\nmetric 1\n"},
           {"GET /metrics HTTP/1.0", 200, "metric 1\n"},
           {"GET http://x:1/metrics HTTP/1.1", 200, "metric 1\n"},
           {"GET http://x:1 HTTP/1.1", 404, "/startupz.\n"},
           {"HEAD /metrics HTTP/1.1", 200, "Content-Length: 9\r\n\r\n"},
           {"HEAD /readyz HTTP/1.1", 503, "\r\n\r\n"},
           {"GET /metrics/ HTTP/1.1", 404, "/startupz.\n"},
           {"DELETE /metrics HTTP/1.1", 405, "Use GET or HEAD.\n"},
           {"\r\nGET /metrics HTTP/1.1", 200, "metric 1\n"},
           {"GET /metrics", 400, ".\n"},
           {"GET /a b HTTP/1.1", 400, "bad version.\n"},
           {"PRI * HTTP/2.0", 400, "bad version.\n"},
           {"\x16\x03\x01", 400, "without TLS.\n"}}) {
    RawClient client(server->port());
    ASSERT_TRUE(client.Send(line + "\r\nHost: x\r\nConnection: close\r\n\r\n"));
    const std::string answer = client.ReadToEnd();
    EXPECT_TRUE(answer.starts_with("HTTP/1.1 " + std::to_string(status))) << line << answer;
    EXPECT_TRUE(answer.ends_with(end)) << line << answer;
  }
}

TEST(Http, GarbageIsAnsweredOrClosed) {
  Probes probes;
  auto server = *HttpServer::Start({}, SourcesOf(&probes));
  for (const std::string& garbage :
       {std::string("\r\n\r\n"), std::string("\0\0\0\0\r\n\r\n", 8), std::string("GET\r\n\r\n"),
        std::string("GET /livez HTTP/9.9\r\n\r\n"),
        std::string("GET /livez HTTP/1.1\r\nContent-Length: 99999999999\r\n\r\nxx"),
        std::string("POST /livez HTTP/1.1\r\nContent-Length: 9\r\n\r\nxx"),
        std::string("POST /livez HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\nzz"),
        std::string("GET /livez HTTP/1.1\r\nRange: bytes=9-1,-5,0-\r\n\r\n"),
        std::string("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")}) {
    RawClient client(server->port());
    ASSERT_TRUE(client.Send(garbage));
    client.EndSending();
    std::string answer = client.ReadToEnd();
    EXPECT_TRUE(answer.empty() || answer.substr(0, 9) == "HTTP/1.1 ") << garbage << answer;
  }
  RawClient large(server->port());
  large.Send("GET /livez HTTP/1.1\r\nX: " + std::string(2 * kHttpHeadBytesMax, 'x') + "\r\n\r\n");
  EXPECT_NE(large.ReadToEnd().find("431"), std::string::npos);
  ExpectLive(server->port());
}

TEST(Http, MetricsCanNeedALogin) {
  Probes probes;
  HttpSources sources = SourcesOf(&probes);
  sources.check_login = [](const HttpCaller& client, std::string_view header) {
    EXPECT_TRUE(client.address.starts_with("ipv4:127.0.0.1:")) << client.address;
    if (header == "right") return absl::OkStatus();
    if (header == "without rights") return MakeError(Reason::kPermissionDenied, "Denied.");
    if (header == "too often") return MakeError(Reason::kOverloaded, "Wait.");
    return MakeError(header == "old" ? Reason::kLoginExpired : Reason::kUnauthenticated, "Log in.");
  };
  auto server = *HttpServer::Start({}, std::move(sources));
  httplib::Client client("127.0.0.1", server->port());
  for (const char* path : {"/metrics", "/metrics/detail"}) {
    for (const auto& [header, status] :
         std::vector<std::pair<std::string, int>>{{"right", 200},
                                                  {"without rights", 403},
                                                  {"too often", 429},
                                                  {"old", 401},
                                                  {"", 401}}) {
      const auto answer = client.Get(path, httplib::Headers{{"Authorization", header}});
      ASSERT_TRUE(answer);
      EXPECT_EQ(answer->status, status) << header;
      bool offers_basic = false;  // httplib's versions give the challenges in different orders
      for (const auto& [name, value] : answer->headers) {
        offers_basic |= name == "WWW-Authenticate" && value.starts_with("Basic ");
      }
      EXPECT_EQ(offers_basic, status == 401);
      EXPECT_EQ(answer->body == "metric 1\n" || answer->body == "detail 2\n", status == 200);
    }
  }
  EXPECT_EQ(client.Get("/livez")->status, 200);
}

TEST(Http, SlowLoginsAreLimitedAndDelayNoProbe) {
  Probes probes;
  Latch checked;
  HttpSources sources = SourcesOf(&probes);
  sources.check_login = [&](const HttpCaller&, std::string_view) {
    return checked.WaitUntil(SystemClock().Now() + std::chrono::seconds(60));
  };
  auto server = *HttpServer::Start({}, std::move(sources));
  std::vector<RawClient> scrapes;
  for (int i = 0; i <= kHttpLoginsWaitingMax; ++i) {
    ASSERT_TRUE(scrapes.emplace_back(server->port()).Send("GET /metrics HTTP/1.0\r\n\r\n"));
    ExpectLive(server->port());  // so the server has read the requests in this order
  }
  EXPECT_TRUE(scrapes.back().ReadToEnd().starts_with("HTTP/1.1 503"));
  checked.Set();
  EXPECT_TRUE(scrapes.front().ReadToEnd().ends_with("metric 1\n"));
}

TEST(Logging, LinesAreOneLineAndEscaped) {
  const std::pair<std::string_view, std::string> fields[] = {
      {"path", "a b"}, {"count", "3"}, {"q", "\"\n"}};
  EXPECT_EQ(FormatLogLine(LogFormat::kText, 1'700'000'000'123, LogLevel::kWarning, 4, "disk_full",
                          "No space.", fields, 3),
            "2023-11-14T22:13:20.123Z warning node=4 disk_full: No space. path=\"a b\" count=3 "
            "q=\"\\\"\\n\"");
  EXPECT_EQ(
      FormatLogLine(LogFormat::kJson, 0, LogLevel::kInfo, 1, "e", "say \"x\"\n\x01", fields, 1),
      "{\"time\":\"1970-01-01T00:00:00.000Z\",\"level\":\"info\",\"node\":1,\"event\":\"e\","
      "\"message\":\"say \\\"x\\\"\\n\\u0001\",\"path\":\"a b\"}");
}

}  // namespace
}  // namespace catamaran::broker
