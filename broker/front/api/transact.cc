// The steps: find the partitions, get a ticket from the coordinator, have each participant store
// its part, and store the decision. A retry is recognized at the second step. So only a denial ends
// a call before that: any other error might have appeared since the transaction was committed.
#include "broker/front/api/transact.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/encode.h"
#include "broker/front/api/group_convert.h"
#include "broker/front/api/leader_call.h"
#include "broker/security/budgets.h"
#include "broker/security/scram.h"
#include "broker/service/schemas/schema_rule.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker {
namespace {

// A larger request is hashed and encoded on the pool.
constexpr size_t kTransactInlineBytesMax = 64 << 10;
// At least what a record or a header adds to a batch beside its message's bytes.
constexpr size_t kEncodedRecordOverheadBytes = 32;

absl::Status CheckProgress(const v1::TransactRequest::Progress& progress) {
  CATAMARAN_RETURN_IF_ERROR(CheckGroupName(progress.group()));
  if (progress.member_id().size() > kMemberIdBytesMax)
    return InvalidField("member_id", "is too long.");
  const auto count = static_cast<size_t>(progress.partitions_size());
  if (count < 1 || count > kTransactPartitionsMax) {
    return InvalidField("progress", Cat("must have 1 to ", kTransactPartitionsMax, " partitions."));
  }
  for (const v1::TransactRequest::Processed& processed : progress.partitions()) {
    CATAMARAN_RETURN_IF_ERROR(ToStoredOffset(processed.next()).status());
    if (processed.first_offset() < 0 || processed.first_offset() > processed.next().offset()) {
      return InvalidField("first_offset", "must be between 0 and the offset to commit.");
    }
  }
  return absl::OkStatus();
}

// The transaction is aborted, so an unknown outcome of a part is none of the whole.
absl::Status AsRejection(const absl::Status& failure) {
  const Reason reason = ReasonOf(failure);
  if (!IsMisrouted(failure) && OutcomeOf(failure) == Outcome::kRejected &&
      reason != Reason::kProducerFenced && reason != Reason::kFencedEpoch) {
    return failure;
  }
  return MakeError(
      Reason::kLeaderUnknown,
      Cat("The transaction was aborted, since a part of it couldn't be stored. Send it "
          "again after a short pause. That part's error: ",
          failure.message()));
}

absl::Status InTopic(const std::string& topic, const absl::Status& error) {
  ErrorDetail detail = GetErrorDetail(error).value_or(ErrorDetail());
  std::erase_if(detail.metadata, [](const auto& entry) { return entry.first == "topic"; });
  detail.metadata.emplace_back("topic", topic);
  return MakeError(detail.reason, Cat("Topic '", topic, "': ", error.message()), detail.metadata);
}

// Its steps follow each other, on any threads.
class Transacting : public std::enable_shared_from_this<Transacting> {
 public:
  Transacting(const ApiContext* context, CallContext call, v1::TransactRequest request,
              Reply<v1::TransactResponse> reply)
      : context_(context),
        call_(std::move(call)),
        request_(std::move(request)),
        reply_(std::move(reply)),
        is_small_(request_.ByteSizeLong() <= kTransactInlineBytesMax) {}

  void Start() {
    Run([this] {
      request_.DiscardUnknownFields();
      digest_ = Digest(ScramHash::kSha256, request_.SerializeAsString());
      Begin(std::nullopt);
    });
  }

 private:
  // The records of one partition.
  struct Target {
    CatalogTopicRef topic;
    std::vector<int32_t> indexes;
    size_t first_batch = 0;
    size_t last_batch = 0;
    int64_t last_batch_records = 0;
  };

  void Run(Task step) {
    if (is_small_ && !parses_schemas_) return step();
    context_->RunOnPool([self = shared_from_this(), step = std::move(step)]() mutable { step(); });
  }

