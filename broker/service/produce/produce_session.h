// ProduceSession: ordered, pipelined, idempotent produce for clients with nothing but stubs. This
// driver opens the session, looks up metadata, keeps the time and encodes. produce_core.h decides.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "base/mutex.h"
#include "broker/service/produce/leader_pipes.h"
#include "broker/service/produce/produce_core.h"
#include "broker/service/service_context.h"
#include "broker/service/streams/stream.h"

namespace catamaran::broker {

// If messages wait this long without any answer, a broker that is cut off sends its client away.
inline constexpr Duration kCutOffPatience = std::chrono::seconds(2);

// Thread-safe. Each event runs on its own thread, under the lock. Records are encoded outside it.
//
// A topic, partition, producer id or schema that this broker doesn't know might be new. The session
// then waits until the metadata is current, and only then rejects it. If no controller confirms the
// metadata, the stream ends with kLeaderUnknown.
class ProduceSessionHandler final : public StreamSession<produce::Request>,
                                    public std::enable_shared_from_this<ProduceSessionHandler> {
 public:
  using Writer = StreamWriter<produce::Event>;
  ProduceSessionHandler(const ServiceContext* context, CallContext call,
                        std::shared_ptr<Writer> writer)
      : context_(context),
        shard_(context->ShardForStream()),
        call_(std::move(call)),
        writer_(std::move(writer)) {}

  void OnMessage(produce::Request message) override;
  void OnReadsDone() override;
  void OnSent(size_t) override {}
  void OnClosed() override;
  void Recheck(const absl::Status& login) override;
  void OnStopping() override;

 private:
  using Advice = ProduceCore::Advice;
  // What the first message of the inbox waits for.
  enum class Wait : uint8_t { kNothing, kMetadata, kProducerId };

  // Follows each event, and does all that has become possible.
  void Advance() ABSL_LOCKS_EXCLUDED(mu_);
  std::optional<ProduceCore::Round> Step() ABSL_LOCKS_EXCLUDED(mu_);
  Wait ReadInbox() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Wait OnOpen(const produce::Open& open) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  Wait OnSend(ProduceCore::Send* send) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void OnRefreshed(bool current);
  void OnProducerId(const absl::StatusOr<ProducerId>& id);
  void CheckTopic() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  std::optional<produce::Layout> NewLayout(const ProduceTerms& terms)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void CheckRight() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void HandOver(ProduceCore::Round round);
  void CheckLeaders(int64_t message_id, CatalogTopicRef topic, PartitionResults results);
  void OnOutcome(int64_t message_id, PartitionResults results);
  void CallAt(MonotonicTime when, void (ProduceSessionHandler::*event)());
  void OnLastAnswersLate();
  void OnTick();
  void Tick() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool AwaitsFencedLeader() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void EndAfterAll(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void EndAfterFlight(const absl::Status& status, Advice advice) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void EndNow(const absl::Status& status, Advice advice) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Emit(ProduceCore::Output* output) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Finish(const absl::Status& status) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  MonotonicTime Now() const { return context_->clock->Now(); }

  const ServiceContext* const context_;
  Executor* const shard_;
  const CallContext call_;
  Mutex mu_;
  std::shared_ptr<Writer> writer_ ABSL_GUARDED_BY(mu_);  // null once the stream has ended
  // Holds one message, since the transport reads the next only when it's asked to.
  std::deque<produce::Request> inbox_ ABSL_GUARDED_BY(mu_);
  Wait wait_ ABSL_GUARDED_BY(mu_) = Wait::kNothing;
  bool is_current_ ABSL_GUARDED_BY(mu_) = false;  // the metadata, for the inbox's first message
  bool reads_done_ ABSL_GUARDED_BY(mu_) = false;
  std::optional<MonotonicTime> begun_ ABSL_GUARDED_BY(mu_);     // when the first message arrived
  std::optional<ProducerId> producer_id_ ABSL_GUARDED_BY(mu_);  // issued for a new session
  std::optional<ProduceCore> core_ ABSL_GUARDED_BY(mu_);        // once `open` is answered
  // Set once, with the core. Its lock is taken under `mu_`, and never the other way.
  std::shared_ptr<LeaderPipes> pipes_;
  // What the last layout was made from.
  std::weak_ptr<const metadata::MetadataImage> layout_image_ ABSL_GUARDED_BY(mu_);
  CatalogTopicRef layout_topic_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::broker
