#include "broker/service/append.h"

#include <atomic>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/batch/filter.h"
#include "base/error.h"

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
  std::set<std::pair<TopicId, PartitionIndex>> seen;
  for (const AppendRequest::Batch& batch : request.batches) {
    const PartitionAddress& address = batch.partition;
    if (address.topic.ok() && !seen.emplace(*address.topic, address.partition).second) {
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

void CheckAndDispatch(const ServiceContext& context, const Caller& caller, AppendRequest& request,
                      Reply<AppendAnswer> reply) {
  const MonotonicTime arrived = context.clock->Now();
  auto gather = std::make_shared<GatheredAppends>(request.batches.size(), std::move(reply));
  for (size_t i = 0; i < request.batches.size(); ++i) {
    AppendRequest::Batch& batch = request.batches[i];
    absl::StatusOr<FoundPartition> partition =
        FindLedPartition(context, caller, Operation::kWrite, batch.partition);
    absl::Status status = partition.status();
    if (status.ok()) status = ValidateBatch(batch.bytes, partition->topic->config, context);
    if (!status.ok() && request.corrects_max_timestamps &&
        CorrectMaxTimestamp(status, &batch.bytes)) {
      status = ValidateBatch(batch.bytes, partition->topic->config, context);
    }
    if (!status.ok()) {
      CountAppend(*context.counters, status, 0, Duration(0));
      gather->Set(i, status);
      continue;
    }
    AppendValid(context, *partition, std::move(batch.bytes), request.policy, arrived,
                [gather, i](absl::StatusOr<ProduceOutcome> outcome) {
                  gather->Set(i, std::move(outcome));
                });
  }
}

}  // namespace

void Append(const ServiceContext& context, const CallContext& call, AppendRequest request,
            Task dispatched, Reply<AppendAnswer> reply) {
  if (absl::Status shape = CheckShape(call, request); !shape.ok()) {
    reply(shape);
    dispatched();
    return;
  }
  bool quick = true;
  size_t bytes = 0;
  for (const AppendRequest::Batch& batch : request.batches) {
    quick = quick && IsQuickToValidate(batch.bytes);
    bytes += batch.bytes.size();
  }
  if (quick && bytes <= request.checked_here_bytes_max) {
    CheckAndDispatch(context, call.caller, request, std::move(reply));
    dispatched();
    return;
  }
  context.RunOnPool([&context, caller = call.caller, request = std::move(request),
                     dispatched = std::move(dispatched), reply = std::move(reply)]() mutable {
    CheckAndDispatch(context, caller, request, std::move(reply));
    dispatched();
  });
}

void AppendValid(const ServiceContext& context, const FoundPartition& partition, std::string batch,
                 const AckPolicy& policy, MonotonicTime arrived, ProduceReply reply) {
  ProduceCommand command;
  command.acks = policy.acks;
  command.raise_to_sync = policy.raise_to_sync;
  command.deadline = policy.deadline;
  command.successors = context.producer_ids->successors();
  command.expected_epoch = partition.expected_epoch;
  command.reply = [arrived, bytes = batch.size(), clock = context.clock,
                   counters = context.counters,
                   reply = std::move(reply)](absl::StatusOr<ProduceOutcome> outcome) mutable {
    CountAppend(*counters, outcome, bytes, clock->Now() - arrived);
    reply(std::move(outcome));
  };
  command.batch = std::move(batch);
  context.replicas->Produce(*partition.topic, partition.partition, std::move(command));
}

bool IsQuickToValidate(std::string_view batch) {
  if (batch.size() > kValidateInlineBytesMax) return false;
  absl::StatusOr<BatchHeader> header = ParseBatchHeader(batch);
  return !header.ok() || header->codec() == Codec::kNone;
}

absl::Status ValidateBatch(std::string_view batch, const metadata::TopicConfig& config,
                           const ServiceContext& context) {
  ValidationOptions options = ToValidationOptions(config, context.clock->WallNow());
  options.decompressed_bytes_max = context.limits.decompressed_bytes_max;
  CATAMARAN_RETURN_IF_ERROR(ValidateProducedBatch(batch, options));
  CATAMARAN_ASSIGN_OR_RETURN(BatchHeader header, ParseBatchHeader(batch));
  if (header.is_transactional()) {
    return MakeError(
        Reason::kNotSupported,
        "This version doesn't support transactions. Send the batch without the transactional bit.",
        {{"producer_id", absl::StrCat(header.producer_id.value())}});
  }
  if (!header.has_producer()) return absl::OkStatus();
  return context.producer_ids->Check(header.producer_id, header.producer_epoch.value());
}

void CountAppend(Counters& counters, const absl::StatusOr<ProduceOutcome>& outcome, size_t bytes,
                 Duration took) {
  counters.Observe(Histogram::kProduce, took);
  if (!outcome.ok()) {
    counters.Add(Counter::kProduceErrors);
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