  // `is_current`: absent until the metadata was refreshed.
  void Begin(std::optional<bool> is_current) {
    targets_.clear();
    whole_ = {};
    refusal_ = FindTargets();
    if (refusal_.ok() && request_.has_progress()) refusal_ = FindProgress();
    if (refusal_.ok() && is_current != true && !KnowsAllSchemas()) refusal_ = SchemasUnconfirmed();
    // It might have been created a moment ago.
    if ((absl::IsNotFound(refusal_) || absl::IsUnavailable(refusal_)) && !is_current.has_value()) {
      return context_->RunOnPoolWhenCurrent(
          [self = shared_from_this()](bool current) { self->Begin(current); });
    }
    if (absl::IsPermissionDenied(refusal_)) return reply_(refusal_);
    BeginWriteCommand command = {
        .id = request_.writer(), .sequence = request_.sequence(), .digest = digest_};
    if (refusal_.ok()) {
      for (const auto& [name, target] : targets_) {
        command.participants.all.insert(TopicPartitionId{target.topic->topic->id, name.second});
      }
      if (request_.has_progress()) command.participants.all.insert(whole_.group);
    }
    command.reply = [self = shared_from_this()](const auto& begun) { self->OnBegun(begun); };
    context_->transactions->BeginWrite(call_, std::move(command));
  }

  absl::Status FindTargets() {
    std::map<std::string_view, std::pair<CatalogTopicRef, PartitionIndex>>
        topics;  // and for no key
    for (int32_t i = 0; i < request_.records_size(); ++i) {
      const v1::TransactRequest::Write& write = request_.records(i);
      auto& [topic, keyless] = topics[write.topic()];
      if (topic == nullptr) {
        CATAMARAN_ASSIGN_OR_RETURN(
            topic, FindTopic(*context_, call_.caller, Operation::kWrite, write.topic()));
        parses_schemas_ = parses_schemas_ || topic->config.parses_schemas();
        keyless = PartitionIndex(
            static_cast<int32_t>(context_->random->Below(topic->topic->partitions.size())));
      }
      const auto count = static_cast<int32_t>(topic->topic->partitions.size());
      const PartitionIndex partition = write.has_partition() ? PartitionIndex(write.partition())
                                       : write.record().has_key()
                                           ? PartitionForKey(write.record().key(), count)
                                           : keyless;
      if (partition.value() < 0 || partition.value() >= count) {
        return context_->catalog->CheckLeader(*topic, partition);
      }
      Target& target = targets_[{write.topic(), partition}];
      if (target.topic == nullptr) target.topic = topic;
      target.indexes.push_back(i);
      if (targets_.size() > kTransactPartitionsMax) {
        return MakeError(Reason::kLimitExceeded,
                         Cat("A call of Transact can write to ", kTransactPartitionsMax,
                             " partitions. Use smaller transactions."),
                         {{"limit", Cat(kTransactPartitionsMax)}});
      }
    }
    return absl::OkStatus();
  }

  bool KnowsAllSchemas() const {
    return std::all_of(targets_.begin(), targets_.end(), [this](const auto& entry) {
      const std::vector<int32_t>& indexes = entry.second.indexes;
      auto next = indexes.begin();
      return KnowsSchemas(*context_, *entry.second.topic, [&] {
        return next == indexes.end() ? nullptr : &request_.records(*next++).record();
      });
    });
  }

  absl::Status FindProgress() {
    const v1::TransactRequest::Progress& progress = request_.progress();
    CATAMARAN_RETURN_IF_ERROR(context_->authorizer->Authorize(call_.caller, Operation::kRead,
                                                              GroupNamed(progress.group())));
    whole_.group = progress.group();
    whole_.owner = OwnerOf(context_->guards, call_.caller);
    whole_.member_id = progress.member_id();
    whole_.member_epoch = progress.member_epoch();
    const metadata::ImageRef image = context_->metadata->image();
    std::set<TopicPartitionId> seen;
    for (const v1::TransactRequest::Processed& processed : progress.partitions()) {
      const v1::PartitionOffset& next = processed.next();
      CATAMARAN_ASSIGN_OR_RETURN(const TopicPartitionId partition,
                                 FindPartition(*context_, *image, call_.caller, next.topic(),
                                               next.topic_id(), next.partition()));
      if (!seen.insert(partition).second) return InvalidField("progress", "has a partition twice.");
      whole_.offsets.emplace_back(partition, *ToStoredOffset(next));
      whole_.first_offsets.emplace_back(processed.has_first_offset() ? processed.first_offset()
                                                                     : -1);
    }
    return absl::OkStatus();
  }

  void OnBegun(const absl::StatusOr<std::variant<WriteTicket, std::string>>& begun) {
    if (!begun.ok()) return reply_(begun.status());
    if (const auto* first_answer = std::get_if<std::string>(&*begun)) {
      response_.ParseFromString(*first_answer);
      response_.set_duplicate(true);
      return reply_(std::move(response_));
    }
    ticket_ = whole_.ticket = std::get<WriteTicket>(*begun);
    Run([this] {
      if (refusal_.ok()) refusal_ = EncodeTargets();
      if (!refusal_.ok()) return Finish(refusal_);
      context_->transactions->Write(std::move(whole_),
                                    [self = shared_from_this()](const auto& stored) {
                                      if (stored.ok()) self->NoteOffsets(*stored);
                                      self->Finish(stored.status());
                                    });
    });
  }

