#include "broker/front/kafka/server.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "broker/front/kafka/conversation.h"

namespace catamaran::broker::kafka {

Server::Server(SessionParts parts, const std::vector<Executor*>& shards,
               std::vector<Descriptor> sockets) {
  const AdmissionOptions& limits = parts.admission->options();
  parts.held_bytes_max = static_cast<size_t>(limits.inflight_bytes_max) / shards.size();
  parts.move = [this](size_t shard, Channel socket, Client client, Buffer request) {
    Serve(shard, std::move(socket), std::move(client), std::move(request));
  };
  for (Executor* shard : shards) {
    homes_.push_back(std::make_shared<SessionHome>(parts, loops_.size(), shard));
    loops_.push_back(&EventLoop::Of(shard));
  }
  loops_.front()->Call([&] {
    for (Descriptor& socket : sockets) {
      accepting_.emplace_back(*loops_.front(), std::move(socket),
                              [this](Descriptor accepted) { OnAccepted(std::move(accepted)); });
    }
  });
}

void Server::Stop() {
  loops_.front()->Call([this] { accepting_.clear(); });
  for (size_t i = 0; i < loops_.size(); ++i) loops_[i]->Call([&] { homes_[i]->Stop(); });
}

void Server::OnAccepted(Descriptor socket) {
  const Caller caller{.address = PeerAddressOf(socket)};
  SessionHome& here = *homes_.front();
  if (here.parts().counters->Get(Gauge::kKafkaConnections) >= kConnectionsMax) {
    return here.Report(caller, Cat("The broker has ", kConnectionsMax, " connections already."));
  }
  Serve(accepted_++ % homes_.size(), std::move(socket), {caller, std::make_shared<Conversation>()},
        std::nullopt);
}

void Server::Serve(size_t shard, Channel socket, Client client, std::optional<Buffer> request) {
  homes_[shard]->Post([home = homes_[shard], loop = loops_[shard], socket = std::move(socket),
                       client = std::move(client), request = std::move(request)]() mutable {
    if (!home->IsCurrent()) return;  // it has stopped meanwhile
    const auto session = std::make_shared<Session>(home, std::move(client));
    session->Attach(FrameStream::Start(*loop, std::move(socket), session));
    if (request.has_value()) session->OnFrame(*request);
  });
}

}  // namespace catamaran::broker::kafka
