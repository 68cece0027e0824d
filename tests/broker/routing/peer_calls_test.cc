// The messages of the calls between brokers, as brokers of the last release send and expect them.
// Each field has its own number, so that two fields that are mapped to each other's member fail.
#include "broker/queue/service/peer_calls.h"

#include <gtest/gtest.h>

#include "base/check.h"
#include "broker/service/transactions/peer_calls.h"
#include "tests/broker/routing/message_text.h"

namespace catamaran::broker {
namespace {

// Returns the value of the message `text`, and checks that it's written as the same bytes.
template <class Message, class Value>
Value Pinned(MapFunction<Message, Value> map_fields, const std::string& text) {
  const auto read = [&] { return FromMessage(map_fields, MessageOfText<Message>(text)); };
  CATAMARAN_CHECK(read().has_value(), "the message is well-formed");
  ExpectBytesOfText(ToMessage(map_fields, *read()), text);
  return *read();
}

// Checks that a request is refused once `spoil` has changed it.
template <class Request, class Message, class Answer, class AnswerMessage, class Spoil>
void ExpectMalformed(const PeerCall<Request, Message, Answer, AnswerMessage>& call,
                     const std::string& text, Spoil spoil) {
  auto message = MessageOfText<Message>(text);
  spoil(message);
  CallContext context;
  context.caller.is_broker = true;
  absl::Status status;
  call.Receive(
      context, message, [&](absl::StatusOr<AnswerMessage> answer) { status = answer.status(); },
      [](Request, Reply<Answer>) { ADD_FAILURE() << "served"; });
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
}

// The members as numbers, such as "1 2 3". A duration is in milliseconds.
template <class... Members>
std::string AsNumbers(const Members&... members) {
  std::string text;
  const auto add = [&]<class Member>(const Member& member) {
    if (!text.empty()) text += ' ';
    if constexpr (std::is_same_v<Member, Duration>) {
      text += std::to_string(member / std::chrono::milliseconds(1));
    } else if constexpr (std::is_integral_v<Member>) {
      text += std::to_string(member);
    } else {
      text += std::to_string(member.value());
    }
  };
  (add(members), ...);
  return text;
}

TopicPartitionId PinnedPlace(int32_t index) {
  return {TopicId{*Uuid::FromBytes("0123456789abcdef")}, PartitionIndex(index)};
}

TEST(PeerCallsTest, StoreQueue) {
  const std::string text = R"(
    queue: 'jobs' broker: 1
    loads { place { topic_id: '0123456789abcdef' partition: 2 }
            leader_epoch: 3 session: 4 partition_count: 5 log_start: 6 start: 7 }
    writes { place { topic_id: '0123456789abcdef' partition: 8 }
             session: 9 number: 10 end: 5000 deleted: 11
             pages { index: 2 runs { skipped: 12 more: 13 fate: 1 attempts: 14 due_ms: 15
                                     delay_ms: 16 reason: 'late' } } })";
  const StoreQueueCommand command = Pinned(kStoreQueueCall.map_request, text);
  EXPECT_EQ(command.group, "jobs");
  const QueueLoad& load = command.loads.at(0);
  EXPECT_EQ(AsNumbers(command.broker, load.partition.partition, load.leader_epoch, load.session,
                      load.partition_count, load.log_start, load.start),
            "1 2 3 4 5 6 7");
  const QueueWrite& write = command.writes.at(0);
  EXPECT_EQ(write.partition, PinnedPlace(8));
  EXPECT_EQ(AsNumbers(write.session, write.number, write.end, write.deleted), "9 10 5000 11");
  EXPECT_EQ(write.pages.at(0).runs.at(0),
            (StoredRun{Offset(2060), Offset(2074), Fate::kDying, 14, TimestampMs(15), 16, "late"}));
  ExpectMalformed(kStoreQueueCall, text, [](auto& in) { in.mutable_writes(0)->set_end(2073); });

