#include "broker/service/append.h"

#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "base/batch/filter.h"
#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/security/budgets.h"
#include "broker/service/expected_offset.h"
#include "broker/service/schemas/schema_rule.h"
#include "metadata/image/batch_limit.h"

namespace catamaran::broker {
namespace {

// Collects the answers of one request's batches.
struct GatheredAppends {
  GatheredAppends(size_t batches, Reply<AppendAnswer> r)
      : waiting(batches), answer(batches, absl::UnknownError("")), reply(std::move(r)) {}
  // Once for each index, on any thread: the answers are distinct objects.
  void Set(size_t index, absl::StatusOr<ProduceOutcome> outcome) {
    answer[index] = std::move(outcome);
    if (waiting.fetch_sub(1, std::memory_order_acq_rel) == 1) reply(std::move(answer));
  }

  std::atomic<size_t> waiting;
  AppendAnswer answer;
  Reply<AppendAnswer> reply;
};

absl::Status CheckShape(const CallContext& call, const AppendRequest& request) {
  const size_t count = request.batches.size();
  if (count == 0) {
    return MakeError(Reason::kInvalidArgument, "The request has no batches. Add at least one.",
                     {{"field", "batches"}});
  }
  if (count > request.batches_max) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("The request has ", count, " batches. The limit is ",
                                  request.batches_max, "."),
                     {{"field", "batches"}, {"limit", absl::StrCat(request.batches_max)}});
  }
  // Another broker sends several of one partition, in their order, once their producer is known
  // there.
  if (count == 1 || call.forwarded) return absl::OkStatus();
  absl::flat_hash_set<TopicPartitionId> seen;
  seen.reserve(count);
  for (const AppendRequest::Batch& batch : request.batches) {
    const PartitionAddress& address = batch.partition;
    if (address.topic.ok() &&
        !seen.insert(TopicPartitionId{*address.topic, address.partition}).second) {
      return MakeError(
          Reason::kInvalidArgument,
          absl::StrCat("Partition ", address.partition.value(),
                       " appears twice in the request. Send one batch per partition."),
          {{"field", "batches"}, {"partition", absl::StrCat(address.partition.value())}});
    }
  }
  return absl::OkStatus();
}

// False if `refusal` is about something else.
bool CorrectMaxTimestamp(const absl::Status& refusal, std::string* batch) {
  if (ReasonOf(refusal) != Reason::kInvalidTimestamp) return false;
  const int64_t expected = NumberIn(refusal, "expected");
  if (expected < 0 && NumberIn(refusal, "max_timestamp") < 0) return false;
  PatchMaxTimestamp(batch, TimestampMs(expected));
  return true;
}

// True if this batch can be prepared on the thread that received it.
bool IsQuickToPrepare(std::string_view batch, const metadata::TopicConfig& config) {
  if (batch.size() > kValidateInlineBytesMax || config.parses_schemas()) return false;
  if (config.codec.value_or(Codec::kNone) != Codec::kNone) return false;
  absl::StatusOr<BatchHeader> header = ParseBatchHeader(batch);
  return !header.ok() || header->codec() == Codec::kNone;
}

// Names the limit that counts: a higher max.message.bytes doesn't lift the two others. `subject`
// begins the sentence.
absl::Status BatchTooLarge(std::string_view subject, int64_t size, bool is_one_record,
                           const metadata::TopicConfig& config) {
  const char* const smaller = is_one_record ? "Send a smaller record" : "Send smaller batches";
  std::string why;
  if (size > metadata::kBatchLimitMax) {
    why = Cat("no setting allows more than ", metadata::kBatchLimitMax >> 20, " MiB. ", smaller,
              is_one_record ? ": compress it, split it, or store it elsewhere and send its address."
                            : ".");
  } else if (size > config.batch_limit) {
    why = Cat("the limit for all topics is ", config.batch_limit, ", whatever their settings. ",
              smaller, ", or raise both the cluster's ", metadata::kBatchLimitName,
              " and the topic's max.message.bytes.");
  } else if (size > config.segment_bytes) {
    why = Cat("a batch must fit into the topic's segment.bytes, which is ", config.segment_bytes,
              ". ", smaller, ", or set both segment.bytes and max.message.bytes to at least ", size,
              ".");
  } else {
    why = Cat("the topic's max.message.bytes is ", config.max_message_bytes, ". ", smaller,
              " or raise max.message.bytes.");
  }
  return MakeError(Reason::kRecordTooLarge, Cat(subject, " has ", size, " bytes, and ", why),
                   {{"size", Cat(size)}, {"limit", Cat(config.max_message_bytes)}});
}

