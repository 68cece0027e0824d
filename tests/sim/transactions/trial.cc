#include "tests/sim/transactions/trial.h"

#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "tests/sim/replica_checker.h"
#include "tests/sim/transactions/operator.h"
#include "tests/sim/transactions/producer.h"
#include "tests/sim/transactions/readers.h"
#include "tests/sim/transactions/stable_offsets.h"
#include "tests/sim/transactions/writer.h"

namespace catamaran::sim {
namespace {

constexpr uint64_t kPowerCutsEvery = 16;  // events
constexpr uint64_t kStableOffsetsEvery = 128;
// T4: in addition to the timeout.
constexpr Duration kEndedWithin = std::chrono::seconds(15);
constexpr Duration kEndedAskAgain = std::chrono::milliseconds(500);
constexpr Duration kTrialStepLimit = std::chrono::seconds(300);

// Rises with each change of a leader.
int64_t SumOfLeaderEpochs(const metadata::MetadataImage& image) {
  int64_t sum = 0;
  for (const metadata::TopicRef& topic : image.stored_topics()) {
    for (const metadata::PartitionState& state : topic->partitions) {
      sum += state.leader_epoch.value();
    }
  }
  return sum;
}

class TransactionTrial final : public Trial {
 public:
  TransactionTrial(const ClientWorld& world, const Brokers* brokers, RunUntil run_until);
  ~TransactionTrial() override;

  std::vector<std::string> hosts() const override;
  void Observe() override;
  void Settle() override { stage_.act = Stage::Act::kRest; }
  void Finish() override;

 private:
  bool has_failed() const { return !stage_.world.history->violation().empty(); }
  std::string Busy() const;
  std::string Unfinished();
  void AwaitClients();
  void AwaitEnds();
  void ReadEverything();
  void CountBrokerEvents();

