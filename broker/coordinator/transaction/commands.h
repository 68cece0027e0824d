// Requests to a transaction coordinator, and its responses: plain values. Names and sizes were
// validated when the request was received.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/batch/marker.h"
#include "base/clock.h"
#include "base/ids.h"

namespace catamaran::broker {

// Flink asks for an hour.
inline constexpr Duration kTransactionTimeoutMax = std::chrono::hours(1);
inline constexpr size_t kPartitionsPerTransactionMax = 10'000;
inline constexpr size_t kGroupsPerTransactionMax = 100;
inline constexpr size_t kWriterStateBytesMax = 4'096;
// A command that must wait gets kTransactionPending after this time.
inline constexpr Duration kTransactionWaitMax = std::chrono::seconds(5);

template <class Answer>
using TransactionReply = absl::AnyInvocable<void(absl::StatusOr<Answer>)>;

// A partition, or a group by its name.
using Participant = std::variant<TopicPartitionId, std::string>;

struct Participants {
  std::set<Participant> all;
  // Metadata of this revision has the topics. If later metadata lacks one, it was deleted.
  MetadataRevision revision{0};
};

// ---- Kafka's producers ----
// Errors of all three commands: kUnknownTransaction (the id is unknown, or has another producer
// id), kProducerFenced (another epoch), kTransactionPending (an earlier transaction is still
// ending).

// Aborts what is open, and answers with a new epoch once that is done everywhere. Only an unknown
// id gets epoch 0. Errors: kInvalidArgument (a writer has the id), kLimitExceeded.
struct InitProducerCommand {
  std::string id;
  Duration timeout{0};
  std::optional<ProducerPair> current;  // absent: fences the producer that has the id now
  TransactionReply<ProducerPair> reply;
  std::string owner = {};  // of the id, if it's new (base/budget.h)
};

// Replies once the producer can write to the participants. Errors: kInvalidTransactionState
// (without `adds`: one of them isn't in the transaction), kLimitExceeded.
struct PermitCommand {
  std::string id;
  ProducerPair producer;
  Participants participants;
  bool adds = true;
  TransactionReply<TransactionNumber> reply;
};

// Replies with the pair for the next transaction, once the decision is stored. Errors:
// kInvalidTransactionState (a commit of nothing, or a retry with the other result),
// OldConnection().
struct EndTransactionCommand {
  std::string id;
  ProducerPair producer;
  bool commits = false;
  bool raises_epoch = false;   // KIP-890
  MonotonicTime connected_at;  // when the request's connection was accepted
  TransactionReply<ProducerPair> reply;
};

// ---- writers ----

// The producer id, epoch and number that a writer's transaction uses.
struct WriteTicket {
  ProducerPair producer;
  TransactionNumber number{0};
};

// Replies with a ticket, or with the first answer if this is a retry. A FinishWriteCommand must
// follow a ticket. Errors: kVersionMismatch, kInvalidArgument (a producer has the id),
// kLimitExceeded, kOverloaded, kTransactionPending.
struct BeginWriteCommand {
  std::string id;
  int64_t sequence = 0;
  std::string digest;
  Participants participants;
  TransactionReply<std::variant<WriteTicket, std::string>> reply;
  std::string owner = {};  // as in InitProducerCommand
};

// Commits if `failure` is OK, which means that all participants have stored their parts. Errors:
// `failure`; kTransactionPending (the transaction was aborted meanwhile), kLimitExceeded.
struct FinishWriteCommand {
  std::string id;
  WriteTicket ticket;
  absl::Status failure;
  std::string state;
  std::string answer;
  TransactionReply<bool> reply;
};

struct WriterState {
  int64_t sequence = 0;
  std::string state;
};

// Waits for a transaction of the writer that is running. Errors: kInvalidArgument (a producer has
// the id), kTransactionPending.
struct GetWriterCommand {
  std::string id;
  TransactionReply<WriterState> reply;
};

// ---- operators ----

enum class TransactionPhase : uint8_t {
  kEmpty,
  kOpen,
  kCommitting,
  kAborting,
  kCommitted,
  kAborted
};

struct TransactionDescription {
  std::string id;
  bool is_writer = false;
  TransactionPhase phase = TransactionPhase::kEmpty;  // of its newest transaction
  ProducerPair producer;  // for a writer, set only while a transaction is unfinished
  Duration timeout{0};
  std::optional<Duration> age;  // of its oldest unfinished transaction
  int64_t sequence = 0;         // of a writer
  // The participants of the open transaction, and those that lack a marker. Empty in lists.
  std::set<Participant> participants;
  std::string owner = {};
};

struct TransactionFilter {
  std::string after;            // only later ids
  size_t count_max = SIZE_MAX;  // of each coordinator
  bool include_finished = true;
  std::set<ProducerId> producers = {};  // empty: all
};

// Error: kUnknownTransaction.
struct DescribeTransactionCommand {
  std::string id;
  TransactionReply<TransactionDescription> reply;
};

// Aborts the open transaction, as its timeout would. Errors: kUnknownTransaction,
// kInvalidTransactionState (none is open), kProducerFenced (it has another epoch).
struct AbortTransactionCommand {
  std::variant<std::string, ProducerPair> whose;
  TransactionReply<bool> reply;
};

// Forgets the id, also a writer's state. Errors: kUnknownTransaction, kInvalidTransactionState (it
// has an open transaction), kTransactionPending.
struct DeleteIdCommand {
  std::string id;
  TransactionReply<bool> reply;
};

// ---- other brokers ----

// The result of a transaction, on its way to participants.
struct MarkerOrder {
  Marker marker;
  Participants participants;
};

// An attempt to deliver a MarkerOrder has ended at some participants.
struct MarkedCommand {
  std::string id;
  Marker marker;
  std::set<Participant> marked;
  bool has_failed = false;  // the attempt has failed at other participants
};

// A transaction that is open at a participant.
struct Inquiry {
  ProducerPair producer;
  Participant participant;
};

struct InquiryAnswer {
  // The indexes of the inquiries whose transactions will never get a marker from a coordinator.
  std::vector<size_t> orphans;
  std::vector<Duration> ages;  // of each inquiry's transaction, or 0. Empty for `asks_undecided`
  // The rising indexes of the inquiries whose producer has an open transaction at the participant,
  // and no decided one that might lack its marker there.
  std::vector<size_t> undecided = {};
};

struct InquireCommand {
  std::vector<Inquiry> inquiries;
  TransactionReply<InquiryAnswer> reply;
  bool asks_undecided = false;  // only for InquiryAnswer::undecided. The epochs don't count
};

using TransactionCommand =
    std::variant<InitProducerCommand, PermitCommand, EndTransactionCommand, BeginWriteCommand,
                 FinishWriteCommand, GetWriterCommand, DescribeTransactionCommand,
                 AbortTransactionCommand, DeleteIdCommand, MarkedCommand, InquireCommand>;

}  // namespace catamaran::broker
