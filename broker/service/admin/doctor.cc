#include "broker/service/admin/doctor.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "broker/service/access.h"
#include "broker/service/admin/health.h"
#include "broker/service/admin/quorum.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/config_notes.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/open_names.h"

namespace catamaran::broker {
namespace {

using Results = std::vector<CheckResult>;

constexpr size_t kNamesShown = 5;
// With kStorageTroubleWait, less than the five seconds that the command line waits.
constexpr Duration kQuorumAnswerWait = std::chrono::seconds(2);

CheckResult Passed(std::string subject, std::string found) {
  return {"", std::move(subject), CheckLevel::kOk, std::move(found), ""};
}
CheckResult Warned(std::string subject, std::string found, std::string advice) {
  return {"", std::move(subject), CheckLevel::kWarning, std::move(found), std::move(advice)};
}
CheckResult Failed(std::string subject, std::string found, std::string advice) {
  return {"", std::move(subject), CheckLevel::kFailure, std::move(found), std::move(advice)};
}

// "1,200 partitions"
std::string Counted(int64_t count, std::string_view singular) {
  std::string digits = Cat(count);
  for (size_t at = digits.size(); at > 3; at -= 3) digits.insert(at - 3, 1, ',');
  return Cat(digits, " ", singular, count == 1 ? "" : "s");
}

// "a, b, c, d, e and 7 more".
std::string FirstNames(const std::vector<std::string>& names) {
  if (names.size() <= kNamesShown) return absl::StrJoin(names, ", ");
  const std::vector<std::string> shown(names.begin(), names.begin() + kNamesShown);
  return Cat(absl::StrJoin(shown, ", "), " and ", names.size() - kNamesShown, " more");
}

Results JudgeBrokers(const DoctorInputs& inputs) {
  Results results;
  int64_t running = 0;
  for (const auto& [id, broker] : inputs.image.brokers()) {
    const std::string subject = Cat("broker ", id.value());
    if (broker.fenced) {
      results.push_back(Failed(subject, "fenced: it is down, unreachable or still starting",
                               Cat("Start ", subject, ", or wait until it has started.")));
    } else if (broker.decommissioning) {
      results.push_back(Warned(
          subject, "decommissioning: its replicas move to other brokers",
          Cat("Keep ", subject, " running until it is removed, or end that with catamaran broker ",
              "decommission ", id.value(), " --cancel.")));
    } else if (broker.draining) {
      results.push_back(
          Warned(subject, "draining: its partition leadership moves to other brokers",
                 Cat("Stop ", subject,
                     " for maintenance, or end the draining with catamaran broker undrain.")));
    } else {
      ++running;
    }
  }
  if (results.empty() && running > 0)
    results.push_back(Passed("", Counted(running, "broker") + " running"));
  return results;
}

// ---- the quorum ----

Results JudgeLeader(const DoctorInputs& inputs) {
  if (!inputs.quorum.ok()) {
    return {Failed("", std::string(inputs.quorum.status().message()),
                   "A majority of the voters must be running and must reach each other's peer "
                   "ports. catamaran quorum status --stale shows the local view of a broker. If a "
                   "majority is lost permanently, see catamarand recover-quorum --help.")};
  }
  const raft::RaftNodeStatus& quorum = inputs.quorum->status;
  return {
      Passed("", Cat("broker ", quorum.self.node.value(), " leads in term ", quorum.term.value()))};
}

bool IsHeard(const raft::RaftNodeStatus& quorum, const raft::MemberView& member) {
  if (member.member.id == quorum.self) return true;
  // A process that was paused keeps its connections.
  return member.connected && member.silent_for.has_value() &&
         *member.silent_for <= kMemberSilenceMax;
}

Results JudgeVoters(const DoctorInputs& inputs) {
  if (!inputs.quorum.ok()) return {};
  const raft::RaftNodeStatus& quorum = inputs.quorum->status;
  int64_t voters = 0;
  std::vector<std::string> unheard;
  for (const raft::MemberView& member : quorum.members) {
    if (!member.voter) continue;
    ++voters;
    if (!IsHeard(quorum, member)) unheard.push_back(Cat(member.member.id.node.value()));
  }
  const int64_t heard = voters - static_cast<int64_t>(unheard.size());
  const int64_t spare = heard - (voters / 2 + 1);  // how many more failures the quorum tolerates
  if (!unheard.empty()) {
    const std::string found =
        Cat("no contact with voter", unheard.size() == 1 ? " " : "s ", FirstNames(unheard), " (",
            Counted(voters, "voter"), " in all), tolerates ", std::max<int64_t>(spare, 0),
            spare == 1 ? " more failure" : " more failures");
    const std::string advice =
        "Start these brokers. If the disk of one is lost, start it on a new disk with its old id. "
        "To do without a broker, run catamaran broker decommission, which also moves its replicas.";
    return {spare > 0 ? Warned("", found, advice) : Failed("", found, advice)};
  }
  const bool could_be_more = inputs.image.brokers().size() > static_cast<size_t>(voters);
  const std::string found = Cat(Counted(voters, "voter"), ", tolerates ",
                                spare == 0 ? "no failure" : Counted(spare, "failure"));
  if (spare > 0 || (voters == 1 && !could_be_more)) return {Passed("", found)};
  return {Warned("", found,
                 "Run at least three brokers: three voters tolerate one failure. The controller "
                 "makes brokers voters automatically, up to quorum.voters.")};
}

Results JudgeLearners(const DoctorInputs& inputs) {
  Results results;
  if (!inputs.quorum.ok()) return results;
  const raft::RaftNodeStatus& quorum = inputs.quorum->status;
  for (const raft::MemberView& member : quorum.members) {
    if (member.voter) continue;
    const std::string subject = Cat("broker ", member.member.id.node.value());
    const double lag = static_cast<double>(ToMillis(member.lag_time)) / 1000;
    if (!IsHeard(quorum, member)) {
      results.push_back(Warned(subject, "no contact with the leader",
                               "Start this broker. If it is lost permanently, run catamaran broker "
                               "decommission, which also moves its replicas."));
    } else if (member.lag_time > kLearnerLagMax) {
      results.push_back(Warned(
          subject,
          Cat("lags by ", absl::StrFormat("%.*f s", lag < 99.95 ? 1 : 0, lag),
              " behind the metadata of the controller"),
          "Wait until it has caught up. If the lag doesn't shrink, check the log of this broker."));
    } else {
      results.push_back(Passed(subject, "follows"));
    }
  }
  return results;
}

Results JudgeChangeOfVoters(const DoctorInputs& inputs) {
  if (!inputs.quorum.ok() || !inputs.quorum->status.joint) return {};
  return {Warned("", "a change of voters is in progress",
                 "If this doesn't end soon, a majority of the old or of the new voters is down. "
                 "catamaran quorum status shows them.")};
}

// ---- topics ----

// The names ("cars-3") of partitions with each problem.
struct PartitionTroubles {
  std::vector<std::string> leaderless;
  std::vector<std::string> led_by_fenced;
  std::vector<std::string> under_replicated;
  int64_t partitions = 0;
};

PartitionTroubles SortPartitions(const DoctorInputs& inputs) {
  PartitionTroubles troubles;
  std::vector<metadata::TopicRef> topics = inputs.topics;  // those of users first
  std::stable_partition(topics.begin(), topics.end(),
                        [](const auto& each) { return !each->internal; });
  for (const metadata::TopicRef& topic : topics) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::PartitionState& state = topic->partitions[i];
      ++troubles.partitions;
      const std::string name = Cat(topic->name, "-", i);
      const auto leader = inputs.image.brokers().find(state.leader);
      if (state.leader == kNoBroker) {
        troubles.leaderless.push_back(name);
      } else if (leader != inputs.image.brokers().end() && leader->second.fenced) {
        troubles.led_by_fenced.push_back(name);
      }
      // While a partition is being moved, it has both its old and its new replicas.
      size_t wanted = state.replicas.size();
      if (state.move) wanted = std::min(wanted, state.move->target.size());
      if (state.in_sync_replicas.size() < wanted) troubles.under_replicated.push_back(name);
    }
  }
  return troubles;
}

