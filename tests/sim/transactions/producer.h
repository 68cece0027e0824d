// A transactional producer of Kafka's protocol, before or after KIP-890. It retries and gives up as
// Java's client does, and its application commits, aborts, stalls and crashes.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "broker/kafka_wire/records.h"
#include "broker/kafka_wire/transactions.h"
#include "tests/sim/kafka/client.h"
#include "tests/sim/transactions/stage.h"

namespace catamaran::sim {

class TransactionalProducer final : public KafkaClient {
 public:
  enum class Protocol : uint8_t { kOlder, kNewer, kEither };  // kEither: chosen at each start

  // A rival is a second instance with the same id. Each makes a zombie of the other.
  TransactionalProducer(Stage* stage, const std::string& id, Protocol protocol, bool is_rival);

  // It has nothing more to do in this act.
  bool is_done() const { return transaction_ == nullptr && in_flight_ == 0 && !WantsMore(); }

 private:
  enum class Step : uint8_t { kInit, kBegin, kAddPartitions, kProduce, kOffsets, kEnd };
  struct Batch {
    std::vector<Ledger::Write*> writes;
    int32_t sequence = 0;
    bool was_sent = false;
  };
  using Queue = std::list<Batch>;

  void Tick() override;
  bool WantsMore() const;
  void Advance();
  void Crash();

  // `done` gets the response, or null. `version`: of the older protocol.
  template <class Request, class Done>
  void Ask(int32_t broker, Request request, int16_t version, Done done);
  bool IsReady(int32_t broker);
  // The broker, once requests can be sent to it. Else it works towards that.
  std::optional<int32_t> Coordinator(const std::string& key);
  bool Accept(kafka::ErrorCode error, std::string_view api);
  void OnFenced(const std::string& what);
  void NoteTimeout();
  bool NoteUnanswered(int32_t broker, bool was_accepted);
  void Adopt(int64_t id, int16_t epoch);

  void Init();
  void Begin();
  void AddPartitions();
  void Produce();
  void Send(Ledger::Partition* partition, Queue::iterator batch, int32_t broker);
  void AddOffsets();
  void CommitOffsets();
  void GiveUp();
  void End();
  void OnEnded(const kafka::EndTxnResponse& response);
  void Leave(Step next);

  Stage* const stage_;
  Ledger& ledger_;
  Stage::Rivalry& rivalry_;
  const std::string id_;
  const Protocol protocol_;
  const bool is_rival_;
  const Duration timeout_;
  const Duration delivery_timeout_;
  // It sends EndTxn without waiting for ApiVersions, which Java's client never does.
  const bool is_hasty_;

  Step step_ = Step::kInit;
  int in_flight_ = 0;
  MonotonicTime wake_at_;  // true time, as are the others
  bool has_rested_ = false;
  bool has_committed_last_ = false;
  std::map<std::string, int32_t> coordinators_;

  // Of this start of the application.
  bool is_newer_ = false;
  std::optional<ProducerPair> pair_;
  MonotonicTime initialized_at_;
  int64_t inits_known_ = 0;  // Rivalry::inits_ended, if nobody else had sent one

  // Of the pair.
  std::map<TopicPartitionId, int32_t> sequences_;
  MonotonicTime open_since_ = kNever;       // the coordinator has no older open transaction
  MonotonicTime stray_add_since_ = kNever;  // a request without an answer can open one later
  bool might_have_timed_out_ = false;
  bool met_stray_ = false;
  bool has_late_request_ = false;

  // Of the transaction.
  Ledger::Transaction* transaction_ = nullptr;
  std::map<TopicPartitionId, Queue> queues_;
  size_t offsets_stored_ = 0;
  bool has_added_ = false;  // anything
  bool has_added_group_ = false;
  bool commits_ = false;
  bool end_is_unknown_ = false;
  bool needs_new_epoch_ = false;
  std::optional<Step> crash_at_;
  std::optional<Step> stall_at_;
};

}  // namespace catamaran::sim
