// Brokers in this process, and clients that have a thread each.
#pragma once

#include <fstream>

#include "tests/broker/process/cluster_client.h"

namespace catamaran::broker::kafka {

// For the test's thread.
class ThreadedCluster {
 public:
  struct Options {
    size_t brokers = 1;
    AdmissionOptions limits{.closed_at_first = true};
    bool has_bucket = false;
    const ThreadedCluster* source = nullptr;  // which mirrors know as kSourceName
  };
  static constexpr char kSourceName[] = "old";

  explicit ThreadedCluster(const Options& options)
      : limits_(options.limits), machines_(options.brokers), brokers_(options.brokers) {
    CATAMARAN_CHECK(mkdtemp(root_.data()) != nullptr, "a temporary directory");
    if (options.has_bucket) std::filesystem::create_directory(root_ + "/bucket");
    if (options.source != nullptr) {
      std::ofstream(Cat(root_, "/", kSourceName, ".toml"))
          << Cat("brokers = '", options.source->machines_[0].kafka.address(), "'\ntls = false\n");
    }
    for (size_t i = 0; i < machines_.size(); ++i) {
      machines_[i].id = BrokerId(static_cast<int32_t>(i));
      machines_[i].directory = Cat(root_, "/", i);
      if (options.has_bucket) machines_[i].bucket_folder = root_ + "/bucket";
      if (options.source != nullptr) machines_[i].sources_folder = root_;
      founders_.push_back({machines_[i].id, {machines_[i].peer.address()}});
    }
    for (size_t i = 0; i < machines_.size(); ++i) BeginStart(i);
    for (const auto& broker : brokers_) broker->AwaitStart();
  }
  // The consumers are still connected, and end with their connections.
  ~ThreadedCluster() {
    board_.ended = true;
    for (const auto& broker : brokers_) {
      if (broker != nullptr) broker->Stop(Duration(0));
    }
    for (auto& broker : brokers_) broker = nullptr;
    threads_.clear();
    std::filesystem::remove_all(root_);
  }

  // ---- brokers ----
  const std::vector<BrokerMachine>& machines() const { return machines_; }
  Broker& first_broker() { return brokers_[0]->broker(); }
  void Stop(size_t broker) {
    brokers_[broker]->Stop(kTestTimeMax);
    brokers_[broker] = nullptr;
  }
  void Start(size_t broker) {
    BeginStart(broker);
    brokers_[broker]->AwaitStart();
  }
  // Gives `begin` a callback, and returns the status or StatusOr that it gets.
  template <class Answer, class Begin>
  static Answer AwaitAnswer(const Begin& begin) {
    const auto answer = std::make_shared<Answer>();
    const auto answered = std::make_shared<Latch>();
    begin([answer, answered](Answer given) {
      *answer = std::move(given);
      answered->Set();
    });
    CATAMARAN_RETURN_IF_ERROR(answered->WaitUntil(SystemClock().Now() + kTestTimeMax));
    return *answer;
  }
  // On a busy machine, any call can meet a timeout or an election. Returns the last status.
  absl::Status Repeat(absl::FunctionRef<absl::Status()> attempt) {
    absl::Status status = attempt();
    while (!status.ok() && board_.running()) status = attempt();
    return status;
  }
  absl::Status ConfigureTopic(const metadata::ConfigValues& configs) {
    const auto submit = [&](auto done) {
      first_broker().metadata().Submit(metadata::UpdateTopicConfigCommand{"t", configs}, {}, done);
    };
    return Repeat([&] { return AwaitAnswer<absl::StatusOr<metadata::Answer>>(submit).status(); });
  }

  // ---- clients. False: the test's time is over ----
  Board& board() { return board_; }
  ClusterClient& client() { return client_; }
  void StartProducers() {
    while (producers_ < kProducers) StartClient(&ClusterClient::Produce, producers_++);
  }
  void StartConsumers() {
    while (consumers_ < kConsumers) StartClient(&ClusterClient::Consume, consumers_++);
  }
  // Until each producer has stored more batches, and each consumer has committed.
  bool AwaitPhase() {
    std::array<int32_t, kProducers> batches{};
    std::array<int64_t, kConsumers> commits{};
    board_.Change([&](const Progress& now) {
      batches = now.batches;
      commits = now.commits;
    });
    return board_.Await([&](const Progress& now) {
      for (size_t i = 0; i < producers_; ++i) {
        if (now.batches[i] < batches[i] + kBatchesPerPhase) return false;
      }
      return std::equal(commits.begin(), commits.begin() + consumers_, now.commits.begin(),
                        std::less<>());
    });
  }
  bool EndProducers() {
    board_.produces = false;
    return board_.Await([this](const Progress& now) { return now.producers_ended == producers_; });
  }
  // Until the group has committed all that was acknowledged.
  bool AwaitConsumers() {
    return board_.Await([](const Progress& now) { return now.committed == now.ends; });
  }
  Progress progress() {
    Progress copy;
    board_.Change([&](const Progress& now) { copy = now; });
    return copy;
  }

  // Ends the producers. The group and a new reader must get exactly what was acknowledged.
  void ExpectNothingLost() {
    ASSERT_TRUE(EndProducers() && AwaitConsumers());
    const Progress end = progress();
    Values stored;
    client_.FindLeaders();
    for (int32_t partition = 0; partition < kPartitionCount; ++partition) {
      for (int64_t offset = 0; !client_.Read(partition, &offset, &stored);) {
        ASSERT_TRUE(board_.running());
      }
    }
    EXPECT_TRUE(stored == end.acknowledged) << stored.size() << " of " << end.acknowledged.size();
    EXPECT_TRUE(end.consumed == stored) << end.consumed.size() << " of " << stored.size();
    EXPECT_EQ(client_.CommittedOffsets(), end.ends);
  }

 private:
  void BeginStart(size_t broker) {
    brokers_[broker] = std::make_unique<ThreadedBroker>(&machines_[broker], founders_, limits_);
  }
  void StartClient(void (ClusterClient::*run)(size_t), size_t number) {
    threads_.push_back(MakeThreadExecutor("client", SystemClock()));
    threads_.back()->Post([=, this] { (ClusterClient(machines_, &board_).*run)(number); });
  }

  const AdmissionOptions limits_;
  std::string root_ = ::testing::TempDir() + "catamaran-threads.XXXXXX";
  Board board_;
  std::vector<BrokerMachine> machines_;
  std::vector<raft::FounderSeed> founders_;
  std::vector<std::unique_ptr<ThreadedBroker>> brokers_;  // null while one is stopped
  ClusterClient client_{machines_, &board_};
  std::vector<std::unique_ptr<Executor>> threads_;
  size_t producers_ = 0;  // that were started
  size_t consumers_ = 0;
};

}  // namespace catamaran::broker::kafka