std::string CountedNames(const std::vector<std::string>& names) {
  return Cat(Counted(static_cast<int64_t>(names.size()), "partition"), ": ", FirstNames(names));
}

Results JudgePartitions(const DoctorInputs& inputs) {
  const PartitionTroubles troubles = SortPartitions(inputs);
  Results results;
  if (!troubles.leaderless.empty()) {
    results.push_back(
        Failed("no leader", CountedNames(troubles.leaderless),
               "These partitions can't be read or written. catamaran cluster health says what "
               "they wait for, and catamaran partition describe --leaderless lists them."));
  }
  if (!troubles.led_by_fenced.empty()) {
    results.push_back(
        Failed("leader fenced", CountedNames(troubles.led_by_fenced),
               "These partitions can't be read or written until their leader is back."));
  }
  if (!troubles.under_replicated.empty()) {
    results.push_back(
        Failed("under-replicated", CountedNames(troubles.under_replicated),
               "One more failure might make these partitions unavailable. Start the brokers that "
               "are missing in the column IN-SYNC of catamaran partition describe "
               "--under-replicated."));
  }
  if (results.empty()) {
    results.push_back(Passed("", Cat(Counted(troubles.partitions, "partition"),
                                     ", each with a leader and all replicas in sync")));
  }
  return results;
}

