#include "tests/metadata/sim/node.h"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "base/error.h"
#include "tests/metadata/sim/cluster.h"

namespace catamaran::metasim {

using metadata::Answer;
using metadata::ImageRef;
using metadata::MetadataDelta;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

// What opening the logs takes.
constexpr Duration kOpeningMax = seconds(1);
constexpr Duration kRegisterAgain = milliseconds(500);
constexpr Duration kStopStepTimeout = seconds(3);
constexpr Duration kSlowJobMax = milliseconds(400);
constexpr int64_t kDriftPpmMax = 10'000;

ClusterId TheCluster() { return ClusterId{Uuid::FromRandom(1, 2)}; }

}  // namespace

// The pool of a machine whose disk is slow at times. Jobs that wait end with it: they hold the
// store, whose disk may be gone later.
class Node::SlowPool : public IoPool {
 public:
  explicit SlowPool(Node* node) : node_(node) {}

  void Submit(IoLane lane, Task job, Executor* reply_to, Task done) override {
    ::catamaran::sim::World& world = node_->cluster_.world();
    if (world.Now() >= node_->slow_until_) {
      return node_->pool_->Submit(lane, std::move(job), reply_to, std::move(done));
    }
    const Duration wait(node_->random_.Between(0, kSlowJobMax.count()));
    const uint64_t number = ++jobs_;
    waiting_->emplace(number, Job{lane, std::move(job), reply_to, std::move(done)});
    world.Schedule(world.Now() + wait, "slow job",
                   [weak = std::weak_ptr(waiting_), pool = node_->pool_.get(), number] {
                     const std::shared_ptr<Jobs> waiting = weak.lock();
                     if (waiting == nullptr) return;
                     Job next = std::move(waiting->extract(number).mapped());
                     pool->Submit(next.lane, std::move(next.run), next.reply_to,
                                  std::move(next.done));
                   });
  }

 private:
  struct Job {
    IoLane lane;
    Task run;
    Executor* reply_to;
    Task done;
  };
  using Jobs = std::map<uint64_t, Job>;

  Node* const node_;
  uint64_t jobs_ = 0;
  const std::shared_ptr<Jobs> waiting_ = std::make_shared<Jobs>();
};

