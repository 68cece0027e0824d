#include "client/cli/report/broker_report.h"

#include <utility>

#include "base/duration_text.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using client::BrokerDescription;
using client::BrokerDetails;
using client::BrokerState;

std::string IdText(const BrokerDetails& broker) {
  return std::to_string(broker.broker.broker_id.value());
}

// The state, and other important facts about the broker.
std::string StateText(const BrokerDescription& broker) {
  std::string text(BrokerStateText(broker.state));
  if (broker.decommissioning) {
    return broker.state == BrokerState::kFenced ? text + ", decommissioning" : "decommissioning";
  }
  if (broker.state != BrokerState::kFenced) return text;
  if (broker.stopped_cleanly) text += ", stopped";
  if (broker.draining) text += ", draining";
  return text;
}

std::optional<std::string> DirectoryText(const BrokerDescription& broker) {
  if (!broker.directory_id.has_value()) return std::nullopt;
  return broker.directory_id->uuid.ToString();
}

Row BrokerRow(const BrokerDetails& details) {
  const BrokerDescription& broker = details.broker;
  Value::Array listeners;
  for (const auto& [name, address] : broker.listeners) {
    listeners.push_back(Members({{"name", name}, {"address", address}}));
  }
  return {Column("BROKER", "broker_id", broker.broker_id),
          Column("ADDRESS", "address", broker.address),
          Field("rack", broker.rack),
          Column("STATE", "state", BrokerStateText(broker.state)).As(StateText(broker)),
          Column("RACK", broker.rack),
          Field("broker_epoch", broker.broker_epoch),
          Field("listeners", std::move(listeners)),
          Field("directory_id", DirectoryText(broker)),
          Field("feature_level_min", broker.feature_level_min),
          Field("feature_level_max", broker.feature_level_max),
          Field("draining", broker.draining),
          Field("stopped_cleanly", broker.stopped_cleanly),
          Field("decommissioning", broker.decommissioning),
          Field("is_controller", details.is_controller),
          Column("ROLE", details.is_controller ? "controller" : "broker"),
          Count("REPLICAS", "replica_count", details.replica_count),
          Field("in_sync_replica_count", details.in_sync_replica_count),
          Count("LEADERS", "leader_count", details.leader_count),
          Count("IN-SYNC", "", details.in_sync_replica_count).Wide(),
          Count("PREFERRED", "preferred_leader_count", details.preferred_leader_count).Wide(),
          Column("EPOCH", broker.broker_epoch).Wide(),
          Column("FEATURES", Cat(broker.feature_level_min, "-", broker.feature_level_max))
              .Right()
              .Wide(),
          Column("DIRECTORY", DirectoryText(broker).value_or("")).Wide(),
          Field("movable_leader_count", details.movable_leader_count),
          Field("leaderless_replica_count", details.leaderless_replica_count),
          Field("is_empty", details.is_empty)};
}

Report BrokerChangeReport(const char* outcome, const BrokerDetails& broker, std::string text,
                          std::string next = "") {
  return {Members({{"outcome", outcome}, {"broker", DocumentOf(BrokerRow(broker))}}),
          {IdText(broker)},
          std::move(text),
          "",
          std::move(next)};
}

// What fills a broker's disk: the sum, and the largest topics.
Row SizeCells(const client::ReplicaSizes* replicas) {
  constexpr size_t kLargestShown = 5;
  if (replicas == nullptr)
    return {Field("size_bytes", Value()),
            Column("Size", "unknown: the broker didn't answer at once"),
            Field("topic_sizes", Value())};
  std::vector<std::pair<std::string, int64_t>> topics;
  int64_t sum = 0;
  for (const auto& [partition, bytes] : *replicas) {
    if (topics.empty() || topics.back().first != partition.first)
      topics.push_back({partition.first, 0});
    topics.back().second += bytes;
    sum += bytes;
  }
  std::stable_sort(topics.begin(), topics.end(),
                   [](const auto& a, const auto& b) { return a.second > b.second; });
  Value::Array documents;
  std::vector<std::string> largest;
  for (const auto& [topic, bytes] : topics) {
    documents.push_back(Members({{"topic", topic}, {"size_bytes", bytes}}));
    if (bytes == 0 || largest.size() == kLargestShown) continue;
    largest.push_back(Cat(topic, " (", FormatBytes(static_cast<double>(bytes)), ")"));
  }
  return {Bytes("Size", "size_bytes", sum),
          Column("Largest topics", Join(largest, ", ")).If(!largest.empty()),
          Field("topic_sizes", std::move(documents))};
}