absl::Status Prepare(const ServiceContext& context, const CatalogTopic& topic, Dialect dialect,
                     AppendRequest::Batch* sent) {
  const metadata::TopicConfig& config = topic.config;
  std::string* const batch = &sent->bytes;
  std::optional<SchemaRule> rule;
  if (config.checks_schemas()) rule.emplace(context, topic);
  const auto validate = [&] {
    return ValidateBatch(*batch, config, context, dialect, sent->transaction.has_value(),
                         rule.has_value() ? &*rule : nullptr);
  };
  absl::Status status = validate();
  if (!status.ok() && dialect == Dialect::kKafka && CorrectMaxTimestamp(status, batch)) {
    status = validate();
  }
  if (!status.ok() || !config.codec || ParseBatchHeader(*batch)->codec() == config.codec) {
    return status;
  }
  CATAMARAN_ASSIGN_OR_RETURN(*batch, Recompress(*batch, *config.codec, config.compression_level,
                                                DecompressedBytesMax(config, context)));
  if (std::ssize(*batch) <= config.max_message_bytes) return absl::OkStatus();
  return BatchTooLarge("With the topic's compression.type, the batch", std::ssize(*batch),
                       /*is_one_record=*/false, config);
}

using Targets = std::vector<absl::StatusOr<FoundPartition>>;  // one for each batch

// Looks the topic up and authorizes the caller once for the batches that follow each other in it.
Targets FindTargets(const ServiceContext& context, const Caller& caller,
                    const AppendRequest& request) {
  Targets targets;
  targets.reserve(request.batches.size());
  CatalogTopicRef topic;
  for (const AppendRequest::Batch& batch : request.batches) {
    const PartitionAddress& address = batch.partition;
    if (topic != nullptr && address.topic.ok() && *address.topic == topic->topic->id &&
        context.catalog->CheckLeader(*topic, address.partition).ok()) {
      targets.push_back(FoundPartition{topic, address.partition, address.leader_epoch});
      continue;
    }
    targets.push_back(FindLedPartition(context, caller, Operation::kWrite, address));
    if (targets.back().ok()) topic = targets.back()->topic;
  }
  return targets;
}

// Makes the target of a batch that can't have its expected offset an error.
void CheckExpectedOffsets(const AppendRequest& request, Targets* targets) {
  for (size_t i = 0; i < targets->size(); ++i) {
    const AppendRequest::Batch& batch = request.batches[i];
    if (!batch.expected_offset.has_value() || !(*targets)[i].ok()) continue;
    // ValidateBatch rejects a client's batch that has the transactional bit.
    CATAMARAN_CHECK(!batch.transaction.has_value(), "a transaction expects no offset");
    const absl::Status status = CheckExpectedOffset(*batch.expected_offset, request.policy.acks);
    if (!status.ok()) (*targets)[i] = status;
  }
}

ProduceCommand ToProduceCommand(const ServiceContext& context, const FoundPartition& partition,
                                std::string batch, const AckPolicy& policy, MonotonicTime arrived,
                                ProduceReply reply, const storage::TransactionTerms& transaction,
                                std::optional<ProducerSuccessors::Owner> owner,
                                const std::string& budget_owner) {
  ProduceCommand command;
  if (!budget_owner.empty()) command.producers = context.security.budgets->producers.get();
  command.budget_owner = budget_owner;
  command.transaction = transaction;
  const bool topic_decides =
      policy.acks == Acks::kLeader && policy.is_answered && partition.topic->config.durability_sync;
  command.acks = topic_decides ? Acks::kAll : policy.acks;
  command.raise_to_sync = policy.raise_to_sync;
  command.can_wait = policy.batches >= context.limits.wide_request_batches;
  command.deadline = policy.deadline;
  // A transaction's coordinator fences its producers.
  if (owner.has_value() && transaction.number == TransactionNumber(0)) {
    command.successors = context.producer_ids->successors();
    command.owner = *owner;
  }
  command.expected_epoch = partition.expected_epoch;
  command.reply = [arrived, bytes = batch.size(), clock = context.clock,
                   counters = context.counters,
                   reply = std::move(reply)](absl::StatusOr<ProduceOutcome> outcome) mutable {
    CountAppend(*counters, outcome, bytes, clock->Now() - arrived);
    reply(std::move(outcome));
  };
  command.batch = std::move(batch);
  return command;
}

