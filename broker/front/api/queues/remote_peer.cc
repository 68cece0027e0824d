#include "broker/front/api/queues/remote_peer.h"

#include <utility>

#include "base/join.h"
#include "broker/front/api/leader_append.h"
#include "broker/front/api/leader_call.h"
#include "broker/front/api/queues/peer_messages.h"

namespace catamaran::broker {
namespace {

// How long a coordinator tries to append, and a dead letter waits for its replicas.
constexpr Duration kQueueWriteTimeMax = std::chrono::seconds(10);

class RemoteQueuePeer final : public QueuePeer {
 public:
  RemoteQueuePeer(const ApiContext* context, BrokerId broker)
      : context_(context), broker_(broker) {}

  void Store(StoreQueueCommand command) override {
    Call<internal::v1::StoreQueueResponse>(
        Method::kStoreQueue, queue_messages::Encode(command), kQueueWriteTimeMax,
        std::move(command.reply),
        [loads = command.loads.size(), writes = command.writes.size()](const auto& answer) {
          return answer.loaded.size() == loads && answer.written.size() == writes;
        });
  }

  void Acquire(AcquireRequest request, std::shared_ptr<CallCancellation> cancellation,
               Reply<AcquireAnswer> reply) override {
    const internal::v1::AcquireRecordsRequest message = queue_messages::Encode(request);
    const Duration wait = request.wait + request.patience;
    // A call that is cancelled or broken can have locked records that nobody will see.
    Reply<AcquireAnswer> returning =
        [peer = *this, asked = std::move(request),
         done = std::move(reply)](absl::StatusOr<AcquireAnswer> answer) mutable {
          if (!answer.ok() && asked.records_max > 0 &&
              OutcomeOf(answer.status()) == Outcome::kUnknown) {
            peer.ReturnAll(asked);
          }
          done(std::move(answer));
        };
    RemoteCalls::CancelCall cancel = Call<internal::v1::AcquireRecordsResponse>(
        Method::kAcquireRecords, message, wait, std::move(returning),
        [](const auto&) { return true; });
    if (cancellation != nullptr) cancellation->OnCancel(std::move(cancel));
  }

  void Settle(SettleRequest request, Reply<std::vector<absl::Status>> reply) override {
    Call<internal::v1::SettleRecordsResponse>(
        Method::kSettleRecords, queue_messages::Encode(request), kSettleTimeMax, std::move(reply),
        [count = request.ranges.size()](const auto& outcomes) { return outcomes.size() == count; });
  }

  void Inspect(std::vector<QueueInspection> inspections, Reply<QueueReports> reply) override {
    Call<internal::v1::InspectQueuesResponse>(
        Method::kInspectQueues, queue_messages::Encode(inspections), kInspectTimeMax,
        std::move(reply),
        [count = inspections.size()](const auto& reports) { return reports.size() == count; });
  }

 private:
  void ReturnAll(const AcquireRequest& lost) {
    if (context_->activity->stopping) return;
    SettleRequest request = {.queue = lost.queue};
    for (const TopicPartitionId& id : lost.partitions) {
      request.ranges.push_back({id, Offset(0), Offset(INT64_MAX), lost.holder, Verdict::kReturn});
    }
    Settle(std::move(request), [](const auto&) {});
  }

  // `fits` says whether an answer is one to this request.
  template <class Response, class Request, class Answer, class Fits>
  RemoteCalls::CancelCall Call(Method method, const Request& request, Duration wait,
                               Reply<Answer> reply, Fits fits) {
    return CallRemote<Response>(
        *context_->remote_calls, broker_, method, BrokerItself(), request,
        context_->clock->Now() + wait + kRemoteAnswerGrace,
        [fits, done = std::move(reply)](absl::StatusOr<Response> response) mutable {
          if (!response.ok()) return done(response.status());
          std::optional<Answer> answer = queue_messages::Parse(*std::move(response));
          if (answer.has_value() && fits(*answer)) return done(*std::move(answer));
          done(MakeError(Reason::kOutcomeUnknown, "The answer of another broker is malformed."));
        });
  }

  const ApiContext* const context_;
  const BrokerId broker_;
};

class RemoteQueueLinks final : public QueueLinks {
 public:
  explicit RemoteQueueLinks(const ApiContext* context) : context_(context) {}

  std::shared_ptr<QueuePeer> Reach(BrokerId broker) override {
    if (context_->remote_calls == nullptr) return nullptr;
    return std::make_shared<RemoteQueuePeer>(context_, broker);
  }

  void Append(CatalogTopicRef topic, PartitionIndex partition, std::vector<std::string> batches,
              absl::AnyInvocable<void(absl::Status)> reply) override {
    const auto join = Join<absl::Status>::Of(batches.size(), absl::OkStatus(), std::move(reply));
    std::vector<OutgoingBatch> outgoing;
    for (std::string& batch : batches) {
      outgoing.push_back({partition, std::move(batch), [join](const auto& outcome) {
                            join->Add([&](absl::Status& all) { all.Update(outcome.status()); });
                          }});
    }
    AppendAtLeaders(
        *context_, {.caller = BrokerItself()}, std::move(topic),
        {.raise_to_sync = true, .deadline = context_->clock->Now() + kQueueWriteTimeMax},
        std::move(outgoing));
  }

 private:
  const ApiContext* const context_;
};

}  // namespace

std::unique_ptr<QueueLinks> MakeQueueLinks(const ApiContext* context) {
  return std::make_unique<RemoteQueueLinks>(context);
}

}  // namespace catamaran::broker
