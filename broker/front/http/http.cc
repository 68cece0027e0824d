#include "broker/front/http/http.h"

#include <atomic>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "base/thread_executor.h"

namespace catamaran::broker {
namespace {

HttpResponse AnswerMetrics(std::string text) {
  return {.body = std::move(text), .content_type = "text/plain; version=0.0.4; charset=utf-8"};
}

HttpResponse AnswerProbe(const std::vector<ProbeCheck>& checks) {
  bool ok = true;
  std::string body;
  for (const ProbeCheck& check : checks) {
    ok = ok && check.ok;
    body += Cat(check.ok ? "[+] " : "[-] ", check.name, check.detail.empty() ? "" : ": ",
                check.detail, "\n");
  }
  body += ok ? "ok\n" : "not ok\n";
  return {ok ? "200 OK" : "503 Service Unavailable", std::move(body)};
}

HttpResponse AnswerDenial(const absl::Status& denial) {
  HttpResponse response{"503 Service Unavailable", Cat(FromAbsl(denial.message()), "\n")};
  const Reason reason = ReasonOf(denial);
  if (reason == Reason::kUnauthenticated || reason == Reason::kLoginExpired) {
    response.status = "401 Unauthorized";
    response.headers = {{"WWW-Authenticate", R"(Basic realm="catamaran", charset="UTF-8")"},
                        {"WWW-Authenticate", R"(Bearer realm="catamaran")"}};
  }
  if (reason == Reason::kPermissionDenied) response.status = "403 Forbidden";
  if (reason == Reason::kOverloaded) response.status = "429 Too Many Requests";
  return response;
}

class HttpServerImpl final : public HttpServer {
 public:
  explicit HttpServerImpl(HttpSources sources) : sources_(std::move(sources)) {
    if (sources_.check_login != nullptr) logins_ = MakeThreadExecutor("http-logins", SystemClock());
  }

  absl::Status Listen(const HttpOptions& options) {
    std::vector<HttpRoute> routes;
    routes.push_back(MetricsRoute("/metrics", &sources_.metrics));
    routes.push_back(MetricsRoute("/metrics/detail", &sources_.detail));
    routes.push_back(ProbeRoute("/livez", &sources_.live));
    routes.push_back(ProbeRoute("/readyz", &sources_.ready));
    routes.push_back(ProbeRoute("/startupz", &sources_.started));
    CATAMARAN_ASSIGN_OR_RETURN(loop_, HttpLoop::Start(options, std::move(routes)));
    return absl::OkStatus();
  }

  int port() const override { return loop_->port(); }

 private:
  using Metrics = decltype(HttpSources::metrics);
  using Probe = decltype(HttpSources::live);

  static HttpRoute ProbeRoute(std::string path, const Probe* probe) {
    return {"GET", std::move(path), [probe](const HttpCaller&, HttpRequest, HttpResponder reply) {
              reply(AnswerProbe((*probe)()));
            }};
  }

  HttpRoute MetricsRoute(std::string path, const Metrics* metrics) {
    return {"GET", std::move(path),
            [this, metrics](const HttpCaller& client, HttpRequest request, HttpResponder reply) {
              if (logins_ == nullptr) return reply(AnswerMetrics((*metrics)()));
              ScrapeAfterLogin(metrics, client, std::move(request), std::move(reply));
            }};
  }

  // On a thread of its own, so that no probe waits for the check of a password.
  void ScrapeAfterLogin(const Metrics* metrics, const HttpCaller& client, HttpRequest request,
                        HttpResponder reply) {
    if (logins_waiting_ >= kHttpLoginsWaitingMax) {
      return reply({"503 Service Unavailable", "Too many logins are waiting. Retry later.\n"});
    }
    ++logins_waiting_;
    logins_->Post([this, metrics, client, header = std::string(request.header("authorization")),
                   done = std::move(reply)]() mutable {
      const absl::Status login = sources_.check_login(client, header);
      --logins_waiting_;
      done(login.ok() ? AnswerMetrics((*metrics)()) : AnswerDenial(login));
    });
  }

  const HttpSources sources_;
  std::atomic<int> logins_waiting_{0};
  std::unique_ptr<Executor> logins_;  // null: metrics need no login
  std::unique_ptr<HttpLoop> loop_;    // destroyed first
};

}  // namespace

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(const HttpOptions& options,
                                                              HttpSources sources) {
  auto server = std::make_unique<HttpServerImpl>(std::move(sources));
  CATAMARAN_RETURN_IF_ERROR(server->Listen(options));
  return absl::StatusOr<std::unique_ptr<HttpServer>>(std::move(server));
}

}  // namespace catamaran::broker