  absl::Status EncodeTargets() {
    Records records;
    for (auto& write : *request_.mutable_records()) records.Add(std::move(*write.mutable_record()));
    EncodeOptions options = {.codec = *ToCodec(request_.compression()),
                             .producer_id = ticket_.producer.id,
                             .producer_epoch = ticket_.producer.epoch,
                             .transactional = true};
    for (auto& [name, target] : targets_) {
      const metadata::TopicConfig& config = target.topic->config;
      target.first_batch = whole_.batches.size();
      options.base_sequence = Sequence(0);
      for (auto next = target.indexes.begin(); next != target.indexes.end();) {
        PartitionRecords part = {name.second};
        for (int64_t bytes = kBatchHeaderBytes; next != target.indexes.end(); ++next) {
          const v1::Record& record = records[*next];
          bytes += static_cast<int64_t>(record.ByteSizeLong() + kEncodedRecordOverheadBytes);
          if (bytes > config.max_message_bytes && !part.indexes.empty()) break;
          part.indexes.push_back(*next);
        }
        absl::StatusOr<std::string> batch =
            Encode(records, part, *target.topic, options, *context_);
        if (!batch.ok()) {
          CountAppend(*context_->counters, batch.status(), 0, Duration(0));
          return InTopic(target.topic->topic->name, batch.status());
        }
        target.last_batch = whole_.batches.size();
        target.last_batch_records = std::ssize(part.indexes);
        whole_.batches.push_back({{target.topic->topic->id, name.second}, *std::move(batch)});
        options.base_sequence =
            AddSequence(options.base_sequence, static_cast<int32_t>(part.indexes.size()));
      }
    }
    return absl::OkStatus();
  }

  void NoteOffsets(const std::vector<Offset>& bases) {
    for (const auto& [name, target] : targets_) {
      v1::TransactResponse::Written* const written = response_.add_partitions();
      written->set_topic(target.topic->topic->name);
      written->set_partition(name.second.value());
      written->set_first_offset(bases[target.first_batch].value());
      written->set_last_offset(bases[target.last_batch].value() + target.last_batch_records - 1);
    }
  }

  void Finish(const absl::Status& failure) {
    context_->transactions->FinishWrite(
        {request_.writer(), ticket_, failure, request_.state(), response_.SerializeAsString(),
         [self = shared_from_this(), failure](const absl::StatusOr<bool>& committed) {
           if (committed.ok()) return self->reply_(std::move(self->response_));
           const bool is_of_part = committed.status() == failure && self->refusal_.ok();
           self->reply_(is_of_part ? AsRejection(failure) : committed.status());
         }});
  }

  const ApiContext* const context_;
  const CallContext call_;
  v1::TransactRequest request_;
  Reply<v1::TransactResponse> reply_;
  const bool is_small_;
  bool parses_schemas_ = false;
  std::string digest_;
  absl::Status refusal_;  // why this broker can't even send the parts
  std::map<std::pair<std::string_view, PartitionIndex>, Target> targets_;  // names are request_'s
  WriteTicket ticket_;
  TransactionPart whole_;
  v1::TransactResponse response_;
};

}  // namespace

absl::Status CheckTransact(const v1::TransactRequest& request) {
  if (request.sequence() < 1) {
    return InvalidField("sequence",
                        "must be 1 for a writer's first transaction, and then rise by one.");
  }
  if (request.records_size() > kRecordsPerRequestMax) {
    return InvalidField("records", Cat("can have at most ", kRecordsPerRequestMax, " entries."));
  }
  if (request.state().size() > kWriterStateBytesMax) {
    return InvalidField("state", Cat("can have at most ", kWriterStateBytesMax, " bytes."));
  }
  CATAMARAN_RETURN_IF_ERROR(ToCodec(request.compression()).status());
  return request.has_progress() ? CheckProgress(request.progress()) : absl::OkStatus();
}

void RunTransact(const ApiContext* context, const CallContext& call, v1::TransactRequest request,
                 Reply<v1::TransactResponse> reply) {
  std::make_shared<Transacting>(context, call, std::move(request), std::move(reply))->Start();
}

}  // namespace catamaran::broker
