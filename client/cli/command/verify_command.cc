#include "client/cli/command/verify_command.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "base/thread_executor.h"

namespace catamaran::cli {
namespace {

constexpr size_t kVerifiedBrokersAtOnce = 32;
// The table has no intact replicas if there are more rows than this, and then at most so many.
constexpr size_t kVerifiedRowsMax = 100;
// A broker without progress for this long gets a note.
constexpr Duration kVerifyWaitNotedAfter = std::chrono::seconds(5);
// The progress line needs a terminal, so a log gets it as a note.
constexpr Duration kVerifyProgressNotedEvery = std::chrono::minutes(1);

}  // namespace

void VerifyCommand::DefineRate(Flags& flags) {
  flags.Number("--rate", &bytes_per_second_, int64_t{1} << 20, int64_t{1} << 40,
               "Bytes that each broker reads per second, at least 1MiB. Default: 64MiB",
               "rate: use a size from 1MiB to 1TiB, such as 200MiB", "BYTES");
}

void VerifyCommand::AddReplica(const client::TopicDescription& topic, PartitionIndex partition,
                               BrokerId broker, ReplicaNames* replicas) {
  (*replicas)[std::make_tuple(topic.topic_id.uuid.ToBytes(), partition.value(), broker)] =
      topic.name;
}

Outcome VerifyCommand::Verify(v1::VerifyReplicasRequest request, std::optional<BrokerId> broker,
                              const std::string& name) {
  request.set_bytes_per_second(bytes_per_second_);
  CATAMARAN_ASSIGN_OR_RETURN(const ReplicaNames before, ListReplicas());
  {
    MutexLock lock(&mu_);
    if (broker.has_value()) runs_.try_emplace(*broker);
    for (const auto& replica : before) runs_.try_emplace(std::get<BrokerId>(replica.first));
  }
  RunAll(request, static_cast<int64_t>(before.size()));
  std::map<BrokerId, BrokerRun> runs;
  {
    MutexLock lock(&mu_);
    runs.swap(runs_);
  }
  std::map<BrokerId, absl::Status> failures;
  bool has_results = false;
  for (const auto& [id, run] : runs) {
    if (!run.failure.ok()) failures[id] = run.failure;
    has_results = has_results || !run.ended.empty() || run.current.has_value();
  }
  for (const auto& [id, failure] : failures) {
    if (!has_results && ExitCodeOf(failure) == ExitCode::kDenied) return failure;
  }
  // A replica that has left meanwhile needs no result. A topic's new replica replaces such a one,
  // so it does. A broker's new replica has only records that were written after the command began.
  ReplicaNames expected = ListReplicas().value_or(before);
  if (broker.has_value()) {
    std::erase_if(expected, [&before](const auto& each) { return !before.contains(each.first); });
  }
  return Conclude(Collect(runs, std::move(expected)), failures, name);
}

// ---- running ----

void VerifyCommand::RunAll(const v1::VerifyReplicasRequest& request, int64_t expected) {
  std::vector<BrokerId> ids;
  {
    MutexLock lock(&mu_);
    for (const auto& run : runs_) ids.push_back(run.first);
  }
  std::atomic<size_t> next = 0;
  CondVar ended;
  size_t working = std::min(ids.size(), kVerifiedBrokersAtOnce);  // guarded by `mu_`
  std::vector<std::unique_ptr<Executor>> threads(working);
  for (std::unique_ptr<Executor>& thread : threads) {
    thread = MakeThreadExecutor("verify", SystemClock());
    thread->Post([this, &request, &ids, &next, &ended, &working] {
      for (size_t i = next++; i < ids.size(); i = next++) RunBroker(ids[i], request);
      MutexLock lock(&mu_);
      if (--working == 0) ended.Signal();
    });
  }
  MonotonicTime note_at = SystemClock().Now() + kVerifyProgressNotedEvery;
  while (true) {
    std::string progress;
    std::vector<std::string> notes;
    {
      MutexLock lock(&mu_);
      if (working > 0) ended.WaitFor(&mu_, kTick);
      if (working == 0) break;
      progress = DescribeProgress(expected, &notes);
    }
    if (SystemClock().Now() >= note_at) {
      notes.push_back(progress);
      note_at = SystemClock().Now() + kVerifyProgressNotedEvery;
    }
    for (const std::string& note : notes) console_->Note(note);
    console_->Progress(progress);
  }
  console_->EndProgress();
}

// Each call is retried until --timeout, so the verification continues after a short restart.
void VerifyCommand::RunBroker(BrokerId broker, v1::VerifyReplicasRequest request) {
  request.set_broker_id(broker.value());
  {
    MutexLock lock(&mu_);
    runs_[broker].moved_at = SystemClock().Now();
  }
  while (true) {
    const auto part = admin_->Call<v1::VerifyReplicasResponse>(request);
    MutexLock lock(&mu_);
    BrokerRun& run = runs_[broker];
    if (!part.ok()) {
      run.failure = part.status();
      run.moved_at.reset();
      return;
    }
    const int64_t bytes_before = run.current.has_value() ? run.current->read_bytes() : 0;
    if (!part->replicas().empty() || part->current().read_bytes() != bytes_before) {
      run.moved_at = SystemClock().Now();
    }
    for (const v1::ReplicaVerification& result : part->replicas()) {
      run.ended.push_back(result);
      run.ended_bytes += result.read_bytes();
      if (result.found_count() > 0) ++run.ended_with_damage;
    }
    if (part->finished()) {
      run.current.reset();
      run.moved_at.reset();
      return;
    }
    run.current = part->current();
    request.set_resume_token(part->resume_token());
  }
}

std::string VerifyCommand::DescribeProgress(int64_t expected, std::vector<std::string>* notes) {
  int64_t done = 0;
  int64_t bytes = 0;
  int64_t with_damage = 0;
  for (auto& [id, run] : runs_) {
    done += static_cast<int64_t>(run.ended.size());
    bytes += run.ended_bytes + (run.current.has_value() ? run.current->read_bytes() : 0);
    with_damage += run.ended_with_damage;
    if (run.current.has_value() && run.current->found_count() > 0) ++with_damage;
    if (!run.moved_at.has_value() || SystemClock().Now() < *run.moved_at + kVerifyWaitNotedAfter) {
      continue;
    }
    run.moved_at.reset();
    if (run.current.has_value() && !run.current->problem().empty()) {
      notes->push_back(Cat("Waiting for ", NameOf(*run.current), " on broker ", id.value(), ": ",
                           Printable(run.current->problem())));
    } else {
      notes->push_back(Cat("Waiting for broker ", id.value(), "."));
    }
  }
  // The trash and hidden topics aren't among the expected replicas.
  return Cat("Verifying: ", FormatCount(done), " of ", Plural(std::max(done, expected), "replica"),
             ", ", FormatBytes(static_cast<double>(bytes)), " read, ", FormatCount(with_damage),
             " with damage");
}

// ---- the result ----

std::vector<VerifyCommand::Replica> VerifyCommand::Collect(
    const std::map<BrokerId, BrokerRun>& runs, ReplicaNames missing) {
  std::vector<Replica> replicas;
  for (const auto& [id, run] : runs) {
    for (const v1::ReplicaVerification& result : run.ended) replicas.push_back({id, result});
    if (!run.current.has_value()) continue;
    replicas.push_back({id, *run.current});
    replicas.back().result.set_problem("Its broker didn't finish.");
  }
  for (const Replica& each : replicas) {
    missing.erase(std::make_tuple(each.result.topic_id(), each.result.partition(), each.broker));
  }
  for (const auto& [key, topic] : missing) {
    Replica replica;
    replica.broker = std::get<BrokerId>(key);
    replica.result.set_topic(topic);
    replica.result.set_partition(std::get<int32_t>(key));
    replica.result.set_verdict(v1::REPLICA_VERDICT_UNCHECKED);
    const auto run = runs.find(replica.broker);
    replica.result.set_problem(run != runs.end() && !run->second.failure.ok()
                                   ? "Its broker didn't finish."
                                   : "The replica is new, or its broker doesn't know of it yet.");
    replicas.push_back(std::move(replica));
  }
  const auto order = [](const Replica& each) {
    return std::make_tuple(std::string_view(each.result.topic()), each.result.deleted(),
                           each.result.partition(), each.broker);
  };
  std::stable_sort(replicas.begin(), replicas.end(),
                   [&order](const Replica& a, const Replica& b) { return order(a) < order(b); });
  return replicas;
}

Outcome VerifyCommand::Conclude(const std::vector<Replica>& replicas,
                                const std::map<BrokerId, absl::Status>& failures,
                                const std::string& name) {
  std::map<std::string, int64_t> counts;  // by verdict
  int64_t bytes = 0;
  Value::Array documents;
  for (const Replica& each : replicas) {
    ++counts[VerdictOf(each.result)];
    bytes += each.result.read_bytes();
    documents.push_back(DocumentOf(ReplicaRow(each)));
  }
  Value::Array failed;
  for (const auto& [id, status] : failures) {
    const Failure failure = DescribeFailure(status);
    failed.push_back(
        Members({{"broker_id", id}, {"reason", failure.reason}, {"message", failure.message}}));
  }
  const int64_t intact = counts["intact"];
  const int64_t repaired = counts["repaired"];
  const int64_t damaged = counts["damaged"];
  const int64_t unchecked = counts["unchecked"];
  const bool is_intact = damaged == 0 && unchecked == 0 && failures.empty();

  Report report;
  report.document = Members({{"intact", is_intact},
                             {"read_bytes", bytes},
                             {"intact_count", intact},
                             {"repaired_count", repaired},
                             {"damaged_count", damaged},
                             {"unchecked_count", unchecked},
                             {"failed_brokers", std::move(failed)},
                             {"replicas", std::move(documents)}});
  report.names = {name};
  const std::string summary =
      Cat(Plural(static_cast<int64_t>(replicas.size()), "replica"), ", ",
          FormatBytes(static_cast<double>(bytes)), " read: ", FormatCount(intact), " intact, ",
          FormatCount(repaired), " repaired, ", FormatCount(damaged), " damaged, ",
          FormatCount(unchecked), " unchecked.\n");
  report.table = TableFor(replicas, failures, kVerifiedRowsMax) + summary;
  report.wide = TableFor(replicas, failures, replicas.size()) + summary;
  if (damaged > 0) {
    report.next = "catamaran cluster health";
    return Show(report, ExitCode::kUnhealthy);
  }
  if (!is_intact) {
    report.next = "fix what catamaran cluster health reports, and repeat the command";
    return Show(report, ExitCode::kPartial);
  }
  if (repaired > 0) report.next = "check whether the disks of the repaired replicas are failing";
  return Show(report);
}

// The table, and below it the damaged offsets and the problems. With more than `rows_max` replicas,
// it has the worst ones.
std::string VerifyCommand::TableFor(const std::vector<Replica>& replicas,
                                    const std::map<BrokerId, absl::Status>& failures,
                                    size_t rows_max) {
  std::vector<Replica> shown;
  if (replicas.size() <= rows_max) {
    shown = replicas;
  } else {
    for (const char* verdict : {"damaged", "repaired", "unchecked"}) {
      for (const Replica& each : replicas) {
        if (shown.size() < rows_max && VerdictOf(each.result) == verdict) shown.push_back(each);
      }
    }
  }
  std::string text = shown.empty() ? std::string() : Tabulate(shown, ReplicaRow).table;
  if (shown.size() < replicas.size()) {
    text +=
        Cat("Not shown: ", Plural(static_cast<int64_t>(replicas.size() - shown.size()), "replica"),
            ". -o wide lists all.\n");
  }
  for (const Replica& each : shown) {
    const std::string subject = Cat(NameOf(each.result), " on broker ", each.broker.value(), ": ");
    std::vector<std::string> ranges;
    for (const v1::DamagedOffsets& range : each.result.damaged()) {
      ranges.push_back(Cat(range.first_offset(), " to ", range.last_offset()));
    }
    if (!ranges.empty())
      text += Cat(subject, "The offsets ", Join(ranges, ", "), " are damaged.\n");
    // One line below explains all replicas that a failed broker hasn't begun.
    const bool is_explained = failures.contains(each.broker) && each.result.topic_id().empty();
    if (!each.result.problem().empty() && !is_explained) {
      text += Cat(subject, Printable(each.result.problem()), "\n");
    }
  }
  for (const auto& [id, status] : failures) {
    text += Cat("Broker ", id.value(),
                " didn't finish: ", Printable(DescribeFailure(status).message), "\n");
  }
  return text;
}

Row VerifyCommand::ReplicaRow(const Replica& replica) {
  const v1::ReplicaVerification& result = replica.result;
  Value::Array ranges;
  for (const v1::DamagedOffsets& range : result.damaged()) {
    ranges.push_back(
        Members({{"first_offset", range.first_offset()}, {"last_offset", range.last_offset()}}));
  }
  return {Column("PARTITION", NameOf(result)),
          Field("topic", result.topic()),
          Field("partition", result.partition()),
          Field("deleted", result.deleted()),
          Column("BROKER", "broker_id", replica.broker),
          Column("VERDICT", "verdict", VerdictOf(result)),
          Field("start_offset", result.start_offset()),
          Field("next_offset", result.next_offset()),
          Field("end_offset", result.end_offset()),
          Bytes("READ", "read_bytes", result.read_bytes()),
          Count("FOUND", "found_count", result.found_count()),
          Count("REPAIRED", "repaired_count", result.repaired_count()),
          Count("DAMAGED OFFSETS", "damaged_offset_count", result.damaged_offset_count()),
          Field("damaged", std::move(ranges)),
          Field("problem", result.problem())};
}

std::string VerifyCommand::NameOf(const v1::ReplicaVerification& result) {
  return Cat(result.topic().empty() ? std::string("(hidden)") : Printable(result.topic()), "-",
             result.partition(), result.deleted() ? " (deleted)" : "");
}

std::string VerifyCommand::VerdictOf(const v1::ReplicaVerification& result) {
  if (result.verdict() == v1::REPLICA_VERDICT_INTACT) return "intact";
  if (result.verdict() == v1::REPLICA_VERDICT_REPAIRED) return "repaired";
  return result.verdict() == v1::REPLICA_VERDICT_DAMAGED ? "damaged" : "unchecked";
}

}  // namespace catamaran::cli
