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
#include "tests/sim/three_brokers.h"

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
class WorkersFixture : public ThreeBrokers {
 protected:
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
};

}  // namespace catamaran::sim
