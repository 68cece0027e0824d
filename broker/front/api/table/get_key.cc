// TableApi::GetKey: asks the leaders of all partitions that can have the key.
#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/table/table_convert.h"
#include "broker/service/invalid_field.h"
#include "broker/table/service/tables.h"

namespace catamaran::broker {
namespace {

using KeyReply = Reply<v1::GetKeyResponse>;

absl::StatusOr<CatalogTopicRef> FindSearchedTable(const ServiceContext& context,
                                                  const CallContext& call,
                                                  const v1::GetKeyRequest& request) {
  return FindTable(context, call.caller, Operation::kRead, request.topic(), request.topic_id());
}

PartitionIndex HomeOf(const CatalogTopic& topic, const std::string& key) {
  return PartitionForKey(key, static_cast<int32_t>(topic.topic->partitions.size()));
}

int64_t VersionIn(const v1::GetKeyResponse& response) {
  return response.has_entry() ? response.entry().version() : kNoVersion.value();
}

void GetHere(const ServiceContext& context, const CallContext& call,
             const v1::GetKeyRequest& request, MonotonicTime until, KeyReply reply) {
  const absl::StatusOr<CatalogTopicRef> topic = FindSearchedTable(context, call, request);
  if (!topic.ok()) return reply(topic.status());
  const PartitionIndex partition(request.partitions(0));
  KeyQuery query{.key = request.key(), .stale = request.stale(), .until = until};
  if (request.has_after_version()) query.after_version = Offset(request.after_version());
  context.tables->Get(call, *topic, partition, std::move(query),
                      [topic = *topic, partition, key = request.key(),
                       reply = std::move(reply)](absl::StatusOr<KeyAnswer> answer) mutable {
                        if (!answer.ok()) return reply(answer.status());
                        v1::GetKeyResponse response;
                        response.set_topic_id(topic->topic->id.uuid.ToBytes());
                        if (answer->moment.unstable_producer != kNoProducerId)
                          FillHold(answer->moment, partition, response.add_holds());
                        if (!answer->state.has_value()) return reply(std::move(response));
                        response.set_misplaced(partition != HomeOf(*topic, key));
                        if (answer->state->value.has_value()) {
                          FillEntry(std::move(key), *std::move(answer->state), partition,
                                    response.mutable_entry());
                        } else {
                          response.set_deleted_in(partition.value());
                        }
                        reply(std::move(response));
                      });
}

void SearchKey(const ServiceContext* context, const CallContext& call, v1::GetKeyRequest request,
               MonotonicTime until, KeyReply reply);

// The request's partitions have one leader.
void AskLeaderForKey(const ServiceContext* context, const CallContext& call,
                     v1::GetKeyRequest asked, MonotonicTime until, KeyReply reply) {
  const auto shared =
      std::make_shared<const std::pair<CallContext, v1::GetKeyRequest>>(call, std::move(asked));
  const auto time_left = [context, until] {
    return std::max(until - context->clock->Now(), Duration(0));
  };
  LeaderCall<v1::GetKeyRequest, v1::GetKeyResponse> parts;
  parts.method = Method::kGetKey;
  parts.find = [context, shared]() -> absl::StatusOr<BrokerId> {
    const auto& [of, request] = *shared;
    CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                               FindSearchedTable(*context, of, request));
    return context->router.FindLeader(of, *topic, PartitionIndex(request.partitions(0)));
  };
  parts.request = [shared, time_left] {
    v1::GetKeyRequest now = shared->second;
    now.set_max_wait_ms(
        static_cast<int32_t>(std::chrono::ceil<std::chrono::milliseconds>(time_left()).count()));
    return now;
  };
  parts.here = [context, shared, until](v1::GetKeyRequest now, KeyReply answer) {
    if (now.partitions_size() == 1)
      return GetHere(*context, shared->first, now, until, std::move(answer));
    SearchKey(context, shared->first, std::move(now), until, std::move(answer));  // it's new here
  };
  parts.deadline = context->router.DeadlineOf(call, time_left());
  parts.repeatable = true;
  context->router.AtLeader(call, std::move(parts), std::move(reply));
}

// Looks for a key in several partitions. To wait for a change, it has each leader wait for one of
// its own, and then asks all again. One step runs at a time, each on any thread.
class KeySearch : public std::enable_shared_from_this<KeySearch> {
 public:
  KeySearch(const ServiceContext* context, const CallContext& call, v1::GetKeyRequest request,
            MonotonicTime until, KeyReply reply)
      : context_(context),
        call_(call),
        request_(std::move(request)),
        until_(until),
        reply_(std::move(reply)) {}

