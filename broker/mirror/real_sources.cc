#include "broker/mirror/real_sources.h"

#include <filesystem>

#include "base/error.h"
#include "base/mutex.h"
#include "base/net/dial.h"
#include "base/secret_file.h"
#include "base/text.h"
#include "base/thread_executor.h"
#include "broker/mirror/source/link.h"
#include "broker/mirror/source/source_file.h"
#include "broker/mirror/sources.h"
#include "broker/peer/tcp_connection.h"
#include "broker/runtime/latch.h"

namespace catamaran::broker {
namespace {

struct SourceDialer {
  std::unique_ptr<Connection> operator()(const HostPort& to, size_t bytes_max, Executor* executor,
                                         ConnectionEvents events) const {
    EventLoop& loop = EventLoop::Of(executor);
    const PeerTransportOptions options = {
        .message_bytes_max = bytes_max, .send_bytes_max = bytes_max, .close_linger = Duration(0)};
    const MonotonicTime deadline =
        loop.Now() + mirror::kGreetingTimeMax + std::chrono::milliseconds(100);
    const auto open = [*this, &loop, to, deadline](const auto& /*wanted*/, Secured done) {
      Open(&loop, to, deadline, std::move(done));
    };
    return ConnectByTcp(loop, loop, options, "the source", deadline, open, std::move(events));
  }

  void Open(EventLoop* loop, const HostPort& to, MonotonicTime deadline, Secured done) const {
    Dial(*loop, to.host, to.port, deadline,
         [=, context = tls, name = server_name.empty() ? to.host : server_name,
          done = std::move(done)](absl::StatusOr<Descriptor> socket) mutable {
           if (!socket.ok()) return done(socket.status());
           if (context == nullptr) return done(Channel(*std::move(socket)));
           ConnectTlsToHost(*loop, *std::move(socket), *context, name, deadline, std::move(done));
         });
  }

  std::string server_name;
  std::shared_ptr<const TlsContext> tls;  // null: none
};

absl::StatusOr<mirror::Source> OpenSource(const std::filesystem::path& folder, HttpClient* http,
                                          const std::string& name) {
  const auto read = [&folder](const std::string& path) {
    std::error_code error;  // A pipe would block.
    return is_regular_file(folder / path, error) ? ReadSecretFile(folder / path) : std::nullopt;
  };
  CATAMARAN_ASSIGN_OR_RETURN(mirror::SourceFile file, mirror::ReadSourceFile(name, read));
  SourceDialer dialer{file.tls_server_name};
  if (file.source.has_tls) {
    const auto tls = TlsContext::MakeForClient(file.tls, SystemClock().WallNow());
    if (!tls.ok())
      return MakeError(Reason::kInvalidConfig, Cat(name, ".toml: ", tls.status().message()));
    dialer.tls = *tls;
  }
  file.source.connect = dialer;
  HttpCall& registry = file.source.registry;
  if (!registry.url.empty()) file.source.http = http;
  if (!registry.ca_file.empty()) registry.ca_file = folder / registry.ca_file;
  return std::move(file.source);
}

}  // namespace

// Only a broker that reads a registry needs libcurl and its thread.
class RealSources::LazyHttp final : public HttpClient {
 public:
  void Send(HttpCall call, Done done) override {
    MutexLock lock(&mu_);
    if (is_stopped_) return;
    if (!client_.ok()) client_ = MakeCurlClient();
    if (!client_.ok()) return done(client_.status());
    (*client_)->Send(std::move(call), std::move(done));
  }

  void Stop() override {
    MutexLock lock(&mu_);
    is_stopped_ = true;
    if (client_.ok()) (*client_)->Stop();
  }

 private:
  Mutex mu_;
  absl::StatusOr<std::unique_ptr<HttpClient>> client_ ABSL_GUARDED_BY(mu_);
  bool is_stopped_ ABSL_GUARDED_BY(mu_) = false;
};

RealSources::RealSources(const std::string& folder)
    : http_(std::make_unique<LazyHttp>()),
      loop_(std::make_unique<EventLoop>("mirror", SystemClock())),
      reader_(MakeThreadExecutor("mirror-files", SystemClock())) {
  sources_ = std::make_unique<Sources>(
      Sources::Seams{.open = std::bind_front(OpenSource, folder, http_.get()),
                     .clock = &SystemClock(),
                     .reader = reader_.get(),
                     .executor = loop_.get()});
}

RealSources::~RealSources() { http_->Stop(); }

void RealSources::Stop() {
  const auto stopped = std::make_shared<Latch>();
  sources_->Stop([stopped] { stopped->Set(); });
  stopped->WaitUntil(kNever).IgnoreError();
  http_->Stop();
}

}  // namespace catamaran::broker
