#include "tests/sim/transactions/producer.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/kafka_wire/groups.h"

namespace catamaran::sim {
namespace {

using kafka::ErrorCode;

constexpr Duration kTransactionalRetryPause = std::chrono::milliseconds(100);
constexpr int32_t kTransactionalProduceTimeoutMs = 2'000;
constexpr Duration kOpenAfterLoadMin = std::chrono::seconds(3);
// The newest versions of the older protocol.
constexpr int16_t kOlderProduce = 11;
constexpr int16_t kOlderEnd = 4;
constexpr int16_t kOlderOffsetCommit = 4;

bool Fences(ErrorCode error) {
  return error == ErrorCode::kProducerFenced || error == ErrorCode::kInvalidProducerEpoch ||
         error == ErrorCode::kInvalidProducerIdMapping;
}

}  // namespace

TransactionalProducer::TransactionalProducer(Stage* stage, const std::string& id, Protocol protocol,
                                             bool is_rival)
    : KafkaClient(stage->world, is_rival ? id + "-rival" : id, std::chrono::milliseconds(300),
                  &stage->world.plan->transactions.topics),
      stage_(stage),
      ledger_(stage->ledger),
      rivalry_(stage->rivalries[id]),
      id_(id),
      protocol_(protocol),
      is_rival_(is_rival),
      timeout_(world_.plan->transactions.timeout),
      delivery_timeout_(Between(timeout_ / 4, 2 * timeout_)),
      is_hasty_(random_.OneIn(4)) {
  if (is_rival) wake_at_ = ledger_.Now() + Between(Duration(0), world_.plan->safety);
}

bool TransactionalProducer::WantsMore() const {
  if (stage_->act == Stage::Act::kFaults) return true;
  return stage_->act == Stage::Act::kLast && !is_rival_ && !has_committed_last_;
}

void TransactionalProducer::Tick() {
  for (const Ledger::Partition& partition : ledger_.partitions()) {
    if (partition.is_deleted) std::erase(topics_, partition.topic->name);
  }
  if (stage_->act != Stage::Act::kFaults && !std::exchange(has_rested_, true)) {
    if (transaction_ != nullptr && random_.OneIn(2)) Crash();
    crash_at_ = stall_at_ = std::nullopt;
    wake_at_ = ledger_.Now();
  }
  if (crash_at_ == step_) Crash();
  Advance();
}

void TransactionalProducer::Advance() {
  if (in_flight_ > 0 || ledger_.Now() < wake_at_ || !ledger_.has_accounts()) return;
  if (transaction_ == nullptr && !WantsMore()) return;
  if (stall_at_ == step_) {
    stall_at_.reset();
    wake_at_ = ledger_.Now() + Between(timeout_ / 2, timeout_ * 3 / 2);
    return;
  }
  const bool writes = step_ == Step::kAddPartitions || step_ == Step::kProduce;
  if (writes && ledger_.Now() > transaction_->began_at + delivery_timeout_) GiveUp();
  switch (step_) {
    case Step::kInit:
      return Init();
    case Step::kBegin:
      return Begin();
    case Step::kAddPartitions:
      return AddPartitions();
    case Step::kProduce:
      return Produce();
    case Step::kOffsets:
      return is_newer_ || has_added_group_ ? CommitOffsets() : AddOffsets();
    case Step::kEnd:
      return End();
  }
}

void TransactionalProducer::Crash() {
  Say("crashes");
  ledger_.Count("producer crashed");
  Disconnect();
  Leave(Step::kInit);
  pair_.reset();
  if (stage_->act != Stage::Act::kFaults) return;
  wake_at_ = ledger_.Now() + Between(Duration(0), random_.OneIn(3) ? 2 * timeout_ : timeout_ / 8);
}

// The application is through with its transaction.
void TransactionalProducer::Leave(Step next) {
  if (transaction_ != nullptr && transaction_->fate == Ledger::Fate::kOpen) {
    ledger_.OnAborted(transaction_, "its producer has left it");
  }
  transaction_ = nullptr;
  crash_at_ = stall_at_ = std::nullopt;
  step_ = next;
}

// ---- requests and their errors ----

template <class Request, class Done>
void TransactionalProducer::Ask(int32_t broker, Request request, int16_t version, Done done) {
  ++in_flight_;
  Say(absl::StrCat("sends ", std::string(Request::kApi.name), " to ", broker));
  stage_->MaybeHold(Request::kApi.name);
  const auto then = [this, done = std::move(done)](const typename Request::Response* response) {
    --in_flight_;
    NoteTimeout();
    if (response == nullptr) coordinators_.clear();
    done(response);
    if (response != nullptr) Advance();
  };
  Call({broker}, std::move(request), then, Duration(0),
       is_newer_ ? kafka::UsualVersionOf(Request::kApi) : version);
}

bool TransactionalProducer::IsReady(int32_t broker) {
  if (HasAnswered({broker})) return true;
  if (InFlight({broker}) > 0) return false;
  Call({broker},
       kafka::ApiVersionsRequest{.client_software_name = "sim", .client_software_version = "1"},
       [this](const kafka::ApiVersionsResponse* response) {
         if (response == nullptr) return coordinators_.clear();
         Advance();
       });
  return false;
}

std::optional<int32_t> TransactionalProducer::Coordinator(const std::string& key) {
  if (const auto known = coordinators_.find(key); known != coordinators_.end()) {
    const bool skips_handshake = is_hasty_ && !is_newer_ && step_ == Step::kEnd;
    return skips_handshake || IsReady(known->second) ? std::optional(known->second) : std::nullopt;
  }
  Ask(AnyBroker(),
      kafka::FindCoordinatorRequest{.key_type = static_cast<int8_t>(key == id_),
                                    .coordinator_keys = {key}},
      kafka::FindCoordinatorRequest::kApi.version_max,
      [this, key](const kafka::FindCoordinatorResponse* response) {
        if (response == nullptr) return;
        const auto& found = response->coordinators.at(0);
        if (Accept(found.error_code, "FindCoordinator")) coordinators_[key] = found.node_id;
      });
  return std::nullopt;
}

// Handles every error. The transaction is gone after one that isn't retried.
bool TransactionalProducer::Accept(ErrorCode error, std::string_view api) {
  if (error == ErrorCode::kNone) return true;
  wake_at_ = std::max(wake_at_, ledger_.Now() + kTransactionalRetryPause);
  const std::string what =
      absl::StrCat("error ", static_cast<int>(error), " in ", std::string(api));
  if (Fences(error)) {
    OnFenced(what);
  } else if (error == ErrorCode::kConcurrentTransactions) {
    Count(what);
    Say("gets " + what);
  } else if (transaction_ != nullptr &&
             (error == ErrorCode::kInvalidTxnState || error == ErrorCode::kTransactionAbortable)) {
    ledger_.Blame(transaction_, "got " + what + " without a cause");
    Leave(Step::kInit);
  } else {
    if (api != "Produce") coordinators_.clear();
    Retry(error, api);
  }
  return false;
}

void TransactionalProducer::NoteTimeout() {
  const MonotonicTime since = std::min(open_since_, stray_add_since_);
  // A new coordinator dates a transaction by the wall clock. All clocks drift.
  const bool clocks_differ = world_.plan->faults.wall_jump != Duration(0);
  const Duration least = clocks_differ ? std::min(timeout_, kOpenAfterLoadMin) : timeout_;
  might_have_timed_out_ |= since != kNever && ledger_.Now() - since > least * 95 / 100;
}

// True: if the request still arrives, the broker can take its connection for a new one, or for one
// that is still open.
bool TransactionalProducer::NoteUnanswered(int32_t broker, bool was_accepted) {
  const bool looks_live =
      !is_newer_ && (!was_accepted || world_.network->IsBlocked(name_, BrokerHost(broker)));
  has_late_request_ |= looks_live;
  return looks_live;
}

void TransactionalProducer::OnFenced(const std::string& what) {
  Say("is fenced by " + what);
  // After a timeout, the pair still gets a new epoch.
  const bool by_timeout = might_have_timed_out_ && step_ != Step::kInit;
  if (!pair_.has_value()) {
    Violate("got " + what + " without a pair");
  } else if (rivalry_.inits_sent > inits_known_) {
    ledger_.Count("zombie fenced");
  } else if (by_timeout) {
    ledger_.Count("producer fenced after its timeout");
  } else if (met_stray_ || rivalry_.stray > 0) {
    if (!std::exchange(met_stray_, true)) --rivalry_.stray;
    ledger_.Count("producer fenced by a late init or the operator");
  } else {
    Violate("got " + what + " without a cause");
  }
  if (step_ == Step::kInit || random_.OneIn(3)) pair_.reset();
  Leave(Step::kInit);
  if (pair_.has_value() || stage_->act != Stage::Act::kFaults) return;
  wake_at_ = ledger_.Now() + Between(Duration(0), is_rival_ ? world_.plan->safety : timeout_ / 2);
}

void TransactionalProducer::Adopt(int64_t id, int16_t epoch) {
  const ProducerPair pair{ProducerId(id), ProducerEpoch(epoch)};
  Say(absl::StrCat("is producer ", id, " in epoch ", epoch));
  if (pair_.has_value() && pair_->id != pair.id) ledger_.Count("new producer id");
  if (id < 0 || epoch < 0 || (pair_ && pair_->id == pair.id && pair_->epoch >= pair.epoch)) {
    Violate(absl::StrCat("got epoch ", epoch, " of producer ", id, ", which isn't a new one"));
  }
  pair_ = pair;
  sequences_.clear();
  open_since_ = stray_add_since_ = kNever;
  might_have_timed_out_ = met_stray_ = has_late_request_ = false;
}

// ---- the steps ----

void TransactionalProducer::Init() {
  const std::optional<int32_t> broker = Coordinator(id_);
  if (!broker.has_value()) return;
  kafka::InitProducerIdRequest request{
      .transactional_id = id_,
      .transaction_timeout_ms = static_cast<int32_t>(timeout_ / std::chrono::milliseconds(1))};
  const bool is_bare = !pair_.has_value();
  if (is_bare) {
    is_newer_ = protocol_ == Protocol::kEither ? random_.OneIn(2) : protocol_ == Protocol::kNewer;
    ++rivalry_.inits_sent;
    inits_known_ = rivalry_.inits_ended + 1;
  } else {
    request.producer_id = pair_->id.value();
    request.producer_epoch = pair_->epoch.value();
  }
  Ask(*broker, std::move(request), kafka::InitProducerIdRequest::kApi.version_max,
      [this, is_bare, sent_at = ledger_.Now()](const kafka::InitProducerIdResponse* response) {
        rivalry_.inits_ended += is_bare;
        rivalry_.stray += is_bare && response == nullptr;
        if (response == nullptr || !Accept(response->error_code, "InitProducerId")) return;
        ledger_.Count(is_bare ? "init without a pair" : "init with a pair");
        Adopt(response->producer_id, response->producer_epoch);
        step_ = Step::kBegin;
        if (!is_bare) return;
        initialized_at_ = ledger_.Now();
        rivalry_.fenced_before = std::max(rivalry_.fenced_before, sent_at);
      });
}

void TransactionalProducer::Begin() {
  transaction_ = ledger_.Begin(id_, is_newer_ ? "TV2" : "TV1", &random_);
  transaction_->meets_late_request = has_late_request_;
  open_since_ = ledger_.Now();
  queues_.clear();
  for (Ledger::Write& write : transaction_->writes) {
    Queue& queue = queues_[write.partition->id];
    int32_t& sequence = sequences_[write.partition->id];
    if (queue.empty() || !random_.OneIn(3)) queue.push_back({.sequence = sequence});
    queue.back().writes.push_back(&write);
    ++sequence;
  }
  for (const char* group : kLedgerGroups) {
    const bool is_empty = queues_.empty() && transaction_->offsets.empty();
    if (is_empty || random_.OneIn(3)) {
      transaction_->offsets.push_back({.cursor = {group, 0}, .next = transaction_->id});
    }
  }
  offsets_stored_ = 0;
  has_added_ = has_added_group_ = end_is_unknown_ = needs_new_epoch_ = false;
  commits_ = true;
  if (stage_->act == Stage::Act::kFaults) {
    commits_ = !random_.OneIn(4);
    const auto any_step = static_cast<Step>(
        random_.Between(static_cast<int>(Step::kProduce), static_cast<int>(Step::kEnd)));
    if (random_.OneIn(20)) stall_at_ = any_step;
    if (random_.OneIn(6)) crash_at_ = any_step;  // if a tick finds it there
  }
  step_ = is_newer_ || queues_.empty() ? Step::kProduce : Step::kAddPartitions;
  Advance();
}

void TransactionalProducer::AddPartitions() {
  const std::optional<int32_t> broker = Coordinator(id_);
  if (!broker.has_value()) return;
  kafka::AddPartitionsToTxnRequest request{id_, pair_->id.value(), pair_->epoch.value()};
  for (const auto& [id, queue] : queues_) {
    EntryOf(queue.front().writes[0]->partition->topic->name, &request.v3_and_below_topics)
        .partitions.push_back(id.partition.value());
  }
  Ask(*broker, std::move(request), kafka::UsualVersionOf(kafka::AddPartitionsToTxnRequest::kApi),
      [this](const kafka::AddPartitionsToTxnResponse* response) {
        if (response == nullptr) {
          stray_add_since_ = std::min(stray_add_since_, open_since_);
          return;
        }
        for (const auto& topic : response->results_by_topic_v3_and_below) {
          for (const auto& result : topic.results_by_partition) {
            if (result.partition_error_code == ErrorCode::kOperationNotAttempted) continue;
            if (!Accept(result.partition_error_code, "AddPartitionsToTxn")) return;
          }
        }
        has_added_ = true;
        step_ = Step::kProduce;
      });
}

// New batches of a partition follow each other at once. A retry travels alone.
void TransactionalProducer::Produce() {
  std::erase_if(queues_, [](const auto& each) { return each.second.empty(); });
  if (queues_.empty()) {
    step_ = transaction_->offsets.empty() ? Step::kEnd : Step::kOffsets;
    return Advance();
  }
  for (auto& [id, queue] : queues_) {
    Ledger::Partition* partition = queue.front().writes[0]->partition;
    const auto leader = leaders_.find({partition->topic->name, id.partition});
    if (leader == leaders_.end() || leader->second.broker < 0) continue;
    if (!IsReady(leader->second.broker)) continue;
    const auto end = queue.front().was_sent ? std::next(queue.begin()) : queue.end();
    for (auto batch = queue.begin(); batch != end; ++batch) {
      Send(partition, batch, leader->second.broker);
    }
  }
}

void TransactionalProducer::Send(Ledger::Partition* partition, Queue::iterator batch,
                                 int32_t broker) {
  BatchBuilder builder({.producer_id = pair_->id,
                        .producer_epoch = pair_->epoch,
                        .base_sequence = Sequence(batch->sequence),
                        .transactional = true});
  for (const Ledger::Write* write : batch->writes) {
    builder.Add(node_.clock().WallNow(), write->key, write->value);
  }
  batch->was_sent = true;
  kafka::ProduceRequest request{id_, -1, kTransactionalProduceTimeoutMs};
  EntryOf(partition->topic->name, &request.topic_data)
      .partition_data.push_back(
          {partition->index(), kafka::Records{{Buffer::FromString(*builder.Build())}}});
  const std::string what = absl::StrCat(partition->name(), " sequence ", batch->sequence);
  Say("writes " + what);
  Ask(broker, std::move(request), kOlderProduce,
      [this, partition, batch, what](const kafka::ProduceResponse* response) {
        if (response == nullptr || step_ != Step::kProduce) return;
        const auto& result = response->responses.at(0).partition_responses.at(0);
        Queue& queue = queues_.at(partition->id);
        if (result.error_code == ErrorCode::kOutOfOrderSequenceNumber) {
          if (batch != queue.begin()) return Count("batch behind a failed one");
          // The older protocol continues the sequence of earlier transactions.
          if (!ledger_.ExcuseLoss(*partition, is_newer_ ? open_since_ : initialized_at_)) {
            Violate("was told that " + what + " is out of order");
          }
          return GiveUp();
        }
        if (!Accept(result.error_code, "Produce")) return;
        Say(absl::StrCat("has ", what, " at offset ", result.base_offset));
        int64_t offset = result.base_offset;
        for (Ledger::Write* write : batch->writes) write->offset_min = write->offset_max = offset++;
        queue.erase(batch);
      });
}

void TransactionalProducer::AddOffsets() {
  const std::optional<int32_t> broker = Coordinator(id_);
  if (!broker.has_value()) return;
  Ask(*broker,
      kafka::AddOffsetsToTxnRequest{id_, pair_->id.value(), pair_->epoch.value(),
                                    transaction_->offsets[offsets_stored_].cursor.group},
      kafka::AddOffsetsToTxnRequest::kApi.version_max,
      [this](const kafka::AddOffsetsToTxnResponse* response) {
        if (response == nullptr) {
          stray_add_since_ = std::min(stray_add_since_, open_since_);
        } else if (Accept(response->error_code, "AddOffsetsToTxn")) {
          has_added_ = has_added_group_ = true;
        }
      });
}

void TransactionalProducer::CommitOffsets() {
  Ledger::Progress& progress = transaction_->offsets[offsets_stored_];
  const std::optional<int32_t> broker = Coordinator(progress.cursor.group);
  if (!broker.has_value()) return;
  kafka::TxnOffsetCommitRequest request{id_, progress.cursor.group, pair_->id.value(),
                                        pair_->epoch.value()};
  EntryOf(kAccounts, &request.topics)
      .partitions.push_back({.partition_index = progress.cursor.partition,
                             .committed_offset = progress.next,
                             .committed_metadata = absl::StrCat(transaction_->id)});
  Ask(*broker, std::move(request), kOlderOffsetCommit,
      [this, broker, &progress](const kafka::TxnOffsetCommitResponse* response) {
        if (response == nullptr) {
          transaction_->meets_late_request |= NoteUnanswered(*broker, /*was_accepted=*/true);
          return;
        }
        if (!Accept(response->topics.at(0).partitions.at(0).error_code, "TxnOffsetCommit")) return;
        progress.stored_at = ledger_.Now();
        has_added_group_ = false;
        if (++offsets_stored_ == transaction_->offsets.size()) step_ = Step::kEnd;
      });
}

// A batch has failed. In the older protocol, only a new epoch makes its sequence number free.
void TransactionalProducer::GiveUp() {
  Say("gives up its batches");
  ledger_.Count("batch given up");
  commits_ = false;
  needs_new_epoch_ = !is_newer_;
  step_ = Step::kEnd;
  if (!is_newer_ && !has_added_) Leave(Step::kInit);
}

void TransactionalProducer::End() {
  const std::optional<int32_t> broker = Coordinator(id_);
  if (!broker.has_value()) return;
  // X6.
  if (transaction_->fate == Ledger::Fate::kOpen && initialized_at_ < rivalry_.fenced_before) {
    ledger_.OnAborted(transaction_, "another instance has started");
  }
  if (commits_) ledger_.OnCommitSent(transaction_);
  Ask(*broker, kafka::EndTxnRequest{id_, pair_->id.value(), pair_->epoch.value(), commits_},
      kOlderEnd,
      [this, broker, was_accepted = HasAnswered({*broker})](const kafka::EndTxnResponse* response) {
        if (response != nullptr) return OnEnded(*response);
        end_is_unknown_ = true;
        NoteUnanswered(*broker, was_accepted);
      });
}

void TransactionalProducer::OnEnded(const kafka::EndTxnResponse& response) {
  if (Fences(response.error_code) && !end_is_unknown_) {
    ledger_.OnAborted(transaction_, "its EndTxn was refused");
  }
  end_is_unknown_ |= response.error_code != ErrorCode::kConcurrentTransactions;
  if (!Accept(response.error_code, "EndTxn")) return;
  if (commits_) {
    ledger_.OnCommitted(transaction_, "its commit was acknowledged");
  } else {
    ledger_.OnAborted(transaction_, "its abort was acknowledged");
  }
  has_committed_last_ = commits_ && stage_->act == Stage::Act::kLast;
  open_since_ = kNever;
  if (is_newer_) Adopt(response.producer_id, response.producer_epoch);
  Leave(needs_new_epoch_ || random_.OneIn(20) ? Step::kInit : Step::kBegin);
  // Without a pause, the next transaction meets the markers of this one.
  if (random_.OneIn(2)) {
    wake_at_ = ledger_.Now() + Between(Duration(0), world_.plan->transactions.pause_max);
  }
}

}  // namespace catamaran::sim
