// What a follower tells a caller about its own log.
#include "tests/broker/replica/core/pair.h"

namespace catamaran::broker {
namespace {

TEST(FollowerAnswersTest, OneInSyncDescribesItsProducersButNotTheEnd) {
  Pair pair;
  const auto ask = [&](OffsetCommand command) {
    absl::Status status = absl::UnknownError("not answered");
    command.reply = [&status](absl::StatusOr<OffsetAnswer> answer) { status = answer.status(); };
    pair.core(kSecond).ListOffset(std::move(command));
    pair.Settle();
    return status;
  };
  pair.Write("k", "v");
  pair.Run(20);
  pair.Admit();
  EXPECT_TRUE(ask({.wants_producers = true}).ok());
  EXPECT_EQ(ReasonOf(ask({.wants_end = true, .wants_producers = true})), Reason::kNotLeader);
  EXPECT_EQ(ReasonOf(ask({})), Reason::kNotLeader);
  pair.Tell(kFirst, /*both=*/false);
  EXPECT_EQ(ReasonOf(ask({.wants_producers = true})), Reason::kNotLeader);
}

}  // namespace
}  // namespace catamaran::broker