  void AskAll() {
    if (absl::Status divided = Divide(); !divided.ok()) return reply_(divided);
    const auto join = Join<Answers>::Of(
        parts_.size(), Answers(parts_.size()),
        [self = shared_from_this()](Answers answers) { self->OnAnswers(std::move(answers)); });
    CallContext call = call_;
    call.cancellation = nullptr;
    // The last answer can change `parts_` before this loop has ended.
    const std::vector<v1::GetKeyRequest> parts = parts_;
    for (size_t i = 0; i < parts.size(); ++i) {
      AskLeaderForKey(context_, call, parts[i], MonotonicTime(),
                      [join, i](absl::StatusOr<v1::GetKeyResponse> answer) {
                        join->Add([&](Answers& answers) { answers[i] = std::move(answer); });
                      });
    }
  }

 private:
  using Answers = std::vector<absl::StatusOr<v1::GetKeyResponse>>;

  // One request for each other broker, and one for each partition of this one.
  absl::Status Divide() {
    CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                               FindSearchedTable(*context_, call_, request_));
    v1::GetKeyRequest blank = request_;
    blank.clear_partitions();
    blank.clear_after_version();
    blank.set_topic_id(topic->topic->id.uuid.ToBytes());
    parts_.clear();
    std::map<BrokerId, size_t> part_of;
    for (const int32_t partition : request_.partitions()) {
      CATAMARAN_ASSIGN_OR_RETURN(
          const BrokerId leader,
          context_->router.FindLeader(call_, *topic, PartitionIndex(partition)));
      if (leader == context_->self || !part_of.contains(leader)) {
        part_of[leader] = parts_.size();
        parts_.push_back(blank);
      }
      parts_[part_of[leader]].add_partitions(partition);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<v1::GetKeyResponse> Merge(const Answers& answers) const {
    v1::GetKeyResponse all;
    std::set<int32_t> places;
    for (const absl::StatusOr<v1::GetKeyResponse>& answer : answers) {
      CATAMARAN_RETURN_IF_ERROR(answer.status());
      if (answer->has_entry()) places.insert(answer->entry().partition());
      if (answer->has_deleted_in()) places.insert(answer->deleted_in());
      all.MergeFrom(*answer);
    }
    if (places.size() <= 1) return all;
    const std::string listed = absl::StrJoin(places, ", ");
    return MakeError(
        Reason::kKeyAmbiguous,
        Cat("Key '", Shown(request_.key().substr(0, 100)),
            "' has records in several partitions of '", request_.topic(), "' (",
            listed.substr(0, 300),
            "), so nobody knows which is the last one. Producers use different partitioners, or "
            "the topic has got more partitions. Give all producers the same partitioner (for "
            "librdkafka: partitioner=murmur2_random), and copy the keys to a new topic. Until "
            "then, a look-up can name one partition."),
        {{"topic", request_.topic()}, {"partitions", listed.substr(0, 300)}});
  }

  void OnAnswers(Answers answers) {
    absl::StatusOr<v1::GetKeyResponse> all = Merge(answers);
    if (!all.ok() || !request_.has_after_version() || VersionIn(*all) != request_.after_version() ||
        context_->clock->Now() >= until_)
      return reply_(std::move(all));
    std::vector<std::shared_ptr<CallCancellation>> waits(parts_.size());
    for (auto& wait : waits) wait = std::make_shared<CallCancellation>();
    const auto cancel = [waits] {
      for (const auto& wait : waits) wait->Cancel();
    };
    const auto on_first = std::make_shared<std::function<void(const absl::Status&)>>(
        [self = shared_from_this(), cancel,
         is_over = std::make_shared<std::atomic<bool>>(false)](const absl::Status& status) {
          if (is_over->exchange(true)) return;
          cancel();
          status.ok() ? self->AskAll() : self->reply_(status);
        });
    if (call_.cancellation != nullptr) call_.cancellation->OnCancel(cancel);
    std::vector<v1::GetKeyRequest> parts = parts_;
    CallContext call = call_;
    for (size_t i = 0; i < parts.size(); ++i) {
      parts[i].set_after_version(VersionIn(*answers[i]));
      call.cancellation = waits[i];
      AskLeaderForKey(context_, call, std::move(parts[i]), until_,
                      [on_first](const absl::StatusOr<v1::GetKeyResponse>& answer) {
                        (*on_first)(answer.status());
                      });
    }
  }

  const ServiceContext* const context_;
  const CallContext call_;
  const v1::GetKeyRequest request_;
  const MonotonicTime until_;
  KeyReply reply_;
  std::vector<v1::GetKeyRequest> parts_;
};

void SearchKey(const ServiceContext* context, const CallContext& call, v1::GetKeyRequest request,
               MonotonicTime until, KeyReply reply) {
  if (request.partitions_size() == 1)
    return AskLeaderForKey(context, call, std::move(request), until, std::move(reply));
  std::make_shared<KeySearch>(context, call, std::move(request), until, std::move(reply))->AskAll();
}

// Fills in the partitions if the request has none, and names each one once.
absl::Status CompleteSearch(const ServiceContext& context, const CallContext& call,
                            v1::GetKeyRequest* request) {
  CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                             FindSearchedTable(context, call, *request));
  if (request->key().size() > kTableKeyBytesMax) {  // each partition gets a copy
    return InvalidField(
        "key", Cat("has ", request->key().size(), " bytes. The limit is ", kTableKeyBytesMax, "."));
  }
  if (request->max_wait_ms() < 0 || request->max_wait_ms() > kFetchWaitMsMax) {
    return InvalidField("max_wait_ms",
                        Cat("is ", request->max_wait_ms(), ". Use 0 to ", kFetchWaitMsMax, "."));
  }
  if (request->max_wait_ms() > 0 && !request->has_after_version()) {
    return InvalidField("after_version",
                        "is missing. To wait for a change, name the version that "
                        "you have, or -1 for a key that doesn't exist.");
  }
  auto& partitions = *request->mutable_partitions();
  std::sort(partitions.begin(), partitions.end());
  partitions.erase(std::unique(partitions.begin(), partitions.end()), partitions.end());
  if (!partitions.empty()) return absl::OkStatus();
  if (topic->config.table == metadata::TableMode::kWrite) {
    partitions.Add(HomeOf(*topic, request->key()).value());
  } else {
    for (int32_t i = 0; i < std::ssize(topic->topic->partitions); ++i) partitions.Add(i);
  }
  return absl::OkStatus();
}

}  // namespace

void TableApi::GetKey(const CallContext& call, v1::GetKeyRequest request,
                      Reply<v1::GetKeyResponse> reply) {
  if (absl::Status valid = CompleteSearch(*context_, call, &request); !valid.ok())
    return reply(valid);
  const MonotonicTime until = std::min(
      call.deadline, context_->clock->Now() + std::chrono::milliseconds(request.max_wait_ms()));
  SearchKey(context_, call, std::move(request), until, std::move(reply));
}

}  // namespace catamaran::broker
