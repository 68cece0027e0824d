// The steps: find the partitions, get a ticket from the coordinator, have each participant store
// its part, and store the decision. A retry is recognized at the second step. So only a denial ends
// a call before that: any other error might have appeared since the transaction was committed.
#include "broker/service/transactions/transact.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "base/error.h"
#include "base/field_map.h"
#include "base/text.h"
#include "broker/security/budgets.h"
#include "broker/service/invalid_field.h"
#include "broker/service/schemas/schema_rule.h"
#include "broker/service/transactions/manager.h"
#include "broker/service/transactions/targets.h"
#include "broker/service/transactions/transactions.h"
#include "catamaran/v1/transaction_service.pb.h"

namespace catamaran::broker {
namespace {

// At least what a record or a header adds to a batch beside its message's bytes.
constexpr int64_t kEncodedRecordOverheadBytes = 32;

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

// A coordinator stores the answer in this form (docs/formats.md).
void MapStoredAnswer(FieldMap<v1::TransactResponse> map, TransactAnswer& answer) {
  map(answer.partitions, CATAMARAN_FIELD(partitions), [](auto entry, auto& written) {
    entry(written.topic, CATAMARAN_FIELD(topic));
    entry(written.partition, CATAMARAN_FIELD(partition));
    entry(written.first, CATAMARAN_FIELD(first_offset));
    entry(written.last, CATAMARAN_FIELD(last_offset));
  });
}

}  // namespace

// Its steps follow each other, on any threads.
class Transactions::Writing : public std::enable_shared_from_this<Writing> {
 public:
  Writing(Transactions* service, CallContext call, TransactRequest request,
          Reply<TransactAnswer> reply)
      : service_(service),
        context_(service->context_),
        call_(std::move(call)),
        request_(std::move(request)),
        reply_(std::move(reply)) {}

  void Start() { Begin(std::nullopt); }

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
    if (!request_.is_large && !parses_schemas_) return step();
    context_->RunOnPool([self = shared_from_this(), step = std::move(step)]() mutable { step(); });
  }

  // `is_current`: absent until the metadata was refreshed.
  void Begin(std::optional<bool> is_current) {
    targets_.clear();
    whole_ = {};
    refusal_ = FindTargets();
    if (refusal_.ok() && !request_.group.empty()) refusal_ = FindProgress();
    if (refusal_.ok() && is_current != true && !KnowsAllSchemas()) refusal_ = SchemasUnconfirmed();
    // It might have been created a moment ago.
    if ((absl::IsNotFound(refusal_) || absl::IsUnavailable(refusal_)) && !is_current.has_value()) {
      return context_->RunOnPoolWhenCurrent(
          [self = shared_from_this()](bool current) { self->Begin(current); });
    }
    if (absl::IsPermissionDenied(refusal_)) return reply_(refusal_);
    BeginWriteCommand command = {
        .id = request_.writer, .sequence = request_.sequence, .digest = request_.digest};
    if (refusal_.ok()) {
      for (const auto& [name, target] : targets_) {
        command.participants.all.insert(TopicPartitionId{target.topic->topic->id, name.second});
      }
      if (!whole_.group.empty()) command.participants.all.insert(whole_.group);
    }
    command.reply = [self = shared_from_this()](const auto& begun) { self->OnBegun(begun); };
    service_->BeginWrite(call_, std::move(command));
  }

