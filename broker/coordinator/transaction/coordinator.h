// Coordinates the transactions of one partition of __transaction_state: a core without threads,
// clock or I/O (../core.h). docs/invariants.md has its rules. Not thread-safe.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/budget.h"
#include "base/times.h"
#include "broker/coordinator/transaction/commands.h"
#include "broker/coordinator/transaction/records.h"
#include "broker/coordinator/transaction/state.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// The limits are those of one partition of __transaction_state.
struct TransactionOptions {
  size_t ids_max = 20'000;
  int64_t bytes_max = 64 << 20;  // for participants, and again for writers' states and answers
  // An idle id is forgotten after this time, unless it's a writer with a state.
  Duration retention = std::chrono::hours(24 * 7);
  // A producer id is replaced when it reaches this epoch.
  ProducerEpoch epoch_max{32'767};
  std::shared_ptr<BudgetBook> budgets = std::make_shared<BudgetBook>();
};

// At a limit, ids that have been idle for this long make room. Clients stop retrying sooner.
inline constexpr Duration kIdIdleMin = std::chrono::minutes(15);
// Decided transactions of one id that lack markers. At this limit, the id's next transaction waits.
inline constexpr size_t kEndingTransactionsMax = 4;
// Calls of Transact that write or wait for their markers.
inline constexpr size_t kRunningWritesMax = 1'000;
inline constexpr size_t kHeldCommandsMax = 10'000;
// A writer's transaction is aborted after this time.
inline constexpr Duration kWriteTimeout = std::chrono::seconds(15);
// An attempt to deliver markers ends within this time.
inline constexpr Duration kMarkerAttemptMax = std::chrono::seconds(5);

// What a coordinator needs from its broker.
struct TransactionSeams {
  // A producer id that was never used, and that leads an inquiry to this id's coordinator. nullopt:
  // ask again in a moment.
  std::function<std::optional<ProducerId>(const std::string& id)> new_producer_id;
  // Called from Output::answers. Results return as MarkedCommand, but can be lost.
  std::function<void(const std::string& id, const MarkerOrder&)> deliver;
};

class TransactionCoordinator {
 public:
  struct Output {
    std::vector<TransactionLogRecord> records;  // each is consistent by itself
    std::vector<absl::AnyInvocable<void(const absl::Status& stored)>> answers;
    int64_t committed = 0;
    int64_t aborted = 0;
    int64_t timed_out = 0;  // of the aborted ones
  };
  using Command = TransactionCommand;

  TransactionCoordinator(TransactionOptions options, TransactionSeams seams)
      : options_(options), seams_(std::move(seams)) {}
  TransactionCoordinator(const TransactionCoordinator&) = delete;
  TransactionCoordinator& operator=(const TransactionCoordinator&) = delete;

  absl::Status Replay(std::string_view key, std::optional<std::string_view> value);
  void FinishLoading(const metadata::ImageRef&, const Times& now);
  void Handle(Command command, const Times& now);
  static void Reject(Command command, const absl::Status& status);
  // Does nothing: the code that delivers markers detects deleted topics.
  void SetTopics(const metadata::ImageRef&, const std::vector<TopicId>&) {}
  void Tick(const Times& now);
  Duration tick_interval() const;
  size_t pending_records() const { return changed_.size(); }
  Output TakeOutput(const Times& now);
  static TransactionLogRecord Mark() { return EncodeProofRecord(); }
  void Close(const absl::Status& reason);

  // Lists the ids for which `visible` is true, in order.
  std::vector<TransactionDescription> List(const TransactionFilter& filter,
                                           const std::function<bool(const std::string&)>& visible,
                                           MonotonicTime now) const;
  void CheckInvariants() const;

 private:
  using Id = std::pair<const std::string, IdState>;
  struct Held {
    Command command;
    MonotonicTime until;
    std::shared_ptr<const void> credit;  // of its id's owner
  };

  // Each returns false if the command must wait. It's then called again when something has changed,
  // so whatever it did before must be safe to repeat.
  bool Decide(InitProducerCommand& command);  // producers.cc
  bool Decide(PermitCommand& command);
  bool Decide(EndTransactionCommand& command);
  bool Decide(BeginWriteCommand& command);  // writers.cc
  bool Decide(FinishWriteCommand& command);
  bool Decide(GetWriterCommand& command);
  bool Decide(MarkedCommand& command);  // markers.cc
  bool Decide(InquireCommand& command);
  bool Decide(DescribeTransactionCommand& command);  // operators.cc
  bool Decide(AbortTransactionCommand& command);
  bool Decide(DeleteIdCommand& command);

