// listen.console: the web console's files, and the API as JSON (README.md). Or listen.schemas.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "broker/front/console/exchange.h"

namespace catamaran::broker {

class ConsoleServer {
 public:
  // `console` has everything but the threads of its mailboxes. What it points to must outlive the
  // server. Errors: those of HttpLoop::Start.
  static absl::StatusOr<std::unique_ptr<ConsoleServer>> Start(ConsoleRef console,
                                                              const std::string& host, int port);
  ~ConsoleServer();  // closes every connection and joins the threads

  int port() const { return loop_->port(); }
  // Blocks until no request waits for its response, or until `deadline`.
  void AwaitResponses(MonotonicTime deadline);

 private:
  struct Load;

  explicit ConsoleServer(ConsoleRef console);
  size_t BodiesBytesMax() const;
  std::vector<HttpRoute> MakeRoutes();
  void Receive(Exchange exchange);
  void ReceiveForRegistry(Exchange exchange);
  // Counts the request until it's answered. False: it was refused.
  bool Admit(Exchange* exchange);
  void Route(Exchange exchange);

  const ConsoleRef console_;
  const std::shared_ptr<Load> load_;
  HostNames advertised_;
  size_t body_bytes_max_ = 0;
  std::vector<std::pair<Mailbox*, std::unique_ptr<Executor>>> threads_;
  std::unique_ptr<HttpLoop> loop_;
};

}  // namespace catamaran::broker
