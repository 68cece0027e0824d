// What Kafka's producer and consumer share: a machine, connections, and what they know of leaders.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "broker/kafka_wire/discovery.h"
#include "tests/broker/front/kafka/requests.h"
#include "tests/sim/sim_clients.h"

namespace catamaran::sim {

namespace kafka = broker::kafka;

// It sends requests in Tick(), every few milliseconds. So a failed request is followed by a pause.
class KafkaClient {
 public:
  // `topics`: null for Plan::topics, without those that are recreated.
  KafkaClient(const ClientWorld& world, std::string name, Duration tick_max,
              const std::vector<TopicPlan>* topics = nullptr);
  virtual ~KafkaClient() = default;

  const std::string& name() const { return name_; }
  bool Uses(const std::string& topic) const { return absl::c_linear_search(topics_, topic); }
  // The faults have ended: it causes no more work, and finishes as fast as it can.
  void Settle() { settling_ = true; }
  // For ever. Call it before the destructor.
  void Stop() { node_.Kill(); }

 protected:
  using Partition = client::TopicPartition;
  struct Leader {
    TopicPartitionId id;
    const TopicPlan* topic = nullptr;
    int32_t broker = -1;  // -1: none
    int32_t epoch = -1;
  };
  // As in Java's client, requests about a group have a connection of their own.
  struct Route {
    int32_t broker = -1;
    bool for_group = false;
    auto operator<=>(const Route&) const = default;
  };

  virtual void Tick() = 0;

  // `done` gets a pointer to the response, or null if the connection has ended. The connection is
  // closed when a request takes `wait` longer than the client's timeout.
  template <class Request, class Done>
  void Call(Route route, Request request, Done done, Duration wait = Duration(0),
            int16_t version = kafka::UsualVersionOf(Request::kApi)) {
    const int32_t id = ++last_request_;
    Send(route, kafka::EncodeRequest(std::move(request), id, version), wait,
         [this, id, version, done = std::move(done)](const Buffer* frame) {
           if (frame == nullptr) return done(nullptr);
           const auto response = kafka::DecodeResponse<Request>(*frame, id, version);
           if (response.has_value()) return done(&*response);
           Violate("got something other than the answer to its " + std::string(Request::kApi.name));
         });
  }
  size_t InFlight(Route route) const;
  // Whether the route has a connection on which an answer has arrived.
  bool HasAnswered(Route route) const;
  void Disconnect();
  int32_t AnyBroker();
  // For an error that the caller doesn't handle. One that Java's client retries makes this one ask
  // for metadata. Any other is a violation.
  void Retry(kafka::ErrorCode error, std::string_view api);

  void Count(const std::string& what) { ++(*world_.coverage)["kafka " + what]; }
  void Say(const std::string& text) { world_.world->Trace("! " + name_ + " " + text); }
  void Violate(const std::string& what) { world_.history->Violate(name_ + " " + what); }
  MonotonicTime Now() { return node_.clock().Now(); }
  Duration Between(Duration low, Duration high);

  const ClientWorld world_;
  const std::string name_;
  SimNode node_;
  Random random_;
  std::vector<std::string> topics_;
  std::map<Partition, Leader> leaders_;  // no entry is removed, and no epoch falls
  bool settling_ = false;

 private:
  using OnFrame = std::function<void(const Buffer*)>;
  struct Pending {
    MonotonicTime deadline;
    OnFrame done;
  };
  struct Link {
    std::unique_ptr<Connection> connection;
    std::deque<Pending> pending;
    bool has_answered = false;
  };

  void Run();
  void Send(Route route, Buffer frame, Duration wait, OnFrame done);
  void Receive(Route route, const Buffer& frame);
  void Drop(Route route);
  void AskMetadata();
  void OnMetadata(const kafka::MetadataResponse& response);

  const std::vector<TopicPlan>& plans_;
  const std::unique_ptr<Executor> executor_;
  const std::unique_ptr<Transport> transport_;
  const Duration tick_;
  const Duration request_timeout_;
  std::map<Route, Link> links_;
  int32_t last_request_ = 0;
  bool asks_metadata_ = false;
  bool metadata_stale_ = true;
  MonotonicTime metadata_at_;  // of the last answer
};

std::string ToString(const client::TopicPartition& partition);

// The entry of `topic` at the end of a request's list, which is added if it's missing.
template <class Topic>
Topic& EntryOf(const std::string& topic, std::vector<Topic>* topics) {
  if (topics->empty() || topics->back().name != topic) topics->push_back({.name = topic});
  return topics->back();
}

}  // namespace catamaran::sim
