// Consume: a group member behind one stream. The session takes the client's messages, watches the
// client and its own broker, and decides how the stream ends. consume.md has the rules.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "broker/front/api/api_context.h"
#include "broker/front/api/consume_member.h"
#include "broker/front/api/consume_outbox.h"
#include "broker/front/api/consume_readers.h"
#include "broker/front/api/group_api.h"
#include "broker/front/api/stream.h"
#include "broker/front/api/stream_buffer.h"

namespace catamaran::broker {

// Limits the bytes queued for sending and, separately, those fetched ahead.
inline constexpr int64_t kConsumeBufferBytesMax = 4 << 20;
// A client moves to another broker after five intervals without a message. So after this long a
// silence of either side, another stream might have the membership.
inline constexpr Duration kConsumeSilenceMax = 4 * kAliveInterval;
// A broker that is cut off ends a stream whose calls have had no answer for this long.
inline constexpr Duration kConsumeUnansweredMax = std::chrono::seconds(2);
// With so many offsets in unanswered commits, the session reads no more messages.
inline constexpr size_t kConsumeOpenOffsetsMax = 10'000;

// Its public methods can be called on any thread and post; everything else runs on one shard.
// `context` and `groups` must outlive it.
class ConsumeSession final : public StreamSession<v1::ConsumeRequest>,
                             public std::enable_shared_from_this<ConsumeSession> {
 public:
  ConsumeSession(const ApiContext* context, GroupApi* groups, Caller caller,
                 ConsumeOutbox::Writer writer);

  void OnMessage(v1::ConsumeRequest message) override;
  void OnReadsDone() override;
  void OnSent(size_t bytes) override;
  void OnClosed() override;
  void Recheck(const absl::Status& login) override;
  void OnStopping() override;

 private:
  // A phase is followed only by later ones.
  enum class Phase : uint8_t {
    kNew,       // waits for `open`
    kServing,   // joins, and sends records
    kDraining,  // waits for the last acknowledgments, and then leaves
    kLeaving,   // commits, and leaves the group
    kDetached,  // commits, and lets the membership stay
    kEnded,
  };

  // Runs `event` on the shard, and then Advance().
  void Post(Task event);

  // ---- the client's messages ----
  absl::Status Apply(const v1::ConsumeRequest& message);
  absl::Status Open(const v1::ConsumeRequest::Open& open);
  absl::Status Commit(const v1::ConsumeRequest::Commit& commit);
  absl::Status CheckRights() const;

  // ---- before and after every event ----
  void Watch(MonotonicTime now);
  void Advance();
  void Report(ConsumeMember::Changes changes);
  void SendAlive(std::string resume_token = "");
  void WakeAt(MonotonicTime when);

  // ---- the end; `why` becomes the stream's status ----
  void Refuse(const absl::Status& why);
  void SendAway(const absl::Status& why);
  void Leave(const absl::Status& why, Duration patience);
  void Detach(const absl::Status& why, Duration patience);
  void Finish(const absl::Status& why);

  const ApiContext* const context_;
  GroupApi* const groups_;
  const Caller caller_;
  Executor* const executor_;
  const StreamBuffer buffer_;

  // Used only on the executor.
  Phase phase_ = Phase::kNew;
  v1::ConsumeRequest::Open options_;
  ConsumeOutbox outbox_;
  std::optional<ConsumeMember> member_;  // Invariant: both are set from `open` on
  std::optional<ConsumeReaders> readers_;
  bool wants_message_ = false;  // the writer hasn't been asked for the next one yet

  bool has_replied_ = false;     // to `alive`: so the client has its token
  bool awaits_reply_ = false;    // no message has come since the last `alive`
  MonotonicTime heard_at_;       // the client's last message
  MonotonicTime ticked_at_;      // the last regular `alive`, or when it would have been sent
  MonotonicTime doubted_until_;  // a client that sends no `alive` might have gone unnoticed
  bool says_stopping_ = false;   // in its last message
  absl::Status end_status_;      // from kLeaving on
  MonotonicTime drain_by_ = kNever;
  MonotonicTime end_by_ = kNever;  // whatever is still in progress then

  TimerId timer_ = kNoTimer;
  MonotonicTime wake_at_ = kNever;
};

}  // namespace catamaran::broker
