#include "tests/sim/mirror/clusters.h"

#include "absl/strings/str_join.h"
#include "broker/replica/core/hidden_batches.h"
#include "storage/aside.h"
#include "storage/aside_log.h"

namespace catamaran::sim {
namespace {

Plan AsSource(Plan plan) {
  plan.is_source = true;
  return plan;
}

void AddContent(const storage::ReadResult& read, bool is_committed, LogContent* log) {
  constexpr size_t kChecksumAt = 17;
  broker::HiddenBatches hidden(read.aborted);
  for (const Buffer& run : read.batches_runs) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      const BatchHeader header = ParseBatchHeader(rest).value();
      const std::string_view batch = rest.substr(0, header.size_bytes());
      rest.remove_prefix(batch.size());
      if (header.record_count > 0)
        log->batches[header.base_offset.value()] = batch.substr(kChecksumAt);
      if (hidden.Hides(header)) continue;
      const BatchRecords opened = BatchRecords::Open(batch, kBatchBytesLimit).value();
      const std::vector<Record> records = opened.ReadAll().value();
      for (const Record& record : records) {
        if (record.offset < log->view.log_start) continue;
        (is_committed ? log->visible : log->records)[record.offset.value()] =
            Cat(record.key.value_or(""), "=", StripSpaces(record.value.value_or("")));
      }
    }
  }
}

}  // namespace

SimCluster::SimCluster(World* world, Plan the_plan)
    : plan(std::move(the_plan)), network(*world, plan.links), world_(world) {
  for (int id = 1; id <= plan.brokers; ++id)
    brokers.push_back(std::make_unique<SimBroker>(world, &network, plan, id));
}

void SimCluster::StartAll() {
  for (const auto& each : brokers) {
    if (each->state() == SimBroker::State::kDown) each->Start([](const absl::Status&) {});
  }
  for (const auto& each : brokers)
    world_->RunUntil([&] { return each->state() == SimBroker::State::kUp; },
                     std::chrono::minutes(2));
}

void SimCluster::KillAll() {
  for (const auto& each : brokers) {
    if (each->state() != SimBroker::State::kDown) each->Die(SimBroker::Death::kPowerLoss);
  }
}

metadata::ImageRef SimCluster::image() const {
  metadata::ImageRef newest = brokers.front()->newest_image();
  for (const auto& each : brokers) {
    if (each->newest_image()->revision() > newest->revision()) newest = each->newest_image();
  }
  return newest;
}

broker::BrokerNode* SimCluster::Any() {
  for (size_t i = 0; i < brokers.size(); ++i) {
    SimBroker& next = *brokers[++turn_ % brokers.size()];
    if (next.state() == SimBroker::State::kUp) return next.broker_node();
  }
  return nullptr;
}

broker::BrokerNode* SimCluster::LeaderOf(const std::string& topic, int partition) {
  for (size_t i = 0; i < brokers.size(); ++i) {
    broker::BrokerNode* node = Any();
    if (node == nullptr) break;
    const auto known = node->context().catalog->FindByName(topic);
    if (known.ok() && node->context().catalog->CheckLeader(**known, PartitionIndex(partition)).ok())
      return node;
  }
  return nullptr;
}

bool SimCluster::HasDeposedLeader(const std::string& topic, int partition) const {
  const auto leader_in = [&](const metadata::ImageRef& seen) {
    const metadata::TopicRef found = seen->FindTopic(topic);
    const metadata::PartitionState* state =
        found == nullptr ? nullptr : seen->FindPartition({found->id, PartitionIndex(partition)});
    return state == nullptr ? kNoBroker : state->leader;
  };
  return std::any_of(brokers.begin(), brokers.end(), [&](const auto& each) {
    return each->state() == SimBroker::State::kUp &&
           leader_in(each->metadata()->image()) == each->id() && leader_in(image()) != each->id();
  });
}

absl::Status SimCluster::Change(metadata::Command command) {
  return Await<metadata::Answer>([&](broker::BrokerNode& node, auto done) {
           node.context().metadata->Submit(command, {}, done);
         })
      .status();
}

absl::StatusOr<LogContent> SimCluster::Read(const std::string& topic, int partition) {
  if (HasDeposedLeader(topic, partition))
    return absl::UnavailableError("a former leader could answer, with an old end");
  const auto bounds = Await<broker::OffsetAnswer>([&](auto&, auto done) {
    AtLeader(&broker::ReplicaManager::ListOffset, topic, partition,
             {.wants_end = true, .reply = done});
  });
  CATAMARAN_RETURN_IF_ERROR(bounds.status());
  LogContent log{bounds->view};
  for (const bool committed : {false, true}) {
    for (Offset at = log.view.log_start;
         at < (committed ? log.view.last_stable : log.view.high_watermark);) {
      const auto read = Await<storage::ReadResult>([&](auto&, auto done) {
        const auto reply = [done](const absl::Status& status, const broker::ReadOutcome& outcome) {
          status.ok() ? done(outcome.data) : done(status);
        };
        AtLeader<broker::ReadCommand>(
            &broker::ReplicaManager::Read, topic, partition,
            {.offset = at, .bytes_max = 1 << 20, .read_committed = committed, .reply = reply});
      });
      CATAMARAN_RETURN_IF_ERROR(read.status());
      if (std::exchange(at, read->next_offset) == read->next_offset)
        return absl::UnavailableError("its leader has changed");
      AddContent(*read, committed, &log);
    }
  }
  return log;
}

