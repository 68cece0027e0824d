// What the roles and parts of a replica share (replica_parts.h): the metadata, the log, the jobs in
// flight on it, and the output. Nothing here ends with a role.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "broker/replica/core/commands.h"
#include "broker/replica/core/replica_output.h"
#include "broker/replica/core/replica_phase.h"
#include "metadata/image/image.h"
#include "storage/committed_marks.h"
#include "storage/log/partition_log.h"

namespace catamaran::broker {

class Idle;
class Leader;
class Follower;
using Role = std::variant<Idle, Leader, Follower>;  // role.h

// What the write in flight has, and what the maintenance job in flight does. A job can outlive the
// role that started it.
enum class WriteKind : uint8_t { kNone, kProduces, kCopies, kMirrored };
enum class JobKind : uint8_t {
  kNone,
  kRoutine,   // checkpoints, compaction, removal of files
  kDeletion,  // moves the log start
  kScrub,
  kVerify,      // a step of ReplicaCore::Verify(), whose result only the driver uses
  kRepair,      // of damage that the scrub has found
  kFill,        // of a hole
  kKeepAside,   // copies what is truncated next
  kTruncation,  // or a reload: nothing else touches the log meanwhile
  kClose,
};

inline bool IsOfScrub(JobKind kind) { return kind == JobKind::kScrub || kind == JobKind::kRepair; }

// Where a log has to end, by a ruling (ruling.h).
struct LogEnding {
  Offset damaged{0};
  Offset cut{0};  // less than that if the damage begins among deleted records
  bool sets_aside = false;
  bool is_hole = false;
};

struct ReplicaState {
  const std::string& name() const { return config.name.empty() ? identity.directory : config.name; }
  LeaderEpoch epoch() const { return partition.leader_epoch; }
  // According to the metadata. The role begins only when the log is ready for it.
  bool leading() const { return partition.leader == self; }
  bool following() const { return partition.leader != kNoBroker && !leading() && is_replica; }
  bool leads_uncleanly() const {
    return leading() && epoch() > LeaderEpoch(0) && epoch() == partition.unclean_epoch;
  }
  bool is_replicated() const { return partition.replicas.size() > 1; }
  bool knows_partition() const { return partition.leader != kNoBroker || is_replica; }

  bool serving() const { return phase == ReplicaPhase::kServing; }
  bool writing() const { return write != WriteKind::kNone; }
  bool maintaining() const { return job != JobKind::kNone; }
  bool truncating() const { return job == JobKind::kTruncation; }
  // Only with a log. It never falls, unless the high watermark does.
  Offset last_stable() const { return log->LastStable(high_watermark).offset; }
  bool has_holes() const { return log != nullptr && !log->damage().holes().empty(); }
  // The latest place that this broker knows to be committed and durable, whether its log has it or
  // not. It knows of none from before an unclean election.
  LogMark Committed() const;
  Offset KnownCommittedEnd() const {
    return std::max({high_watermark, Committed().end, partition.committed.end});
  }
  bool IsKnownCommitted(Offset offset) const { return offset < KnownCommittedEnd(); }
  // Each replica compacts its own log, so they differ. They still do after the policy changes.
  bool is_compacted() const { return config.log.compact || log->compactor().is_compacted(); }
  // The log start offset, also if the log has lost a deletion. At most the high watermark.
  Offset KnownLogStart() const;
  // The log start offset for clients, if the disk has the records from `local` on.
  Offset StartFor(Offset local) const {
    if (!partition.tier) return local;
    const Offset start = std::min(partition.tier->start, high_watermark);
    return partition.tier->has_begun ? start : std::max(start, local);
  }
  bool IsCurrent(const LogMark& mark) const;  // no unclean election or rewind has come after it
  Offset DeletedBefore() const;               // as the metadata and this broker's memory say
  // Raises the high watermark to what is known of it, but not into a hole.
  void RestoreHighWatermark();
  void Become(ReplicaPhase next);  // CHECKs the transition

