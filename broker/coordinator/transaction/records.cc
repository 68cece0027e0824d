#include "broker/coordinator/transaction/records.h"

#include <chrono>
#include <limits>
#include <utility>

#include "base/error.h"
#include "catamaran/internal/v1/transactions.pb.h"

namespace catamaran::broker {
namespace {

using IdMessage = internal::v1::TransactionalIdRecord;

// The first byte of a key. Persisted, never renumber.
constexpr char kProofKey = 0;
constexpr char kIdKey = 1;

bool IsEpoch(int32_t epoch) { return epoch >= 0 && epoch <= std::numeric_limits<int16_t>::max(); }

void EncodeTransaction(const Transaction& transaction, IdMessage::Transaction* out) {
  ToProto(transaction.producer, out->mutable_producer());
  out->set_number(transaction.number.value());
  ToProto(transaction.participants, out->mutable_participants());
  out->set_began_at_ms(transaction.began_at.value());
  out->set_commits(transaction.commits);
  out->set_marker_epoch(transaction.marker_epoch.value());
  out->set_began_unconfirmed_ms(transaction.began_unconfirmed.value());
}

std::optional<Transaction> ParseTransaction(const IdMessage::Transaction& message) {
  const std::optional<ProducerPair> producer = ParsePair(message.producer());
  std::optional<Participants> participants = ParseParticipants(message.participants());
  if (!producer || !participants || message.number() < 1 || !IsEpoch(message.marker_epoch()) ||
      message.began_at_ms() < kNoTimestamp.value()) {
    return std::nullopt;
  }
  return Transaction{.producer = *producer,
                     .number = TransactionNumber(message.number()),
                     .participants = *std::move(participants),
                     .began_at = TimestampMs(message.began_at_ms()),
                     .commits = message.commits(),
                     .marker_epoch = ProducerEpoch(static_cast<int16_t>(message.marker_epoch())),
                     .began_unconfirmed = TimestampMs(message.began_unconfirmed_ms())};
}

void EncodeProducer(const ProducerState& producer, const std::optional<Transaction>& open,
                    IdMessage::Producer* out) {
  ToProto(producer.current, out->mutable_current());
  if (producer.previous) ToProto(*producer.previous, out->mutable_previous());
  out->set_previous_committed(producer.previous_committed);
  out->set_timeout_ms(producer.timeout / std::chrono::milliseconds(1));
  out->set_number(producer.number.value());
  if (producer.last_committed) out->set_last_committed(*producer.last_committed);
  if (open) EncodeTransaction(*open, out->mutable_open());
}

bool ParseProducer(const IdMessage::Producer& message, IdState* state) {
  const std::optional<ProducerPair> current = ParsePair(message.current());
  if (!current || message.number() < 0 || message.timeout_ms() < 0 ||
      message.timeout_ms() > std::numeric_limits<int32_t>::max()) {
    return false;
  }
  ProducerState& producer = state->kind.emplace<ProducerState>();
  producer.current = *current;
  if (message.has_previous()) producer.previous = ParsePair(message.previous());
  producer.previous_committed = message.previous_committed();
  producer.timeout = std::chrono::milliseconds(message.timeout_ms());
  producer.number = TransactionNumber(message.number());
  if (message.has_last_committed()) producer.last_committed = message.last_committed();
  if (message.has_open()) state->open = ParseTransaction(message.open());
  return message.has_previous() == producer.previous.has_value() &&
         message.has_open() == state->open.has_value();
}

std::optional<IdState> ParseIdState(std::string_view value) {
  IdMessage message;
  if (!message.ParseFromArray(value.data(), static_cast<int>(value.size())) ||
      message.updated_at_ms() < kNoTimestamp.value()) {
    return std::nullopt;
  }
  IdState state;
  state.updated_at = TimestampMs(message.updated_at_ms());
  state.owner = message.owner();
  for (const IdMessage::Transaction& ending : message.ending()) {
    std::optional<Transaction> transaction = ParseTransaction(ending);
    if (!transaction) return std::nullopt;
    state.ending.push_back(*std::move(transaction));
  }
  if (message.has_writer() && message.writer().sequence() > 0) {
    const IdMessage::Writer& writer = message.writer();
    state.kind = WriterCommit{writer.sequence(), writer.digest(), writer.state(), writer.answer()};
  } else if (!message.has_producer() || !ParseProducer(message.producer(), &state)) {
    return std::nullopt;
  }
  return state;
}

}  // namespace

void ToProto(const ProducerPair& producer, internal::v1::ProducerPair* out) {
  out->set_id(producer.id.value());
  out->set_epoch(producer.epoch.value());
}

std::optional<ProducerPair> ParsePair(const internal::v1::ProducerPair& producer) {
  if (producer.id() < 0 || !IsEpoch(producer.epoch())) return std::nullopt;
  return ProducerPair{ProducerId(producer.id()),
                      ProducerEpoch(static_cast<int16_t>(producer.epoch()))};
}

void ToProto(const Participants& participants, internal::v1::Participants* out) {
  out->set_revision(participants.revision.value());
  std::optional<TopicId> topic;
  for (const Participant& participant : participants.all) {
    const auto* partition = std::get_if<TopicPartitionId>(&participant);
    if (partition == nullptr) {
      out->add_groups(std::get<std::string>(participant));
      continue;
    }
    if (std::exchange(topic, partition->topic) != partition->topic) {
      out->add_topics()->set_id(topic->uuid.ToBytes());
    }
    out->mutable_topics()->rbegin()->add_partitions(partition->partition.value());
  }
}

std::optional<Participants> ParseParticipants(const internal::v1::Participants& participants) {
  Participants parsed = {.all = {participants.groups().begin(), participants.groups().end()},
                         .revision = MetadataRevision(participants.revision())};
  for (const auto& topic : participants.topics()) {
    const std::optional<Uuid> id = Uuid::FromBytes(topic.id());
    if (!id) return std::nullopt;
    for (const int32_t index : topic.partitions()) {
      parsed.all.insert(TopicPartitionId{{*id}, PartitionIndex(index)});
    }
  }
  return parsed;
}

TransactionLogRecord EncodeProofRecord() { return {std::string(1, kProofKey), std::nullopt}; }

TransactionLogRecord EncodeIdRecord(const std::string& id, const IdState* state) {
  if (state == nullptr) return {kIdKey + id, std::nullopt};
  IdMessage message;
  message.set_updated_at_ms(state->updated_at.value());
  message.set_owner(state->owner);
  const WriterCommit* const writer = state->writer();
  for (const Transaction& ending : state->ending) {
    if (writer == nullptr || ending.commits) EncodeTransaction(ending, message.add_ending());
  }
  if (writer == nullptr) {
    EncodeProducer(*state->producer(), state->open, message.mutable_producer());
  } else {
    IdMessage::Writer* const out = message.mutable_writer();
    out->set_sequence(writer->sequence);
    out->set_digest(writer->digest);
    out->set_state(writer->state);
    out->set_answer(writer->answer);
  }
  return {kIdKey + id, message.SerializeAsString()};
}

absl::StatusOr<std::optional<ParsedIdRecord>> ParseIdRecord(std::string_view key,
                                                            std::optional<std::string_view> value) {
  if (!key.empty() && key[0] != kIdKey) return std::nullopt;
  std::optional<IdState> state = value ? ParseIdState(*value) : std::nullopt;
  if (key.size() < 2 || state.has_value() != value.has_value()) {
    return MakeError(Reason::kCorruptLog, "A record of __transaction_state can't be read.");
  }
  return ParsedIdRecord{std::string(key.substr(1)), std::move(state)};
}

}  // namespace catamaran::broker
