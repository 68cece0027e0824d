// How a link cuts a message with a large batch, and puts it together again.
#include "broker/peer/pieces.h"

#include <gmock/gmock.h>

#include "base/random.h"

namespace catamaran::broker {
namespace {

TopicPartitionId PiecesPartition(int32_t index) { return {TopicId(), PartitionIndex(index)}; }

TEST(PiecesTest, MessagesArriveWholeAndInOrderAndFewPiecesAreOnTheirWay) {
  std::string bytes(kUsualBatchBytesMax + 1'000, ' ');
  Random random(1);
  for (char& each : bytes) each = static_cast<char>(random.Next());
  const Buffer batch = Buffer::FromString(std::move(bytes));
  PieceSender sender;
  sender.Add({PiecesPartition(0), CopiedBatches{.session = 1, .runs = {batch}}});
  sender.Add({PiecesPartition(0), SessionEnd{1}});
  sender.Add({PiecesPartition(1), BatchAnswer{.session = 2, .runs = {batch}}});
  EXPECT_FALSE(sender.Holds(PiecesPartition(2)));

  PieceReceiver receiver;
  std::vector<PeerMessage> arrived;
  while (sender.Holds(PiecesPartition(1))) {
    OutgoingFrame frame;
    while (const auto next = sender.Next()) AppendMessage(*next, &frame);
    ASSERT_LE(frame.size(), kPiecesInFlightMax * (kPieceBytes + 100));
    const std::vector<LinkMessage> messages = ParseFrame(JoinParts(frame.Take())).value();
    ASSERT_FALSE(messages.empty());
    for (const LinkMessage& message : messages) {
      if (const auto* small = std::get_if<PeerMessage>(&message)) {
        arrived.push_back(*small);
        continue;
      }
      if (const auto whole = receiver.Add(std::get<Piece>(message)).value())
        arrived.push_back(*whole);
      ASSERT_TRUE(sender.OnTaken().ok());
    }
  }
  ASSERT_EQ(arrived.size(), 3u);
  EXPECT_TRUE(std::get<CopiedBatches>(arrived[0].body).runs.at(0).view() == batch.view());
  EXPECT_EQ(std::get<SessionEnd>(arrived[1].body).session, 1u);
  EXPECT_TRUE(std::get<BatchAnswer>(arrived[2].body).runs.at(0).view() == batch.view());
  EXPECT_FALSE(sender.Holds(PiecesPartition(0)));
  EXPECT_FALSE(sender.OnTaken().ok());
}

TEST(PiecesTest, PiecesThatMakeNoMessageAreRefused) {
  const Buffer heartbeat = Buffer::Copy("\4");
  const std::vector<std::vector<Piece>> cases = {{{UINT32_MAX, heartbeat}},
                                                 {{0, Buffer()}},
                                                 {{1, heartbeat}},
                                                 {{1, Buffer::Copy("\4\4")}},
                                                 {{3, heartbeat}, {4, heartbeat}}};
  for (const std::vector<Piece>& pieces : cases) {
    PieceReceiver receiver;
    for (const Piece& each : pieces) EXPECT_EQ(receiver.Add(each).ok(), &each != &pieces.back());
  }
}

}  // namespace
}  // namespace catamaran::broker
