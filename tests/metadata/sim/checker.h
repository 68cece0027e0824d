// What must hold of a metadata cluster (invariants.md M1 to M8, E3 to E8, P11, V1 to V4), checked
// from outside.
//
// The checker takes every committed entry from the log of whichever node commits it first, and
// keeps its own sequence of images: a batch of entries counts as one step, when it ends. Every
// image that a node publishes must be one of them; every step must follow the rules from the one
// before; every answer must be what the steps say.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "metadata/image/commands.h"
#include "metadata/image/replay.h"
#include "raft/core/types.h"
#include "tests/metadata/sim/node.h"

namespace catamaran::metasim {

// The setting that carries the token of a client's operation.
inline constexpr char kTokenConfig[] = "retention.ms";

// The setting in which the brokers' configurations can differ.
inline constexpr char kAgreedConfig[] = "topic.retention.bytes";

using Coverage = std::map<std::string, uint64_t>;

// Where an entry was decided.
struct Origin {
  raft::Term term;
  int node = 0;
  MonotonicTime at;
};

// A client's command, and what the checker must know of it.
struct Operation {
  int node = 0;  // that it was given to
  metadata::Command command;
  metadata::CommandOptions options;
  std::string token;        // unique value of retention.ms that it sets; empty: none
  bool repeated = false;    // others with the same request id may come
  bool after_done = false;  // one with the same request id had been answered with OK before
  MonotonicTime asked;
  bool in_time = true;  // the answer came before the node could lose patience
};

class Checker {
 public:
  using Violate = std::function<void(const std::string&)>;
  // Whether neither of two nodes was disturbed by a fault from `since` on.
  using Undisturbed = std::function<bool(int node, MonotonicTime since)>;

  Checker(const Plan& plan, Coverage* coverage, Violate violate, Undisturbed undisturbed);

  // ---- what happens ----
  void OnLife(std::shared_ptr<Life> life);
  void OnCommitted(const raft::Entry& entry, const Origin& origin, MonotonicTime now);
  void OnImage(const metadata::ImageRef& image, Life& life);
  void OnAnswer(const Operation& operation, const absl::StatusOr<metadata::Answer>& answer,
                const metadata::ImageRef& image_there);
  // An unclean election was asked for; of all topics when empty.
  // What the log of a broker ends with, in this simulation, for as long as it's registered so.
  static metadata::LogEnd LogEndOf(const metadata::BrokerInfo& broker, PartitionIndex partition);
  void OnUncleanAsked(const std::string& topic) { unclean_asked_.insert(topic); }
  // `deletion`: only if that is the revision of its deletion.
  void OnPurgeAsked(TopicId topic, std::optional<MetadataRevision> deletion) {
    purges_asked_.emplace(topic, deletion);
  }
  // From here on no broker that runs may be fenced.
  void ForbidFencing() { fencing_forbidden_ = true; }

  // ---- what there is ----
  raft::LogIndex committed() const { return committed_; }
  const metadata::ImageRef& image() const { return image_; }
  // null: no step ends there.
  metadata::ImageRef ImageAt(MetadataRevision revision) const;
  // An epoch that a broker had before; 0: none.
  int64_t EarlierEpoch(BrokerId broker) const;
  bool IsDone(const std::string& request_id) const { return done_requests_.contains(request_id); }
  uint64_t steps() const { return steps_.size(); }

 private:
  struct Step {
    metadata::ImageRef before, after;
    std::vector<metadata::Record> records;
    raft::LogIndex index;
    Origin origin;
  };
  struct TokenFact {
    MetadataRevision revision{0};
    TopicId topic;
  };
  using Partition = std::pair<TopicId, size_t>;

  // ---- checker.cc: the sequence ----
  void Take(const metadata::Record& record, const raft::Entry& entry, const Origin& origin);
  void EndStep(const raft::Entry& entry, const Origin& origin);
  void CheckStep(const Step& step);
  void CheckRebuild(const metadata::MetadataImage& image);
  void CheckTopics(const Step& step);
  void CheckTokens(const Step& step);
  void CheckProducerIds(const Step& step);

  // ---- checker_brokers.cc ----
  void CheckBrokers(const Step& step);
  void CheckLoss(const Step& step, const metadata::BrokerInfo& broker);
  void CheckRegistration(const Step& step, const metadata::BrokerInfo& broker);
  void CheckUnfenced(const metadata::BrokerInfo& broker);
  void CheckFenced(const Step& step, const metadata::BrokerInfo& broker);
  void CheckRemoved(const Step& step, const metadata::BrokerInfo& broker);