std::multimap<int64_t, std::string> SimCluster::ReadAside(const std::string& topic, int partition) {
  std::multimap<int64_t, std::string> all;
  for (const auto& each : brokers) {
    const storage::Aside aside = storage::ListAside(each->disk()).value();
    for (const storage::AsideLog& kept : aside.logs) {
      if (kept.name != Cat(topic, "-", partition) || !kept.damage.ok()) continue;
      const auto log =
          storage::OpenAsideLog(each->disk(), {kept.directory, kept.partition}).value();
      LogContent content{{.log_start = kept.start}};
      for (Offset at = kept.start; at < kept.end;) {
        auto job = log->PlanRead(at, 1, kept.end, /*lists_aborted=*/true);
        const absl::StatusOr<storage::ReadResult> read = job.ok() ? job->Run() : job.status();
        if (read.ok()) AddContent(*read, /*is_committed=*/true, &content);
        at = read.ok() ? read->next_offset
                       : log->damage()
                             .PlanDamageSurvey(at)()
                             .value_or(storage::DamagedRange{at, kept.end})
                             .to;
      }
      all.merge(content.visible);
    }
  }
  return all;
}

absl::StatusOr<std::string> SimCluster::OffsetsOf(const std::string& group) {
  v1::FetchOffsetsRequest request;
  request.set_group(group);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call(&broker::GroupApi::FetchOffsets, request));
  std::set<std::string> all;
  for (const v1::PartitionOffset& one : response.offsets())
    all.insert(Cat(one.topic(), "-", one.partition(), ":", one.offset(),
                   one.has_leader_epoch() ? Cat("@", one.leader_epoch()) : ""));
  return absl::StrJoin(all, " ");
}

TwoClusters::TwoClusters(Plan of_source, Plan of_target)
    : world(of_source.seed),
      source(&world, AsSource(std::move(of_source))),
      target(&world, std::move(of_target)) {
  ConnectTo(&source);
}

void TwoClusters::Reverse() {
  follower = &source;
  ConnectTo(&target);
}

void TwoClusters::ConnectTo(SimCluster* followed) {
  const auto open = [this,
                     followed](Transport* transport) -> absl::StatusOr<broker::mirror::Source> {
    broker::mirror::Source file;
    for (int id = 1; id <= followed->plan.brokers; ++id) {
      file.brokers.push_back(broker::ParseHostPort(KafkaAddress(id)).value());
      if (!file.hosts.Add(BrokerHost(id))) return absl::InternalError("A host has a wrong name.");
    }
    file.connect = [transport](const broker::HostPort& to, size_t, Executor* executor,
                               ConnectionEvents events) {
      return transport->Connect(broker::JoinHostPort(to), executor, std::move(events));
    };
    CATAMARAN_RETURN_IF_ERROR(edit_file(&file));
    return file;
  };
  for (const auto& each : follower->brokers) each->UseSource(&followed->network, open);
}

absl::Status TwoClusters::Create(v1::CreateMirrorRequest request) {
  request.set_source(kMirrorName);
  if (!request.has_selection()) {
    request.mutable_selection()->add_topics("*");
    request.mutable_selection()->add_groups("*");
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                             follower->Call(&broker::MirrorApi::CreateMirror, request));
  return response.created() ? absl::OkStatus()
                            : absl::FailedPreconditionError(response.ShortDebugString());
}

absl::StatusOr<v1::DescribeMirrorsResponse> TwoClusters::Describe(const std::string& topic) {
  v1::DescribeMirrorsRequest request;
  request.set_source(kMirrorName);
  request.set_topic(topic);
  return follower->Call(&broker::MirrorApi::DescribeMirrors, request);
}

absl::Status TwoClusters::Rewind(const std::string& topic, int64_t revision) {
  v1::ResumeMirrorRequest request;
  request.set_source(kMirrorName);
  request.set_topic(topic);
  request.set_rewind_revision(revision);
  return follower->Call(&broker::MirrorApi::ResumeMirror, request).status();
}

absl::StatusOr<v1::PromoteMirrorResponse> TwoClusters::Promote(v1::PromoteMirrorRequest request) {
  request.set_source(kMirrorName);
  for (int calls = 0; calls < 20; ++calls) {
    const auto response = follower->Call(&broker::MirrorApi::PromoteMirror, request);
    if (!response.ok() || response->finished()) return response;
  }
  return absl::DeadlineExceededError("the promotion doesn't finish");
}

}  // namespace catamaran::sim