  // ---- effects ----
  ReplicaOutput& Out();
  void Answer(absl::AnyInvocable<void()> call) { Out().answers.push_back(std::move(call)); }
  // Answers a request with an error, unless it has its answer. Reads: Readers::Answer().
  template <class Request>
  void Refuse(Request& request, const absl::Status& status) {
    if (request.reply == nullptr) return;
    Answer([reply = std::exchange(request.reply, nullptr), status]() mutable { reply(status); });
  }
  // Send on the connection for followers' messages or on that for leaders' messages, regardless of
  // the recipient's and this replica's current role.
  void SendToLeader(BrokerId leader, decltype(PeerMessage::body) body);
  void SendToFollower(BrokerId follower, decltype(PeerMessage::body) body);
  void Reply(BrokerId to, bool is_follower, decltype(PeerMessage::body) body);
  void StartWrite(WriteKind kind, storage::WriteJob work);
  void StartJob(JobKind kind, storage::MaintenanceJob work);
  void KeepAside(Offset from);  // starts that job
  // Runs `read` on the read lane, and passes its result to `then` if the log is still served.
  template <class Read, class Then>
  void StartRead(Read read, Then then) {
    auto result = std::make_shared<decltype(read())>();
    ++reads_in_flight;
    Out().read_tasks.push_back(
        {[result, read = std::move(read)]() mutable { *result = read(); },
         [result, then = std::move(then)](const Times&) mutable { then(std::move(*result)); }});
  }
  void EndRead();  // one of `reads_in_flight`
  void WakeBy(MonotonicTime deadline) { next_deadline = std::min(next_deadline, deadline); }

  // ---- errors ----
  absl::Status CheckEpoch(std::optional<LeaderEpoch> expected) const;
  absl::Status AboutToLead() const;
  absl::Status NotLeading() const;
  absl::Status Overloaded(std::string_view what, size_t limit) const;
  absl::Status RetryLater(std::string_view what) const;  // because of damage
  absl::Status DamageAt(Offset offset) const;            // why the log is given up
  absl::Status WhyRefused() const;                       // `refusal`, for a client

  const BrokerId self;
  const storage::LogIdentity identity;
  ReplicaConfig config;
  uint64_t last_session = 0;           // also numbers the requests for repairs and rebuilds
  metadata::PartitionState partition;  // Invariant: its epochs only rise
  std::string leader_address;
  Times now;  // of the latest event

  bool is_replica = false;  // Invariant: `partition` lists this broker
  ReplicaPhase phase = ReplicaPhase::kUnopened;
  WriteKind write = WriteKind::kNone;
  JobKind job = JobKind::kNone;
  int syncs_in_flight = 0;     // Invariant: <= kSyncsInFlightMax
  size_t reads_in_flight = 0;  // from disk, look-ups too. Invariant: 0 from the closing job on
  absl::Status refusal;        // Invariant: not OK in kFailed, kClosing, kClosed

  std::unique_ptr<storage::PartitionLog> log;  // Invariant: set in kServing and kClosing
  Offset high_watermark{0};           // Invariant: in [log start, log end]; only a reload lowers it
  storage::CommittedMark remembered;  // from before the log was opened
  std::optional<Offset> kept_aside_from;  // until the log is truncated
  MonotonicTime keep_aside_again = {};    // after a failure
  std::optional<LogEnding> ends_at;
  // A ruling has given up the records from here on, and earlier damage has kept the log from
  // ending.
  Offset should_end_at{INT64_MAX};
  bool might_be_last_copy = false;  // of some records, although the log was given up
  bool is_rival = false;            // see ReplicaCore
  bool has_made_way = false;        // see metadata::LogEnd
  bool must_be_compared = false;  // this leader was elected for batches that it can't keep or fill

  MonotonicTime next_deadline = kNever;
  std::unique_ptr<ReplicaOutput> output;  // null between events, since most replicas are idle
};

}  // namespace catamaran::broker
