// Jobs with times: Q8 to Q13 of docs/invariants.md. The names in comments are bugs that Pulsar and
// RabbitMQ's plugin for delayed messages have had.
#include "tests/broker/queue/jobs_fixture.h"

namespace catamaran::broker {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// ---- never early ----

// Pulsar 10169: milliseconds early. 25996: a lost timer stalls a quiet topic.
TEST_F(JobsTest, AWaitingWorkerGetsEachJobInItsMillisecond) {
  const TimestampMs times[] = {WallIn(95'001ms), WallIn(7'003ms), WallIn(7'054ms), WallIn(10min)};
  WriteJobs({DueAt(times[0]), DueAt(times[1]), DueAt(times[2]), DueAt(times[3])});
  for (const int64_t offset : {1, 2, 0, 3}) {
    ASSERT_EQ(Arrival(StartWaiting(), 1h), offset);
    EXPECT_GE(Now().wall, times[offset]);
    EXPECT_LE(Now().wall, times[offset] + 10);
    ASSERT_EQ(Settle(9, offset, offset, Verdict::kAccept), "OK");
  }
}

TEST_F(JobsTest, JobsThatFallDueInQuickSuccessionComeTogether) {
  const TimestampMs first = WallIn(10s);
  std::vector<Job> jobs;
  for (int i = 0; i < 100; ++i) jobs.push_back(DueAt(first + i));
  WriteJobs(jobs);
  int deliveries = 0;
  for (int64_t got = 0; got < 100; ++deliveries) {
    const auto worker = StartWaiting();
    ASSERT_EQ(Arrival(worker, 11s), got);
    EXPECT_LE(Now().wall, first + got + 30);
    got += std::ssize((**worker)->partitions[0].records);
  }
  EXPECT_LE(deliveries, 6);
}

TEST_F(JobsTest, AScheduledJobUsesNoAttemptOrLockAndDelaysNoOther) {
  Configure({{"share.partition.max.record.locks", "2"}, {"share.delivery.count.limit", "1"}});
  const TimestampMs due = WallIn(90s);
  WriteJobs({DueAt(due), {}, DueAt(due + 1), DueIn(-1h), DueAt(due + 2)});
  EXPECT_EQ(Get(1, 9, Form::kWholeBatches), "1 3");
  EXPECT_EQ(Settle(1, 0, 1, Verdict::kAccept, std::nullopt, true), "LOCK_LOST");
  EXPECT_EQ(Settle(1, 3, 3, Verdict::kAccept), "OK");
  const QueueReport report = Inspect();
  EXPECT_EQ(report.start, Offset(0));
  EXPECT_EQ(report.counts.scheduled, 3);
  EXPECT_EQ(report.counts.next_due_ms, due.value());
  EXPECT_EQ(report.counts.waiting + report.counts.delayed + report.counts.oldest_age_ms, 0);
  world_.RunFor(91s);
  EXPECT_EQ(Get(2, 9), "0 2");
}

// Pulsar 22716: all is delivered at once after a restart. RabbitMQ 23, 225: 2^32 ms are the limit.
TEST_F(JobsTest, ANewLeaderKnowsAllTimesWithoutReadingThem) {
  WriteJobs({DueIn(24h * 365), DueIn(24h * 50), DueIn(30s)});
  ASSERT_EQ(Settled().counts.scheduled, 3);
  FailOver();
  read_errors_[Offset(0)] = read_errors_[Offset(1)] = MakeError(Reason::kCorruptLog, "Not read.");
  EXPECT_EQ(Get(1, 9), "");
  EXPECT_EQ(Inspect().counts.scheduled, 3);
  read_errors_.clear();
  world_.RunFor(30s);
  EXPECT_THAT(WorkOff(), ElementsAre(2));
  node_.clock().JumpWall(24h * 50 - 1min);
  EXPECT_THAT(WorkOff(), IsEmpty());
  node_.clock().JumpWall(1min);
  EXPECT_THAT(WorkOff(), ElementsAre(1));
}

// Pulsar 14740, 20099: duplicates after all workers have left, or after an unload.
TEST_F(JobsTest, AnUnloadRepeatsAndLosesNothing) {
  WriteJobs({DueIn(10min), DueIn(1s), {}, DueIn(2s)});
  EXPECT_THAT(WorkOff(), ElementsAre(2));
  world_.RunFor(5min);
  EXPECT_EQ(queue_->partition_count(), 0);
  EXPECT_EQ(schedule_room_->used(), 0);
  EXPECT_THAT(WorkOff(), ElementsAre(1, 3));
  world_.RunFor(6min);
  EXPECT_THAT(WorkOff(), ElementsAre(0));
  EXPECT_EQ(Inspect().start, Offset(4));
}

// Pulsar 5489: a record that falls due during a read is forgotten.
TEST_F(JobsTest, AJobThatFallsDueWhileAnotherIsReadComesToo) {
  Inspect();
  WriteJobs({DueIn(1s)});
  WriteJobs({DueIn(2s)});
  world_.RunFor(1s);
  read_errors_[Offset(0)] = MakeError(Reason::kOverloaded, "The disk is slow.");
  EXPECT_EQ(Get(1, 9), "");
  world_.RunFor(2s);  // it waits for the read, beyond the second job's time
  ASSERT_EQ(Inspect().counts.waiting, 2);
  read_errors_.clear();
  EXPECT_EQ(Arrival(StartWaiting(), 2s), 0);
  EXPECT_EQ(Arrival(StartWaiting(), 1s), 1);
}

TEST_F(JobsTest, AResetOrRedriveBringsNoJobBeforeItsTime) {
  KeepDeadLetters();
  retention_ms_ = 1'000;
  WriteJobs({DueIn(1min), {}});
  EXPECT_THAT(WorkOff(), ElementsAre(1));
  ASSERT_EQ(Settled().counts.dead, 1);
  retention_ms_ = -1;
  Reconfigure({{"share.delivery.count.limit", "9"}});  // any new metadata
  EXPECT_EQ(Inspect(kEndOfOffsets).redriven, 1);
  EXPECT_THAT(WorkOff(), IsEmpty());
  EXPECT_EQ(Inspect().counts.scheduled, 1);
  ResetTo(Offset(0));
  EXPECT_THAT(WorkOff(), ElementsAre(1));
  world_.RunFor(1min);
  EXPECT_THAT(WorkOff(), ElementsAre(0));
}

// ---- clocks ----

TEST_F(JobsTest, AStepOfTheClockMovesTheTimer) {
  WriteJobs({DueIn(3min), DueIn(4min)});
  auto worker = StartWaiting();
  EXPECT_EQ(Arrival(worker, 10s), -1);
  node_.clock().JumpWall(170s);
  EXPECT_EQ(Arrival(worker, 1'100ms), 0);
  EXPECT_EQ(Settle(9, 0, 0, Verdict::kAccept), "OK");
  worker = StartWaiting();
  node_.clock().JumpWall(-2min);
  EXPECT_EQ(Arrival(worker, 175s), -1);
  EXPECT_EQ(Arrival(worker, 10s), 1);
}

TEST_F(JobsTest, AJobThatWasDueWaitsAgainIfTheClockIsSetBack) {
  WriteJobs({{}, DueIn(10s), {}});
  Settled();
  world_.RunFor(10s);
  ASSERT_EQ(Inspect().counts.waiting, 3);
  node_.clock().JumpWall(-1min);
  EXPECT_EQ(Get(1, 9), "0 2");
}

TEST_F(JobsTest, WhileTheClockIsInDoubtJobsWithTimesWaitAndNoneDies) {
  WriteJobs({DueIn(1h)});
  Settled();
  trusts_clock_ = false;
  const std::vector<Job> jobs = {ExpiringIn(2h, {}), {}, DueIn(24h * 400), DueIn(1min)};
  const TimestampMs timestamp = Now().wall;
  node_.clock().JumpWall(3h);
  WriteJobs(jobs, timestamp);
  EXPECT_THAT(WorkOff(), ElementsAre(2));
  const QueueReport report = Inspect();
  EXPECT_EQ(report.counts.scheduled, 4);
  EXPECT_THAT(report.jobs_at_risk, HasSubstr("the clock of broker 1 differs"));
  EXPECT_THAT(Acquire(1, 1).delay.message(), HasSubstr("the clock of broker 1 differs"));

  const auto worker = StartWaiting();
  node_.clock().JumpWall(-3h);
  trusts_clock_ = true;
  EXPECT_EQ(Arrival(worker, 1'100ms), 1);
  EXPECT_THAT(WorkOff(), IsEmpty());
  EXPECT_EQ(Inspect().counts.scheduled, 2);
  EXPECT_EQ(Inspect().counts.dropped_invalid, 1);
  EXPECT_EQ(Inspect().counts.dropped_expired, 0);
}

TEST_F(JobsTest, AJobThatIsLearnedWhileTheClockIsInDoubtKeepsItsTime) {
  trusts_clock_ = false;
  const TimestampMs due = WallIn(1h);
  WriteJobs({DueAt(due)});
  Settled();
  trusts_clock_ = true;
  FailOver();
  EXPECT_EQ(Settled().counts.next_due_ms, due.value());
}

// ---- expiry and invalid times ----

// Pulsar 23739: a delayed record escapes its expiry.
TEST_F(JobsTest, AJobExpiresInAnyStateButLocked) {
  KeepDeadLetters();
  WriteJobs({ExpiringIn(10s, {}),
             ExpiringIn(10s, {}),
             ExpiringIn(10s, DueIn(5s)),
             ExpiringIn(10s, {}),
             {}});
  EXPECT_EQ(Get(1, 2), "0-1");
  EXPECT_EQ(Settle(1, 1, 1, Verdict::kRelease, 15s), "OK");
  world_.RunFor(20s);
  EXPECT_EQ(Get(2, 9), "4");
  EXPECT_EQ(Settle(1, 0, 0, Verdict::kAccept), "OK");
  ASSERT_EQ(Settled().counts.dead, 3);
  for (const DeadLetter& letter : letters_) {
    EXPECT_EQ(letter.reason, "It expired before a worker finished it.");
    EXPECT_EQ(letter.record.delivery_count, letter.record.offset == Offset(1) ? 1 : 0);
  }
  EXPECT_EQ(Inspect(kEndOfOffsets).redriven, 3);
  EXPECT_EQ(Get(3, 9), "");
}

TEST_F(JobsTest, TheQueuesExpiryCountsFromWhenAJobIsDue) {
  Configure({{"share.expiry.ms", "10000"}});
  WriteJobs({{}, DueIn(15s), DueIn(-1h), ExpiringIn(1h, {}), ExpiringIn(18s, DueIn(15s))});
  world_.RunFor(20s);
  EXPECT_THAT(WorkOff(), ElementsAre(1));
  Settled();
  FailOver();
  EXPECT_EQ(Inspect().counts.dropped_expired, 4);
  EXPECT_EQ(Inspect().jobs_at_risk, "");
}

TEST_F(JobsTest, EachInvalidTimeGetsALetterWithItsCause) {
  KeepDeadLetters();
  retention_ms_ = 3'600'000;
  const auto at = [](std::string text) { return Job{{{"catamaran.deliver-at", std::move(text)}}}; };
  WriteJobs({at(Cat(WallIn(1min).value() / 1'000)), at("2040-01-01T09:00:00"), at("soon"),
             DueIn(24h * 367), DueIn(61min), ExpiringIn(1s, DueIn(2s)),
             Job{{{"catamaran.expire-at", "5"}}}});
  EXPECT_EQ(Settled().counts.waiting, 7) << "only a worker lets records die";
  EXPECT_THAT(WorkOff(), IsEmpty());
  Settled();
  std::vector<std::string> reasons;
  for (const DeadLetter& letter : letters_) reasons.push_back(letter.reason);
  EXPECT_THAT(
      reasons,
      ElementsAre(HasSubstr("deliver-at is before the year 2000"), HasSubstr("no time zone"),
                  HasSubstr("isn't a valid time"), HasSubstr("366 days"), HasSubstr("retention.ms"),
                  HasSubstr("expiry"), HasSubstr("expire-at is before the year 2000")));
  for (const std::string& reason : reasons) EXPECT_LE(reason.size(), kDeathReasonBytesMax);
}

TEST_F(JobsTest, WithoutDeadLettersAnInvalidTimeIsCountedAndNamedForADay) {
  WriteJobs({Job{{{"catamaran.deliver-at", "1900000000"}}}});
  EXPECT_THAT(WorkOff(), IsEmpty());
  Settled();
  FailOver();
  EXPECT_THAT(Inspect().jobs_at_risk, HasSubstr("dropped 1 record of jobs-0 with an invalid time"));
  EXPECT_THAT(Inspect().jobs_at_risk, HasSubstr("not seconds"));
  node_.clock().JumpWall(24h);
  EXPECT_EQ(Inspect().jobs_at_risk, "");
  EXPECT_EQ(Inspect().counts.dropped_invalid, 1);
}

TEST_F(JobsTest, ALetterHasItsRecordsTimesUnderOtherNames) {
  const QueueRecord record = {
      .headers = {{"catamaran.deliver-at", "1"}, {"catamaran.expire-at", "2"}}};
  for (const bool renames : {false, true}) {
    const std::string batch =
        EncodeDeadLetters({.letters = {{record}}, .renames_times = renames}, 1'000, Now().wall)
            ->at(0);
    EXPECT_EQ(batch.find("catamaran.") == std::string::npos, renames);
    EXPECT_EQ(batch.find("__dlq.errors.expire-at") != std::string::npos, renames);
  }
}

TEST_F(JobsTest, ALoweredRetentionIsNamedAndItsDeletionsAreCounted) {
  WriteJobs({DueIn(72h), DueIn(1min)});
  EXPECT_EQ(Settled().jobs_at_risk, "");
  retention_ms_ = 24 * 3'600'000;
  FailOver();
  EXPECT_THAT(Inspect().jobs_at_risk,
              HasSubstr("for up to 3 days, but the topic can delete them after 24 hours"));
  start_ = Offset(2);
  FireWatch();
  const QueueReport report = Settled();
  EXPECT_EQ(report.counts.deleted, 2);
  EXPECT_EQ(report.counts.scheduled + report.counts.longest_wait_ms, 0);
}

// ---- the queue's own settings ----

TEST_F(JobsTest, AQueueWithoutRulesIgnoresTheHeaders) {
  WriteJobs({DueIn(1h)});
  const auto worker = StartWaiting();
  EXPECT_EQ(Arrival(worker, 5s), -1);
  Reconfigure({{"share.times", "off"}});
  EXPECT_EQ(Arrival(worker, 100ms), 0);
  WriteJobs({DueIn(1h), ExpiringIn(-1h, {}), Job{{{"catamaran.deliver-at", "soon"}}}});
  EXPECT_THAT(WorkOff(), ElementsAre(1, 2, 3));
}

TEST_F(JobsTest, ADelayHoldsAnyNumberOfRecordsWithoutStateOrReads) {
  Configure({{"share.times", "off"}, {"share.delay.ms", "60000"}});
  schedule_room_->Add("", kScheduledPerBrokerMax);
  const TimestampMs due = WallIn(1min);
  Write(100);
  world_.RunFor(20s);
  Write(100);
  const auto worker = StartWaiting(Form::kBatches);
  const QueueReport report = Settled();
  EXPECT_EQ(report.counts.scheduled, 200);
  EXPECT_EQ(report.counts.next_due_ms, due.value());
  EXPECT_EQ(report.counts.waiting + report.counts.oldest_age_ms, 0);
  const int reads = reads_;
  EXPECT_EQ(Arrival(worker, 1min), 0);
  EXPECT_GE(Now().wall, due);
  EXPECT_LE(Now().wall, due + 10);
  EXPECT_LE(reads_, reads + 1);
  EXPECT_THAT(WorkOff(), IsEmpty());
  EXPECT_EQ(Arrival(StartWaiting(), 21s), 100);
}

TEST_F(JobsTest, ANewDelayAlsoHoldsRecordsThatWaitAlready) {
  WriteJobs({{}, DueIn(10s)});
  Settled();
  Reconfigure({{"share.delay.ms", "600000"}});
  world_.RunFor(20s);
  EXPECT_THAT(WorkOff(), IsEmpty());
  FailOver();
  const auto worker = StartWaiting();
  EXPECT_EQ(Arrival(worker, 10s), -1);
  Reconfigure({{"share.delay.ms", "1000"}});
  EXPECT_EQ(Arrival(worker, 100ms), 0);
}

TEST_F(JobsTest, ADelaySaysWhenATimestampIsFarAhead) {
  Configure({{"share.delay.ms", "1000"}});
  WriteJobs({{}}, WallIn(30min));
  EXPECT_THAT(Settled().jobs_at_risk, HasSubstr("timestamp is 30 minutes ahead"));
}

TEST_F(JobsTest, AFilterFinishesOtherRecordsPermanently) {
  Configure({{"share.filter", "type=mail,sms"}});
  const auto of = [](std::string type) { return Job{{{"type", std::move(type)}}}; };
  WriteJobs(
      {of("mail"), of("fax"), {}, of("sms"), Job{{{"type", "mail"}, {"type", "x"}}}, of("fax")});
  EXPECT_EQ(Get(1, 9, Form::kWholeBatches), "0 3-4");
  Settled();
  Configure({{"share.filter", "type=fax,sms"}});
  FailOver();
  EXPECT_THAT(WorkOff(), ElementsAre(3));
  start_ = end_;
  FireWatch();
  EXPECT_EQ(Settled().counts.deleted, 0);
}

TEST_F(JobsTest, WithOrderByKeyAJobHoldsBackOnlyItsKey) {
  Configure({{"share.ordering", "key"}});
  WriteJobs({DueIn(1min, "a"), {.key = "a"}, {.key = "b"}, DueIn(5s, "a")});
  EXPECT_THAT(WorkOff(), ElementsAre(2));
  FailOver();
  world_.RunFor(30s);
  EXPECT_THAT(WorkOff(), IsEmpty());
  world_.RunFor(30s);
  EXPECT_THAT(WorkOff(), ElementsAre(0, 1, 3));
}

TEST_F(JobsTest, AnyBacklogBehindAScheduledKeyCountsAsScheduled) {
  Configure({{"share.ordering", "key"}});
  WriteJobs({DueIn(24h, "a")});
  WriteJobs(std::vector<Job>(kWaitingRecordsMax + 1, {.key = "a"}));
  WriteJobs({{.key = "b"}});
  for (const bool has_failed_over : {false, true}) {
    EXPECT_EQ(Get(1, 9), Cat(kWaitingRecordsMax + 2)) << has_failed_over;
    EXPECT_EQ(Inspect().counts.scheduled, kWaitingRecordsMax + 2);
    if (!has_failed_over) FailOver();
  }
  EXPECT_EQ(Settle(1, kWaitingRecordsMax + 2, kWaitingRecordsMax + 2, Verdict::kAccept), "OK");
  node_.clock().JumpWall(1h);
  EXPECT_EQ(Inspect().counts.oldest_age_ms, 0);
  Reconfigure({{"share.ordering", "none"}});
  EXPECT_EQ(Get(2, 3), "1-3");
}

TEST_F(JobsTest, TheBacklogBehindADueJobHoldsUpNoOtherKeyAndKeepsItsRoom) {
  Configure({{"share.ordering", "key"}});
  WriteJobs({DueIn(1h, "a")});
  WriteJobs(std::vector<Job>(kWaitingRecordsMax + 1, {.key = "a"}));
  EXPECT_THAT(WorkOff(), IsEmpty());
  node_.clock().JumpWall(1h);
  EXPECT_EQ(Get(1, 9), "0");
  WriteJobs({{.key = "b"}});
  EXPECT_EQ(Get(2, 9), Cat(kWaitingRecordsMax + 2));
  EXPECT_EQ(Inspect().counts.scheduled, kWaitingRecordsMax + 1);
}

TEST_F(JobsTest, WaitingRecordsAreParkedOnceAJobOfTheirKeyIsScheduled) {
  Configure({{"share.ordering", "key"}, {"share.times", "off"}});
  WriteJobs({DueIn(1h, "a"), {.key = "a"}, {.key = "a"}, DueIn(2h, "a"), {.key = "a"}});
  ASSERT_EQ(Settled().counts.waiting, 5);
  Reconfigure({{"share.times", "headers"}});
  EXPECT_THAT(WorkOff(), IsEmpty());
  EXPECT_EQ(Inspect().counts.scheduled, 5);
  node_.clock().JumpWall(1h);
  EXPECT_EQ(Inspect().counts.waiting, 1);
  EXPECT_THAT(WorkOff(), ElementsAre(0, 1, 2));
  EXPECT_EQ(Inspect().counts.scheduled, 2);
}

TEST_F(JobsTest, ARecordThatFoundNoRoomBehindItsKeyComesAfterThatJob) {
  Configure({{"share.ordering", "key"}});
  WriteJobs({DueIn(24h, "b"), DueIn(1min, "a")});
  Settled();
  schedule_room_->Add("", kScheduledPerBrokerMax);
  WriteJobs({{.key = "a"}, {.key = "c"}});
  EXPECT_THAT(WorkOff(), IsEmpty());
  world_.RunFor(1min);
  EXPECT_THAT(WorkOff(), testing::UnorderedElementsAre(1, 2, 3));
}

TEST_F(JobsTest, TheRecordsOfAKeyComeOnceItsScheduledJobIsDeleted) {
  Configure({{"share.ordering", "key"}});
  WriteJobs({DueIn(24h, "a")});
  WriteJobs({{.key = "a"}, DueIn(1s, "a"), DueIn(1h, "a"), {.key = "a"}});
  Settled();
  EXPECT_THAT(WorkOff(), IsEmpty());
  start_ = Offset(1);
  FireWatch();
  Settled();
  EXPECT_THAT(WorkOff(), ElementsAre(1, 2));
  node_.clock().JumpWall(1h);
  EXPECT_THAT(WorkOff(), ElementsAre(3, 4));
}

// ---- many jobs ----

TEST_F(JobsTest, AtALimitDueAndPlainJobsContinueUpToTheNextScheduledOne) {
  schedule_room_->Add("", kScheduledPerBrokerMax - 2);
  WriteJobs({DueIn(10s), DueIn(1h), {}});
  EXPECT_THAT(WorkOff(), ElementsAre(2));
  EXPECT_THAT(Inspect().jobs_at_risk, HasSubstr("will soon begin no more records"));
  WriteJobs({DueIn(2h), {}, DueIn(1min), {}});
  EXPECT_THAT(WorkOff(), IsEmpty());
  EXPECT_THAT(Inspect().jobs_at_risk, HasSubstr("from offset 3 on"));
  EXPECT_THAT(Acquire(1, 1).delay.message(), HasSubstr("the limit is 1000000"));
  world_.RunFor(10s);
  EXPECT_THAT(WorkOff(), ElementsAre(0, 4));
  const auto worker = StartWaiting();
  schedule_room_->Add("", -1);  // by another partition
  EXPECT_EQ(Arrival(worker, 1'100ms), 6);
}

TEST_F(JobsTest, AnOwnerHasItsPartOfTheRoom) {
  ScheduleRoom room(*budgets_, 100);
  room.Add("User:ann", 30);
  EXPECT_EQ(room.RoomOf("User:ann"), 20);
  EXPECT_EQ(room.RoomOf("User:bob"), 50);
  EXPECT_EQ(room.RoomOf(""), 70);
}

// RabbitMQ 72: days late with many. 228: counting them takes 17 GB.
TEST_F(JobsTest, APartitionSchedulesUpToItsLimitAndStillDeliversInTime) {
  WriteJobs({DueIn(1min)});
  const std::vector<Job> batch(10'000, DueIn(24h));
  for (int i = 0; i < 26; ++i) WriteJobs(batch);
  const auto worker = StartWaiting();
  const QueueReport report = Settled();
  EXPECT_EQ(report.counts.scheduled, kScheduledPerPartitionMax);
  EXPECT_THAT(report.jobs_at_risk, HasSubstr("over more partitions"));
  world_.RunFor(50s);
  EXPECT_EQ(Arrival(StartWaiting(), 10s), 0);
}

TEST_F(JobsTest, LoneJobsAreReadByThemselvesAndComeInOneAnswer) {
  for (int i = 0; i < 20; ++i) {
    std::vector<Job> batch(300, DueIn(24h));
    batch[150] = DueIn(10s);
    WriteJobs(batch);
  }
  Settled();
  EXPECT_EQ(Get(1, 100), "");
  const int wide_reads = wide_reads_;
  world_.RunFor(10s);
  EXPECT_EQ(Get(1, 1), "150");
  world_.RunFor(100ms);
  const AcquireAnswer answer = Acquire(2, 100);
  ASSERT_EQ(answer.partitions.size(), 1);
  EXPECT_EQ(answer.partitions[0].ranges.size(), 19);
  EXPECT_EQ(wide_reads_, wide_reads);
}

// ---- ages and positions ----

TEST_F(JobsTest, AnAgeCountsFromWhenAJobIsDue) {
  WriteJobs({DueIn(1h), DueIn(50min)});
  Settled();
  node_.clock().JumpWall(49min);
  EXPECT_EQ(Inspect().counts.oldest_age_ms, 0);
  node_.clock().JumpWall(3min);
  EXPECT_NEAR(Inspect().counts.oldest_age_ms, 120'000, 5'000);
  WriteJobs({{}}, WallIn(-5min));
  EXPECT_NEAR(Settled().counts.oldest_age_ms, 300'000, 5'000);
}

TEST_F(JobsTest, AJobWhoseTimeNoLongerCountsHasTheAgeOfItsTimestamp) {
  WriteJobs({DueIn(24h)}, WallIn(-5min));
  EXPECT_EQ(Settled().counts.oldest_age_ms, 0);
  Reconfigure({{"share.times", "off"}});
  EXPECT_NEAR(Settled().counts.oldest_age_ms, 300'000, 5'000);
}

TEST_F(JobsTest, APositionRepeatsNothingIfNoDueWorkWasLeft) {
  const TimestampMs due = WallIn(1min);
  WriteJobs({{}, DueAt(due + 1'000), {}, DueIn(5s), DueAt(due), DueIn(-1h), {}});
  WorkOff();
  world_.RunFor(5s);
  WorkOff();
  const QueueReport position = Inspect();
  EXPECT_EQ(position.start, Offset(1));
  EXPECT_TRUE(position.finished_jobs == (FinishedJobs{Offset(7), due}));
  WriteJobs({{}});
  ResetTo(position.start, position.finished_jobs);
  FailOver();
  EXPECT_THAT(WorkOff(), ElementsAre(7));
  world_.RunFor(1min);
  EXPECT_THAT(WorkOff(), ElementsAre(1, 4));
  EXPECT_TRUE(Inspect().finished_jobs == FinishedJobs());
}

TEST_F(JobsTest, APositionPassesNoJobInProgress) {
  const TimestampMs due = WallIn(5s);
  WriteJobs({DueIn(1h), DueAt(due + -1), DueAt(due), {}, {}, {}});
  EXPECT_EQ(Get(1, 9), "3-5");
  EXPECT_EQ(Settle(1, 3, 3, Verdict::kAccept), "OK");
  world_.RunFor(5s);
  EXPECT_EQ(Get(2, 9), "1-2");
  EXPECT_EQ(Settle(2, 1, 1, Verdict::kAccept), "OK");
  EXPECT_EQ(Settle(2, 2, 2, Verdict::kRelease, 1min), "OK");
  FailOver();
  const QueueReport position = Inspect();
  EXPECT_TRUE(position.finished_jobs == (FinishedJobs{Offset(4), due}));
  ResetTo(position.start, position.finished_jobs);
  EXPECT_TRUE(Settled().finished_jobs == position.finished_jobs) << "a copy of the copy";
  EXPECT_THAT(WorkOff(), ElementsAre(2, 4, 5));
}

TEST_F(JobsTest, APositionSchedulesNoInvalidTime) {
  WriteJobs({DueIn(24h * 400), DueIn(1h)});
  ResetTo(Offset(0), {Offset(2), WallIn(1min)});
  Settled();
  FailOver();
  EXPECT_THAT(WorkOff(), IsEmpty());
  EXPECT_EQ(Inspect().counts.dropped_invalid, 1);
  EXPECT_EQ(Inspect().counts.scheduled, 1);
}

TEST_F(JobsTest, APositionBeyondTheLogPassesNoLaterRecord) {
  WriteJobs({DueIn(1h), {}});
  ResetTo(Offset(0), {Offset(100), WallIn(1min)});
  Settled();
  FailOver();
  WriteJobs({{}});
  EXPECT_THAT(WorkOff(), ElementsAre(2));
}

}  // namespace
}  // namespace catamaran::broker
