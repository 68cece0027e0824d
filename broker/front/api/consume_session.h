// Consume: a group member behind one stream. client/core implements the membership. This session
// reads the member's partitions, sends records within the client's credits, and reports
// acknowledgements to the core.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "broker/front/api/api_context.h"
#include "broker/front/api/fetch_api.h"
#include "broker/front/api/group_api.h"
#include "broker/front/api/member_calls.h"
#include "broker/front/api/stream.h"
#include "broker/front/api/stream_buffer.h"
#include "broker/service/call.h"
#include "catamaran/v1/group_service.pb.h"
#include "client/member/member_core.h"

namespace catamaran::broker {

inline constexpr int32_t kConsumeCreditRecordsMax = 1'000'000;
inline constexpr int64_t kConsumeCreditBytesMax = 64 << 20;
// Limits the bytes queued for sending and, separately, those fetched ahead, whatever the client's
// credits allow: the client might have stopped reading.
inline constexpr int64_t kConsumeBufferBytesMax = 4 << 20;
inline constexpr int64_t kConsumeSmallMessageBytes = 256;  // what one without records counts as

// Its public methods may be called on any thread and post; everything else runs on the context's
// executor. `context` and the APIs must outlive it.
class ConsumeSession final : public StreamSession<v1::ConsumeRequest>,
                             public std::enable_shared_from_this<ConsumeSession> {
 public:
  using Writer = std::shared_ptr<StreamWriter<v1::ConsumeResponse>>;
  ConsumeSession(const ApiContext* context, FetchApi* fetch, GroupApi* groups, CallContext call,
                 Writer writer);

  void OnMessage(v1::ConsumeRequest message) override;
  void OnReadsDone() override;
  void OnSent(size_t bytes) override;
  void OnClosed() override;
  void Recheck(const absl::Status& login) override;

 private:
  using Name = client::TopicPartition;
  using Claim = client::core::Claim;
  // A partition that is assigned to the member.
  struct Reader {
    TopicId topic_id;
    Claim claim;
    int64_t next = 0;
    bool needs_start = false;                    // no committed offset: the reset policy decides
    LeaderEpoch epoch = kNoLeaderEpoch;          // of what ends before `next`, where it's known
    std::optional<Offset> tombstones_from;       // of a compacted topic, as last reported
    LeaderEpoch asked_epoch = kNoLeaderEpoch;    // the newest known at the last fetch
    std::optional<MonotonicTime> doubted_since;  // since when the leader has lacked that record
    int64_t generation = 0;                      // of the last Seek
    int64_t turn = 0;  // rises with each restart of reading, which invalidates earlier reads
    bool paused = false;
    bool stopped = false;    // the next record is unreadable: stopped until a Seek
    bool finishing = false;  // revoked: released once all sent records are acknowledged
    int32_t unacknowledged = 0;
    std::shared_ptr<CallCancellation> fetch;   // under way; else null
    std::optional<v1::FetchResponse> fetched;  // not sent yet: waits for credits
    int64_t fetched_bytes = 0;                 // of it
    int64_t late_bytes = 0;                    // of a fetch that found no room
    MonotonicTime again_at;                    // after a failure

    bool IsRead() const { return !finishing && !paused && !stopped; }
  };
  // A message of records that isn't acknowledged yet.
  struct Sent {
    int64_t id = 0;
    Name name;
    Claim claim;
    int64_t turn = 0;                // the reader's
    client::GroupPosition position;  // after its last record
    bool is_gap = false;             // needs no acknowledgement from the client
    int32_t records = 0;
    int64_t bytes = 0;
  };

  void Take(const v1::ConsumeRequest& message);
  absl::Status Apply(const v1::ConsumeRequest& message);
  absl::Status Open(const v1::ConsumeRequest::Open& open);
  absl::Status AddCredit(const v1::ConsumeRequest::Credit& credit);
  absl::Status Acknowledge(int64_t message_id);
  absl::Status Commit(const v1::ConsumeRequest::Commit& commit);
  absl::Status Seek(const v1::ConsumeRequest::Seek& seek);
  void Pause(const v1::ConsumeRequest::Pause& pause);
  Reader* FindReader(const std::string& topic, int32_t partition);

  // Runs the core and carries out its output. Call after every event.
  void Advance();
  void Begin(const client::core::MemberCore::Taken& taken);
  void End(const Name& name);
  void MaybeRelease(const Name& name, Reader& reader);
  void SendAssignment(const std::vector<client::core::GroupPartition>& gone);
  void SendCommitted(const client::core::CommitOutcome& outcome);
  void Call(client::core::MemberCore::Output& output);
  void WakeAt(MonotonicTime when);

  void Pump();
  int64_t HeldBytes() const;
  int64_t FetchedBytesMax() const;
  void Fetch(const Name& name, Reader& reader);
  void OnFetched(const Name& name, Claim claim, int64_t turn,
                 absl::StatusOr<v1::FetchResponse> response);
  LeaderEpoch KnownEpoch(const Name& name) const;
  void OnOutOfRange(const Name& name, Reader& reader, const absl::Status& status);
  bool MayBeDeposed(Reader& reader) const;
  void Restart(const Name& name, Reader& reader, int64_t log_start, int64_t log_end);
  // Resumes at `position`, and reports the skipped records to the client.
  void Skip(const Name& name, Reader& reader, v1::ConsumeResponse::Gap::Cause cause,
            client::GroupPosition position, int64_t records);
  void HeedTombstones(const Name& name, Reader& reader, const v1::FetchResponse& response);
  void SendRecords(const Name& name, Reader& reader);
  void Stop(const Name& name, Reader& reader, const absl::Status& status);
  // `id`: of a message of records, else 0.
  void Send(v1::ConsumeResponse response, int64_t id, int64_t bytes);
  absl::Status CheckRights() const;
  // Leaves the group within `patience`, and then ends the stream.
  void Leave(Duration patience);
  void Refuse(const absl::Status& why);
  void Finish(const absl::Status& status);
  void StoreLast();

  const ApiContext* const context_;
  FetchApi* const fetch_;
  GroupApi* const groups_;
  const CallContext call_;
  const StreamBuffer buffer_;

  // Used only on the executor.
  Writer writer_;  // null once the stream has ended
  std::optional<client::core::MemberCore> core_;
  std::optional<MemberCalls> calls_;
  std::string member_id_;
  v1::ConsumeRequest::Open options_;
  bool leaving_ = false;
  absl::Status refusal_;  // why it leaves, if the login or a right has ended
  bool broken_ = false;   // the connection broke: only acknowledged offsets remain to be committed
  bool told_assignment_ = false;
  std::map<Name, Reader> readers_;
  Name last_served_;
  std::deque<Sent> sent_;
  struct OnTheWay {
    int64_t id = 0;
    int64_t bytes = 0;
  };
  std::deque<OnTheWay> on_the_way_;  // given to the writer, in order
  int64_t queued_bytes_ = 0;         // of on_the_way_
  int64_t last_message_ = 0;
  // The client's credits: what is left, and what its unacknowledged records use.
  int64_t credit_records_ = 0;
  int64_t credit_bytes_ = 0;
  int64_t sent_records_ = 0;
  int64_t sent_bytes_ = 0;
  TimerId timer_ = kNoTimer;
  MonotonicTime wake_at_ = kNever;
};

}  // namespace catamaran::broker