// A request on its way to the replicas. The target of a refused batch becomes its error.
struct Appending {
  AppendRequest request;
  Targets targets;
  Task dispatched;
  Reply<AppendAnswer> reply;
  std::optional<ProducerSuccessors::Owner> owner = {};  // none: Kafka's producers exchange no ids
  std::string budget_owner = {};
};

void Dispatch(const ServiceContext& context, Appending& appending, MonotonicTime arrived) {
  auto& [request, targets, dispatched, reply, owner, budget_owner] = appending;
  auto gather = std::make_shared<GatheredAppends>(request.batches.size(), std::move(reply));
  std::vector<ReplicaManager::PartitionProduce> produces;
  produces.reserve(request.batches.size());
  for (size_t i = 0; i < request.batches.size(); ++i) {
    AppendRequest::Batch& batch = request.batches[i];
    const absl::StatusOr<FoundPartition>& partition = targets[i];
    if (!partition.ok()) {
      CountAppend(*context.counters, partition.status(), 0, Duration(0));
      gather->Set(i, partition.status());
      continue;
    }
    auto answer = [gather, i,
                   expected = batch.expected_offset](absl::StatusOr<ProduceOutcome> outcome) {
      // A duplicate is elsewhere if its first attempt expected another offset, or none.
      if (outcome.ok()) outcome->offset_checked = expected == outcome->appended.base_offset;
      gather->Set(i, std::move(outcome));
    };
    ProduceCommand command = ToProduceCommand(
        context, *partition, std::move(batch.bytes), request.policy, arrived, std::move(answer),
        batch.transaction.value_or(storage::TransactionTerms()), owner, budget_owner);
    command.expected_offset = batch.expected_offset;
    produces.push_back({partition->topic.get(), partition->partition, std::move(command)});
  }
  if (!produces.empty()) context.replicas->Produce(std::move(produces));
  dispatched();
}

// The schemas that the batches `unsure` name might have been registered a moment ago.
void CheckAgainWhenCurrent(const ServiceContext& context, Appending appending,
                           std::vector<size_t> unsure, MonotonicTime arrived) {
  auto check = [&context, appending = std::move(appending), unsure = std::move(unsure),
                arrived](bool current) mutable {
    AppendRequest& request = appending.request;
    for (const size_t i : unsure) {
      const absl::Status status = current ? Prepare(context, *appending.targets[i]->topic,
                                                    request.dialect, &request.batches[i])
                                          : SchemasUnconfirmed();
      if (!status.ok()) appending.targets[i] = status;
    }
    Dispatch(context, appending, arrived);
  };
  context.RunOnPoolWhenCurrent(std::move(check));
}

void CheckAndDispatch(const ServiceContext& context, Appending& appending) {
  const MonotonicTime arrived = context.clock->Now();
  AppendRequest& request = appending.request;
  std::vector<size_t> unsure;
  for (size_t i = 0; i < request.batches.size(); ++i) {
    absl::StatusOr<FoundPartition>& target = appending.targets[i];
    if (!target.ok()) continue;
    const absl::Status status =
        Prepare(context, *target->topic, request.dialect, &request.batches[i]);
    if (status.ok()) continue;
    if (LacksSchema(status)) {
      unsure.push_back(i);
    } else {
      target = status;
    }
  }
  if (unsure.empty()) return Dispatch(context, appending, arrived);
  CheckAgainWhenCurrent(context, std::move(appending), std::move(unsure), arrived);
}

}  // namespace

void Append(const ServiceContext& context, const CallContext& call, AppendRequest request,
            Task dispatched, Reply<AppendAnswer> reply) {
  if (absl::Status shape = CheckShape(call, request); !shape.ok()) {
    reply(shape);
    dispatched();
    return;
  }
  request.policy.batches = request.batches.size();
  bool quick = true;
  size_t bytes = 0;
  Targets targets = FindTargets(context, call.caller, request);
  CheckExpectedOffsets(request, &targets);
  for (size_t i = 0; i < targets.size(); ++i) {
    const AppendRequest::Batch& batch = request.batches[i];
    const absl::StatusOr<FoundPartition>& target = targets[i];
    quick = quick && (!target.ok() || IsQuickToPrepare(batch.bytes, target->topic->config));
    bytes += batch.bytes.size();
  }
  quick = quick && bytes <= request.checked_here_bytes_max;
  Appending appending = {std::move(request), std::move(targets), std::move(dispatched),
                         std::move(reply)};
  if (appending.request.dialect == Dialect::kOurs) {
    appending.owner = ProducerSuccessors::OwnerOf(call.caller.principal);
  }
  appending.budget_owner = OwnerOf(context.security, call.caller);
  if (quick) return CheckAndDispatch(context, appending);
  context.RunOnPool(
      [&context, slow = std::move(appending)]() mutable { CheckAndDispatch(context, slow); });
}

