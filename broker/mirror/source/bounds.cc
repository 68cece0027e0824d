#include "broker/mirror/source/bounds.h"

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "broker/kafka_wire/records.h"
#include "broker/mirror/source/listing.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kBoundsPerRequest = 1'000;

// Kafka's answer to a search by time in a topic whose format has no timestamps.
constexpr auto kUnsupportedForMessageFormat = static_cast<kafka::ErrorCode>(43);

// Asks for the bounds of partitions with one leader, which answers the requests in their order. Its
// pending answers own it, so it ends with the last one or with the lifeline. It runs on the
// client's executor, and calls `done` at most once.
class Portion : public std::enable_shared_from_this<Portion> {
 public:
  Portion(SourceClient& client, const Lifeline& life, std::vector<Bounds> all,
          std::function<void(std::vector<Bounds>)> done)
      : client_(client), life_(life), all_(std::move(all)), done_(std::move(done)) {}

  void Read() {
    constexpr int64_t kLatest = -1;
    constexpr int64_t kEarliest = -2;
    AskOffsets(
        &Bounds::start, [](const Bounds& of) { return of.wants_start; }, kEarliest);
    AskOffsets(
        &Bounds::stable, [](const Bounds& of) { return of.wants_stable; }, kLatest);
    AskOffsets(
        &Bounds::end, [](const Bounds&) { return true; }, kLatest);
    AskOffsets(
        &Bounds::at_time, [](const Bounds& of) { return of.time != kNoTimestamp; }, std::nullopt);
    AskEpochs();
  }

 private:
  using Asked = std::map<std::pair<std::string, int32_t>, Bounds*>;

  void AskOffsets(Offset Bounds::*field, bool (*wants)(const Bounds&),
                  std::optional<int64_t> time) {
    kafka::ListOffsetsRequest request{.replica_id = -1,
                                      .isolation_level = field == &Bounds::stable};
    const Asked asked = Select(wants);
    for (const auto& [key, one] : asked) {
      if (request.topics.empty() || request.topics.back().name != one->topic)
        request.topics.push_back({one->topic});
      request.topics.back().partitions.push_back(
          {one->partition, one->epoch.value(), time.value_or(one->time.value())});
    }
    Ask(request, asked, [=](const kafka::ListOffsetsResponse::Topic& topic, Asked& left) {
      for (const auto& answer : topic.partitions) {
        const auto one = left.find({topic.name, answer.partition_index});
        if (one == left.end()) continue;
        if (!time.has_value() && answer.error_code == kUnsupportedForMessageFormat) {
          one->second->time = kNoTimestamp;
          left.erase(one);
          continue;
        }
        one->second->status.Update(SourceError(kafka::ListOffsetsRequest::kApi, answer.error_code));
        one->second->*field = Offset(answer.offset);
        if (answer.offset >= (time ? 0 : -1) && Offset(answer.offset) <= kSourceOffsetMax)
          left.erase(one);
      }
    });
  }

  void AskEpochs() {
    kafka::OffsetForLeaderEpochRequest request{.replica_id = -1};
    const Asked asked = Select([](const Bounds& of) { return of.end_of.value() >= 0; });
    for (const auto& [key, one] : asked) {
      if (request.topics.empty() || request.topics.back().topic != one->topic)
        request.topics.push_back({one->topic});
      request.topics.back().partitions.push_back(
          {one->partition, one->epoch.value(), one->end_of.value()});
    }
    Ask(request, asked, [](const kafka::OffsetForLeaderEpochResponse::Topic& topic, Asked& left) {
      for (const auto& answer : topic.partitions) {
        const auto one = left.find({topic.topic, answer.partition});
        if (one == left.end()) continue;
        one->second->status.Update(
            SourceError(kafka::OffsetForLeaderEpochRequest::kApi, answer.error_code));
        one->second->ended_epoch = LeaderEpoch(answer.leader_epoch);
        one->second->epoch_end = Offset(answer.end_offset);
        // Kafka keeps no epochs for a topic whose message.format.version is below 0.11.
        const bool has_no_epochs = answer.leader_epoch == -1 && answer.end_offset == -1;
        if (has_no_epochs) one->second->end_of = kNoLeaderEpoch;
        if (answer.end_offset >= 0 || has_no_epochs) left.erase(one);
      }
    });
  }