  const StoreQueueAnswer answer = Pinned(kStoreQueueCall.map_answer, R"(
    loaded { error {} state_epoch: 1 end: 5000 end_epoch: 2 deleted: 3 quiet_ms: 4
             pages { index: 1 runs { more: 5 } } }
    loaded { error { code: 3 reason: 'INVALID_ARGUMENT' message: 'load' } }
    written {}
    written { code: 3 reason: 'INVALID_ARGUMENT' message: 'write' metadata { key: 'k' value: 'v' } }
    is_crowded: true)");
  const LoadedQueue& loaded = answer.loaded.at(0).value();
  EXPECT_EQ(
      AsNumbers(loaded.state_epoch, loaded.end, loaded.end_epoch, loaded.deleted, loaded.quiet),
      "1 5000 2 3 4");
  EXPECT_EQ(answer.loaded.at(1).status().message(), "load");
  EXPECT_TRUE(answer.written.at(0).ok());
  EXPECT_EQ(answer.written.at(1).message(), "write");
  EXPECT_TRUE(answer.is_over_memory_limit);
}

TEST(PeerCallsTest, AcquireRecords) {
  const std::string text = R"(
    queue: 'jobs' holder: 1 places { topic_id: '0123456789abcdef' partition: 2 }
    records_max: 3 bytes_max: 4 wait_ms: 5 patience_ms: 6)";
  const AcquireRequest request = Pinned(kAcquireRecordsCall.map_request, text);
  EXPECT_EQ(AsNumbers(request.holder, request.partitions.at(0).partition, request.records_max,
                      request.bytes_max, request.wait, request.patience),
            "1 2 3 4 5 6");
  ExpectMalformed(kAcquireRecordsCall, text, [](auto& in) { in.set_wait_ms(43'200'001); });

  const AcquireAnswer answer = Pinned(kAcquireRecordsCall.map_answer, R"(
    partitions { place { topic_id: '0123456789abcdef' partition: 1 }
                 error { code: 3 reason: 'INVALID_ARGUMENT' message: 'part' }
                 records { offset: 2 timestamp_ms: 3 leader_epoch: 4 key: 'k' value: 'v'
                           headers { key: 'h' value: '' } headers { key: 'null' } }
                 records { offset: 20 }
                 delivery_counts: [5, 21] deleted: 6 deleted_before: 7 }
    lock_duration_ms: 8 has_ready: true
    delay { code: 3 reason: 'INVALID_ARGUMENT' message: 'delay' })");
  const AcquiredPartition& part = answer.partitions.at(0);
  const QueueRecord& record = part.records.at(0);
  EXPECT_EQ(
      AsNumbers(part.partition.partition, record.offset, record.timestamp, record.leader_epoch,
                record.delivery_count, part.deleted, part.deleted_before, answer.lock_duration),
      "1 2 3 4 5 6 7 8");
  EXPECT_EQ(record.key, "k");
  EXPECT_EQ(part.records.at(1).value, std::nullopt);
  EXPECT_EQ(part.ranges.at(1), (AcquiredRange{Offset(20), Offset(21), 21}));
  EXPECT_EQ(part.status.message(), "part");
  EXPECT_EQ(answer.delay.message(), "delay");
}

TEST(PeerCallsTest, SettleRecords) {
  const std::string text = R"(
    queue: 'jobs'
    ranges { place { topic_id: '0123456789abcdef' partition: 1 }
             first: 3 end: 4 holder: 5 verdict: 2 duration_ms: 6 reason: 'late' }
    ranges { place { topic_id: '0123456789abcdef' } end: 1 verdict: 1 })";
  const SettleRequest request = Pinned(kSettleRecordsCall.map_request, text);
  const SettledRange& range = request.ranges.at(0);
  EXPECT_EQ(AsNumbers(range.partition.partition, range.first, range.end, range.holder,
                      range.duration.value()),
            "1 3 4 5 6");
  EXPECT_EQ(range.verdict, Verdict::kRelease);
  EXPECT_EQ(range.reason, "late");
  EXPECT_EQ(request.ranges.at(1).duration, std::nullopt);
  EXPECT_TRUE(request.is_repeatable);
  ExpectMalformed(kSettleRecordsCall, text,
                  [](auto& in) { in.mutable_ranges(0)->set_verdict(258); });

  const std::vector<absl::Status> outcomes = Pinned(kSettleRecordsCall.map_answer, R"(
    outcomes {} outcomes { code: 3 reason: 'INVALID_ARGUMENT' message: 'range' })");
  EXPECT_TRUE(outcomes.at(0).ok());
  EXPECT_EQ(ReasonOf(outcomes.at(1)), Reason::kInvalidArgument);
}

