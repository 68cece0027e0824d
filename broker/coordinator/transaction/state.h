// What a transaction coordinator knows about one id: plain values.
#pragma once

#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "broker/coordinator/transaction/commands.h"

namespace catamaran::broker {

// An unfinished transaction: it's open, or decided and some markers might be missing.
struct Transaction {
  Marker marker() const { return {{producer.id, marker_epoch}, number, commits}; }

  ProducerPair producer;  // as in its batches
  TransactionNumber number{0};
  Participants participants;            // once it's decided: those that might lack their marker
  TimestampMs began_at = kNoTimestamp;  // only from a confirmed clock
  bool commits = false;                 // once it's decided
  ProducerEpoch marker_epoch{0};        // once it's decided
  TimestampMs began_unconfirmed{0};     // instead of began_at, and only for `shown_from`; 0: none

  // Not stored.
  MonotonicTime began;
  MonotonicTime shown_from;  // its age for operators, which also trusts unconfirmed clocks
  MonotonicTime due;         // open: its timeout. Decided: when its markers are sent (again)
};

// The state of a producer of Kafka's protocol.
struct ProducerState {
  ProducerPair current;  // no client gets the highest epoch: it only ends a transaction
  // The pair that `current` replaced, for as long as the producer with that pair can continue.
  std::optional<ProducerPair> previous;
  bool previous_committed = false;
  Duration timeout{0};
  TransactionNumber number{0};         // of its newest transaction
  std::optional<bool> last_committed;  // absent: none was decided since it started

  // Not stored.
  bool previous_aborted = false;  // by the producer with that pair
  MonotonicTime newest_connection;
};

// The last committed transaction of a writer.
struct WriterCommit {
  int64_t sequence = 0;  // 0: it has none, and no record
  std::string digest;
  std::string state;
  std::string answer;

  std::string open_digest;  // not stored
};

// What ids take of a coordinator's limits.
struct IdCost {
  bool operator==(const IdCost&) const = default;

  int64_t ids = 0;
  int64_t participant_bytes = 0;
  int64_t writer_bytes = 0;  // of states and answers
  int64_t writes = 0;        // unfinished transactions of writers
};

struct IdState {
  ProducerState* producer() { return std::get_if<ProducerState>(&kind); }
  const ProducerState* producer() const { return std::get_if<ProducerState>(&kind); }
  WriterCommit* writer() { return std::get_if<WriterCommit>(&kind); }
  const WriterCommit* writer() const { return std::get_if<WriterCommit>(&kind); }
  bool is_busy() const { return open.has_value() || !ending.empty(); }

  std::variant<ProducerState, WriterCommit> kind;
  // For a writer, only committed transactions are stored: the inquiry aborts the others.
  std::optional<Transaction> open;
  std::vector<Transaction> ending;        // the oldest first
  TimestampMs updated_at = kNoTimestamp;  // only from a confirmed clock
  std::string owner = {};

  // Not stored.
  MonotonicTime touched;
  IdCost cost;  // as it's counted
};

}  // namespace catamaran::broker
