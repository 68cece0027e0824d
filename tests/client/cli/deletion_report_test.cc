#include "client/cli/report/deletion_report.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "catamaran/v1/topic_service.pb.h"
#include "client/cli/report/trash_report.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using ::testing::ContainsRegex;
using ::testing::ElementsAre;
using ::testing::EndsWith;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

v1::TopicDeletionPreview LossOf(int64_t records, const std::string& topic = "ledger") {
  v1::TopicDeletionPreview preview;
  preview.set_topic(topic);
  preview.add_reasons("retention.ms falls from 7d to 1h");
  preview.set_records(records);
  preview.set_bytes(records * 1024);
  preview.set_total_records(2000);
  return preview;
}

void AddPreviewedReader(v1::TopicDeletionPreview* preview, const std::string& name,
                        std::optional<int64_t> unread, bool is_queue = false) {
  v1::TopicDeletionPreview::Reader* const reader = preview->add_readers();
  reader->set_name(name);
  reader->set_is_queue(is_queue);
  if (unread.has_value()) reader->set_unread_records(*unread);
}

TEST(DeletionReport, SaysHowMuchGoesAndWhoLosesIt) {
  v1::TopicDeletionPreview preview = LossOf(1024);
  preview.set_bucket_records(2);
  preview.set_bucket_bytes(2048);
  AddPreviewedReader(&preview, "done", 0);
  AddPreviewedReader(&preview, "un\x1bknown", std::nullopt);
  AddPreviewedReader(&preview, "mails", 1000, /*is_queue=*/true);
  EXPECT_THAT(
      DescribeDeletion(preview),
      ElementsAre(
          "This deletes 1,024 of the 2,000 records of ledger (1.00 MiB): retention.ms falls "
          "from 7d to 1h.",
          "The bucket has 2 of these records of ledger (2.00 KiB).",
          "Queue mails reads ledger, and hasn't finished 1,000 of these records.",
          "Group un\\x1bknown reads ledger, and might not have read these records.",
          "Group done reads ledger, and has read these records."));
}

TEST(DeletionReport, AnUncertainNumberIsNotStatedAsExact) {
  EXPECT_THAT(DescribeDeletion(LossOf(2000))[0], HasSubstr("deletes all 2,000 records"));
  EXPECT_THAT(DescribeDeletion(LossOf(0))[0], HasSubstr("no records of ledger now, but"));
  v1::TopicDeletionPreview compacted = LossOf(2000);
  compacted.set_is_upper_limit(true);
  EXPECT_THAT(DescribeDeletion(compacted)[0], HasSubstr("up to 2,000 records"));
  v1::TopicDeletionPreview leaderless = LossOf(0);
  leaderless.set_incomplete("1 partition has no leader");
  EXPECT_THAT(DescribeDeletion(leaderless, Deleted::kWholeTopic),
              ElementsAre("This deletes an unknown number of records of ledger.",
                          EndsWith(": 1 partition has no leader.")));
}

TEST(DeletionReport, NamesOnlyTheLargestOfMany) {
  v1::TopicDeletionPreview preview = LossOf(100);
  for (int i = 1; i <= 12; ++i) AddPreviewedReader(&preview, Cat("g", i), i);
  std::vector<std::string> sentences = DescribeDeletion(preview);
  ASSERT_EQ(sentences.size(), 12u);
  EXPECT_THAT(sentences[1], HasSubstr("Group g12 "));
  EXPECT_THAT(sentences.back(), HasSubstr("2 more readers"));

  v1::PreviewDeletionResponse previews;
  EXPECT_THAT(DescribeDeletions(previews), IsEmpty());
  for (int i = 1; i <= 12; ++i) *previews.add_topics() = LossOf(i, Cat("t", i));
  previews.set_unlisted_topic_count(4);
  sentences = DescribeDeletions(previews);
  ASSERT_EQ(sentences.size(), 12u);
  EXPECT_THAT(sentences[0], HasSubstr(" of t12 "));
  EXPECT_THAT(sentences[10], HasSubstr("2 more topics, and can delete 3 records (3.00 KiB)"));
  EXPECT_THAT(sentences[11], HasSubstr("4 topics"));
}

TEST(DeletionReport, JobsAtRiskAreNamedAmongManyTopics) {
  v1::PreviewDeletionResponse previews;
  for (int i = 12; i >= 0; --i) *previews.add_topics() = LossOf(i, Cat("t", i));
  previews.mutable_topics(12)->add_jobs_at_risk("Queue mails has 1 scheduled job in t0.");
  const std::vector<std::string> sentences = DescribeDeletions(previews);
  EXPECT_THAT(sentences[0], EndsWith("later: retention.ms falls from 7d to 1h."));
  EXPECT_EQ(sentences[1], "Queue mails has 1 scheduled job in t0.");
}

TEST(TrashReport, ShowsADeletionThatIsNotDatedYet) {
  const TimestampMs now(1'700'000'000'000);
  const Trash trash = {
      {"orders", TopicId{*Uuid::FromString("baaa0700-8a56-4c5e-9c0d-0f6f5c8a2b11")}, 3, "User:ada",
       7, now - 300'000, now + 7'200'000, 512},
      {"orders", TopicId{*Uuid::FromString("c0ffee00-8a56-4c5e-9c0d-0f6f5c8a2b11")}, 1, "User:bob",
       9}};
  EXPECT_THAT(TrashReport(trash, now).table,
              ContainsRegex("orders +baaa0700 +3 +512 B +5m ago +User:ada +in 2h\n"
                            "orders +c0ffee00 +1 +- +not dated yet +User:bob +not dated yet\n"));
  EXPECT_EQ(NameDeletedTopics(trash, now),
            "orders (id baaa0700, 512 B, deleted 5m ago), orders (id c0ffee00)");
}

}  // namespace
}  // namespace catamaran::cli
