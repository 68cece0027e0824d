// Three real brokers in virtual time with a queue, and its workers.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "tests/broker/front/api/test_writer.h"
#include "tests/sim/sim_broker.h"
#include "tests/sim/sim_network.h"

namespace catamaran::sim {

using Deliveries = std::vector<v1::Delivery>;
using SettlementList = std::vector<v1::Settlement>;

inline SettlementList Each(const Deliveries& deliveries, v1::Settlement::Outcome outcome) {
  SettlementList settlements;
  for (const v1::Delivery& delivery : deliveries) {
    settlements.emplace_back().set_receipt(delivery.receipt());
    settlements.back().set_outcome(outcome);
  }
  return settlements;
}

// "INDEX:REASON ..."
inline std::string TextOf(const google::protobuf::RepeatedPtrField<v1::SettleFailure>& failures) {
  std::string text;
  for (const v1::SettleFailure& failure : failures) {
    text += Cat(text.empty() ? "" : " ", failure.index(), ":", failure.error().reason());
  }
  return text;
}

// The client's end of a Receive stream.
struct StreamWorker {
  void Settle(const SettlementList& settlements) {
    v1::ReceiveRequest request;
    request.mutable_settle()->mutable_settlements()->Add(settlements.begin(), settlements.end());
    session->OnMessage(request);
  }
  void SetCredit(int32_t records) {
    v1::ReceiveRequest request;
    request.mutable_credit()->set_records(records);
    session->OnMessage(request);
  }
  // The deliveries since the last call.
  Deliveries Read() {
    Deliveries all;
    while (!writer->queue.empty()) {
      const v1::ReceiveResponse response = writer->Take(*session);
      const auto& deliveries = response.deliveries().deliveries();
      all.insert(all.end(), deliveries.begin(), deliveries.end());
      if (response.has_settled()) settled.push_back(TextOf(response.settled().failures()));
      deleted += response.deleted().records();
      lost.insert(lost.end(), response.lost().receipts().begin(), response.lost().receipts().end());
    }
    return all;
  }
  std::string End() const {
    if (!writer->finished.has_value()) return "open";
    return writer->finished->ok() ? "OK" : std::string(ReasonName(ReasonOf(*writer->finished)));
  }
  std::string Delay() const { return writer->signs_of_life.back().alive().delay().reason(); }

  std::shared_ptr<broker::TestWriter<v1::ReceiveResponse>> writer =
      std::make_shared<broker::TestWriter<v1::ReceiveResponse>>();
  std::shared_ptr<broker::StreamSession<v1::ReceiveRequest>> session = {};
  std::vector<std::string> settled = {};  // the failures of each answer
  int64_t deleted = 0;
  std::vector<std::string> lost = {};
};

// The queue "q" has locks of 3 s and no backoff.
class WorkersFixture : public testing::Test {
 protected:
  using seconds = std::chrono::seconds;