Report DescribeBroker(const BrokerDetails& details,
                      const std::map<BrokerId, client::ReplicaSizes>& sizes) {
  const BrokerDescription& broker = details.broker;
  Row row = {Column("Broker", broker.broker_id)
                 .As(Cat(IdText(details), details.is_controller ? ", the controller" : "")),
             Column("State", StateText(broker)), Column("Address", broker.address)};
  for (const auto& [name, address] : broker.listeners) {
    if (!name.starts_with("shards-")) row.push_back(Column("  " + Printable(name), address));
  }
  const Row rest = {
      Column("Rack", broker.rack).If(!broker.rack.empty()),
      Column("Directory", DirectoryText(broker)).If(broker.directory_id.has_value()),
      Column("Epoch", broker.broker_epoch),
      Column("Features", Cat("level ", broker.feature_level_min, " to ", broker.feature_level_max)),
      Column("Replicas", Cat(FormatCount(details.replica_count), ", ",
                             FormatCount(details.in_sync_replica_count), " in sync")),
      Column("Leaders",
             Cat(FormatCount(details.leader_count), ", ", FormatCount(details.movable_leader_count),
                 " of them can move to other brokers")),
      Column("Preferred leader", Cat("of ", Plural(details.preferred_leader_count, "partition"))),
      Column("Attention", Cat(FormatCount(details.leaderless_replica_count),
                              " of its partitions have no leader"))
          .If(details.leaderless_replica_count > 0)};
  row.insert(row.end(), rest.begin(), rest.end());
  Row fields = BrokerRow(details);
  for (const Cell& cell :
       SizeCells(sizes.contains(broker.broker_id) ? &sizes.at(broker.broker_id) : nullptr)) {
    row.push_back(cell);
    fields.push_back(cell);
  }
  Report report = Itemize(row);
  report.document = DocumentOf(fields);
  return report;
}

}  // namespace

std::string_view BrokerStateText(BrokerState state) {
  switch (state) {
    case BrokerState::kUnknown:
      return "unknown";
    case BrokerState::kRunning:
      return "running";
    case BrokerState::kFenced:
      return "fenced";
    case BrokerState::kDraining:
      return "draining";
  }
  return "unknown";
}

Report BrokerListReport(const std::vector<BrokerDetails>& brokers) {
  return Within("brokers", Tabulate(brokers, BrokerRow));
}

Report BrokerDescribeReport(const std::vector<BrokerDetails>& brokers,
                            const std::map<BrokerId, client::ReplicaSizes>& sizes) {
  std::vector<Report> reports;
  for (const BrokerDetails& broker : brokers) reports.push_back(DescribeBroker(broker, sizes));
  return Within("brokers", Concatenate(reports));
}

std::string DrainProgress(const BrokerDetails& broker) {
  std::string text =
      Cat("Broker ", IdText(broker), " leads ", Plural(broker.leader_count, "partition"));
  if (broker.leader_count == 0) return text + ".";
  if (broker.movable_leader_count == 0) return text + ". No other broker can lead them.";
  return Cat(text, ", ", FormatCount(broker.movable_leader_count),
             " of them can move to other brokers.");
}

Report DrainReport(const DrainRequest& request, const client::BrokerChange& change) {
  const std::string id = IdText(change.broker);
  const char* outcome = request.draining ? "draining" : "undrained";
  std::string sentence =
      Cat("Broker ", id, request.draining ? " is draining." : " is no longer draining.");
  if (request.dry_run) {
    outcome = request.draining ? "would_drain" : "would_undrain";
    sentence = Cat("Would ", request.draining ? "drain" : "undrain", " broker ", id, ".");
  }
  if (!change.changed) {
    outcome = "unchanged";
    sentence = Cat("Broker ", id, request.draining ? " is already draining." : " isn't draining.");
  }
  Report report = BrokerChangeReport(outcome, change.broker, sentence + "\n");
  if (!request.dry_run) report.table += DrainProgress(change.broker) + "\n";
  if (request.dry_run) {
    report.next = kRepeatForReal;
  } else if (request.draining && change.broker.movable_leader_count > 0) {
    report.next = Cat("catamaran broker drain ", id, " --wait");
  } else if (request.draining && change.broker.leader_count > 0) {
    report.next = Cat("catamaran broker check-restart ", id);  // its partitions would go down
  } else if (request.draining) {
    report.next = Cat("stop broker ", id, ", or catamaran broker undrain ", id);
  } else {
    report.next = "catamaran partition elect-leaders";
  }
  return report;
}