Node::Node(Cluster& cluster, int number)
    : cluster_(cluster),
      number_(number),
      host_("h" + std::to_string(number)),
      random_(cluster.plan().seed * 1'000 + static_cast<uint64_t>(number)),
      process_(cluster.world(), host_) {
  process_.Kill();
  process_.clock().SetDrift(random_.Between(-kDriftPpmMax, kDriftPpmMax));
  MakeMember();
}

Node::~Node() {
  if (up()) Kill();
}

void Node::MakeMember() {
  member_ = std::make_unique<metadata::SimMember>(number_, host_, random_.Next());
  const Plan& plan = cluster_.plan();
  member_->founders.clear();
  // A cluster's only founder that has lost its directory would found another one: whoever starts it
  // tells it where the others are.
  const bool founds = number_ <= plan.founders && !replaced_ && !(wiped_ && plan.founders == 1);
  if (founds) member_->founders = cluster_.founders();
  for (int other = 1; !founds && other <= plan.nodes; ++other) {
    if (other != number_) member_->seeds.push_back("h" + std::to_string(other) + ":raft");
  }
  member_->core.snapshot_after_entries = plan.snapshot_after_entries;
  member_->core.entries_kept = plan.entries_kept;
  if (!plan.one_by_one) return;
  member_->core.append_entries_max = 1;
  member_->core.in_flight_messages_max = 1;
}

// ---- lives --------------------------------------------------------------------------------------

void Node::Start() {
  cluster_.network().BringUp(host_);
  process_.Restart();
  member_->disk.Restart();
  transport_ = cluster_.network().MakeTransport(host_);
  executor_ = process_.MakeExecutor("metadata");
  reader_ = process_.MakeExecutor("reader");
  pool_ = process_.MakeIoPool();
  slow_pool_ = std::make_unique<SlowPool>(this);
  if (life_ != nullptr) life_->over = true;
  life_ = std::make_shared<Life>();
  life_->node = number_;
  life_->directory = member_->id.directory;
  life_->incarnation = IncarnationId{random_.NextUuid()};
  cluster_.checker().OnLife(life_);
  MakeService();
  Watch(life_);
  service_->Start([this, life = life_](const absl::Status& status) {
    if (status.ok()) Register(life);
  });
}

void Node::MakeService() {
  const Plan& plan = cluster_.plan();
  metadata::MetadataServiceOptions options =
      member_->Options(process_, transport_.get(), executor_.get(), slow_pool_.get());
  options.quorum.keeper.target = plan.founders < 3 ? 3 : plan.founders;
  options.quorum.keeper.dead_after = plan.voter_dead_after;
  options.quorum.keeper.pause = seconds(1);
  options.sessions = plan.sessions;
  options.leader_rebalance_interval = seconds(20);
  options.state_hash_records = 100;
  options.entry_bytes_max = plan.entry_bytes_max;
  options.watch.deltas_kept_max = plan.deltas_kept_max;
  options.command_timeout = seconds(random_.Between(2, 15));
  if (plan.mistakes) {
    // The operator wants another value every 15 s, and sometimes forgets a broker.
    const int64_t wanted = process_.world().Now().since_start / seconds(15) + 1;
    life_->setting = std::to_string(random_.OneIn(6) ? 1 : wanted * 1'000);
    options.own_settings = {{kAgreedConfig, life_->setting}};
  }
  service_ = std::make_unique<metadata::MetadataService>(random_.Fork(), std::move(options));
}

void Node::Watch(const std::shared_ptr<Life>& life) {
  view_ = {};
  view_at_ = MetadataRevision(0);
  service_->Subscribe(
      reader_.get(),
      [this, life](const ImageRef& image, const std::shared_ptr<const MetadataDelta>& delta) {
        if (delta->from != view_at_) cluster_.Violate("a subscriber missed a change");
        view_at_ = delta->to;
        ApplyDelta(*delta, view_);
        if (!(view_ == ViewOf(*image))) {
          cluster_.Violate("the deltas that a subscriber got don't make the image");
        }
        for (const metadata::BrokerInfo& broker : delta->brokers_updated) {
          if (broker.fenced && broker.id != this->broker())
            cluster_.OnRegistrationSeen(*this, broker);
        }
      });
}

void Node::Destroy() {
  checked = nullptr;
  service_.reset();
  slow_pool_.reset();
  pool_.reset();
  reader_.reset();
  executor_.reset();
  transport_.reset();
}

void Node::Kill() {
  process_.Kill();
  Destroy();
}

void Node::LosePower() {
  cluster_.network().TakeDown(host_);
  Kill();
}

void Node::Wipe() {
  wiped_ = true;
  MakeMember();
}

// By a new machine that is told where the others are: with all founders replaced, they would found
// another cluster.
void Node::Replace() {
  replaced_ = true;
  MakeMember();
}

void Node::Later(const std::shared_ptr<Life>& life, Duration max, std::function<void()> what) {
  const Duration wait(random_.Between(0, max.count()));
  ::catamaran::sim::World& world = cluster_.world();
  world.Schedule(world.Now() + wait, host_ + "/broker",
                 [this, weak = std::weak_ptr(life), what = std::move(what)] {
                   if (up() && weak.lock() == life_) what();
                 });
}

// ---- the broker ---------------------------------------------------------------------------------

void Node::Register(const std::shared_ptr<Life>& life) {
  if (life != life_ || life->stopping) return;
  metadata::RegisterBrokerCommand command;
  command.broker = broker();
  command.directory = life->directory;
  command.incarnation = life->incarnation;
  command.address = host_ + ":7400";
  command.endpoints = {{"peer", host_ + ":7401"}};
  command.rack = "r" + std::to_string(number_ % 3);
  command.cluster = TheCluster();
  command.accepts_loss = life->accepts_loss;
  life->asked = service_->image()->revision();
  service_->Submit(command, {}, [this, life](absl::StatusOr<Answer> answer) {
    OnRegistered(life, std::move(answer));
  });
}

// Also what a person would try who reads the refusal: once more in a while.
void Node::OnRegistered(const std::shared_ptr<Life>& life, absl::StatusOr<Answer> answer) {
  if (life->stopping) return;
  if (!answer.ok()) {
    cluster_.Saw("registration refused or lost");
    const std::string why(answer.status().message());
    life->accepts_loss |= why.find("the only copy") != std::string::npos;
    return Later(life, kRegisterAgain, [this, life] { Register(life); });
  }
  life->epoch = std::get<metadata::BrokerAnswer>(*answer).epoch;
  Later(life, kOpeningMax, [this, life] {
    if (life->stopping) return;
    life->session = true;
    service_->BeginSession(broker(), life->epoch);
  });
}

void Node::StopCleanly() {
  const std::shared_ptr<Life> life = life_;
  life->stopping = true;
  if (!life->session) return FenceItself(life);
  service_->Submit(metadata::DrainBrokerCommand{broker(), life->epoch, true},
                   {.timeout = kStopStepTimeout},
                   [this, life](const absl::StatusOr<Answer>&) { FenceItself(life); });
}

void Node::FenceItself(const std::shared_ptr<Life>& life) {
  service_->EndSession();
  const auto stop = [this, life] {
    service_->Stop([this, life] {
      // From outside of its tasks.
      Later(life, milliseconds(1), [this] { cluster_.OnStopped(number_); });
    });
  };
  life->clean = true;
  if (life->epoch == 0) return stop();
  service_->Submit(metadata::FenceBrokerCommand{broker(), life->epoch, true},
                   {.timeout = kStopStepTimeout},
                   [stop](const absl::StatusOr<Answer>&) { stop(); });
}

}  // namespace catamaran::metasim
