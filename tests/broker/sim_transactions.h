// Writes transactions into a simulated broker, for the tests of its readers.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "broker/service/transactions/transactions.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {

// Any number of producers, each known by its transactional id. They write to the topic "t".
class SimTransactions {
 public:
  explicit SimTransactions(SimBroker* broker) : broker_(broker) {}

  // A batch of one record, in the open transaction of `id` or in a new one.
  void Write(const std::string& id, const std::string& value, int32_t partition = 0) {
    Producer& producer = ProducerOf(id);
    BatchBuilder builder({.producer_id = producer.pair.id,
                          .producer_epoch = producer.pair.epoch,
                          .base_sequence = Sequence(producer.sequences[partition]++),
                          .transactional = true});
    builder.Add(broker_->node_host.clock().WallNow(), "k", value);
    AppendRequest request;
    const TopicId topic = broker_->metadata().image()->FindTopic("t")->id;
    request.batches.push_back({{topic, PartitionIndex(partition)}, *builder.Build()});
    const auto answer = broker_->Await<AppendAnswer>([&](auto reply) {
      service().Append(
          {}, {id, /*adds=*/true}, request, [] {}, std::move(reply));
    });
    ASSERT_TRUE(answer.ok()) << answer.status();
    ASSERT_TRUE(answer->at(0).ok()) << answer->at(0).status();
  }
  // These return when the markers are stored.
  void Commit(const std::string& id) { End(id, true); }
  void Abort(const std::string& id) { End(id, false); }

  int64_t producer_id(const std::string& id) const { return producers_.at(id).pair.id.value(); }

 private:
  struct Producer {
    ProducerPair pair;
    std::map<int32_t, int32_t> sequences = {};  // the next one, by partition
  };

  Transactions& service() { return *broker_->node().context().transactions; }

  Producer& ProducerOf(const std::string& id) {
    if (producers_.contains(id)) return producers_.at(id);
    const auto located = broker_->Await<BrokerId>([&](auto reply) {
      service().Locate({}, Operation::kWrite, id, /*create=*/true, std::move(reply));
    });
    EXPECT_TRUE(located.ok()) << located.status();
    const auto pair = broker_->Await<ProducerPair>([&](auto reply) {
      service().Init({}, {id, kTransactionTimeoutMax, std::nullopt, std::move(reply)});
    });
    EXPECT_TRUE(pair.ok()) << pair.status();
    return producers_[id] = {pair.value_or(ProducerPair())};
  }

  void End(const std::string& id, bool commits) {
    const auto next = broker_->Await<ProducerPair>([&](auto reply) {
      service().End({}, {id, producers_.at(id).pair, commits, /*raises_epoch=*/true,
                         broker_->node_host.clock().Now(), std::move(reply)});
    });
    ASSERT_TRUE(next.ok()) << next.status();
    producers_[id] = {*next};
    broker_->world.RunFor(std::chrono::milliseconds(200));
  }

  SimBroker* const broker_;
  std::map<std::string, Producer> producers_;
};

}  // namespace catamaran::broker