  WorkersFixture() {
    for (int id = 1; id <= 3; ++id) {
      brokers_.push_back(std::make_unique<SimBroker>(&world_, &network_, plan_, id));
      At(id).Start([](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
    }
    const auto is_up = [this](int id) { return At(id).state() == SimBroker::State::kUp; };
    EXPECT_TRUE(world_.RunUntil([&] { return is_up(1) && is_up(2) && is_up(3); }, seconds(120)));
    Run(2);
  }

  SimBroker& At(int id) { return *brokers_[static_cast<size_t>(id - 1)]; }
  broker::ApiHandlers Api(int id) { return At(id).broker_node()->handlers(); }
  void Run(int time) { world_.RunFor(seconds(time)); }
  void CutOff(int id) {
    for (const int other : {id % 3 + 1, (id + 1) % 3 + 1}) {
      network_.Cut(BrokerHost(id), BrokerHost(other));
      network_.Cut(BrokerHost(other), BrokerHost(id));
    }
  }

  template <class Handlers, class Request, class Response>
  absl::StatusOr<Response> Call(Handlers* api,
                                void (Handlers::*method)(const broker::CallContext&, Request,
                                                         broker::Reply<Response>),
                                const Request& request, const broker::CallContext& call = {}) {
    const auto answer = std::make_shared<std::optional<absl::StatusOr<Response>>>();
    (api->*method)(call, request, [answer](auto response) { *answer = std::move(response); });
    world_.RunUntil([&] { return answer->has_value(); }, seconds(120));
    return answer->value_or(absl::DeadlineExceededError("no answer"));
  }
  void Change(metadata::Command command) {
    const auto done = std::make_shared<std::optional<absl::Status>>();
    At(1).metadata()->Submit(std::move(command), {},
                             [done](const auto& answer) { *done = answer.status(); });
    world_.RunUntil([&] { return done->has_value(); }, seconds(30));
    EXPECT_EQ(*done, absl::OkStatus());
    Run(1);
  }

  void CreateTopic(const std::string& name, const std::vector<int>& leaders) {
    metadata::CreateTopicCommand create = {.name = name};
    for (const int id : leaders) {
      create.assignments.push_back(
          {BrokerId(id), BrokerId(id % 3 + 1), BrokerId((id + 1) % 3 + 1)});
    }
    create.configs = {{"min.insync.replicas", "2"}};
    Change(create);
  }
  void CreateTopicOnlyAt(const std::string& name, int id) {
    metadata::CreateTopicCommand create = {.name = name};
    create.assignments.push_back({BrokerId(id)});
    create.configs = {{"min.insync.replicas", "1"}};
    Change(create);
  }
  // On the topic "t", whose partitions have these leaders.
  void CreateQueue(const std::vector<int>& leaders) {
    CreateTopic("t", leaders);
    v1::CreateQueueRequest request;
    request.set_queue("q");
    request.add_topics("t");
    (*request.mutable_configs())["share.record.lock.duration.ms"] = "3000";
    (*request.mutable_configs())["share.retry.backoff.ms"] = "";
    EXPECT_EQ(Call(Api(1).queues, &broker::QueueApi::CreateQueue, request).status(),
              absl::OkStatus());
  }
  void Produce(int32_t partition, int records, const std::string& topic = "t", size_t bytes = 1) {
    v1::ProduceRequest request;
    request.set_topic(topic);
    request.set_partition(partition);
    for (int i = 0; i < records; ++i) request.add_records()->set_value(std::string(bytes, 'v'));
    EXPECT_EQ(Call(Api(1).produce, &broker::ProduceApi::Produce, request).status(),
              absl::OkStatus());
  }

  StreamWorker Open(int broker, int32_t credit, v1::ReceiveRequest::Open open = {}) {
    StreamWorker worker;
    worker.session = Api(broker).queues->Receive({}, worker.writer);
    if (open.queue().empty()) open.set_queue("q");
    open.mutable_credit()->set_records(credit);
    v1::ReceiveRequest request;
    *request.mutable_open() = std::move(open);
    worker.session->OnMessage(request);
    Run(2);
    return worker;
  }
  // Of a worker that resumes, and has these deliveries.
  static v1::ReceiveRequest::Open Holding(const Deliveries& held = {}) {
    v1::ReceiveRequest::Open open;
    open.set_resumes(true);
    for (const v1::Delivery& delivery : held) open.add_held()->set_receipt(delivery.receipt());
    return open;
  }
  static v1::PullRequest PullOf(int32_t records, int32_t wait_ms = 0) {
    v1::PullRequest request;
    request.set_queue("q");
    request.set_max_records(records);
    request.set_max_wait_ms(wait_ms);
    return request;
  }
  Deliveries Pull(int broker, int32_t records, int32_t wait_ms = 0) {
    const auto answer = Call(Api(broker).queues, &broker::QueueApi::Pull, PullOf(records, wait_ms));
    EXPECT_EQ(answer.status(), absl::OkStatus());
    if (!answer.ok()) return {};
    return {answer->deliveries().begin(), answer->deliveries().end()};
  }
  // The failures.
  std::string Settle(int broker, const SettlementList& settlements,
                     const std::string& queue = "q") {
    v1::SettleRequest request;
    request.set_queue(queue);
    request.mutable_settlements()->Add(settlements.begin(), settlements.end());
    const auto answer = Call(Api(broker).queues, &broker::QueueApi::Settle, request);
    return answer.ok() ? TextOf(answer->failures())
                       : std::string(ReasonName(ReasonOf(answer.status())));
  }

  World world_{1};
  SimNetwork network_{world_};

 private:
  Plan plan_ = MakePlan(1, Sabotage::kNone, 3);
  std::vector<std::unique_ptr<SimBroker>> brokers_;
};

}  // namespace catamaran::sim