  const Brokers* const brokers_;
  const RunUntil run_until_;
  PowerCuts cuts_;
  Stage stage_;
  StableOffsets stable_offsets_{brokers_, &stage_.ledger};
  SimOperator operator_{&stage_};
  Auditor auditor_{&stage_};
  KafkaAuditor kafka_auditor_{&stage_};
  std::vector<std::unique_ptr<TransactionalProducer>> producers_;
  std::vector<std::unique_ptr<SimWriter>> writers_;
};

TransactionTrial::TransactionTrial(const ClientWorld& world, const Brokers* brokers,
                                   RunUntil run_until)
    : brokers_(brokers), run_until_(std::move(run_until)), stage_(world, &cuts_) {
  using enum TransactionalProducer::Protocol;
  Random& random = world.world->random();
  for (const auto& [id, protocol] : {std::pair{"older", kOlder}, {"newer", kNewer}}) {
    producers_.push_back(std::make_unique<TransactionalProducer>(&stage_, id, protocol, false));
    if (random.OneIn(2)) continue;
    producers_.push_back(std::make_unique<TransactionalProducer>(&stage_, id, kEither, true));
  }
  writers_.push_back(std::make_unique<SimWriter>(&stage_, "writer-a", false));
  writers_.push_back(std::make_unique<SimWriter>(&stage_, "writer-b", false));
  if (random.OneIn(2)) writers_.push_back(std::make_unique<SimWriter>(&stage_, "writer-a", true));
  for (const auto& broker : *brokers) {
    broker->BeforeCalls([this](Method method) {
      const broker::MethodInfo& info = broker::InfoOf(method);
      if (info.is_public() && method != Method::kTransact) return;
      stage_.MaybeHold(info.full_name.substr(info.full_name.find('/') + 1));
    });
  }
}

TransactionTrial::~TransactionTrial() {
  kafka_auditor_.Stop();
  for (const auto& producer : producers_) producer->Stop();
}

std::vector<std::string> TransactionTrial::hosts() const {
  std::vector<std::string> hosts = {auditor_.name()};
  for (const auto& producer : producers_) hosts.push_back(producer->name());
  for (const auto& writer : writers_) hosts.push_back(writer->name());
  return hosts;
}

void TransactionTrial::Observe() {
  const uint64_t events = stage_.world.world->events_run();
  if (events % kPowerCutsEvery == 0) cuts_.Observe(*brokers_, stage_.ledger.Now());
  if (events % kStableOffsetsEvery == 0) stable_offsets_.Check();
}

std::string TransactionTrial::Busy() const {
  if (!operator_.is_done()) return operator_.name();
  for (const auto& producer : producers_) {
    if (!producer->is_done()) return producer->name();
  }
  for (const auto& writer : writers_) {
    if (!writer->is_done()) return writer->name();
  }
  return "";
}

void TransactionTrial::AwaitClients() {
  if (run_until_([this] { return Busy().empty(); }, kTrialStepLimit)) return;
  stage_.ledger.Violate("after the last fault " + Busy() + " makes no progress");
}

// Empty: everything has ended.
std::string TransactionTrial::Unfinished() {
  stable_offsets_.Check();
  if (std::string unstable = stable_offsets_.Unstable(); !unstable.empty()) return unstable;
  auto answer = std::make_shared<std::optional<absl::Status>>();
  auditor_.AskWhetherAllEnded([answer](const absl::Status& status) { *answer = status; });
  run_until_([&] { return answer->has_value(); }, kTrialStepLimit);
  return std::string(answer->value_or(absl::UnknownError("no answer")).message());
}

// Slow links and disks still make leaders fail over, and a new coordinator starts a new timeout.
void TransactionTrial::AwaitEnds() {
  const Duration limit = stage_.world.plan->transactions.timeout + kEndedWithin;
  const MonotonicTime began = stage_.ledger.Now();
  MonotonicTime steady_since = began;
  int64_t epochs = SumOfLeaderEpochs(cuts_.newest_image());
  for (std::string what = Unfinished(); !what.empty() && !has_failed(); what = Unfinished()) {
    const MonotonicTime now = stage_.ledger.Now();
    const int64_t before = std::exchange(epochs, SumOfLeaderEpochs(cuts_.newest_image()));
    if (epochs != before) steady_since = now;
    if (now > steady_since + limit || now > began + kTrialStepLimit) {
      return stage_.ledger.Violate("a transaction hangs: " + what);
    }
    run_until_([] { return false; }, kEndedAskAgain);
  }
}

void TransactionTrial::ReadEverything() {
  for (Ledger::Partition& partition : stage_.ledger.partitions()) {
    if (!partition.is_deleted) auditor_.ReadAll(&partition, 0, stable_offsets_.EndOf(partition));
  }
  if (!run_until_([this] { return auditor_.has_read_all(); }, kTrialStepLimit)) {
    stage_.ledger.Violate("committed records can't be read to their ends after the last fault" +
                          ReplicaChecker::DescribeAll(*brokers_));
  }
}

void TransactionTrial::CountBrokerEvents() {
  for (const auto& [counter, name] :
       {std::pair{broker::Counter::kTransactionsTimedOut, "transactions: timed out"},
        {broker::Counter::kTransactionsOrphaned, "transactions: orphan aborted"}}) {
    for (const auto& broker : *brokers_) {
      const auto count = static_cast<uint64_t>(broker->counters().Get(counter));
      if (count > 0) (*stage_.world.coverage)[name] += count;
    }
  }
}

void TransactionTrial::Finish() {
  // Nobody starts again before the brokers have ended what crashed clients have left.
  AwaitClients();
  AwaitEnds();
  stage_.act = Stage::Act::kLast;
  AwaitClients();
  AwaitEnds();
  ReadEverything();
  if (!has_failed()) stage_.ledger.CheckEnd();
  CountBrokerEvents();
}

}  // namespace

std::unique_ptr<Trial> MakeTransactionTrial(const ClientWorld& world, const Trial::Brokers* brokers,
                                            Trial::RunUntil run_until) {
  return std::make_unique<TransactionTrial>(world, brokers, std::move(run_until));
}

}  // namespace catamaran::sim
