// What the fronts can do with transactions. broker/coordinator/transaction/README.md has the rules.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "broker/coordinator/group/commands.h"
#include "broker/coordinator/transaction/commands.h"
#include "broker/service/append.h"
#include "broker/service/service_context.h"
#include "broker/service/transactions/transact.h"

namespace catamaran::broker {

class MarkerWaits;
class TransactionManager;
class TransactionWatch;

// The producer that writes in a transaction of Kafka's protocol.
struct TransactionalSender {
  std::string id;
  // KIP-890: a write adds its partition or group to the transaction, and each transaction has its
  // own epoch.
  bool adds = false;
};

struct TransactionListing {
  std::vector<TransactionDescription> transactions;  // in no order
  bool is_whole = true;  // false: some are still being loaded, or rights aren't known
};

// From this age on, the cluster's health reports an open transaction.
inline constexpr Duration kLongTransactionAge = std::chrono::minutes(1);

// The open transactions in this broker's partitions and groups, as of the last few seconds.
struct OpenTransactionStats {
  int64_t open = 0;        // each counts once for each of its partitions and groups here
  int64_t open_long = 0;   // those of them from kLongTransactionAge on
  Duration oldest_age{0};  // as its coordinator says, or else since this broker first saw it
  Participant oldest_at = {};
  ProducerId oldest_producer = kNoProducerId;
};

// Thread-safe. Each method calls its reply exactly once, on any thread. Most begin with Authorize.
// kLeaderUnknown: another broker coordinates the id (see Locate), or none does at present.
class Transactions {
 public:
  // `context` must outlive it and the calls.
  Transactions(const ServiceContext* context, std::shared_ptr<TransactionManager> manager,
               std::shared_ptr<TransactionWatch> watch);

  // Errors: a denial, kInvalidArgument (not a valid id).
  absl::Status Authorize(const CallContext& call, Operation operation, const std::string& id) const;

  // Finds the id's coordinator. Waits for a while if the id has none. `create`: the first id of a
  // cluster creates the internal topic; without it, the error is kUnknownTransaction.
  void Locate(const CallContext& call, Operation operation, const std::string& id, bool create,
              Reply<BrokerId> found);
  // The brokers that coordinate ids, and kNoBroker if some ids have none.
  std::set<BrokerId> Coordinators() const;

  // ---- on the coordinator's broker ----
  // kInvalidArgument with the metadata `timeout_ms_max` for a timeout out of range.
  void Init(const CallContext& call, InitProducerCommand command);
  // The caller has found the partitions with the right to write, and has the right to read the
  // groups. This fills in the revision.
  void Add(const CallContext& call, PermitCommand command);
  void End(const CallContext& call, EndTransactionCommand command);
  // Writes the records and commits the offsets, all or none (transact.cc). Needs the rights to
  // write to the writer and the topics, and to read the group and its topics. Call it on the pool
  // if the request is large.
  void Transact(const CallContext& call, TransactRequest request, Reply<TransactAnswer> reply);
  void GetWriter(const CallContext& call, GetWriterCommand command);
  // Leaves out the topics and groups that the caller can't describe.
  void Describe(const CallContext& call, DescribeTransactionCommand command);
  // Needs the right to write to the id, or to alter the cluster. Use ForAbort for its Locate.
  void Abort(const CallContext& call, const std::string& id, Reply<bool> reply);
  // Needs the same rights as Abort.
  void Delete(const CallContext& call, const std::string& id, Reply<bool> reply);
  CallContext ForAbort(const CallContext& call) const;
  // The ids that are coordinated here and that the caller can describe.
  void List(const CallContext& call, TransactionFilter filter,
            absl::AnyInvocable<void(TransactionListing)> reply);

  // ---- on any broker ----
  // As Append (append.h), after the coordinator has permitted the transactional batches. Its errors
  // (PermitCommand, kLeaderUnknown) are those of each batch. kTransactionPending also means that a
  // permit was outdated: the client's retry gets a new one.
  void Append(const CallContext& call, const TransactionalSender& sender, AppendRequest request,
              Task dispatched, Reply<AppendAnswer> reply);
  // As Groups::Commit, on the group's coordinator. `command.transaction` must be set, except for
  // its number.
  void CommitOffsets(const CallContext& call, const TransactionalSender& sender,
                     CommitCommand command);
  // Aborts the whole open transaction of a producer. Needs the right to alter the cluster.
  void AbortProducer(const CallContext& call, ProducerPair producer, Reply<bool> reply);
  // On the partition's leader, or a follower that is in sync. Needs the right to read the topic.
  void DescribeProducers(const CallContext& call, const PartitionAddress& partition,
                         Reply<std::vector<storage::ProducerDescription>> reply);
  // On the partition's leader, for a caller that has checked the rights. Replies with bounds whose
  // last stable offset is past all that was committed before this call, or at a transaction that
  // was still undecided during it (T7 in docs/invariants.md). kLeaderUnknown: a marker or its
  // coordinator has taken too long.
  void AwaitMarkers(FoundPartition partition, Reply<PartitionView> reply);

  OpenTransactionStats stats() const;

 private:
  class Writing;  // one call of Transact

  // The caller has checked the rights to its participants.
  void BeginWrite(const CallContext& call, BeginWriteCommand command);
  template <class Command>
  void Submit(const CallContext& call, Operation operation, Command command);

  const ServiceContext* const context_;
  const std::shared_ptr<TransactionManager> manager_;
  const std::shared_ptr<TransactionWatch> watch_;
  const std::shared_ptr<MarkerWaits> marker_waits_;
};

}  // namespace catamaran::broker