  // OK if `producer` is the current pair of `id`, which can be null.
  absl::Status CheckCurrent(const std::string& name, const Id* id, ProducerPair producer) const;
  absl::Status Extend(Id& id, const Participants& added);
  bool EndUnderPreviousPair(Id& id, EndTransactionCommand& command);
  void RaiseEpoch(ProducerState& producer);
  bool AnswerWithPair(Id& id, TransactionReply<ProducerPair>& reply);
  std::optional<ProducerId> NewProducerId(const std::string& name);

  std::optional<WriteTicket> TakeTicket(const std::string& name);
  void ReturnTicket(const Transaction& finished);

  void Open(Id& id, ProducerPair producer, TransactionNumber number, Duration timeout);
  // Decides the open transaction. Its markers leave with the next output, once that is stored.
  void End(Id& id, bool commits);
  // Aborts the open transaction without a request from its client, which finds out later.
  void Abort(Id& id);
  void SendMarkers(Id& id);
  std::vector<size_t> FindUndecided(const std::vector<Inquiry>& inquiries) const;

  Id* Find(const std::string& name);
  // Returns kLimitExceeded unless the limits and the owner's budgets have room for `growth`.
  // Forgets idle ids if necessary, but never `keep`.
  absl::Status MakeRoom(const IdCost& growth, const std::string& owner, const std::string& keep);
  bool HasRoom(const IdCost& growth) const;
  absl::Status CheckBudgets(const IdCost& growth, const std::string& owner) const;
  void SetCost(IdState& state, const IdCost& cost);
  bool CanForget(const Id& id) const;
  void Forget(const std::string& name);
  void ForgetOldIds();
  void DateLoadedTransactions();
  // Call one of these after each change of an id: Store if the change must be stored before the
  // answers, otherwise Account.
  void Store(Id& id);
  void Account(Id& id);
  void RetryHeld(const std::string& name);
  TimestampMs ConfirmedTime() const { return now_.may_age ? now_.wall : kNoTimestamp; }

  // Answers from memory, which a replaced coordinator can do, too. `result`: an Answer or an error.
  template <class Answer, class Result>
  bool AnswerUnproved(TransactionReply<Answer>& reply, Result result) {
    output_.answers.push_back(
        [to = std::move(reply), what = std::move(result)](const absl::Status& stored) mutable {
          stored.ok() ? to(std::move(what)) : to(stored);
        });
    return true;
  }
  // Answers once a record has shown that this is still the coordinator.
  template <class Result, class To>
  bool Answer(To& reply, Result result) {
    needs_proof_ = true;
    return AnswerUnproved(reply, std::move(result));
  }

  const TransactionOptions options_;
  const TransactionSeams seams_;
  Times now_;
  std::map<std::string, IdState> ids_;
  IdCost cost_;  // Invariant: the sum of IdState::cost
  const LedgerRef own_ids_ =
      options_.budgets->Open(BudgetKind::kTransactionalIds, static_cast<int64_t>(options_.ids_max));
  const LedgerRef own_participant_bytes_ =
      options_.budgets->Open(BudgetKind::kTransactionBytes, options_.bytes_max);
  const LedgerRef own_writer_bytes_ =
      options_.budgets->Open(BudgetKind::kWriterBytes, options_.bytes_max);
  const LedgerRef own_writes_ =
      options_.budgets->Open(BudgetKind::kRunningWrites, kRunningWritesMax);
  const LedgerRef own_held_ = options_.budgets->Open(BudgetKind::kWaitingCalls, kHeldCommandsMax);
  std::set<std::string> busy_;  // Invariant: the ids with an unfinished transaction

  std::map<std::string, std::vector<Held>> held_;
  size_t held_count_ = 0;  // Invariant: the commands in held_; <= kHeldCommandsMax
  bool awaits_producer_id_ = false;
  std::set<std::string> woken_;  // changed since the last output, so markers or commands are due

  // Writers share producer ids, which no other coordinator uses, not even after a load.
  std::set<ProducerId> writers_producers_;
  std::vector<WriteTicket> spare_tickets_;  // the last ticket of each unused producer id

  std::set<std::string> changed_;   // to be stored with the next output
  std::set<std::string> outdated_;  // their records list markers that have arrived
  bool needs_proof_ = false;
  Output output_;

  MonotonicTime loaded_;
  bool is_dated_ = false;  // DateLoadedTransactions has run
  MonotonicTime store_outdated_at_;
  MonotonicTime forget_old_at_;
  std::map<std::string, MonotonicTime> make_room_at_;  // by owner, after a failed search
};

// kUnknownTransaction.
absl::Status UnknownTransactionalId(const std::string& id);
// The memory of participants, for the limit.
inline int64_t ParticipantBytes(size_t count) { return static_cast<int64_t>(count) * 96; }

}  // namespace catamaran::broker
