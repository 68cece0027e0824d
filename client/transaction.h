// Transactions: values that Writer, GroupConsumer and Admin share. transaction_service.proto in
// proto/catamaran/v1 explains them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "base/ids.h"
#include "client/client_options.h"
#include "client/group.h"

namespace catamaran::client {

// The records of one partition that a transaction has processed.
struct ProcessedRecords {
  TopicPartition partition;
  GroupPosition next;  // the offset to commit
  // Of the first of these records. If the group's committed offset is higher, the transaction fails
  // with kVersionMismatch. Absent: not checked.
  std::optional<Offset> first_offset = {};
  TopicId topic_id = {};  // protects a recreated topic with the same name; nil: not checked
};

// The offsets that a transaction commits. A member gets them from GroupConsumer::ProgressAfter.
struct TransactionProgress {
  std::string group;
  std::vector<ProcessedRecords> partitions;  // 1 to 1,000, each partition once
  std::string member_id = {};                // empty: not a member, and the group must have none
  int32_t member_epoch = 0;
};

// kCommitting, kAborting: some of its partitions or groups don't know the result yet.
enum class TransactionState : uint8_t {
  kUnknown,
  kEmpty,  // the producer has begun none since it started
  kOpen,   // it isn't decided, and holds back readers of its partitions
  kCommitting,
  kAborting,
  kCommitted,
  kAborted,
};

// A writer or a transactional id of a Kafka producer, and its newest transaction.
struct TransactionSummary {
  std::string id;
  bool is_writer = false;
  TransactionState state = TransactionState::kUnknown;
  std::optional<ProducerPair> producer;  // absent for a writer without an unfinished transaction
  std::optional<Duration> age;           // of its oldest unfinished transaction; absent: none
  Duration timeout{0};                   // an open transaction is aborted at this age
  int64_t sequence = 0;                  // of a writer's last committed transaction
  BrokerId coordinator = kNoBroker;
  std::string owner = {};  // the principal whose budget it counts in; empty: none
};

struct TransactionFilter {
  bool include_finished = false;              // also ids without an unfinished transaction
  std::vector<ProducerId> producer_ids = {};  // at most 10,000; empty: all
};

struct TransactionList {
  std::vector<TransactionSummary> transactions;  // by id
  absl::Status incomplete;                       // why some are missing; OK: none is
};

struct TransactionDescription {
  TransactionSummary transaction;
  // Those of the open transaction, and those that still wait for a result.
  std::vector<TopicPartition> partitions;
  std::vector<std::string> groups;
};

}  // namespace catamaran::client
