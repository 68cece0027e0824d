// The server of listen.console or listen.schemas: an HttpLoop, the threads that serve its requests,
// and a limit on the requests in progress.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/front/web/exchange.h"
#include "broker/front/web/identity.h"

namespace catamaran::broker {

// What a listener serves.
struct WebSite {
  struct Thread {
    std::string name;
    Mailbox* mailbox = nullptr;  // a member of `web`
  };
  struct Route {  // as HttpRoute
    std::string method;
    std::string path;
    size_t body_bytes_max = 0;
    std::function<size_t()> added_body_bytes = nullptr;
    bool is_raw = false;  // the body can be any bytes, also those of a compressed file
  };

  WebRef web;
  std::vector<Thread> threads;
  std::vector<Route> routes;
  size_t body_bytes_max = 0;  // the largest of the routes

  // Both functions run on the loop's thread, so they must not block.
  // Gets every request of the routes first. Returns false if it has answered the request.
  std::function<bool(Exchange*)> screen;
  // Gets the requests that have passed `screen` and the load limit.
  std::function<void(Exchange)> serve;
};

class WebServer {
 public:
  // Starts the site's threads, and listens. What the site's context points to must outlive the
  // server. Returns the errors of HttpLoop::Start.
  static absl::StatusOr<std::unique_ptr<WebServer>> Start(WebSite site, const std::string& host,
                                                          int port);
  ~WebServer();  // closes every connection and joins the threads

  int port() const { return loop_->port(); }
  // Blocks until no request waits for its response, or until `deadline`.
  void AwaitResponses(MonotonicTime deadline);

 private:
  struct Load;

  explicit WebServer(WebSite site);
  size_t BodiesBytesMax() const;
  std::vector<HttpRoute> MakeRoutes();
  // Counts the request until it's answered. Returns false if it has refused the request.
  bool Admit(Exchange* exchange);

  const WebSite site_;
  const std::shared_ptr<Load> load_;
  std::vector<std::unique_ptr<Executor>> threads_;
  std::unique_ptr<HttpLoop> loop_;
};

// Calls `serve` with the exchange on `thread`.
template <class Serve>
void ServeOn(Mailbox& thread, Exchange exchange, Serve serve) {
  thread.Post([open = std::move(exchange), serve]() mutable { serve(std::move(open)); });
}

// Like ServeOn, but first identifies the caller on the thread of WebContext::logins.
template <class Serve>
void ServeCallerOn(Mailbox& thread, Exchange exchange, Serve serve) {
  Mailbox& logins = exchange.web->logins;
  ServeOn(logins, std::move(exchange), [&thread, serve](Exchange open) {
    if (const absl::Status known = Identify(&open); !known.ok()) return open.Fail(known);
    ServeOn(thread, std::move(open), serve);
  });
}

}  // namespace catamaran::broker
