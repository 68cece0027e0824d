// The role of a follower, for one leader epoch. It asks its leader where their logs diverge,
// truncates its log there, and then copies. If its log lacks the state of earlier producers, it
// fetches that state first.
#pragma once

#include <cstdint>
#include <vector>

#include "broker/replica/core/agreement.h"
#include "broker/replica/core/peer_messages.h"
#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class Readers;
class Scrubber;

class Follower {
 public:
  Follower(ReplicaState& replica, Readers& readers, Scrubber& scrubber)
      : replica_(replica), log_(*replica.log), readers_(readers), scrubber_(scrubber) {}

  // ---- from its leader ----
  void OnFollowAnswer(const FollowAnswer& answer);
  void OnProducers(const ProducersAnswer& answer);
  void OnProducersRequest(const ProducersRequest& request);
  // False: it has no such session. The caller tells the sender so.
  bool OnCopies(CopiedBatches&& copies);
  void OnLogDigest(const LogDigest& digest);
  void OnSessionEnd(uint64_t session);
  void OnLeaderLost();
  void OnLeaderReady();

  // ---- from this broker. An earlier role might have started the write or the job ----
  void OnCopiesWritten(const absl::Status& status);
  void OnMaintenanceDone(JobKind kind, const absl::Status& status);
  void OnPartitionChanged();           // in the same leader epoch
  void StopCopying(uint64_t session);  // and ask again after a pause

  // Does what is due after an event.
  void Advance();
  bool wants_sync() const { return session_.sync_before > log_.synced_end(); }
  Offset LogStartDue() const { return std::min(session_.log_start, replica_.high_watermark); }

  bool copying() const { return session_.phase == Phase::kCopying; }
  uint64_t session() const { return session_.number; }
  bool MayServeReaders() const;

 private:
  //   waiting --asked the leader--> asked --answered--> cutting --cut--> copying
  //      ^                                               cut, and lacks producers--> learning--^
  //      `---- refused, connection or session lost, damage
  enum class Phase : uint8_t { kWaiting, kAsked, kCutting, kLearning, kCopying };

  struct Session {
    Phase phase = Phase::kWaiting;
    uint64_t number = 0;
    MonotonicTime again;                    // when to ask, in kWaiting
    Agreement agreement;                    // in kCutting
    bool begins_anew = false;               // it asks again once its log is empty
    ProducerId learned_to = kNoProducerId;  // in kLearning
    bool learned = false;                   // has all producers; they must be made durable
    std::vector<CopiedBatches> copies;      // in kCopying: arrived and not staged
    Offset high_watermark{0};               // the leader's
    Offset log_start{0};
    Offset sync_before{0};
    Offset told_end{-1};  // the last position sent to the leader
    Offset told_synced{-1};
    Offset told_log_start{-1};
  };

  void MaybeAsk();
  void FollowAgain(Duration after);
  void AbandonSession();
  void MaybeTruncate();
  bool MustKeepAside() const;
  void OnTruncated(const absl::Status& status);
  void MaybeKeepProducers();
  void BeginCopying();
  void StageCopies();
  void MaybeSendPosition();
  void Send(decltype(PeerMessage::body) body);

  ReplicaState& replica_;
  storage::PartitionLog& log_;
  Readers& readers_;
  Scrubber& scrubber_;
  Session session_;  // Invariant: doesn't change while the log is being truncated
};

}  // namespace catamaran::broker
