// What the mirrors' service does across the brokers of the target.
#include "broker/mirror/service/local_groups.h"
#include "tests/sim/mirror/fixture.h"

namespace catamaran::sim {
namespace {

class MirrorServiceTest : public MirroringFixture {
 protected:
  MirrorServiceTest() : MirroringFixture(1, 3) {}

  // The groups of topic "t" as the next broker reads them: "g=1 q:queue=0".
  std::string LocalGroups(const std::vector<std::string>& names) {
    using namespace broker::mirror;
    std::optional<Lifeline> life;
    const auto groups = target.Await<broker::mirror::LocalGroups>([&](broker::BrokerNode& node,
                                                                      auto done) {
      life.emplace(node.context().executor, node.context().clock);
      ReadLocalGroups(&node.context(),
                      {{"t"}, NameChoice::Of(SourceResource::kGroup, names).value(), &*life, done});
    });
    if (!groups.ok()) return groups.status().ToString();
    return absl::StrJoin(*groups, " ", [](std::string* out, const auto& group) {
      *out += Cat(group.first, group.second.is_queue ? ":queue=" : "=",
                  group.second.offsets.at("t").at(0).first.value());
    });
  }
};

TEST_F(MirrorServiceTest, EachBrokerReadsTheGroupsAndQueuesOfAllCoordinators) {
  Change(target, metadata::CreateTopicCommand{.name = "t"});
  Change(target, metadata::CreateTopicCommand{.name = "other"});
  EXPECT_EQ(LocalGroups({"*"}), "");
  for (const int offset : {0, 1, 2, 3}) {
    ASSERT_TRUE(Append(target, Batch("a")).ok());
    Commit(target, Cat("g", offset), offset);
  }
  for (const std::string topic : {"t", "other"}) {
    v1::CreateQueueRequest request;
    request.set_queue(Cat("of-", topic));
    request.add_topics(topic);
    ASSERT_EQ(target.Call(&broker::QueueApi::CreateQueue, request).status(), absl::OkStatus());
  }
  Run(2s);
  for (int each = 0; each < 3; ++each)
    EXPECT_EQ(LocalGroups({"*", "!g2"}), "g0=0 g1=1 g3=3 of-t:queue=0");
}

// The parameter is a broker that gets the metadata late, unless it's the controller.
class LateCoordinatorTest : public MirrorServiceTest, public testing::WithParamInterface<int> {};
INSTANTIATE_TEST_SUITE_P(EachBroker, LateCoordinatorTest, testing::Values(1, 2, 3));

// The first offsets create the internal topic, whose leaders aren't coordinators at once. Rounds
// and promotions send offsets in the same way. A round shows the rejection, since it always comes
// first.
TEST_P(LateCoordinatorTest, TheFirstOffsetsOfAClusterWaitForTheirCoordinators) {
  constexpr int kGroups = 8;  // so that other brokers than the controller get some
  Write("ab");
  for (int each = 0; each < kGroups; ++each) Commit(source, Cat("g", each), 1);
  target.At(GetParam()).node().SlowSyncs(50ms);
  ASSERT_EQ(Create({}), absl::OkStatus());
  ASSERT_TRUE(world.RunUntil(
      [this] { return target.image()->FindTopic(broker::kOffsetsTopic) != nullptr; }, 20s));
  Run(2s);  // less than the time to the next round
  EXPECT_EQ(Problems(), "");
  for (int each = 0; each < kGroups; ++each) EXPECT_EQ(Offsets(Cat("g", each)), "t-0:1");
}

}  // namespace
}  // namespace catamaran::sim