TEST(PeerCallsTest, InspectQueues) {
  const std::string text = R"(
    inspections { queue: 'jobs' place { topic_id: '0123456789abcdef' partition: 1 }
                  state_epoch: 2 redrive_first: 3 redrive_end: 4 validate_only: true })";
  const QueueInspection asked = Pinned(kInspectQueuesCall.map_request, text).at(0);
  EXPECT_EQ(AsNumbers(asked.partition.partition, asked.state_epoch, asked.redrive_first,
                      asked.redrive_end),
            "1 2 3 4");
  EXPECT_TRUE(asked.validate_only);
  ExpectMalformed(kInspectQueuesCall, text,
                  [](auto& in) { in.mutable_inspections(0)->clear_place(); });

  const QueueReports reports = Pinned(kInspectQueuesCall.map_answer, R"(
    reports { error {} start: 1 end: 2 waiting: 3 locked: 4 delayed: 5 dying: 6 dead: 7 deleted: 8
              oldest_age_ms: 9 redriven: 10 leader_epoch: 11
              dead_letter_error { code: 3 reason: 'INVALID_ARGUMENT' message: 'letter' } }
    reports { error { code: 3 reason: 'INVALID_ARGUMENT' message: 'report' } })");
  const QueueReport& report = reports.at(0).value();
  EXPECT_EQ(AsNumbers(report.start, report.end, report.redriven, report.leader_epoch), "1 2 10 11");
  EXPECT_EQ(report.counts, (QueueCounts{.waiting = 3,
                                        .locked = 4,
                                        .delayed = 5,
                                        .dying = 6,
                                        .dead = 7,
                                        .deleted = 8,
                                        .oldest_age_ms = 9}));
  EXPECT_EQ(report.dead_letter_error.message(), "letter");
  EXPECT_EQ(reports.at(1).status().message(), "report");
}

TEST(PeerCallsTest, Permit) {
  const std::string text = R"(
    id: 'writer' producer { id: 1 epoch: 2 } adds: true
    participants { topics { id: '0123456789abcdef' partitions: [4, 5] } groups: 'g' revision: 3 })";
  const PermitCommand command = Pinned(kPermitCall.map_request, text);
  EXPECT_EQ(command.id, "writer");
  EXPECT_EQ(AsNumbers(command.producer.id, command.producer.epoch, command.participants.revision),
            "1 2 3");
  EXPECT_EQ(command.participants.all, (std::set<Participant>{PinnedPlace(4), PinnedPlace(5), "g"}));
  ExpectMalformed(kPermitCall, text,
                  [](auto& in) { in.mutable_participants()->add_groups("a\nb"); });

  EXPECT_EQ(Pinned(kPermitCall.map_answer, "number: 6"), TransactionNumber(6));
}

