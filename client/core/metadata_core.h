// The client's copy of the cluster metadata, with the leaders of the partitions. A core:
// TakeRequest() returns the requests to send, and the driver passes in answers and the time. One
// owner.
//
// An answer replaces the copy only if its revision isn't older, so a broker that lags can't undo
// updates. A different cluster id at a bootstrap address starts a new copy, and at a learned one is
// a failure. Within a topic, the leader epoch of a partition only increases, because an error
// (Redirect) might already have reported a newer leader than any answer. If a topic stays unknown
// to the brokers for `unknown_topic_wait`, it is reported as kUnknownTopic. If the client doesn't
// get in, the requested topics have that error.
//
// After an answer for all topics, the core watches the same broker for changes from that revision
// on. If the watch breaks, it resumes on another broker from the last received revision, or starts
// over if that revision is no longer available. The core still requests metadata regularly, so the
// watch only makes updates faster.
//
// A broker that hangs looks like one without news. So while nothing is heard, the core probes: it
// asks the other brokers in turn for their revision and for the brokers' states, without topics.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "base/random.h"
#include "client/core/messages.h"
#include "client/member/backoff.h"

namespace catamaran::client::core {

struct MetadataOptions {
  std::vector<std::string> bootstrap;
  Duration request_timeout = kConnectTimeoutDefault;
  Duration age_max = std::chrono::minutes(5);
  Duration unknown_topic_wait = std::chrono::seconds(1);
  Duration probe_interval{0};  // 0: no probes
  BackoffOptions backoff;
};

inline constexpr Duration kLeaderAwaitedMax = std::chrono::seconds(2);
// A watch counts as broken if it doesn't deliver a change within this time after a metadata answer
// has shown it.
inline constexpr Duration kWatchLagMax = std::chrono::seconds(5);
// The same if the answer shows that a broker was fenced, which might be the watch's.
inline constexpr Duration kWatchLagMaxAtFencing = std::chrono::milliseconds(500);
inline constexpr Duration kProbeInterval = std::chrono::seconds(2);
// How often the core asks a different broker, to check that the watch's broker still receives
// changes.
inline constexpr Duration kWatchCheckInterval = std::chrono::seconds(30);
// This many consecutive requests go to the watch's broker first: about five seconds.
inline constexpr int kRoundsAtWatched = 25;
// A watch that lasted this long doesn't count as failed.
inline constexpr Duration kWatchSettled = std::chrono::seconds(10);
// Pause before the next watch if a broker has too many watches, doesn't support them, or doesn't
// let the client in.
inline constexpr Duration kWatchRefusedPause = std::chrono::seconds(30);

class MetadataCore {
 public:
  MetadataCore(MetadataOptions options, Random random);

  // Keeps the topic's metadata up to date from now on. Idempotent.
  void Want(const std::string& topic, MonotonicTime now);
  void Forget(const std::string& topic);
  // The topic's metadata is outdated: requests it again as soon as the backoff allows.
  void Refresh(const std::string& topic, MonotonicTime now);
  // The partition's known leader has failed or isn't the leader anymore. Like Refresh(), but
  // repeats the request with growing pauses until there is a new leader, for at most
  // kLeaderAwaitedMax after the last such call.
  void AwaitLeader(const std::string& topic, PartitionIndex partition, MonotonicTime now);
  // An answer of `silent` about this topic is overdue. Like Refresh(), but asks another broker.
  void AskOtherThan(BrokerId silent, const std::string& topic, MonotonicTime now);
  // Whether the partition has a leader, and it isn't `broker`.
  bool IsLedByOther(const std::string& topic, PartitionIndex partition, BrokerId broker) const;
  // Whether the partition has a leader with a later epoch than `epoch`.
  bool IsLedAfter(const std::string& topic, PartitionIndex partition, LeaderEpoch epoch) const;
  // Broker `asked` rejected a request for the partition. Adopts the leader that `refusal` names, if
  // its leader epoch is newer than the known one. True: the known leader is now a different broker
  // than `asked`, so the request can be retried immediately. Each such retry needs a newer epoch,
  // so they end. `partition` has the id that the request named: the epochs of a deleted topic say
  // nothing about a new one with its name.
  bool Redirect(const std::string& topic, TopicPartitionId partition, BrokerId asked,
                const absl::Status& refusal);

  // The request to send now, if one is due. At most one is in flight, besides probes.
  std::optional<SendMetadata> TakeRequest(MonotonicTime now);
  void OnAnswer(CorrelationId correlation, absl::StatusOr<MetadataAnswer> answer,
                MonotonicTime now);
  // The watch to open now, which replaces the previous one, if one is due.
  std::optional<SendWatch> TakeWatch(MonotonicTime now);
  // Handles an update of the watch. An error ends the watch.
  void OnWatch(CorrelationId correlation, const absl::StatusOr<WatchUpdate>& update,
               MonotonicTime now);
  // When TakeRequest or TakeWatch might return something. kNever: not before the next answer.
  MonotonicTime next_wake() const;

