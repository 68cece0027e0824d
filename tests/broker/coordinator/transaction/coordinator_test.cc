#include <gtest/gtest.h>

#include "broker/coordinator/rules/old_connection.h"
#include "tests/broker/coordinator/transaction/rig.h"
#include "tests/docs/format_example.h"

namespace catamaran::broker {
namespace {

using namespace std::chrono_literals;
using Begun = std::variant<WriteTicket, std::string>;

const Participant kFirst = PartitionNumber(0);
const Participant kSecond = PartitionNumber(1);
constexpr bool kCommit = true;
constexpr bool kAbort = false;

template <class Value>
std::string Said(const TransactionRig::Awaited<Value>& answer) {
  if (!answer->has_value()) return "waits";
  return (*answer)->ok() ? "OK" : std::string(ReasonName(ReasonOf((*answer)->status())));
}

template <class Value>
Value Got(const TransactionRig::Awaited<Value>& answer) {
  CATAMARAN_CHECK(Said(answer) == "OK", Said(answer));
  return ***answer;
}

class TransactionCoreTest : public testing::Test, public TransactionRig {
 protected:
  explicit TransactionCoreTest(TransactionOptions options = {.ids_max = 3,
                                                             .epoch_max = ProducerEpoch(6)})
      : TransactionRig(std::move(options)) {}

  auto Init(std::optional<ProducerPair> current = std::nullopt, const std::string& id = "t") {
    return Send<ProducerPair>(InitProducerCommand{id, 10s, current, {}, owner_});
  }
  auto Permit(ProducerPair producer, std::set<Participant> participants, bool adds = true) {
    return Send<TransactionNumber>(PermitCommand{"t", producer, {std::move(participants)}, adds});
  }
  // With KIP-890.
  auto End(ProducerPair producer, bool commits) {
    return Send<ProducerPair>(EndTransactionCommand{"t", producer, commits, true});
  }
  auto EndOn(MonotonicTime connection, ProducerPair producer, bool commits) {
    return Send<ProducerPair>(EndTransactionCommand{"t", producer, commits, false, connection});
  }
  auto Begin(int64_t sequence, const std::string& content, const std::string& id = "w") {
    return Send<Begun>(BeginWriteCommand{id, sequence, content, {{kFirst}}, {}, owner_});
  }
  WriteTicket Ticket(int64_t sequence, const std::string& id = "w") {
    return std::get<WriteTicket>(Got(Begin(sequence, "content", id)));
  }
  auto Finish(WriteTicket ticket, absl::Status failure = {}, const std::string& id = "w",
              const std::string& state = "") {
    return Send<bool>(FinishWriteCommand{id, ticket, failure, state, "answer"});
  }
  auto Inquire(ProducerPair producer, const Participant& participant) {
    return Send<InquiryAnswer>(InquireCommand{{{producer, participant}}});
  }
  auto Describe(const std::string& id = "t") {
    return Send<TransactionDescription>(DescribeTransactionCommand{id});
  }
  TransactionPhase Phase(const std::string& id = "t") { return Got(Describe(id)).phase; }

  // A producer with an open transaction in kFirst.
  ProducerPair Open() {
    const ProducerPair producer = Got(Init());
    Got(Permit(producer, {kFirst}));
    return producer;
  }
  ProducerPair OpenAtLastEpoch() {
    MarkAll();
    ProducerPair producer = Got(Init());
    while (producer.epoch != ProducerEpoch(5)) producer = Got(Init(producer));
    Got(Permit(producer, {kFirst}));
    return producer;
  }

