#include "client/cli/report/broker_report.h"

#include <utility>

#include "base/duration_text.h"
#include "client/cli/report/table.h"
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

Value BrokerDocument(const BrokerDetails& details) {
  const BrokerDescription& broker = details.broker;
  Value::Array listeners;
  for (const auto& [name, address] : broker.listeners) {
    listeners.push_back(Members({{"name", name}, {"address", address}}));
  }
  return Members(
      {{"broker_id", broker.broker_id.value()},
       {"address", broker.address},
       {"rack", broker.rack},
       {"state", BrokerStateText(broker.state)},
       {"broker_epoch", broker.broker_epoch},
       {"listeners", std::move(listeners)},
       {"directory_id",
        broker.directory_id.has_value() ? Value(broker.directory_id->uuid.ToString()) : Value()},
       {"feature_level_min", broker.feature_level_min},
       {"feature_level_max", broker.feature_level_max},
       {"draining", broker.draining},
       {"stopped_cleanly", broker.stopped_cleanly},
       {"decommissioning", broker.decommissioning},
       {"is_controller", details.is_controller},
       {"replica_count", details.replica_count},
       {"in_sync_replica_count", details.in_sync_replica_count},
       {"leader_count", details.leader_count},
       {"preferred_leader_count", details.preferred_leader_count},
       {"movable_leader_count", details.movable_leader_count},
       {"leaderless_replica_count", details.leaderless_replica_count},
       {"is_empty", details.is_empty}});
}

Report Documents(const std::vector<BrokerDetails>& brokers) {
  Report report;
  Value::Array documents;
  for (const BrokerDetails& broker : brokers) {
    documents.push_back(BrokerDocument(broker));
    report.names.push_back(IdText(broker));
  }
  report.document = Members({{"brokers", std::move(documents)}});
  return report;
}

std::string ListTable(const std::vector<BrokerDetails>& brokers, bool wide) {
  std::vector<Table::Column> columns = {{"BROKER", kRight}, {"ADDRESS"}, {"STATE"},
                                        {"RACK"},           {"ROLE"},    {"REPLICAS", kRight},
                                        {"LEADERS", kRight}};
  if (wide) {
    columns.insert(columns.end(), {{"IN-SYNC", kRight},
                                   {"PREFERRED", kRight},
                                   {"EPOCH", kRight},
                                   {"FEATURES", kRight},
                                   {"DIRECTORY"}});
  }
  Table table(columns);
  for (const BrokerDetails& details : brokers) {
    const BrokerDescription& broker = details.broker;
    std::vector<std::string> row = {IdText(details),
                                    broker.address,
                                    StateText(broker),
                                    broker.rack,
                                    details.is_controller ? "controller" : "broker",
                                    FormatCount(details.replica_count),
                                    FormatCount(details.leader_count)};
    if (wide) {
      row.insert(row.end(),
                 {FormatCount(details.in_sync_replica_count),
                  FormatCount(details.preferred_leader_count), std::to_string(broker.broker_epoch),
                  Cat(std::to_string(broker.feature_level_min), "-",
                      std::to_string(broker.feature_level_max)),
                  broker.directory_id.has_value() ? broker.directory_id->uuid.ToString() : ""});
    }
    table.AddRow(std::move(row));
  }
  return table.Render();
}

std::string DescribeText(const BrokerDetails& details) {
  const BrokerDescription& broker = details.broker;
  std::vector<std::pair<std::string, std::string>> fields = {
      {"Broker", Cat(IdText(details), details.is_controller ? ", the controller" : "")},
      {"State", StateText(broker)},
      {"Address", broker.address}};
  for (const auto& [name, address] : broker.listeners) {
    if (!name.starts_with("shards-")) fields.push_back({Cat("  ", name), address});
  }
  if (!broker.rack.empty()) fields.push_back({"Rack", broker.rack});
  if (broker.directory_id.has_value()) {
    fields.push_back({"Directory", broker.directory_id->uuid.ToString()});
  }
  fields.push_back({"Epoch", std::to_string(broker.broker_epoch)});
  fields.push_back({"Features", Cat("level ", std::to_string(broker.feature_level_min), " to ",
                                    std::to_string(broker.feature_level_max))});
  fields.push_back({"Replicas", Cat(FormatCount(details.replica_count), ", ",
                                    FormatCount(details.in_sync_replica_count), " in sync")});
  fields.push_back({"Leaders", Cat(FormatCount(details.leader_count), ", ",
                                   FormatCount(details.movable_leader_count),
                                   " of them can move to other brokers")});
  fields.push_back(
      {"Preferred leader", Cat("of ", Plural(details.preferred_leader_count, "partition"))});
  if (details.leaderless_replica_count > 0) {
    fields.push_back({"Attention", Cat(FormatCount(details.leaderless_replica_count),
                                       " of its partitions have no leader")});
  }
  for (auto& [name, value] : fields) {
    name = Printable(name);
    value = Printable(value);
  }
  return RenderFields(fields);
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
  Report report = Documents(brokers);
  report.table = ListTable(brokers, /*wide=*/false);
  report.wide = ListTable(brokers, /*wide=*/true);
  return report;
}

Report BrokerDescribeReport(const std::vector<BrokerDetails>& brokers) {
  Report report = Documents(brokers);
  for (const BrokerDetails& broker : brokers) {
    if (!report.table.empty()) report.table += "\n";
    report.table += DescribeText(broker);
  }
  return report;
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
  Report report;
  report.document = Members({{"outcome", outcome}, {"broker", BrokerDocument(change.broker)}});
  report.names = {id};
  report.table = sentence + "\n";
  if (!request.dry_run) report.table += DrainProgress(change.broker) + "\n";
  if (request.dry_run) {
    report.next = "repeat the command without --dry-run";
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
  std::string text = Cat("The clock of broker ", std::to_string(clock.broker.value()), " shows ",
                         FormatTimestamp(clock.time));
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
                             {"broker_id", clock.broker.value()},
                             {"time_ms", clock.time.value()},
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
    report.next = "repeat the command without --dry-run";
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
  const std::string name = Cat("roker ", IdText(change.broker));
  const std::string replicas = Plural(change.broker.replica_count, "replica");
  Report report;
  const char* word = "";
  switch (outcome) {
    case Leaving::kWouldLeave:
      word = "would_leave";
      report.table = Cat("Would move ", replicas, " to other brokers and remove b", name,
                         " from the cluster.\n");
      report.next = "repeat the command without --dry-run";
      break;
    case Leaving::kLeaves:
      word = "leaving";
      report.table =
          Cat("B", name, " is being removed: ", replicas, " to move to other brokers.\n");
      report.next = Cat("catamaran broker decommission ", IdText(change.broker), " --wait");
      break;
    case Leaving::kGone:
      word = "removed";
      report.table = Cat("B", name, " was removed from the cluster. Stop its process now.\n");
      break;
    case Leaving::kWouldStay:
      word = "would_stay";
      report.table = Cat("B", name, " would stay in the cluster.\n");
      break;
    case Leaving::kStays:
      word = "staying";
      report.table = Cat("B", name, " stays in the cluster, with ", replicas, ".\n");
      report.next = "catamaran partition rebalance --dry-run";
      break;
  }
  report.document = Members({{"outcome", word}, {"broker", BrokerDocument(change.broker)}});
  report.names = {IdText(change.broker)};
  return report;
}

}  // namespace catamaran::cli
