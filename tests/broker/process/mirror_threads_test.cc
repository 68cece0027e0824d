// For the thread sanitizer: a mirror follows the source's producers, restarts and is promoted,
// while a group reads the copy. Each side has one broker, since others would be called by gRPC.
#include "tests/broker/process/threaded_cluster.h"

namespace catamaran::broker::kafka {
namespace {

class MirrorThreadsTest : public ::testing::Test {
 protected:
  // Calls the target until its answer `is_final`.
  template <class Request, class Response, class IsFinal>
  absl::Status CallUntil(void (MirrorApi::*method)(const CallContext&, Request, Reply<Response>),
                         Request request, IsFinal is_final) {
    request.set_source(ThreadedCluster::kSourceName);
    MirrorApi* api = target_.first_broker().handlers().mirrors;
    return target_.Repeat([&] {
      const auto answer = ThreadedCluster::AwaitAnswer<absl::StatusOr<Response>>(
          [&](auto done) { (api->*method)({}, request, done); });
      if (!answer.ok() || is_final(*answer)) return answer.status();
      return absl::UnavailableError(answer->ShortDebugString());
    });
  }
  absl::Status Follow() {
    v1::CreateMirrorRequest request;
    request.mutable_selection()->add_topics("t");
    request.mutable_selection()->add_groups("copied");
    return CallUntil(&MirrorApi::CreateMirror, request,
                     [](const auto& answer) { return answer.created(); });
  }
  absl::Status Promote() {
    return CallUntil(&MirrorApi::PromoteMirror, {}, [](const auto& answer) {
      return answer.finished() && answer.obstacles().empty();
    });
  }
  // Until the source has more records, and the target's group has read as many.
  bool AwaitCopies() {
    if (!source_.AwaitPhase()) return false;
    size_t written = 0;
    source_.board().Change([&](const Progress& now) { written = now.acknowledged.size(); });
    return target_.board().Await(
        [&](const Progress& now) { return now.consumed.size() >= written; });
  }

  ThreadedCluster source_{{.brokers = 1}};
  ThreadedCluster target_{{.brokers = 1, .source = &source_}};
};

TEST_F(MirrorThreadsTest, AGroupReadsTheRecordsOfBothSidesAcrossAPromotion) {
  source_.client().CreateTopic();
  source_.client().FindCoordinator();
  source_.client().SetOffset("copied", 0, 0);
  ASSERT_EQ(Follow(), absl::OkStatus());
  target_.StartConsumers();
  ASSERT_TRUE(target_.AwaitPhase());
  source_.StartProducers();
  ASSERT_TRUE(AwaitCopies());
  for (int32_t i = 0; i < kPartitionCount; ++i) source_.client().SetOffset("copied", i, i + 1);

  target_.Stop(0);
  target_.Start(0);
  ASSERT_TRUE(AwaitCopies());

  ASSERT_TRUE(source_.EndProducers());
  ASSERT_EQ(source_.ConfigureTopic({{"writes", "off"}}), absl::OkStatus());
  const Progress written = source_.progress();
  target_.board().Change([&](Progress& progress) { progress.acknowledged = written.acknowledged; });
  ASSERT_EQ(Promote(), absl::OkStatus());
  EXPECT_EQ(target_.client().CommittedOffsets("copied"), (Offsets{{0, 1}, {1, 2}, {2, 3}}));

  target_.StartProducers();
  ASSERT_TRUE(target_.AwaitPhase());
  target_.ExpectNothingLost();
}

}  // namespace
}  // namespace catamaran::broker::kafka
