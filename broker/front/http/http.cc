#include "broker/front/http/http.h"

#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/http/http_loop.h"
#include "broker/front/http/http_message.h"

namespace catamaran::broker {
namespace {

constexpr std::string_view kPrometheusText = "text/plain; version=0.0.4; charset=utf-8";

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

class HttpServerImpl final : public HttpServer {
 public:
  explicit HttpServerImpl(HttpSources sources) : sources_(std::move(sources)) {}

  absl::Status Listen(const HttpOptions& options) {
    const auto answer = [this](const std::string& head) {
      return AnswerHttp(head, [this](std::string_view path) { return Get(path); });
    };
    CATAMARAN_ASSIGN_OR_RETURN(loop_, HttpLoop::Start(options.host, options.port, answer));
    return absl::OkStatus();
  }

  int port() const override { return loop_->port(); }

 private:
  HttpResponse Get(std::string_view path) const {
    if (path == "/metrics") return {.body = sources_.metrics(), .content_type = kPrometheusText};
    if (path == "/metrics/detail")
      return {.body = sources_.detail(), .content_type = kPrometheusText};
    if (path == "/livez") return AnswerProbe(sources_.live());
    if (path == "/readyz") return AnswerProbe(sources_.ready());
    if (path == "/startupz") return AnswerProbe(sources_.started());
    return {"404 Not Found",
            "Not found. Use /metrics, /metrics/detail, /livez, /readyz or /startupz.\n"};
  }

  const HttpSources sources_;
  std::unique_ptr<HttpLoop> loop_;  // destroyed first
};

}  // namespace

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(const HttpOptions& options,
                                                              HttpSources sources) {
  auto server = std::make_unique<HttpServerImpl>(std::move(sources));
  CATAMARAN_RETURN_IF_ERROR(server->Listen(options));
  return absl::StatusOr<std::unique_ptr<HttpServer>>(std::move(server));
}

}  // namespace catamaran::broker
