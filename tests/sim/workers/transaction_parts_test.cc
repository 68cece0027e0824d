// The room that a broker takes before it sends the parts of a call of Transact.
#include <gtest/gtest.h>

#include <memory>
#include <utility>
#include <vector>

#include "broker/service/transactions/manager.h"
#include "tests/sim/workers/fixture.h"

namespace catamaran::sim {
namespace {

// The other brokers answer when the test says so.
struct CallsWithRoom final : broker::RemoteCalls {
  CancelCall Call(BrokerId, broker::Method, const broker::Caller&, std::string, MonotonicTime,
                  Done reply) override {
    sent.push_back(std::move(reply));
    return [] {};
  }
  absl::StatusOr<broker::StreamCredit> ReserveParts(int64_t bytes) override {
    if (bytes > room) return MakeError(Reason::kOverloaded, "No room.");
    room -= bytes;
    return broker::StreamCredit(nullptr, [this, bytes](const void*) { room += bytes; });
  }

  int64_t room = 0;
  std::vector<Done> sent;
};

using TransactionPartsTest = WorkersFixture;

TEST_F(TransactionPartsTest, NoPartLeavesOrIsAppendedUnlessAllHaveRoom) {
  CreateTopic("t", {1, 2, 3});
  CallsWithRoom calls;
  broker::ServiceContext context = At(1).broker_node()->context();
  context.router = broker::Router(
      broker::Router::Options{.self = context.self, .clock = context.clock, .calls = &calls});
  broker::TransactionManager manager(broker::TransactionManagerOptions{.context = &context});
  broker::TransactionPart whole;
  whole.ticket.number = TransactionNumber(1);
  for (const int32_t partition : {0, 1, 2}) {
    whole.batches.push_back(
        {{At(1).metadata()->image()->FindTopic("t")->id, PartitionIndex(partition)},
         std::string(100, 'x')});
  }
  // These bytes are no batch, so broker 1 counts an error when it gets its own part.
  const auto own_parts = [this] { return At(1).counters().Get(broker::Counter::kProduceErrors); };
  absl::Status status;
  const auto write = [&] {
    manager.WriteParts(whole, [&status](const auto& stored) { status = stored.status(); });
    Run(1);
  };

  calls.room = 199;
  write();
  EXPECT_EQ(ReasonOf(status), Reason::kOverloaded);
  EXPECT_TRUE(calls.sent.empty());
  EXPECT_EQ(own_parts(), 0);

  calls.room = 200;
  write();
  EXPECT_EQ(calls.sent.size(), 2u);
  EXPECT_EQ(own_parts(), 1);
  while (!calls.sent.empty()) {
    EXPECT_EQ(calls.room, 0);
    calls.sent.back()(MakeError(Reason::kLeaderUnknown, "It's away."));
    calls.sent.pop_back();
  }
  EXPECT_EQ(calls.room, 200);
}

}  // namespace
}  // namespace catamaran::sim