Results JudgeReplication(const DoctorInputs& inputs) {
  std::vector<std::string> single;
  for (const metadata::TopicRef& topic : inputs.topics) {
    bool one = false;
    for (const metadata::PartitionState& state : topic->partitions)
      one |= state.replicas.size() == 1;
    if (one) single.push_back(topic->name);
  }
  if (single.empty()) return {Passed("", "every topic has more than one replica")};
  const std::string found = Cat(Counted(static_cast<int64_t>(single.size()), "topic"),
                                " with one replica: ", FirstNames(single));
  // There can't be more replicas than brokers.
  if (inputs.image.brokers().size() < 2) return {Passed("", found)};
  return {Warned("", found,
                 "Topics with one replica are unavailable while their broker restarts, and lost if "
                 "its disk fails. catamaran partition reassign adds replicas.")};
}

Results JudgeSettings(const DoctorInputs& inputs) {
  const metadata::TopicDefaults of_cluster = metadata::ClusterTopicDefaults(inputs.image.configs());
  const metadata::TopicDefaults of_brokers = metadata::InPlaceOfOwn(
      inputs.image.configs().agreed, inputs.defaults, metadata::kTopicDefaultPrefix);
  std::vector<std::string> misleading;
  std::vector<std::string> weakened;
  for (const metadata::TopicRef& topic : inputs.topics) {
    std::vector<std::string> noted;
    bool is_async = false;
    bool flushes = false;
    for (const metadata::DescribedConfig& setting : metadata::DescribeTopic(
             *topic, of_brokers, of_cluster, static_cast<bool>(inputs.image.bucket()),
             metadata::BatchLimitOf(inputs.image.configs()))) {
      is_async |= setting.name == "durability" && setting.value == "async";
      flushes |=
          setting.name == "flush.messages" && setting.origin != metadata::ConfigOrigin::kDefault;
      // More syncs than flush.* asks for keep its promise.
      if (!setting.note.empty() && !setting.name.starts_with("flush."))
        noted.emplace_back(setting.name);
    }
    if (topic->internal) continue;
    if (!noted.empty())
      misleading.push_back(Cat(topic->name, " (", absl::StrJoin(noted, ", "), ")"));
    if (is_async && flushes) weakened.push_back(topic->name);
  }
  Results results;
  if (!misleading.empty()) {
    results.push_back(Warned("",
                             Cat("no effect, or counts as another value: ", FirstNames(misleading)),
                             "'catamaran topic describe TOPIC' says what counts."));
  }
  if (!weakened.empty()) {
    results.push_back(
        Warned("", Cat("durability=async with flush.messages: ", FirstNames(weakened)),
               "Version 0.2.0 made a topic async when flush.messages was set. Unless you want "
               "these topics to acknowledge unsynced records, run 'catamaran topic alter TOPIC "
               "--set durability=sync'."));
  }
  return results;
}

// ---- security ----

// Each broker reports these keys with its settings (broker/config/live_settings.h).
Results JudgeCleartextLogins(const DoctorInputs& inputs) {
  std::map<std::string, std::vector<std::string>> brokers;  // by key
  for (const auto& [id, broker] : inputs.image.brokers()) {
    if (!broker.settings) continue;
    for (const auto& [key, value] : *broker.settings) {
      if (key.ends_with(".cleartext_logins")) brokers[key].push_back(Cat(id.value()));
    }
  }
  Results results;
  for (const auto& [key, ids] : brokers) {
    results.push_back(
        Warned(Cat(ids.size() == 1 ? "broker " : "brokers ", FirstNames(ids)),
               Cat(Shown(key), " takes passwords and tokens without TLS"),
               "Make sure that a mesh or a proxy encrypts these connections, and that clients "
               "can't reach the port without it. Otherwise use TLS, and remove this key."));
  }
  return results;
}