  absl::Status FindTargets() {
    // With the partition for records without a key.
    std::map<std::string_view, std::pair<CatalogTopicRef, PartitionIndex>> topics;
    for (int32_t i = 0; i < request_.records->size(); ++i) {
      const TransactRequest::Destination& to = request_.destinations[static_cast<size_t>(i)];
      auto& [topic, keyless] = topics[to.topic];
      if (topic == nullptr) {
        CATAMARAN_ASSIGN_OR_RETURN(topic,
                                   FindTopic(*context_, call_.caller, Operation::kWrite, to.topic));
        CATAMARAN_RETURN_IF_ERROR(CheckTakesTransactions(*topic->topic));
        parses_schemas_ = parses_schemas_ || topic->config.parses_schemas();
        keyless = PartitionIndex(
            static_cast<int32_t>(context_->random->Below(topic->topic->partitions.size())));
      }
      const auto count = static_cast<int32_t>(topic->topic->partitions.size());
      const std::optional<std::string_view> key = request_.records->KeyOf(i);
      const PartitionIndex partition = to.partition.has_value() ? *to.partition
                                       : key.has_value()        ? PartitionForKey(*key, count)
                                                                : keyless;
      if (partition.value() < 0 || partition.value() >= count) {
        return context_->catalog->CheckLeader(*topic, partition);
      }
      Target& target = targets_[{topic->topic->name, partition}];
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
      return KnowsSchemas(*context_, *entry.second.topic, *request_.records, &entry.second.indexes);
    });
  }

  absl::Status FindProgress() {
    CATAMARAN_RETURN_IF_ERROR(context_->authorizer->Authorize(call_.caller, Operation::kRead,
                                                              GroupNamed(request_.group)));
    whole_.group = request_.group;
    whole_.owner = OwnerOf(context_->security, call_.caller);
    whole_.member_id = request_.member_id;
    whole_.member_epoch = request_.member_epoch;
    const metadata::ImageRef image = context_->metadata->image();
    std::set<TopicPartitionId> seen;
    for (const TransactRequest::Processed& each : request_.processed) {
      CATAMARAN_ASSIGN_OR_RETURN(const TopicPartitionId partition,
                                 FindPartition(*context_, *image, call_.caller, each.topic,
                                               each.topic_id, each.partition));
      if (!seen.insert(partition).second) return InvalidField("progress", "has a partition twice.");
      whole_.processed.push_back({partition, each.first, each.next});
    }
    return absl::OkStatus();
  }

  void OnBegun(const absl::StatusOr<std::variant<WriteTicket, std::string>>& begun) {
    if (!begun.ok()) return reply_(begun.status());
    if (const auto* first_answer = std::get_if<std::string>(&*begun)) {
      v1::TransactResponse stored;
      if (!stored.ParseFromString(*first_answer)) stored.Clear();  // it has committed all the same
      answer_ = FromMessage(MapStoredAnswer, std::move(stored)).value_or(TransactAnswer());
      answer_.duplicate = true;
      return reply_(std::move(answer_));
    }
    ticket_ = whole_.ticket = std::get<WriteTicket>(*begun);
    Run([this] {
      if (refusal_.ok()) refusal_ = EncodeTargets();
      request_.destinations.clear();
      request_.records.reset();
      if (!refusal_.ok()) return Finish(refusal_);
      service_->manager_->WriteParts(std::move(whole_),
                                     [self = shared_from_this()](const auto& stored) {
                                       if (stored.ok()) self->NoteOffsets(*stored);
                                       self->Finish(stored.status());
                                     });
    });
  }

  absl::Status EncodeTargets() {
    const NewRecords& records = *request_.records;
    EncodeOptions options = {.codec = request_.codec,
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
          bytes += records.MessageBytesOf(*next) + kEncodedRecordOverheadBytes;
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
      answer_.partitions.push_back({target.topic->topic->name, name.second,
                                    bases[target.first_batch],
                                    bases[target.last_batch] + (target.last_batch_records - 1)});
    }
  }

  void Finish(const absl::Status& failure) {
    service_->manager_->coordinators().Submit(
        request_.writer,
        FinishWriteCommand{
            request_.writer, ticket_, failure, request_.state,
            ToMessage(MapStoredAnswer, answer_).SerializeAsString(),
            [self = shared_from_this(), failure](const absl::StatusOr<bool>& committed) {
              if (committed.ok()) return self->reply_(std::move(self->answer_));
              const bool is_of_part = committed.status() == failure && self->refusal_.ok();
              self->reply_(is_of_part ? AsRejection(failure) : committed.status());
            }});
  }

  Transactions* const service_;
  const ServiceContext* const context_;
  const CallContext call_;
  TransactRequest request_;  // without records once they are encoded
  Reply<TransactAnswer> reply_;

  bool parses_schemas_ = false;
  absl::Status refusal_;  // why this broker can't even send the parts
  // Each key's name is that of its Target::topic.
  std::map<std::pair<std::string_view, PartitionIndex>, Target> targets_;
  WriteTicket ticket_;
  TransactionPart whole_;
  TransactAnswer answer_;
};

void Transactions::Transact(const CallContext& call, TransactRequest request,
                            Reply<TransactAnswer> reply) {
  std::make_shared<Writing>(this, call, std::move(request), std::move(reply))->Start();
}

}  // namespace catamaran::broker