  // ---- checker_partitions.cc ----
  void CheckPartitions(const Step& step);
  void CheckSets(const metadata::TopicState& topic, size_t index, const Step& step);
  void CheckChange(const metadata::TopicState& topic, size_t index,
                   const metadata::PartitionState& before, const Step& step);
  void CheckMove(const metadata::TopicState& topic, size_t index,
                 const metadata::PartitionState& before, const Step& step);
  static bool IsLeaving(BrokerId id, const metadata::MetadataImage& image);
  bool IsElectedByLogs(const metadata::TopicState& topic, size_t index,
                       const metadata::PartitionState& before,
                       const metadata::PartitionState& after, const Step& step);
  void CheckElection(const metadata::TopicState& topic, size_t index,
                     const metadata::PartitionState& before, const metadata::PartitionState& after,
                     const Step& step);
  void CheckLongest(const metadata::TopicState& topic, size_t index,
                    const std::vector<BrokerId>& known, const metadata::PartitionState& after,
                    const Step& step);

  // ---- schemas.cc ----
  void CheckSchemas(const Step& step);
  void CheckRegistered(const metadata::RegisterSchemaCommand& command,
                       const metadata::SchemaAnswer& answer);

  // ---- mistakes.cc ----
  void CheckTrash(const Step& step);
  void CheckErasure(const metadata::TopicState& topic, const Step& step);
  void CheckAgreement(const Step& step);

  // ---- checker_answers.cc ----
  void CheckRefused(const Operation& operation, const absl::Status& why);
  void CheckToken(const Operation& operation, TopicId topic, const metadata::MetadataImage& there);
  void CheckTopicAnswer(const Operation& operation, const metadata::TopicAnswer& answer,
                        const metadata::MetadataImage& there);
  void CheckCompareAndSet(const Operation& operation,
                          const metadata::UpdateTopicConfigCommand& command);
  void CheckBlock(const metadata::ProducerIdBlock& block);
  void CheckAlter(const metadata::AlterPartitionCommand& command, int32_t partition_epoch);
  void CheckRequestId(const Operation& operation, const absl::StatusOr<metadata::Answer>& answer);

  void Fail(const std::string& what) const { violate_(what); }
  void Saw(const std::string& what) { ++(*coverage_)[what]; }
  std::string Where(const Step& step) const;

  const Plan& plan_;
  Coverage* const coverage_;
  const Violate violate_;
  const Undisturbed undisturbed_;

  // The sequence.
  raft::LogIndex committed_;
  metadata::ImageRef image_ = std::make_shared<const metadata::MetadataImage>();
  metadata::ImageBuilder builder_{image_};
  std::vector<metadata::Record> pending_;  // of the step under way
  bool in_batch_ = false;
  std::map<MetadataRevision, metadata::ImageRef> steps_;
  std::map<MetadataRevision, uint64_t> hashes_;
  MonotonicTime now_;

  // What was seen.
  std::map<Uuid, std::shared_ptr<Life>> lives_;             // by incarnation
  std::map<Uuid, int64_t> registered_;                      // incarnations: broker epoch
  std::map<BrokerId, std::vector<int64_t>> broker_epochs_;  // in order
  std::set<TopicId> topic_ids_;                             // ever
  std::map<std::string, TokenFact> tokens_;
  std::set<std::string> refused_tokens_;
  std::map<std::pair<Partition, int32_t>, MetadataRevision> partition_steps_;  // by epoch after
  std::map<int64_t, int64_t> blocks_;  // producer ids that were answered: first, end
  std::map<std::string, TopicId> done_requests_;
  std::set<std::string> unclean_asked_;
  std::set<std::pair<TopicId, std::optional<MetadataRevision>>> purges_asked_;
  std::map<TopicId, MonotonicTime> trashed_;   // ever, and when that was last decided
  std::map<int32_t, std::string> schema_ids_;  // ever, with their contents
  std::set<std::tuple<std::string, int32_t, int32_t>> schema_versions_;  // ever, with their ids
  bool fencing_forbidden_ = false;
};

std::string NameOf(const metadata::Command& command);

}  // namespace catamaran::metasim