Results JudgeOpenNames(const DoctorInputs& inputs) {
  if (!metadata::HasOpenNames(inputs.image)) return {};
  std::vector<std::string> open;
  for (const metadata::TopicRef& topic : inputs.topics) {
    if (metadata::IsOpenTopic(inputs.image, topic->name)) open.push_back(topic->name);
  }
  std::string found = "names without an ACL are open to everybody";
  if (!open.empty())
    found += Cat(", among them ", Counted(std::ssize(open), "topic"), ": ", FirstNames(open));
  return {Warned("", found,
                 Cat("When each application has its ACLs, run catamaran config unset cluster ",
                     metadata::kOpenNamesName, "."))};
}

// ---- health ----

bool HasOwnCheck(HealthKind kind) {
  switch (kind) {
    case HealthKind::kNoController:              // quorum-leader
    case HealthKind::kQuorumEven:                // quorum-voters
    case HealthKind::kQuorumSmall:               // quorum-voters
    case HealthKind::kBrokerFenced:              // broker-state
    case HealthKind::kBrokerStopped:             // broker-state
    case HealthKind::kBrokerDraining:            // broker-state
    case HealthKind::kPartitionLost:             // partitions
    case HealthKind::kPartitionAwaitsAll:        // partitions
    case HealthKind::kPartitionAwaitsOne:        // partitions
    case HealthKind::kPartitionUnderReplicated:  // partitions
      return true;
    default:
      return false;
  }
}

// If `cluster health` reports a problem, the doctor does, too.
Results JudgeHealth(const DoctorInputs& inputs) {
  Results results;
  for (const HealthFinding& finding : inputs.health) {
    if (finding.severity == HealthSeverity::kInfo || HasOwnCheck(finding.kind)) continue;
    const auto judged = LeavesStatus(finding.kind) ? Warned : Failed;
    results.push_back(judged("", finding.message, finding.action));
    results.back().finding = finding.kind;
  }
  return results;
}

constexpr std::pair<const char*, Results (*)(const DoctorInputs&)> kDoctorChecks[] = {
    {"broker-state", JudgeBrokers},
    {"quorum-leader", JudgeLeader},
    {"quorum-voters", JudgeVoters},
    {"quorum-learner", JudgeLearners},
    {"quorum-node", JudgeChangeOfVoters},
    {"partitions", JudgePartitions},
    {"replication", JudgeReplication},
    {"settings", JudgeSettings},
    {"health", JudgeHealth},
    {"cleartext-logins", JudgeCleartextLogins},
    {"open-names", JudgeOpenNames},
};

void DiagnoseWith(const ServiceContext& context, const CallContext& call,
                  absl::StatusOr<QuorumView> view, Reply<Results> answer) {
  CheckHealth(context, call,
              [&context, caller = call.caller, view = std::move(view),
               answer = std::move(answer)](absl::StatusOr<HealthReport> report) mutable {
                if (!report.ok()) return answer(report.status());
                // The settings of many topics take a while.
                context.RunOnPool([&context, caller, quorum = std::move(view),
                                   health = std::move(report->findings),
                                   reply = std::move(answer)]() mutable {
                  const metadata::ImageRef image = context.metadata->image();
                  reply(Diagnose({*image, context.topic_defaults,
                                  TopicsFor(context, *image, caller), quorum, health}));
                });
              });
}

}  // namespace

std::vector<CheckResult> Diagnose(const DoctorInputs& inputs) {
  Results all;
  for (const auto& [name, judge] : kDoctorChecks) {
    for (CheckResult& result : judge(inputs)) {
      result.check = name;
      all.push_back(std::move(result));
    }
  }
  return all;
}

void DiagnoseCluster(const ServiceContext& context, const CallContext& call,
                     Reply<std::vector<CheckResult>> reply) {
  DescribeQuorumAtLeader(
      context, call, context.clock->Now() + kQuorumAnswerWait,
      [&context, call, reply = std::move(reply)](absl::StatusOr<QuorumView> view) mutable {
        if (absl::IsPermissionDenied(view.status())) return reply(view.status());
        DiagnoseWith(context, call, std::move(view), std::move(reply));
      });
}

}  // namespace catamaran::broker