TEST(PeerCallsTest, Inquire) {
  const std::string text = R"(
    coordinator: 1
    questions { producer { id: 2 epoch: 3 }
                participant { topics { id: '0123456789abcdef' partitions: 4 } } }
    questions { producer { id: 5 epoch: 6 } participant { groups: 'g' } })";
  const Inquiries inquiries = Pinned(kInquireCall.map_request, text);
  const Inquiry& first = inquiries.all.at(0);
  EXPECT_EQ(AsNumbers(inquiries.coordinator, first.producer.id, first.producer.epoch), "1 2 3");
  EXPECT_EQ(first.participant, Participant(PinnedPlace(4)));
  EXPECT_EQ(inquiries.all.at(1).participant, Participant("g"));
  ExpectMalformed(kInquireCall, text, [](auto& in) {
    in.mutable_questions(0)->mutable_participant()->add_groups("second");
  });

  const InquiryAnswer answer = Pinned(kInquireCall.map_answer, "orphans: [0, 1] ages_ms: 7");
  EXPECT_EQ(answer.orphans, (std::vector<size_t>{0, 1}));
  EXPECT_EQ(answer.ages, std::vector<Duration>{std::chrono::milliseconds(7)});
}

TEST(PeerCallsTest, AbortProducer) {
  const std::string text = "producer { id: 1 epoch: 2 }";
  const ProducerPair producer = Pinned(kAbortProducerCall.map_request, text);
  EXPECT_EQ(AsNumbers(producer.id, producer.epoch), "1 2");
  ExpectMalformed(kAbortProducerCall, text,
                  [](auto& in) { in.mutable_producer()->set_epoch(32'768); });

  EXPECT_TRUE(Pinned(kAbortProducerCall.map_answer, ""));
}

TEST(PeerCallsTest, WritePart) {
  const std::string text = R"(
    producer { id: 1 epoch: 2 } number: 3 owner: 'alice'
    batches { topic_id: '0123456789abcdef' partition: 4 data: 'batch' }
    offsets { group: 'g' member_id: 'member' member_epoch: 5
              offsets { topic_id: '0123456789abcdef' partition: 6 first_offset: 7
                        next { offset: 8 leader_epoch: 9 metadata: 'm' tombstones_from: 10 } } })";
  const TransactionPart part = Pinned(kWritePartCall.map_request, text);
  const ProcessedRange& range = part.processed.at(0);
  EXPECT_EQ(AsNumbers(part.ticket.producer.id, part.ticket.producer.epoch, part.ticket.number,
                      part.batches.at(0).partition.partition, part.member_epoch,
                      range.partition.partition, range.first, range.next.offset,
                      range.next.leader_epoch, range.next.tombstones_from.value()),
            "1 2 3 4 5 6 7 8 9 10");
  EXPECT_EQ((std::vector{part.owner, part.batches.at(0).bytes, part.group, part.member_id,
                         range.next.metadata}),
            (std::vector<std::string>{"alice", "batch", "g", "member", "m"}));
  // Without a group, there is no field `offsets`.
  Pinned(kWritePartCall.map_request, "producer { id: 1 } number: 2");
  ExpectMalformed(kWritePartCall, text,
                  [](auto& in) { in.mutable_batches(0)->set_topic_id("short"); });

  EXPECT_EQ(Pinned(kWritePartCall.map_answer, "base_offsets: 11"), std::vector{Offset(11)});
}

TEST(PeerCallsTest, WriteMarkers) {
  const std::string text = R"(
    producer { id: 1 epoch: 2 } number: 3 commits: true
    participants { topics { id: '0123456789abcdef' partitions: 5 } groups: 'g' revision: 4 })";
  const MarkerOrder order = Pinned(kWriteMarkersCall.map_request, text);
  EXPECT_EQ(AsNumbers(order.marker.producer.id, order.marker.producer.epoch, order.marker.number,
                      order.participants.revision),
            "1 2 3 4");
  EXPECT_TRUE(order.marker.commits);
  ExpectMalformed(kWriteMarkersCall, text, [](auto& in) { in.set_number(0); });

  const Participants marked = Pinned(kWriteMarkersCall.map_answer, R"(
    marked { topics { id: '0123456789abcdef' partitions: 5 } groups: 'g' })");
  EXPECT_EQ(marked.all, (std::set<Participant>{PinnedPlace(5), "g"}));
}

}  // namespace
}  // namespace catamaran::broker