  std::string owner_;  // of new ids
};

// ---- producers ----

TEST_F(TransactionCoreTest, MarkersLeaveOnlyAfterTheDecisionIsStored) {
  const ProducerPair producer = Open();
  can_store = false;
  EXPECT_EQ(Said(End(producer, kCommit)), "OUTCOME_UNKNOWN");
  EXPECT_TRUE(sent.empty());
  const ProducerPair next = Got(End(producer, kCommit));
  ASSERT_EQ(sent.size(), 1);
  EXPECT_EQ(sent[0].order.marker, (Marker{next, TransactionNumber(1), kCommit}));
  EXPECT_EQ(Phase(), TransactionPhase::kCommitting);
  MarkAll();
  EXPECT_EQ(Phase(), TransactionPhase::kCommitted);
}

// KAFKA-17754
TEST_F(TransactionCoreTest, ALateEndChangesNothingInTheNextTransaction) {
  const ProducerPair first = Open();
  const ProducerPair second = Got(End(first, kCommit));
  Got(Permit(second, {kSecond}));
  EXPECT_EQ(Got(End(first, kCommit)), second);
  EXPECT_EQ(Got(EndOn(now.mono, first, kCommit)), second);  // as Flink resumes
  EXPECT_EQ(Said(End(first, kAbort)), "INVALID_TRANSACTION_STATE");
  EXPECT_EQ(Said(Permit(first, {kSecond})), "PRODUCER_FENCED");
  EXPECT_EQ(Phase(), TransactionPhase::kOpen);
}

// KAFKA-17754
TEST_F(TransactionCoreTest, AnOldConnectionCannotEndTheNextTransaction) {
  const MonotonicTime old = now.mono;
  const ProducerPair producer = Open();
  Pass(1s);
  const MonotonicTime newer = now.mono;
  Got(EndOn(newer, producer, kCommit));
  Got(Permit(producer, {kSecond}));
  EXPECT_TRUE(IsOldConnection((*EndOn(old, producer, kCommit))->status()));
  Pass(1s);
  Load();
  EXPECT_TRUE(IsOldConnection((*EndOn(newer, producer, kCommit))->status()));
  EXPECT_EQ(Phase(), TransactionPhase::kOpen);
  EXPECT_EQ(Said(EndOn(now.mono, producer, kAbort)), "OK");
  EXPECT_EQ(Said(EndOn(now.mono, producer, kAbort)), "OK");
  EXPECT_EQ(Said(EndOn(now.mono, producer, kCommit)), "INVALID_TRANSACTION_STATE");
}

TEST_F(TransactionCoreTest, APermitWaitsForTheEarlierMarkerOfItsParticipant) {
  const ProducerPair producer = Open();
  Got(EndOn(now.mono, producer, kCommit));
  EXPECT_EQ(Got(Permit(producer, {kSecond})), TransactionNumber(2));
  const auto refused = Permit(producer, {kFirst});
  Pass(kTransactionWaitMax);
  EXPECT_EQ(Said(refused), "TRANSACTION_PENDING");
  const auto permit = Permit(producer, {kFirst}, /*adds=*/false);
  EXPECT_EQ(Said(permit), "waits");
  MarkAll();
  EXPECT_EQ(Got(permit), TransactionNumber(2));
  EXPECT_EQ(Said(Permit(producer, {"group"}, /*adds=*/false)), "INVALID_TRANSACTION_STATE");
}

TEST_F(TransactionCoreTest, ATimeoutDoesNotWaitForAnEarlierMarkerAndDoesNotOvertakeIt) {
  const ProducerPair producer = Got(End(Open(), kCommit));
  const Sent commit = sent.at(0);
  Permit(producer, {kFirst, kSecond});
  Pass(10s);
  ASSERT_EQ(sent.back().order.marker.commits, kAbort);
  EXPECT_EQ(sent.back().order.participants.all, std::set{kSecond});
  Mark(sent.back());
  sent.clear();
  Mark(commit);
  ASSERT_EQ(sent.size(), 1);
  EXPECT_EQ(sent[0].order.participants.all, std::set{kFirst});
}

// KAFKA-16352, KAFKA-19999, KAFKA-9749
TEST_F(TransactionCoreTest, MarkersAreSentUntilTheyHaveArrived) {
  Got(End(Open(), kCommit));
  Mark(sent.at(0), /*succeeds=*/false);
  Pass(200ms);
  EXPECT_EQ(sent.size(), 2);
  Pass(6s);  // its result is lost
  EXPECT_EQ(sent.size(), 3);
  Load();
  Load();
  EXPECT_EQ(sent.size(), 5);
  MarkAll();
  Pass(2s);
  Load();
  EXPECT_TRUE(sent.empty());
  EXPECT_EQ(Phase(), TransactionPhase::kCommitted);
}

// Redpanda #6018
TEST_F(TransactionCoreTest, ATransactionContinuesUnderAnotherCoordinator) {
  const ProducerPair producer = Open();
  Load();
  EXPECT_EQ(Got(Permit(producer, {kSecond, "group"})), TransactionNumber(1));
  Got(End(producer, kCommit));
  EXPECT_EQ(sent.at(0).order.participants.all, (std::set<Participant>{kFirst, kSecond, "group"}));
}

// KAFKA-18464
TEST_F(TransactionCoreTest, AnAbortOfNothingRightAfterACommitFencesNobody) {
  const ProducerPair second = Got(End(Open(), kCommit));
  EXPECT_EQ(Said(End(second, kCommit)), "INVALID_TRANSACTION_STATE");
  EXPECT_EQ(Said(Permit(Got(End(second, kAbort)), {kSecond})), "OK");
  ASSERT_EQ(sent.size(), 1);
  EXPECT_EQ(sent[0].order.marker.commits, kCommit);
}

TEST_F(TransactionCoreTest, ANewProducerAbortsAndFencesTheOldOne) {
  const ProducerPair old = Open();
  EXPECT_EQ(old.epoch, ProducerEpoch(0));
  const auto started = Init();
  EXPECT_EQ(Said(started), "waits");
  EXPECT_GT(sent.at(0).order.marker.producer.epoch, old.epoch);
  MarkAll();
  EXPECT_GT(Got(started).epoch, old.epoch);
  EXPECT_EQ(Said(End(old, kAbort)), "PRODUCER_FENCED");
  EXPECT_EQ(Said(Init(old)), "PRODUCER_FENCED");
  EXPECT_EQ(Said(Permit({ProducerId(7), Got(started).epoch}, {kFirst})), "UNKNOWN_TRANSACTION");
}

TEST_F(TransactionCoreTest, AProducerRecoversFromItsTimeoutButCannotCommit) {
  const ProducerPair producer = Open();
  Pass(9900ms);
  EXPECT_TRUE(sent.empty());
  Pass(100ms);
  MarkAll();
  EXPECT_EQ(Said(End(producer, kCommit)), "PRODUCER_FENCED");
  const ProducerPair next = Got(End(producer, kAbort));
  EXPECT_EQ(Got(Init(producer)), next);
  EXPECT_EQ(Said(Permit(next, {kFirst})), "OK");
}

TEST_F(TransactionCoreTest, FailoversDoNotExtendATimeout) {
  Open();
  for (int i = 0; i < 3; ++i) {
    Load();
    Pass(4s);
  }
  EXPECT_EQ(Phase(), TransactionPhase::kAborting);
}

TEST_F(TransactionCoreTest, TheAgeOutlastsAMoveWhileNoClockIsConfirmed) {
  for (const bool began_confirmed : {true, false}) {
    now.may_age = began_confirmed;
    const ProducerPair producer = Open();
    now.may_age = false;
    Pass(7s);
    Load();
    Pass(1s);
    EXPECT_EQ(Got(Describe()).age, 8s);
    EXPECT_EQ(Got(Inquire(producer, kFirst)).ages, std::vector<Duration>{8s});
    Got(End(producer, kCommit));
    Load();
    EXPECT_EQ(Got(Describe()).age, 8s);
    MarkAll();
  }
}

TEST_F(TransactionCoreTest, OnlyTheCurrentCoordinatorCallsATransactionUndecided) {
  const ProducerPair producer = Open();
  const auto ask = [&] {
    return Send<InquiryAnswer>(InquireCommand{{{producer, kFirst}}, {}, /*asks_undecided=*/true});
  };
  EXPECT_EQ(Got(ask()).undecided.size(), 1);
  can_store = false;
  EXPECT_EQ(Said(ask()), "OUTCOME_UNKNOWN");
  Got(EndOn(now.mono, producer, kCommit));  // the next transaction has the same epoch
  EXPECT_EQ(Got(ask()).undecided.size(), 0);
  const auto next = Permit(producer, {kFirst});
  EXPECT_EQ(Got(ask()).undecided.size(), 0) << "the first one still lacks its marker";
  MarkAll();
  Got(next);
  EXPECT_EQ(Got(ask()).undecided.size(), 1);
}

TEST_F(TransactionCoreTest, AnUnconfirmedClockShowsNoAbsurdAgeAndEndsNothing) {
  now.may_age = false;
  Open();
  now.wall += 3'600'000;
  now.may_age = true;
  Load();
  Pass(9s);
  EXPECT_EQ(Phase(), TransactionPhase::kOpen);
  for (const int64_t days : {10, -20}) {
    now.wall += days * 86'400'000;
    Load();
    Pass(1s);
    EXPECT_EQ(Got(Describe()).age, 1s);
  }
}

// KAFKA-8803
TEST_F(TransactionCoreTest, AWrongClockNeitherStopsNorAbortsATransaction) {
  const ProducerPair producer = Open();
  now.wall += -86'400'000;
  Got(Permit(producer, {kSecond}));
  now.wall += 10 * 86'400'000;
  now.may_age = false;
  Load();
  Pass(9s);
  EXPECT_EQ(Said(End(producer, kCommit)), "OK");
}

// KAFKA-18660, KAFKA-20310
TEST_F(TransactionCoreTest, ACommitAtTheLastEpochGivesANewProducerId) {
  const ProducerPair last = OpenAtLastEpoch();
  const ProducerPair next = Got(End(last, kCommit));
  EXPECT_NE(next.id, last.id);
  EXPECT_EQ(next.epoch, ProducerEpoch(1));
  Load();
  EXPECT_EQ(sent.back().order.marker.producer, (ProducerPair{last.id, ProducerEpoch(6)}));
  EXPECT_EQ(Got(End(last, kCommit)), next);
  EXPECT_EQ(Said(Permit(next, {kFirst})), "OK");
}

TEST_F(TransactionCoreTest, ACommitThatIsFencedWhileItWaitsForAProducerIdIsAborted) {
  const ProducerPair last = OpenAtLastEpoch();
  has_producer_ids = false;
  const auto commit = End(last, kCommit);
  EXPECT_EQ(Said(commit), "waits");
  const auto rival = Init();
  Pass(10ms);
  EXPECT_EQ(Said(commit), "PRODUCER_FENCED");
  EXPECT_EQ(sent.back().order.marker.commits, kAbort);
}

// KAFKA-20090
TEST_F(TransactionCoreTest, ATimeoutAtTheLastEpochNeedsNoProducerId) {
  const ProducerPair last = OpenAtLastEpoch();
  has_producer_ids = false;
  Pass(10s);
  MarkAll();
  Load();
  MarkAll();
  EXPECT_EQ(Phase(), TransactionPhase::kAborted);
  EXPECT_EQ(Said(Permit({last.id, ProducerEpoch(6)}, {kFirst})), "PRODUCER_FENCED");
  const auto next = Init(last);
  EXPECT_EQ(Said(next), "waits");
  has_producer_ids = true;
  Pass(10ms);
  EXPECT_EQ(Said(Permit(Got(next), {kFirst})), "OK");
}

TEST_F(TransactionCoreTest, ATransactionHasAtMostTenThousandPartitions) {
  const ProducerPair producer = Open();
  std::set<Participant> partitions;
  for (int32_t i = 0; i < 10'000; ++i) partitions.insert(PartitionNumber(i));
  EXPECT_EQ(Said(Permit(producer, partitions)), "OK");
  EXPECT_EQ(Said(Permit(producer, {"group"})), "OK");
  EXPECT_EQ(Said(Permit(producer, {PartitionNumber(10'000)})), "LIMIT_EXCEEDED");
  Load();
  Got(End(producer, kCommit));
  EXPECT_EQ(sent.at(0).order.participants.all.size(), 10'001);
}

// ---- writers ----

TEST_F(TransactionCoreTest, ASequenceTakesEffectOnce) {
  const WriteTicket ticket = Ticket(1);
  const auto retry = Begin(1, "content");
  const auto rival = Begin(1, "other");
  const auto state = Send<WriterState>(GetWriterCommand{"w"});
  EXPECT_EQ(Said(retry), "waits");
  Got(Finish(ticket, {}, "w", "position"));
  EXPECT_EQ(std::get<std::string>(Got(retry)), "answer");
  EXPECT_EQ(Said(rival), "VERSION_MISMATCH");
  EXPECT_EQ(Got(state).state, "position");
  Load();
  EXPECT_EQ(std::get<std::string>(Got(Begin(1, "content"))), "answer");
  EXPECT_EQ(NumberIn((*Begin(3, "content"))->status(), "last_sequence"), 1);
  EXPECT_NE(Ticket(2).producer.id, ticket.producer.id);
}

TEST_F(TransactionCoreTest, AProducerIdIsUsedAgainOnlyAfterItsCommitMarkers) {
  const WriteTicket first = Ticket(1);
  Got(Finish(first));
  const WriteTicket second = Ticket(2);
  EXPECT_NE(second.producer.id, first.producer.id);
  MarkAll();
  Got(Finish(second));
  const WriteTicket third = Ticket(3);
  EXPECT_EQ(third.producer, (ProducerPair{first.producer.id, ProducerEpoch(1)}));
  EXPECT_GT(third.number, first.number);
}

TEST_F(TransactionCoreTest, AFailedWriteIsAbortedAndLeavesNothing) {
  const WriteTicket first = Ticket(1);
  EXPECT_EQ(Said(Finish(first, MakeError(Reason::kProducerFenced, "Forged."))), "PRODUCER_FENCED");
  EXPECT_EQ(sent.at(0).order.marker.commits, kAbort);
  Mark(sent[0], /*succeeds=*/false);
  EXPECT_EQ(Said(Describe("w")), "UNKNOWN_TRANSACTION");
  EXPECT_EQ(Got(Inquire(first.producer, kFirst)).orphans.size(), 1);
  EXPECT_NE(Ticket(1).producer.id, first.producer.id);
}

TEST_F(TransactionCoreTest, AWriteThatWasAbortedCannotCommit) {
  const WriteTicket late = Ticket(1);
  Pass(kWriteTimeout);
  MarkAll();
  const WriteTicket retry = Ticket(1);
  EXPECT_EQ(Said(Finish(late)), "TRANSACTION_PENDING");
  Got(Send<bool>(AbortTransactionCommand{"w"}));
  EXPECT_EQ(Said(Finish(retry)), "TRANSACTION_PENDING");
}

TEST_F(TransactionCoreTest, WritersAndProducersCannotShareAName) {
  Got(Init());
  Got(Finish(Ticket(1)));
  EXPECT_EQ(Said(Begin(1, "content", "t")), "INVALID_ARGUMENT");
  EXPECT_EQ(Said(Init(std::nullopt, "w")), "INVALID_ARGUMENT");
}

// ---- both ----

TEST_F(TransactionCoreTest, OnlyWhatWillGetNoMarkerIsAnOrphan) {
  const ProducerPair producer = Open();
  const WriteTicket ticket = Ticket(1);
  EXPECT_TRUE(Got(Inquire(producer, kFirst)).orphans.empty());
  EXPECT_TRUE(Got(Inquire(ticket.producer, kFirst)).orphans.empty());
  EXPECT_FALSE(Got(Inquire(producer, kSecond)).orphans.empty());
  Got(End(producer, kCommit));
  Load();
  EXPECT_TRUE(Got(Inquire(producer, kFirst)).orphans.empty());
  EXPECT_FALSE(Got(Inquire(ticket.producer, kFirst)).orphans.empty());
}

TEST_F(TransactionCoreTest, AReplacedCoordinatorNamesNoOrphanAndRefusesNothing) {
  const ProducerPair unknown = {ProducerId(5), ProducerEpoch(0)};
  can_store = false;
  EXPECT_EQ(Said(Inquire(unknown, kFirst)), "OUTCOME_UNKNOWN");
  can_store = false;
  EXPECT_EQ(Said(Permit(unknown, {kFirst})), "OUTCOME_UNKNOWN");
  can_store = false;
  EXPECT_EQ(Said(Begin(2, "content")), "OUTCOME_UNKNOWN");
}

TEST_F(TransactionCoreTest, AnOperatorAbortsOnlyWhatIsOpen) {
  const ProducerPair producer = Open();
  const ProducerPair other = {producer.id, ProducerEpoch(3)};
  EXPECT_EQ(Said(Send<bool>(AbortTransactionCommand{other})), "PRODUCER_FENCED");
  EXPECT_EQ(Said(Send<bool>(AbortTransactionCommand{producer})), "OK");
  EXPECT_EQ(Said(End(producer, kCommit)), "PRODUCER_FENCED");
  const ProducerPair next = Got(End(producer, kAbort));
  Got(Permit(next, {kSecond}));
  Got(End(next, kCommit));
  EXPECT_EQ(Said(Send<bool>(AbortTransactionCommand{"t"})), "INVALID_TRANSACTION_STATE");
}

TEST_F(TransactionCoreTest, IdleIdsMakeRoomExceptWritersWithAState) {
  Got(Finish(Ticket(1, "kept"), {}, "kept", "position"));
  MarkAll();
  Pass(1s);
  Got(Init(std::nullopt, "oldest"));
  Pass(1s);
  Got(Init());
  EXPECT_EQ(Said(Init(std::nullopt, "more")), "LIMIT_EXCEEDED");
  EXPECT_EQ(Said(Begin(1, "content")), "LIMIT_EXCEEDED");
  Pass(kIdIdleMin);
  EXPECT_EQ(Said(Init(std::nullopt, "more")), "OK");
  Load();
  EXPECT_EQ(Said(Describe("oldest")), "UNKNOWN_TRANSACTION");
  EXPECT_EQ(Said(Describe("t")), "OK");

  now.wall += int64_t{8} * 86'400'000;
  now.may_age = false;
  Pass(13h);
  EXPECT_EQ(Said(Describe("t")), "OK");
  now.may_age = true;
  Pass(2min);
  EXPECT_EQ(Said(Describe("t")), "UNKNOWN_TRANSACTION");
  EXPECT_EQ(Said(Describe("kept")), "OK");
}

TEST_F(TransactionCoreTest, AnIdIsDeletedWithItsStateOnceItsTransactionHasEnded) {
  const WriteTicket ticket = Ticket(1);
  EXPECT_EQ(Said(Send<bool>(DeleteIdCommand{"w"})), "INVALID_TRANSACTION_STATE");
  Got(Finish(ticket, {}, "w", "position"));
  const auto deleted = Send<bool>(DeleteIdCommand{"w"});
  EXPECT_EQ(Said(deleted), "waits");
  MarkAll();
  EXPECT_EQ(Said(deleted), "OK");
  Load();
  EXPECT_EQ(Said(Send<bool>(DeleteIdCommand{"w"})), "UNKNOWN_TRANSACTION");
}

// ---- budgets ----

class TransactionBudgetTest : public TransactionCoreTest {
 protected:
  TransactionBudgetTest() : TransactionCoreTest({.ids_max = 4, .bytes_max = 1'000}) {
    owner_ = "User:loud";
  }
  std::string Commit(const std::string& id, size_t state_bytes) {
    const auto finished = Finish(Ticket(1, id), {}, id, std::string(state_bytes, 's'));
    MarkAll();
    return Said(finished);
  }
};

TEST_F(TransactionBudgetTest, AnOwnerHasItsPartOfTheIdsAndOnlyItsOwnMakeRoom) {
  owner_ = "User:quiet";
  Got(Init(std::nullopt, "idle"));
  owner_ = "User:loud";
  for (const char* id : {"a", "b"}) ASSERT_EQ(Commit(id, 1), "OK");
  Load();
  MarkAll();
  Pass(kIdIdleMin + 1s);
  EXPECT_EQ(Said(Init()), "LIMIT_EXCEEDED");
  EXPECT_EQ(Said(Begin(2, "content", "a")), "OK");
  EXPECT_EQ(Got(Describe("idle")).owner, "User:quiet");
  Got(Send<bool>(DeleteIdCommand{"b"}));
  EXPECT_EQ(Said(Init()), "OK");
}

TEST_F(TransactionBudgetTest, StatesFillOnlyTheirOwnersBudget) {
  EXPECT_EQ(Commit("a", 400), "OK");
  EXPECT_EQ(Commit("b", 400), "LIMIT_EXCEEDED");
  owner_ = "User:quiet";
  EXPECT_EQ(Commit("c", 400), "OK");
}

TEST_F(TransactionBudgetTest, AStateThatIsTooLargeCostsNoIdleProducerItsId) {
  Got(Init());
  Pass(kIdIdleMin + 1s);
  EXPECT_EQ(Commit("a", 600), "LIMIT_EXCEEDED");
  EXPECT_EQ(Said(Describe()), "OK");
}

TEST_F(TransactionBudgetTest, StatesTakeNoRoomFromTheTransactionsOfProducers) {
  owner_ = "";
  EXPECT_EQ(Commit("a", 890), "OK");
  EXPECT_EQ(Said(Permit(Got(Init()), {kFirst, kSecond})), "OK");
}

TEST_F(TransactionBudgetTest, AnOwnerHasItsPartOfTheParticipantsAndOfTheCallsThatWait) {
  const ProducerPair producer = Got(Init());
  EXPECT_EQ(Said(Permit(producer, {"a", "b", "c", "d", "e", "f"})), "LIMIT_EXCEEDED");
  Got(Permit(producer, {kFirst}));
  Got(EndOn(now.mono, producer, kCommit));
  for (size_t i = 0; i < kHeldCommandsMax / 2; ++i) {
    core->Handle(PermitCommand{"t", producer, {{kFirst}}, true, [](const auto&) {}}, now);
  }
  EXPECT_EQ(Said(Permit(producer, {kFirst})), "OVERLOADED");
  owner_ = "User:quiet";
  Ticket(1);
  EXPECT_EQ(Said(Begin(1, "content")), "waits");
}

// ---- records ----

TEST_F(TransactionCoreTest, ARecordHasTheDocumentedBytes) {
  const IdState state = {.kind = WriterCommit{2, "d", "s"}, .updated_at = TimestampMs(1'000)};
  const TransactionLogRecord record = EncodeIdRecord("w", &state);
  EXPECT_EQ(record.key, FormatExample("transaction-key"));
  EXPECT_EQ(record.value, FormatExample("transaction-value"));
}

TEST_F(TransactionCoreTest, DamagedRecordsAreRefusedAndLaterTypesSkipped) {
  Open();
  const auto& [key, value] = *log.rbegin();
  for (size_t size = 0; size < value->size(); ++size) {
    EXPECT_EQ(ReasonOf(ParseIdRecord(key, value->substr(0, size)).status()), Reason::kCorruptLog);
  }
  EXPECT_FALSE(ParseIdRecord("", *value).ok());
  EXPECT_FALSE(ParseIdRecord("\x09later", "anything")->has_value());
}

}  // namespace
}  // namespace catamaran::broker