  // nullptr if the topic isn't known.
  const TopicInfo* Find(const std::string& topic) const;
  // OK unless the topic is reported as unknown, or its request ended with an access error.
  absl::Status TopicStatus(const std::string& topic) const;
  // Empty if the broker isn't known.
  std::string AddressOf(BrokerId broker) const;
  // The address of any broker: goes through the known brokers and the bootstrap list, to the next
  // one after each AddressFailed. Avoids fenced brokers, unless requests to others fail.
  std::string AnyAddress() const;
  bool IsFenced(const std::string& address) const;
  void AddressFailed() { ++next_address_; }

  // Rises with each change of topics or brokers, so that owners check only after changes.
  uint64_t version() const { return version_; }
  // Why the last request failed. OK: it didn't.
  const absl::Status& last_error() const { return last_error_; }

 private:
  struct Topic {
    bool known = false;
    TopicInfo info;
    MetadataRevision revision{-1};  // of the answer that `info` comes from
    std::optional<MonotonicTime> absent_since;
    absl::Status reported;  // why it isn't known, once that is settled
    bool stale = true;      // must be requested
    struct Awaited {
      LeaderEpoch after;
      MonotonicTime until;
    };
    std::map<PartitionIndex, Awaited> awaited;  // partitions that wait for a new leader
  };

  struct Watch {
    CorrelationId correlation = kNoCorrelation;  // kNoCorrelation: none is open
    std::string address;
    MonotonicTime since;
    // The last received revision. Absent: the next metadata answer must provide it.
    std::optional<MetadataRevision> at;
    MonotonicTime not_before;
    int failures = 0;
    // A revision that an answer had and the watch hasn't delivered.
    struct Missed {
      MetadataRevision revision;
      MonotonicTime due;
      std::string known_at;  // the address that answered
    };
    std::optional<Missed> missed;
    bool is_open() const { return correlation != kNoCorrelation; }
  };

  const PartitionInfo* FindLed(const std::string& topic, PartitionIndex partition) const;
  // The next of the known brokers that aren't silent. Empty: there is none.
  std::string TakeAddressBesideSilent();
  std::vector<std::string> UnfencedAddresses() const;
  MonotonicTime NextWatchWake() const;
  MonotonicTime NextProbeWake() const;
  std::optional<SendMetadata> TakeProbe(MonotonicTime now);
  // Takes the brokers of an answer from `address`, and checks the watch against its revision.
  void AcceptBrokers(const MetadataAnswer& answer, const std::string& address, MonotonicTime now);
  MonotonicTime NextRequestWake() const;
  void EndWatch(const absl::Status& why, MonotonicTime now);
  void Follow(const WatchUpdate& update, MonotonicTime now);
  void Take(Topic* topic, TopicInfo info, MetadataRevision revision, MonotonicTime now);
  bool AnyStale() const;
  void Accept(const MetadataAnswer& answer, MonotonicTime now);
  void AcceptTopic(const std::string& name, Topic* topic, const TopicInfo* found,
                   const MetadataAnswer& answer, MonotonicTime now);
  static bool AwaitsLeader(Topic* topic, MonotonicTime now);
  static void KeepNewerLeaders(const TopicInfo& known, TopicInfo* found);
  void Fail(const absl::Status& status, MonotonicTime now);
  void Report(Topic* topic, const absl::Status& status);

  const MetadataOptions options_;
  Random random_;
  std::map<std::string, Topic> topics_;  // ordered: requests are the same in every run
  std::map<BrokerId, std::string> addresses_;
  std::set<BrokerId> fenced_;
  std::string cluster_id_;
  MetadataRevision brokers_revision_{-1};

  CorrelationId last_correlation_{0};
  CorrelationId in_flight_ = kNoCorrelation;
  std::vector<std::string> asked_;  // in the request in flight
  std::string asked_at_;            // the address to which it was sent
  bool asked_for_all_ = false;
  MonotonicTime deadline_ = kNever;  // of the request in flight
  MonotonicTime not_before_;
  MonotonicTime refreshed_at_;
  int failures_ = 0;
  bool is_check_ = false;  // the last request checked whether the watch's broker is behind
  int stale_rounds_ = 0;   // consecutive answers after which topics were still stale
  size_t next_address_ = 0;
  std::set<BrokerId> silent_;  // the next request avoids them
  size_t next_beside_silent_ = 0;
  uint64_t version_ = 0;
  absl::Status last_error_;
  absl::Status access_error_;  // of a request since the last answer, until it's reported
  Watch watch_;
  MonotonicTime quiet_since_;                             // the last request, answer or update
  SendMetadata probe_ = {.correlation = kNoCorrelation};  // the latest; its failure is ignored
  size_t probes_ = 0;
};

}  // namespace catamaran::client::core
