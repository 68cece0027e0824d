#include "broker/front/kafka/server.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/text.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/translate.h"
#include "broker/security/audit.h"
#include "broker/service/service_context.h"

namespace catamaran::broker::kafka {

Server::Server(SessionParts parts, const std::vector<Executor*>& shards, std::vector<Port> ports,
               int handshake_threads)
    : security_services_(parts.context->service->security), ports_(std::move(ports)) {
  const AdmissionOptions& limits = parts.admission->options();
  parts.held_bytes_max = static_cast<size_t>(limits.inflight_bytes_max) / shards.size();
  parts.move = [this](size_t shard, Channel channel, std::shared_ptr<Conversation> conversation,
                      Buffer request) {
    Serve(shard, std::move(channel), std::move(conversation), std::move(request));
  };
  for (Executor* shard : shards) {
    homes_.push_back(std::make_shared<SessionHome>(parts, loops_.size(), shard));
    loops_.push_back(&EventLoop::Of(shard));
  }
  const auto has_tls = [](const Port& port) { return port.options.tls != TlsMode::kOff; };
  if (std::any_of(ports_.begin(), ports_.end(), has_tls)) {
    CATAMARAN_CHECK(security_services_.tls != nullptr, "a listener with TLS has a certificate");
    greeter_.emplace("kafka-tls", *parts.clock);
    handshakes_.emplace(&*greeter_, "kafka-tls", handshake_threads);
  }
  loops_.front()->Call([&] {
    for (Port& port : ports_) {
      for (Descriptor& socket : port.sockets) {
        accepting_.emplace_back(
            *loops_.front(), std::move(socket),
            [this, &port](Descriptor accepted) { OnAccepted(port.options, std::move(accepted)); });
      }
    }
  });
}

void Server::Stop() {
  loops_.front()->Call([this] { accepting_.clear(); });
  if (greeter_.has_value()) greeter_->Call([this] { handshakes_->Stop(); });
  greeter_.reset();
  handshakes_.reset();
  for (size_t i = 0; i < loops_.size(); ++i) loops_[i]->Call([&] { homes_[i]->Stop(); });
}

void Server::OnAccepted(const ListenerOptions& listener, Descriptor socket) {
  SessionHome& here = *homes_.front();
  NewConnection connection{.arrival = {&listener, PeerAddressOf(socket)},
                           .authenticator = security_services_.authenticator,
                           .accepted_at = here.Now()};
  const std::string& address = connection.arrival.address;
  if (here.parts().counters->Get(Gauge::kKafkaConnections) >= kConnectionsMax) {
    return here.Report(address, Cat("The broker has ", kConnectionsMax, " connections already."));
  }
  if (security_services_.limiter != nullptr) {
    connection.login_timeout = security_services_.limiter->limits().login_timeout;
    connection.pass = security_services_.limiter->Admit(address, listener.key);
    if (connection.pass == nullptr) {
      return here.Report(address,
                         "Its address has reached limits.connections_per_address, or too many "
                         "connections haven't logged in yet.");
    }
  }
  const size_t shard = accepted_++ % homes_.size();
  if (listener.tls == TlsMode::kOff) return Enter(shard, std::move(socket), std::move(connection));
  greeter_->Post([this, shard, socket = std::move(socket), connection]() mutable {
    PeekFirstByte(*EventLoop::Current(), std::move(socket),
                  connection.accepted_at + connection.login_timeout,
                  [this, shard, connection](Descriptor peeked, char first) {
                    OnFirstByte(shard, std::move(peeked), first, connection);
                  });
  });
}

void Server::OnFirstByte(size_t shard, Descriptor socket, char first, NewConnection connection) {
  const ListenerOptions& listener = *connection.arrival.listener;
  if (first != kTlsFirstByte) {
    if (listener.tls != TlsMode::kRequired) {
      return Enter(shard, std::move(socket), std::move(connection));
    }
    return Report(connection.arrival.address,
                  Cat("It doesn't use TLS, which ", TlsKeyOf(listener.name),
                      " requires. In the client, set security.protocol to SSL or SASL_SSL."));
  }
  // A client that logs in by SASL can have a certificate for other servers.
  const bool has_sasl =
      listener.login != LoginMode::kOff &&
      listener.mechanisms.size() > listener.mechanisms.count(Mechanism::kCertificate);
  // The time for its login begins with its turn.
  const auto turn = std::make_shared<MonotonicTime>();
  handshakes_->Incoming(
      std::move(socket), connection.login_timeout,
      [this, turn, has_sasl](EventLoop& loop, Descriptor peeked, MonotonicTime deadline,
                             Secured done) {
        *turn = loop.Now();
        AcceptTls(loop, std::move(peeked), security_services_.tls->Current(), deadline,
                  std::move(done), has_sasl);
      },
      [this, shard, turn, connection](absl::StatusOr<Channel> channel) mutable {
        connection.accepted_at = *turn;
        if (channel.ok()) return Enter(shard, *std::move(channel), std::move(connection));
        homes_.front()->parts().counters->Add(Counter::kTlsFailures);
        AuditIfCertificateRefused(security_services_.audit, connection.arrival.address,
                                  channel.status());
        Report(connection.arrival.address,
               Cat("Check both sides' certificates and authorities, since ",
                   channel.status().message(), "."));
      });
}

void Server::Report(std::string address, std::string why) {
  homes_.front()->Post([home = homes_.front(), address = std::move(address), why = std::move(why)] {
    home->Report(address, why);
  });
}

void Server::Enter(size_t shard, Channel channel, NewConnection connection) {
  if (channel.encrypted()) {
    connection.arrival.encrypted = true;
    connection.arrival.certificate = std::make_shared<PeerCertificate>(channel.peer());
  }
  const MonotonicTime accepted_at = connection.accepted_at;
  Serve(shard, std::move(channel),
        std::make_shared<Conversation>(Login(std::move(connection)), accepted_at), std::nullopt);
}

void Server::Serve(size_t shard, Channel channel, std::shared_ptr<Conversation> conversation,
                   std::optional<Buffer> request) {
  homes_[shard]->Post([home = homes_[shard], loop = loops_[shard], channel = std::move(channel),
                       conversation = std::move(conversation),
                       request = std::move(request)]() mutable {
    if (!home->IsCurrent()) return;  // it has stopped meanwhile
    const auto session = std::make_shared<Session>(home, std::move(conversation));
    session->Attach(FrameStream::Start(*loop, std::move(channel), session));
    if (request.has_value()) session->OnFrame(*request);
  });
}

}  // namespace catamaran::broker::kafka