  Asked Select(bool (*wants)(const Bounds&)) {
    Asked asked;
    for (Bounds& one : all_) {
      if (wants(one)) asked[{one.topic, one.partition}] = &one;
    }
    return asked;
  }

  // `take` removes the partitions that have a valid answer.
  template <class Request, class Take>
  void Ask(Request request, const Asked& asked, Take take) {
    if (asked.empty()) return;
    ++awaited_;
    client_.Call(all_.front().leader, std::move(request),
                 life_.Bind([self = shared_from_this(), left = std::make_shared<Asked>(asked),
                             take](const auto& response) {
                   absl::Status missing = response.status();
                   if (response.ok()) {
                     for (const auto& topic : response->topics) take(topic, *left);
                     missing = absl::UnavailableError("The source's leader gives no valid offset.");
                   }
                   for (const auto& [key, one] : *left) one->status.Update(missing);
                   if (--self->awaited_ == 0) self->AskWitnesses();
                 }));
  }

  void AskWitnesses() {
    std::map<int32_t, std::vector<Bounds*>> by_witness;
    for (Bounds& one : all_) {
      if (!one.status.ok()) continue;
      for (const int32_t witness : one.witnesses) by_witness[witness].push_back(&one);
    }
    if (by_witness.empty()) return done_(std::move(all_));
    awaited_ = static_cast<int>(by_witness.size());
    for (const auto& entry : by_witness) {
      std::set<std::string> topics;
      for (const Bounds* one : entry.second) topics.insert(one->topic);
      kafka::MetadataRequest request{.allow_auto_topic_creation = false};
      request.topics.emplace();
      for (const std::string& name : topics) request.topics->push_back({.name = name});
      const auto answered = [self = shared_from_this(),
                             entry](const absl::StatusOr<kafka::MetadataResponse>& answer) {
        const Listing listing(answer);
        for (Bounds* one : entry.second) one->status.Update(Confirm(*one, entry.first, listing));
        if (--self->awaited_ == 0) self->done_(std::move(self->all_));
      };
      client_.Call(entry.first, std::move(request), life_.Bind(answered));
    }
  }

  static absl::Status Confirm(const Bounds& one, int32_t witness, const Listing& listing) {
    const auto known = listing.Find(one.topic, TopicId(), PartitionIndex(one.partition));
    if (known.ok() && LeaderEpoch(known->leader_epoch) <= one.epoch) return absl::OkStatus();
    const std::string why = known.ok() ? "It knows a later leader."
                            : absl::IsNotFound(known.status())
                                ? "It doesn't know the partition."
                                : std::string(known.status().message());
    return absl::UnavailableError(Cat("The source's broker ", witness,
                                      " doesn't confirm that broker ", one.leader, " still leads. ",
                                      why, " Repeat the command when the source is healthy."));
  }

  SourceClient& client_;
  const Lifeline& life_;
  std::vector<Bounds> all_;
  const std::function<void(std::vector<Bounds>)> done_;
  int awaited_ = 0;
};

}  // namespace

std::vector<int32_t> WitnessesOf(const kafka::MetadataResponse::Partition& partition,
                                 const kafka::MetadataResponse& listing) {
  std::vector<int32_t> witnesses;
  for (const int32_t replica : partition.replica_nodes) {
    const auto is_it = [replica](const auto& broker) { return broker.node_id == replica; };
    if (replica != partition.leader_id && (absl::c_linear_search(partition.isr_nodes, replica) ||
                                           absl::c_any_of(listing.brokers, is_it)))
      witnesses.push_back(replica);
  }
  return witnesses;
}

size_t ReadBounds(SourceClient& client, const Lifeline& life, const std::vector<Bounds>& all,
                  const std::function<void(std::vector<Bounds>)>& each) {
  std::map<int32_t, size_t> counts;  // by leader
  std::map<std::pair<int32_t, size_t>, std::vector<Bounds>> portions;
  for (const Bounds& one : all)
    portions[{one.leader, counts[one.leader]++ / kBoundsPerRequest}].push_back(one);
  for (auto& [key, portion] : portions)
    std::make_shared<Portion>(client, life, std::move(portion), each)->Read();
  return portions.size();
}

}  // namespace catamaran::broker::mirror