namespace {

const char* ClockStateText(client::ClockState state) {
  switch (state) {
    case client::ClockState::kUnknown:
      return "unknown";
    case client::ClockState::kSettling:
      return "settling";
    case client::ClockState::kContradicted:
      return "contradicted";
    case client::ClockState::kConfirmed:
      return "confirmed";
    case client::ClockState::kConfirmedByOperator:
      return "confirmed_by_operator";
  }
  return "unknown";
}

// "The clock of broker 3 says 2027-01-21T20:00:00.000Z, 30 days ahead of the other brokers'
// clocks."
std::string ClockText(const client::BrokerClock& clock) {
  std::string text =
      Cat("The clock of broker ", clock.broker.value(), " shows ", FormatTimestamp(clock.time));
  if (clock.asked_count < 2) return text + ".";
  return Cat(text, ", ", InWords(std::chrono::milliseconds(clock.ahead_ms)),
             clock.ahead_ms < 0 ? " behind" : " ahead of", " the other brokers' clocks.");
}

}  // namespace

std::string ClockQuestion(const client::BrokerClock& clock) {
  return Cat(ClockText(clock),
             " Is this time correct? If you confirm it, the broker deletes records that are too "
             "old by this clock.");
}

Report ClockReport(const client::ClockConfirmation& confirmation, bool dry_run) {
  const client::BrokerClock& clock = confirmation.clock;
  const std::string id = std::to_string(clock.broker.value());
  Report report;
  const char* outcome = !confirmation.changed ? "unchanged"
                        : dry_run             ? "would_confirm"
                                              : "confirmed";
  report.document = Members({{"outcome", outcome},
                             {"broker_id", clock.broker},
                             {"time_ms", clock.time},
                             {"state", ClockStateText(clock.state)},
                             {"ahead_ms", clock.ahead_ms},
                             {"asked_count", clock.asked_count},
                             {"agreeing_count", clock.agreeing_count},
                             {"settles_in_ms", clock.settles_in_ms}});
  report.names = {id};
  report.table = ClockText(clock) + "\n";
  if (!confirmation.changed) {
    report.table += Cat("Broker ", id, " already deletes records by age.\n");
  } else if (dry_run) {
    report.table += Cat("Would allow broker ", id, " to delete records by age.\n");
    report.next = kRepeatForReal;
  } else {
    report.table += Cat("Broker ", id, " now deletes records by age.\n");
  }
  return report;
}

std::string LeavingProgress(const BrokerDetails& broker) {
  const std::string name = Cat("Broker ", IdText(broker));
  if (broker.is_empty) return Cat(name, " has no replicas left and is about to be removed.");
  return Cat(name, " still has ", Plural(broker.replica_count, "replica"), ".");
}

std::string DecommissionQuestion(const BrokerDetails& broker) {
  return Cat("Move ", Plural(broker.replica_count, "replica"),
             " to other brokers and remove broker ", IdText(broker),
             " from the cluster permanently?");
}

Report DecommissionReport(Leaving outcome, const client::BrokerChange& change) {
  const BrokerDetails& broker = change.broker;
  const std::string id = IdText(broker);
  const std::string replicas = Plural(broker.replica_count, "replica");
  switch (outcome) {
    case Leaving::kWouldLeave:
      return BrokerChangeReport("would_leave", broker,
                                Cat("Would move ", replicas, " to other brokers and remove broker ",
                                    id, " from the cluster.\n"),
                                kRepeatForReal);
    case Leaving::kLeaves:
      return BrokerChangeReport(
          "leaving", broker,
          Cat("Broker ", id, " is being removed: ", replicas, " to move to other brokers.\n"),
          Cat("catamaran broker decommission ", id, " --wait"));
    case Leaving::kGone:
      return BrokerChangeReport(
          "removed", broker,
          Cat("Broker ", id, " was removed from the cluster. Stop its process now.\n"));
    case Leaving::kWouldStay:
      return BrokerChangeReport("would_stay", broker,
                                Cat("Broker ", id, " would stay in the cluster.\n"));
    case Leaving::kStays:
      break;
  }
  return BrokerChangeReport("staying", broker,
                            Cat("Broker ", id, " stays in the cluster, with ", replicas, ".\n"),
                            "catamaran partition rebalance --dry-run");
}

}  // namespace catamaran::cli