void AppendValid(const ServiceContext& context, const Caller& caller,
                 const FoundPartition& partition, std::string batch, const AckPolicy& policy,
                 MonotonicTime arrived, ProduceReply reply) {
  context.replicas->Produce(
      *partition.topic, partition.partition,
      ToProduceCommand(context, partition, std::move(batch), policy, arrived, std::move(reply), {},
                       ProducerSuccessors::OwnerOf(caller.principal),
                       OwnerOf(context.security, caller)));
}

absl::Status ValidateBatch(std::string_view batch, const metadata::TopicConfig& config,
                           const ServiceContext& context, Dialect dialect, bool in_transaction,
                           RecordRule* rule) {
  ValidationOptions options = ToValidationOptions(config, context.clock->WallNow());
  options.decompressed_bytes_max = DecompressedBytesMax(config, context);
  options.lists_invalid_records = dialect == Dialect::kKafka;
  options.rule = rule;
  const absl::Status valid = ValidateProducedBatch(batch, options);
  CATAMARAN_ASSIGN_OR_RETURN(BatchHeader header, ParseBatchHeader(batch));
  if (ReasonOf(valid) == Reason::kRecordTooLarge && std::ssize(batch) > config.max_message_bytes) {
    const bool is_one = header.record_count == 1;
    return BatchTooLarge(is_one ? "The record" : "The batch", std::ssize(batch), is_one, config);
  }
  if (ReasonOf(valid) == Reason::kRecordTooLarge && header.record_count == 1) {
    return MakeError(
        Reason::kRecordTooLarge,
        Cat("The record has more than ", options.decompressed_bytes_max,
            " bytes after decompression. Send a smaller record, or raise the cluster's ",
            metadata::kBatchLimitName, ", which lifts that limit up to 120 MiB."),
        {{"codec", std::string(CodecName(header.codec()))},
         {"limit", Cat(options.decompressed_bytes_max)}});
  }
  CATAMARAN_RETURN_IF_ERROR(valid);
  if (in_transaction) return absl::OkStatus();  // its coordinator has checked the producer
  if (header.is_transactional()) {
    return MakeError(
        dialect == Dialect::kKafka ? Reason::kInvalidTransactionState : Reason::kNotSupported,
        "The batch has the transactional bit, but isn't part of a transaction. Clear the bit, or "
        "use Transact or a Kafka producer with a transactional id.",
        {{"producer_id", absl::StrCat(header.producer_id.value())}});
  }
  // Another cluster's ids aren't ours (metadata/image/producer_id_ranges.h).
  if (!header.has_producer() || dialect == Dialect::kKafka) return absl::OkStatus();
  return context.producer_ids->Check(header.producer_id, header.producer_epoch.value());
}

size_t DecompressedBytesMax(const metadata::TopicConfig& config, const ServiceContext& context) {
  return static_cast<size_t>(metadata::DecompressedLimitFor(
      config.batch_limit, static_cast<int64_t>(context.limits.decompressed_bytes_max)));
}

void IssueProducerId(const ServiceContext& context, const Caller& caller,
                     const std::optional<ProducerIdentity>& current,
                     Reply<ProducerIdentity> reply) {
  const absl::Status allowed =
      context.authorizer->Authorize(caller, Operation::kIdempotentWrite, kTheCluster);
  if (!allowed.ok()) return reply(allowed);
  context.producer_ids->Issue(ProducerSuccessors::OwnerOf(caller.principal), current,
                              std::move(reply));
}

void CountAppend(Counters& counters, const absl::StatusOr<ProduceOutcome>& outcome, size_t bytes,
                 Duration took) {
  counters.Observe(Histogram::kProduce, took);
  if (!outcome.ok()) {
    counters.Add(Counter::kProduceErrors);
    NoteIfRefusedBySchema(outcome.status(), counters);
    return;
  }
  if (outcome->appended.duplicate) {
    counters.Add(Counter::kProduceDuplicates);
    return;
  }
  counters.Add(Counter::kProduceBatches);
  counters.Add(Counter::kProduceBytes, static_cast<int64_t>(bytes));
  counters.Add(Counter::kProduceRecords,
               outcome->appended.last_offset - outcome->appended.base_offset + 1);
}

}  // namespace catamaran::broker
