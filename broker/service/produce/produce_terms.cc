#include "broker/service/produce/produce_terms.h"

#include <limits>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/service/invalid_field.h"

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

absl::Status Resume(const ServiceContext& context, const produce::Resume& resume,
                    ProduceTerms* terms) {
  const metadata::TopicState& topic = *terms->topic->topic;
  const int64_t count = std::ssize(topic.partitions);
  bool fits = resume.topic_id == topic.id.uuid.ToBytes() && resume.partition_count <= count;
  bool valid = resume.producer_id >= 0 && resume.producer_epoch >= 0 &&
               resume.producer_epoch <= std::numeric_limits<int16_t>::max() &&
               resume.next_message_id >= 0 && resume.next_message_id <= kMessageIdMax &&
               resume.partition_count > 0;
  terms->position = {resume.next_message_id, resume.partition_count, {}};
  // A message can name a partition beyond the session's count.
  for (const auto& [partition, next] : resume.next_sequences) {
    fits = fits && partition.value() < count;
    valid = valid && partition.value() >= 0 && next.value() >= 0;
    terms->position.next_sequences[partition] = next;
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
  terms->encode.producer_id = ProducerId(resume.producer_id);
  terms->encode.producer_epoch = ProducerEpoch(static_cast<int16_t>(resume.producer_epoch));
  // Checked at the opening. Otherwise a message could be rejected for its id while a later one is
  // stored, possibly as the first of its partition.
  return context.producer_ids->Check(terms->encode.producer_id, resume.producer_epoch);
}

}  // namespace

absl::StatusOr<ProduceTerms> CheckOpen(const ServiceContext& context, const Caller& caller,
                                       const produce::Open& open) {
  ProduceTerms terms;
  terms.cluster = context.metadata->image()->cluster_id();
  CATAMARAN_ASSIGN_OR_RETURN(terms.topic,
                             FindTopic(context, caller, Operation::kWrite, open.topic));
  CATAMARAN_ASSIGN_OR_RETURN(const AckPolicy policy, open.policy);
  if (policy.acks == Acks::kNone) {
    return MakeError(Reason::kInvalidArgument,
                     "A session acknowledges every message. Use ACKS_LEADER or ACKS_ALL, or call "
                     "Produce instead.",
                     {{"field", "open.acks"}});
  }
  if (open.unordered && !open.notices) {
    return InvalidField("open.unordered", "needs `notices`. Set both, or leave it out.");
  }
  CATAMARAN_ASSIGN_OR_RETURN(terms.encode.codec, open.codec);
  terms.acks = policy.acks;
  terms.raise_to_sync = policy.raise_to_sync;
  terms.timeout = policy.deadline - MonotonicTime();
  terms.notices = open.notices;
  terms.unordered = open.unordered;
  terms.report_layout = open.report_layout;
  terms.position.partition_count = static_cast<int32_t>(terms.topic->topic->partitions.size());
  if (open.resume.has_value()) CATAMARAN_RETURN_IF_ERROR(Resume(context, *open.resume, &terms));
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

bool WasStoredBefore(const absl::Status& status, int64_t records) {
  if (status.ok() || ReasonOf(status) != Reason::kOutOfOrderSequence) return false;
  const int64_t expected = NumberIn(status, "expected_sequence");
  const int64_t received = NumberIn(status, "received_sequence");
  if (expected < 0 || received < 0) return false;
  constexpr int64_t kSequences = int64_t{1} << 31;  // they wrap around
  const int64_t ahead = (expected - received + kSequences) % kSequences;
  return ahead >= records && ahead < kSequences / 2;
}

}  // namespace catamaran::broker
