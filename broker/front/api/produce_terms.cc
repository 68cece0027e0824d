#include "broker/front/api/produce_terms.h"

#include <limits>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/front/api/data_convert.h"

namespace catamaran::broker {
namespace {

// No session reaches this id. Resuming from a higher one could overflow.
constexpr int64_t kMessageIdMax = std::numeric_limits<int64_t>::max() / 2;

absl::Status InvalidResume() {
  return MakeError(
      Reason::kInvalidArgument,
      "`open.resume` isn't valid. Pass the value from an answer of the session, unchanged.",
      {{"field", "open.resume"}});
}

absl::Status Resume(const ApiContext& context, const v1::ProduceSessionResume& resume,
                    ProduceTerms* terms) {
  const metadata::TopicState& topic = *terms->topic->topic;
  const int64_t count = std::ssize(topic.partitions);
  bool fits = resume.topic_id() == topic.id.uuid.ToBytes() && resume.partition_count() <= count;
  const v1::ProducerIdentity& producer = resume.producer();
  bool valid = producer.producer_id() >= 0 && producer.producer_epoch() >= 0 &&
               producer.producer_epoch() <= std::numeric_limits<int16_t>::max() &&
               resume.next_message_id() >= 0 && resume.next_message_id() <= kMessageIdMax &&
               resume.partition_count() > 0;
  terms->position = {resume.next_message_id(), resume.partition_count(), {}};
  // A message can name a partition beyond the session's count.
  for (const auto& next : resume.next_sequences()) {
    fits = fits && next.partition() < count;
    valid = valid && next.partition() >= 0 && next.next_sequence() >= 0;
    terms->position.next_sequences[PartitionIndex(next.partition())] =
        Sequence(next.next_sequence());
  }
  if (!fits) {
    return MakeError(
        Reason::kVersionMismatch,
        absl::StrCat("Topic '", topic.name, "' has ", count, " partitions and the id ",
                     topic.id.uuid.ToString(),
                     " now, so the session can't be resumed. Open a new one. Messages without an "
                     "answer might have been stored."),
        {{"topic", topic.name}, {"partition_count", absl::StrCat(count)}});
  }
  if (!valid) return InvalidResume();
  terms->resumed = true;
  terms->encode.producer_id = ProducerId(producer.producer_id());
  terms->encode.producer_epoch = ProducerEpoch(static_cast<int16_t>(producer.producer_epoch()));
  // Checked at the opening. Otherwise a message could be rejected for its id while a later one is
  // stored, possibly as the first of its partition.
  return context.producer_ids->Check(terms->encode.producer_id, producer.producer_epoch());
}

}  // namespace

absl::StatusOr<ProduceTerms> CheckOpen(const ApiContext& context, const Caller& caller,
                                       const v1::ProduceSessionRequest::Open& open) {
  ProduceTerms terms;
  CATAMARAN_ASSIGN_OR_RETURN(terms.topic,
                             FindTopic(context, caller, Operation::kWrite, open.topic()));
  const MonotonicTime now = context.clock->Now();
  CATAMARAN_ASSIGN_OR_RETURN(
      const AckPolicy policy,
      MakeAckPolicy({}, now, open.acks(), open.durability(), open.timeout_ms()));
  if (policy.acks == Acks::kNone) {
    return MakeError(Reason::kInvalidArgument,
                     "A session acknowledges every message. Use ACKS_LEADER or ACKS_ALL, or call "
                     "Produce instead.",
                     {{"field", "open.acks"}});
  }
  CATAMARAN_ASSIGN_OR_RETURN(terms.encode.codec, ToCodec(open.compression()));
  terms.acks = policy.acks;
  terms.raise_to_sync = policy.raise_to_sync;
  terms.timeout = policy.deadline - now;
  terms.notices = open.notices();
  terms.position.partition_count = static_cast<int32_t>(terms.topic->topic->partitions.size());
  if (open.has_resume()) CATAMARAN_RETURN_IF_ERROR(Resume(context, open.resume(), &terms));
  return terms;
}

bool MightBeOutdated(const absl::Status& rejection) {
  switch (ReasonOf(rejection)) {
    case Reason::kUnknownTopic:
    case Reason::kVersionMismatch:
    case Reason::kUnknownProducer:
    case Reason::kLeaderUnknown:
      return true;
    default:
      return false;
  }
}

}  // namespace catamaran::broker
