#include "raft/driver/raft_node.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "raft/driver/raft_node_impl.h"

namespace catamaran::raft {

const char* ToString(NodeState state) {
  switch (state) {
    case NodeState::kOpening:
      return "opening";
    case NodeState::kFounding:
      return "founding";
    case NodeState::kRunning:
      return "running";
    case NodeState::kFailed:
      return "failed";
    case NodeState::kStopped:
      return "stopped";
  }
  return "?";
}

RaftNode::RaftNode(RaftNodeOptions options, StateMachine* machine)
    : impl_(std::make_unique<Impl>(std::move(options), machine)) {}
RaftNode::~RaftNode() = default;
void RaftNode::Start() { impl_->Start(); }
void RaftNode::Stop(absl::AnyInvocable<void()> stopped) { impl_->Stop(std::move(stopped)); }
void RaftNode::Propose(Buffer payload, ProposeDone done) {
  impl_->Propose(std::move(payload), std::move(done));
}
void RaftNode::ChangeMembership(MembershipChange change, ProposeDone done) {
  impl_->ChangeMembership(std::move(change), std::move(done));
}
void RaftNode::ReadIndex(ReadDone done) { impl_->ReadIndex(std::move(done)); }
absl::Status RaftNode::TransferLeadership(std::optional<ReplicaId> target) {
  return impl_->TransferLeadership(target);
}
void RaftNode::Send(const ReplicaId& to, Buffer message) { impl_->Send(to, std::move(message)); }
RaftNodeStatus RaftNode::status() const { return impl_->status(); }
bool RaftNode::storage_full() const { return impl_->storage_full(); }
bool RaftNode::storage_stalled() const { return impl_->storage_stalled(); }
const Raft* RaftNode::core() const { return impl_->core(); }

// ---- life ----

namespace {

RaftNodeOptions WithDefaults(RaftNodeOptions options) {
  if (options.advertised_endpoints.empty())
    options.advertised_endpoints = {options.listen_endpoint};
  return options;
}

}  // namespace

RaftNode::Impl::Impl(RaftNodeOptions options, StateMachine* machine)
    : options_(WithDefaults(std::move(options))),
      machine_(machine),
      random_(options_.random_seed),
      store_(options_.pool, options_.executor, options_.clock,
             [this](absl::Status why) { Fail(std::move(why)); }),
      snapshots_(&store_),
      keeper_(options_.keeper) {}

RaftNode::Impl::~Impl() {
  *alive_ = false;
  if (timer_ != kNoTimer) options_.executor->Cancel(timer_);
}

void RaftNode::Impl::Start() {
  auto opened = std::make_shared<Opened>();
  options_.pool->Submit(
      IoLane::kSync, [options = options_, opened] { Open(options, opened.get()); },
      options_.executor,
      [this, opened, alive = alive_] {
        if (*alive && state_ == NodeState::kOpening) OnOpened(std::move(*opened));
      });
}

// Runs on the pool.
void RaftNode::Impl::Open(const RaftNodeOptions& options, Opened* opened) {
  absl::StatusOr<std::unique_ptr<LogStore>> store = options.open_store();
  if (!store.ok()) {
    opened->status = store.status();
    return;
  }
  opened->store = *std::move(store);
  opened->status = BeginStart(options, opened);
  if (!opened->status.ok()) return;
  const ClusterId cluster = opened->store->opened().identity.cluster;
  if (options.on_cluster && !cluster.uuid.is_nil()) {
    opened->status = options.on_cluster(cluster);
    if (!opened->status.ok()) return;
  }
  if (options.load_committed) {
    const std::string text = options.load_committed();
    const std::vector<std::string_view> parts = Split(text, ':');
    if (parts.size() == 2) {
      opened->committed = {Term(ParseNumber<int64_t>(parts[0]).value_or(0)),
                           LogIndex(ParseNumber<int64_t>(parts[1]).value_or(0))};
    }
  }
  const LogShape& log = opened->store->opened().log;
  LogIndex next = log.first_index();
  while (next <= log.last().index) {
    absl::StatusOr<std::vector<Entry>> entries =
        opened->store->ReadEntries(next, log.last().index + 1, kRecoverReadBytes);
    if (!entries.ok()) {
      opened->status = entries.status();
      return;
    }
    for (Entry& entry : *entries) opened->entries.push_back(std::move(entry));
    next = opened->entries.back().index + 1;
  }
}

// Gives this start its number, before any peer hears of it.
absl::Status RaftNode::Impl::BeginStart(const RaftNodeOptions& options, Opened* opened) {
  opened->start_counter = opened->store->opened().start_counter;
  if (!options.load_starts) return absl::OkStatus();
  StartHistory starts = StartHistory::Parse(options.load_starts());
  Random random(options.random_seed ^ opened->start_counter);
  const uint64_t start = starts.Begin(opened->start_counter, &random);
  CATAMARAN_RETURN_IF_ERROR(options.save_starts(starts.ToText()));
  CATAMARAN_RETURN_IF_ERROR(opened->store->RaiseStartCounter(start));
  opened->start_counter = start;
  opened->starts = std::move(starts);
  return absl::OkStatus();
}

void RaftNode::Impl::OnOpened(Opened opened) {
  if (!opened.status.ok()) return Fail(opened.status);
  const OpenedStore& found = opened.store->opened();
  CATAMARAN_CHECK(found.identity.replica == options_.self, "the store is this replica's");
  start_counter_ = opened.start_counter;
  cluster_ = found.identity.cluster;
  recovered_.hard_state = found.hard_state;
  if (found.snapshot) recovered_.snapshot = *found.snapshot;
  recovered_.entries = std::move(opened.entries);
  recovered_.committed = opened.committed;
  recovered_.unfinished_snapshot = found.unfinished_snapshot;
  recovered_.unfinished_bytes = found.unfinished_bytes;
  store_.Start(opened.store);
  snapshots_.Start(found);

  PeerNetworkConfig config;
  config.self = options_.self;
  config.cluster = cluster_;
  config.start_counter = start_counter_;
  config.run = RunOf(random_.Next());
  config.history = std::move(opened.starts);
  config.listen_endpoint = options_.listen_endpoint;
  config.advertised = options_.advertised_endpoints;
  config.seeds = options_.seeds;
  for (const FounderSeed& founder : options_.founders) {
    if (founder.node == options_.self.node) continue;
    config.seeds.insert(config.seeds.end(), founder.endpoints.begin(), founder.endpoints.end());
  }
  network_ =
      std::make_unique<PeerNetwork>(this, options_.transport, options_.executor, options_.clock,
                                    &store_, random_.Fork(), std::move(config));
  network_->SetStarts(found.peer_start_counters);
  if (absl::Status listening = network_->Listen(); !listening.ok()) {
    return Fail(
        MakeError(Reason::kAddressInUse, absl::StrCat("Can't listen at ", options_.listen_endpoint,
                                                      ": ", std::string(listening.message()))));
  }
  const Member self{options_.self, network_->advertised()};
  const bool started = found.hard_state.term > kNoTerm || !found.log.empty() ||
                       recovered_.snapshot.last.index > kNoIndex;
  founding_.emplace(
      FoundingConfig{self, options_.founders, options_.expected_cluster, !options_.seeds.empty()},
      FoundingStart{cluster_, recovered_.snapshot.membership});
  state_ = NodeState::kFounding;
  if (started) {
    if (cluster_.uuid.is_nil()) {
      return Fail(
          MakeError(Reason::kCorruptLog,
                    "The store has a log, but doesn't belong to a cluster. Keep the directory, "
                    "which also has the partitions, and start this node with an empty one."));
    }
    StartCore();
  } else {
    StepFounding();
  }
  if (state_ != NodeState::kFailed) Tick();
}

void RaftNode::Impl::StartCore() {
  Config config = options_.core;
  config.cluster = cluster_;
  config.self = options_.self;
  applier_ = std::make_unique<Applier>(
      machine_, &snapshots_, [this](LogIndex index) { OnApplied(index); },
      [this](absl::Status why) {
        ReasonOf(why) == Reason::kDirectoryMismatch ? OnForked() : Fail(std::move(why));
      });
  recovered_.applied = applier_->applied();
  absl::StatusOr<std::unique_ptr<Raft>> core =
      Raft::Create(config, std::exchange(recovered_, Recovered()), random_.Fork(), Now());
  if (!core.ok()) return Fail(core.status());
  core_ = *std::move(core);
  founding_.reset();
  state_ = NodeState::kRunning;
  network_->SetReady(true);
  TellMembers();
  SchedulePump();
}

// Stops the node: from here on it sends, writes and applies nothing.
void RaftNode::Impl::Fail(absl::Status why) {
  if (state_ == NodeState::kFailed || state_ == NodeState::kStopped) return;
  state_ = NodeState::kFailed;
  failure_ = std::move(why);
  AnswerAll(MakeError(
      Reason::kOutcomeUnknown,
      absl::StrCat("This node stopped after a failure (", std::string(failure_.message()),
                   "). The change might have been committed. Check before you repeat it.")));
  // Posted, since one of their events might have called this function.
  options_.executor->Post([this, alive = alive_] {
    if (!*alive) return;
    if (network_ != nullptr) network_->Close();
    store_.Close([] {});
    if (options_.on_failed) options_.on_failed(failure_);
  });
}

void RaftNode::Impl::Stop(absl::AnyInvocable<void()> stopped) {
  const bool was_failed = state_ == NodeState::kFailed;
  state_ = NodeState::kStopped;
  AnswerAll(MakeError(
      Reason::kOutcomeUnknown,
      "This node is stopping. The change might have been committed. Check before you repeat it."));
  options_.executor->Post(
      [this, was_failed, alive = alive_, stopped = std::move(stopped)]() mutable {
        if (!*alive) return;
        if (network_ != nullptr) network_->Close();
        if (was_failed) return stopped();
        store_.Close(std::move(stopped));
      });
}

void RaftNode::Impl::AnswerAll(const absl::Status& why) {
  const absl::Status no_read =
      MakeError(Reason::kShuttingDown, "This node is stopping. Read from another node.");
  for (auto& [id, done] : std::exchange(proposals_, {})) {
    options_.executor->Post([done = std::move(done), why]() mutable { done(why); });
  }
  for (auto& [index, committed] : std::exchange(committed_, {})) {
    options_.executor->Post([done = std::move(committed.done), why]() mutable { done(why); });
  }
  for (auto& [id, done] : std::exchange(reads_, {})) {
    options_.executor->Post([done = std::move(done), no_read]() mutable { done(no_read); });
  }
  for (auto& [index, done] : std::exchange(granted_, {})) {
    options_.executor->Post([done = std::move(done), no_read]() mutable { done(no_read); });
  }
}

// ---- requests ----

absl::Status RaftNode::Impl::CheckRunning() const {
  switch (state_) {
    case NodeState::kRunning:
      return absl::OkStatus();
    case NodeState::kOpening:
    case NodeState::kFounding:
      return MakeError(Reason::kLeaderUnknown, "This node isn't in a cluster yet. Retry later.");
    case NodeState::kFailed:
    case NodeState::kStopped:
      break;
  }
  return MakeError(Reason::kShuttingDown,
                   "This node has stopped. Send the request to another node.");
}

absl::Status RaftNode::Impl::NotLeaderError() const {
  const std::optional<ReplicaId> leader = core_->leader();
  if (!leader || *leader == options_.self) {
    return MakeError(Reason::kLeaderUnknown,
                     "No leader is known at the moment. Retry after a short pause.");
  }
  std::vector<std::string> endpoints = network_->EndpointsOf(*leader);
  const Member* member = FindMember(core_->membership(), *leader);
  if (endpoints.empty() && member != nullptr) endpoints = member->endpoints;
  const std::string endpoint = endpoints.empty() ? "" : endpoints.front();
  return MakeError(
      Reason::kNotLeader,
      absl::StrCat("Node ", leader->node.value(), " is the leader. Send the request there."),
      {{"leader_id", absl::StrCat(leader->node.value())}, {"leader_endpoint", endpoint}});
}

absl::Status RaftNode::Impl::StatusOf(const ProposalResult& result) const {
  if (result.outcome == ProposalOutcome::kUnknown) {
    return MakeError(Reason::kOutcomeUnknown,
                     "The leader changed before the change was committed. It might still be "
                     "committed. Check before you repeat it.");
  }
  switch (result.reason) {
    case RejectReason::kNone:
    case RejectReason::kNotLeader:
    case RejectReason::kLeadershipLost:
      return NotLeaderError();
    case RejectReason::kOverloaded:
      return MakeError(Reason::kOverloaded,
                       "Too many changes are waiting to be committed. Retry after a short pause.");
    case RejectReason::kTransferring:
      return MakeError(Reason::kLeaderUnknown,
                       "The leader is just changing. Retry after a short pause.");
    case RejectReason::kTooLarge:
      return MakeError(
          Reason::kRequestTooLarge,
          absl::StrCat("An entry can have at most ", kEntryPayloadBytesMax, " bytes. Split it."));
    case RejectReason::kChangeInProgress:
      return MakeError(
          Reason::kVersionMismatch,
          "Another change of the quorum's members is in progress. Check the members, then retry.");
    case RejectReason::kNoCommitInTerm:
      return MakeError(Reason::kLeaderUnknown,
                       "The leader was just elected. Retry after a short pause.");
    case RejectReason::kInvalidChange:
      return MakeError(Reason::kInvalidArgument,
                       "The change isn't valid: it refers to a missing member, leaves no voter or "
                       "exceeds a limit. Check the members.");
    case RejectReason::kNotCaughtUp:
      return MakeError(Reason::kNotEnoughReplicas,
                       "The learner hasn't caught up yet. Retry when it has.");
    case RejectReason::kUnreachable:
      return MakeError(
          Reason::kNotEnoughReplicas,
          "The change was rejected, because a majority of the new voters doesn't answer or can't "
          "store metadata. Check that these brokers run and that their disks aren't full or "
          "hanging.");
  }
  return absl::InternalError("a RejectReason outside the table");
}

void RaftNode::Impl::Propose(Buffer payload, ProposeDone done) {
  absl::Status status = CheckRunning();
  if (status.ok() && core_->role() != RoleName::kLeader) status = NotLeaderError();
  if (status.ok() && store_.full()) {
    status = MakeError(
        Reason::kStorageFull,
        "The leader's disk is full. Free disk space. Changes then work again automatically.");
  }
  if (!status.ok()) {
    options_.executor->Post([done = std::move(done), status]() mutable { done(status); });
    return;
  }
  const RequestId id = ++last_request_;
  proposals_.emplace(id, std::move(done));
  core_->Propose(Now(), id, std::move(payload));
  SchedulePump();
}

void RaftNode::Impl::ChangeMembership(MembershipChange change, ProposeDone done) {
  if (absl::Status status = CheckRunning(); !status.ok()) {
    options_.executor->Post([done = std::move(done), status]() mutable { done(status); });
    return;
  }
  const RequestId id = ++last_request_;
  proposals_.emplace(id, std::move(done));
  core_->ProposeMembership(Now(), id, change);
  SchedulePump();
}

void RaftNode::Impl::ReadIndex(ReadDone done) {
  if (absl::Status status = CheckRunning(); !status.ok()) {
    options_.executor->Post([done = std::move(done), status]() mutable { done(status); });
    return;
  }
  const RequestId id = ++last_request_;
  reads_.emplace(id, std::move(done));
  core_->ReadIndex(Now(), id);
  SchedulePump();
}

absl::Status RaftNode::Impl::TransferLeadership(std::optional<ReplicaId> target) {
  CATAMARAN_RETURN_IF_ERROR(CheckRunning());
  const RejectReason reason = core_->TransferLeadership(Now(), target);
  SchedulePump();
  if (reason == RejectReason::kNone) return absl::OkStatus();
  return StatusOf({0, ProposalOutcome::kRejected, reason, {}});
}

void RaftNode::Impl::Send(const ReplicaId& to, Buffer message) {
  if (state_ != NodeState::kRunning || message.size() > kUserMessageBytesMax) return;
  network_->Send(to, Lane::kBulk, UserFrame{std::move(message)});
}

RaftNodeStatus RaftNode::Impl::status() const {
  RaftNodeStatus status;
  status.state = state_;
  status.failure = failure_;
  status.self = options_.self;
  status.cluster = cluster_;
  status.start_counter = start_counter_;
  if (founding_) status.founding = founding_->status();
  status.removed = removed_;
  status.outdated = outdated_;
  status.ahead = ahead_;
  status.storage_full = store_.full();
  if (network_ != nullptr) {
    status.last_refusal = network_->last_refusal();
    status.advertised = network_->advertised();
    status.frames_dropped = network_->stats().frames_dropped;
  }
  if (core_ == nullptr) return status;
  status.term = core_->term();
  status.role = core_->role();
  status.leader = core_->leader();
  status.commit = core_->commit();
  status.applied = core_->applied();
  status.last = core_->log().last();
  status.durable = core_->durable();
  status.snapshot = core_->snapshot().last.index;
  const Membership& membership = core_->membership();
  status.joint = membership.is_joint();
  const MonotonicTime now = Now();
  const std::vector<MemberStatus> statuses = core_->MemberStatuses();
  for (const ReplicaId& id : AllIds(membership)) {
    MemberView view;
    view.member = *FindMember(membership, id);
    view.voter = IsVoter(membership, id);
    view.connected = id == options_.self || network_->Connected(id);
    if (id == options_.self) {
      view.match = core_->durable();
      view.phase = "self";
      view.caught_up = true;
    }
    auto at = std::find_if(statuses.begin(), statuses.end(),
                           [&](const MemberStatus& member) { return member.id == id; });
    if (at != statuses.end()) {
      view.match = at->match;
      view.lag_entries = core_->log().last() - at->match;
      view.lag_time = LagTime(now, at->match);
      view.silent_for = at->silent_for;
      view.caught_up = at->caught_up;
      view.phase = at->phase;
    }
    view.shut_out = network_->IsShutOut(id);
    if (view.shut_out) view.phase = "excluded";
    status.members.push_back(std::move(view));
  }
  return status;
}

}  // namespace catamaran::raft
