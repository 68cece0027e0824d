#include "client/cli/record/deliveries.h"

#include <gmock/gmock.h>

#include "base/error.h"

namespace catamaran::cli {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

std::string MessageOfFirst(const Deliveries& deliveries) {
  const absl::Status status = deliveries.first_failure();
  return std::string(status.message().data(), status.message().size());
}

TEST(Deliveries, ATooLargeRecordIsNamed) {
  Deliveries deliveries(false);
  deliveries.Add(10, 10, client::Delivery{PartitionIndex(0), Offset(9), TimestampMs(1)});
  deliveries.Add(11, 12, MakeError(Reason::kRecordTooLarge, "The record has 9 bytes."));
  deliveries.Add(12, 13, MakeError(Reason::kRecordTooLarge, "Another one."));
  EXPECT_EQ(MessageOfFirst(deliveries),
            "Record 11 of the input (line 12) was rejected. The record has 9 bytes.");
  EXPECT_EQ(NumberIn(deliveries.first_failure(), "line_number"), 12);
  EXPECT_EQ(deliveries.counts().rejected, 2);
}

// All records of a batch fail with the error of one of them.
TEST(Deliveries, ARecordInsideABatchIsNamed) {
  Deliveries deliveries(false);
  const absl::Status refused = MakeError(
      Reason::kInvalidRecord, "Record 2 of the batch has no key.", {{"record_index", "2"}});
  for (int64_t record = 4; record <= 8; ++record) deliveries.Add(record, record * 10, refused);
  EXPECT_THAT(MessageOfFirst(deliveries), StartsWith("Record 6 of the input (line 60)"));
}

TEST(Deliveries, NoRecordIsBlamedForABroker) {
  Deliveries deliveries(false);
  deliveries.Add(1, 1, MakeError(Reason::kStorageFull, "The disk is full."));
  EXPECT_EQ(MessageOfFirst(deliveries), "The disk is full.");
}

TEST(Deliveries, RecordsThatWereNotStoredAreLocated) {
  const absl::Status refused =
      MakeError(Reason::kInvalidTimestamp, "Bad.", {{"record_index", "1"}});
  Deliveries deliveries(false);
  EXPECT_EQ(DescribeFailed(deliveries.counts()), "");
  deliveries.Add(4, 5, refused);
  EXPECT_EQ(DescribeFailed(deliveries.counts()), "1 record wasn't stored: line 5 of the input.");
  deliveries.Add(5, 6, refused);
  EXPECT_EQ(DescribeFailed(deliveries.counts()),
            "2 records weren't stored: lines 5 to 6 of the input.");
  deliveries.Add(2, 3, MakeError(Reason::kOutcomeUnknown, "No answer."));
  EXPECT_EQ(DescribeFailed(deliveries.counts()),
            "2 records weren't stored, 1 record might have been stored: some of lines 3 to 6 of "
            "the input.");
}

TEST(Deliveries, TheEndOfReadingIsLocated) {
  EXPECT_EQ(DescribeStop({7, 9}),
            "Stopped reading the input after line 9: nothing after it was stored.");
  EXPECT_EQ(DescribeStop({7, 0}),
            "Stopped reading the input after record 7: nothing after it was stored.");
}

}  // namespace
}  // namespace catamaran::cli
