#include "client/cli/dev/dev_cluster.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <set>

#include "client/cli/dev/dev_directory.h"
#include "client/cli/dev/process.h"
#include "client/cli/doctor/local_ports.h"
#include "client/cli/failure.h"

namespace catamaran::cli {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

DevCluster ThreeBrokers() {
  DevCluster cluster;
  for (int id = 1; id <= 3; ++id) {
    DevBroker broker;
    broker.id = id;
    SetPortsFrom(7400, &broker);
    broker.process = {100 + id, 5'000 + id, "boot"};
    cluster.brokers.push_back(broker);
  }
  cluster.supervisor = {99, 4'999, "boot"};
  return cluster;
}

class DirectoryTest : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string name = ::testing::TempDir() + "catamaran-dev-XXXXXX";
    ASSERT_NE(mkdtemp(name.data()), nullptr);
    directory_ = name;
  }
  void TearDown() override { std::filesystem::remove_all(directory_); }

  void WriteFile(const std::string& name, const std::string& text) {
    std::ofstream(directory_ + "/" + name) << text;
  }

  std::string directory_;
};

// ---- what is remembered ----

TEST(DevClusterTest, RemembersWhatItWrote) {
  DevCluster cluster = ThreeBrokers();
  cluster.founded = true;
  EXPECT_EQ(*ReadDevCluster(WriteDevCluster(cluster), "f"), cluster);
  cluster.started = true;
  cluster.secure = true;
  const absl::StatusOr<DevCluster> read = ReadDevCluster(WriteDevCluster(cluster), "f");
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(*read, cluster);
}

TEST(DevClusterTest, RefusesWhatItDidNotWrite) {
  std::string other = WriteDevCluster(ThreeBrokers());
  other.replace(other.find("\"format\": 1"), 11, "\"format\": 3");
  std::string twice = WriteDevCluster(ThreeBrokers());
  twice.replace(twice.find("\"broker_id\": 2"), 14, "\"broker_id\": 1");
  std::string port = WriteDevCluster(ThreeBrokers());
  port.replace(port.find("7400"), 4, "70000");
  for (const std::string& text : {std::string(), std::string("{}"), std::string("[1]"), other,
                                  twice, port, WriteDevCluster(ThreeBrokers()).substr(0, 300)}) {
    const absl::Status status = ReadDevCluster(text, "/d/cluster.json").status();
    EXPECT_EQ(DescribeFailure(status).reason, "BAD_DEV_DIRECTORY") << text;
    EXPECT_THAT(DescribeFailure(status).message, HasSubstr("/d/cluster.json"));
  }
}

TEST(DevClusterTest, TheDirectory) {
  EXPECT_EQ(*DevDirectory("/a/b/", "/state", "/home/me"), "/a/b");
  EXPECT_EQ(*DevDirectory("", "/state", "/home/me"), "/state/catamaran/dev");
  EXPECT_EQ(*DevDirectory("", nullptr, "/home/me"), "/home/me/.local/state/catamaran/dev");
  // XDG: a path that isn't absolute is to be ignored.
  EXPECT_EQ(*DevDirectory("", "state", "/home/me"), "/home/me/.local/state/catamaran/dev");
  EXPECT_EQ(DevDirectory("dev", nullptr, nullptr)->front(), '/');
  EXPECT_FALSE(DevDirectory("", nullptr, nullptr).ok());
}

TEST(DevClusterTest, HowManyBrokers) {
  EXPECT_EQ(*PlanBrokerCount(std::nullopt, DevCluster()), kDevBrokersDefault);
  EXPECT_EQ(*PlanBrokerCount(1, DevCluster()), 1);
  EXPECT_EQ(*PlanBrokerCount(std::nullopt, ThreeBrokers()), 3);
  EXPECT_EQ(*PlanBrokerCount(5, ThreeBrokers()), 5);
  EXPECT_EQ(ExitCodeOf(PlanBrokerCount(2, ThreeBrokers()).status()), ExitCode::kConflict);
}

TEST(DevClusterTest, OneFoundsTheOthersJoin) {
  DevCluster cluster = ThreeBrokers();
  std::vector<std::string> flags = BrokerFlags(cluster, "/d", cluster.brokers[0]);
  EXPECT_THAT(flags, Contains("--cluster.seeds="));
  EXPECT_THAT(flags, Contains("--data.directory=/d/broker-1/data"));
  flags = BrokerFlags(cluster, "/d", cluster.brokers[1]);
  EXPECT_THAT(flags, Contains("--cluster.seeds=127.0.0.1:7402,127.0.0.1:7422"));
  EXPECT_THAT(flags, Contains("--listen.client=127.0.0.1:7410"));
  // Never twice, even when broker 1 has lost its data.
  cluster.founded = true;
  EXPECT_THAT(BrokerFlags(cluster, "/d", cluster.brokers[0]),
              Contains("--cluster.seeds=127.0.0.1:7412,127.0.0.1:7422"));
}

TEST(DevClusterTest, WhereTheBrokersProgramMayBe) {
  EXPECT_THAT(
      CatamarandCandidates("/b/client/cli/catamaran", "/usr/bin::/b/client/cli"),
      ElementsAre("/b/client/cli/catamarand", "/b/broker/catamarand", "/usr/bin/catamarand"));
  EXPECT_EQ(CatamarandCandidates("/usr/bin/catamaran", nullptr)[0], "/usr/bin/catamarand");
}

TEST(DevClusterTest, Report) {
  const DevCluster cluster = ThreeBrokers();
  std::vector<DevBrokerStatus> brokers;
  for (const DevBroker& broker : cluster.brokers) brokers.push_back({broker, "ended", ""});
  EXPECT_THAT(DevReport("/d", cluster, brokers).table, Not(HasSubstr("export")));
  brokers[1] = {cluster.brokers[1], "ready", ""};
  brokers[2] = {cluster.brokers[2], "not ready", "quorum: no leader"};
  const Report report = DevReport("/d", cluster, brokers);
  EXPECT_THAT(report.names, ElementsAre("1", "2", "3"));
  EXPECT_THAT(report.table, HasSubstr("/d/broker-2/log"));
  EXPECT_THAT(report.table, HasSubstr("Broker 3: quorum: no leader\n"));
  EXPECT_THAT(report.table,
              HasSubstr("export CATAMARAN_BROKERS=127.0.0.1:7400,127.0.0.1:7410,127.0.0.1:7420"));
}

// ---- the directory ----

using DevDirectoryTest = DirectoryTest;

TEST_F(DevDirectoryTest, SavesLoadsAndDeletesOnlyItsOwn) {
  const std::string directory = directory_ + "/deep/dev";
  ASSERT_TRUE(PrepareDevDirectory(directory).ok());
  EXPECT_FALSE(HasDevCluster(directory));
  EXPECT_EQ(*LoadDevCluster(directory), DevCluster());
  {
    const absl::StatusOr<Descriptor> lock = LockDevDirectory(directory);
    ASSERT_TRUE(lock.ok()) << lock.status();
    EXPECT_EQ(DescribeFailure(LockDevDirectory(directory).status()).reason, "ALREADY_RUNNING");
  }
  EXPECT_TRUE(LockDevDirectory(directory).ok());
  ASSERT_TRUE(SaveDevCluster(directory, ThreeBrokers()).ok());
  EXPECT_EQ(*LoadDevCluster(directory), ThreeBrokers());
  ASSERT_TRUE(PrepareBrokerFolder(directory, 1).ok());
  std::ofstream(DevLogPath(directory, 1)) << "one\n";
  ASSERT_TRUE(PrepareBrokerFolder(directory, 1).ok());
  EXPECT_TRUE(std::filesystem::exists(DevLogPath(directory, 1) + ".old"));
  std::ofstream(directory + "/notes") << "mine";
  ASSERT_TRUE(DeleteDevCluster(directory).ok());
  EXPECT_TRUE(std::filesystem::exists(directory + "/notes"));
  EXPECT_FALSE(std::filesystem::exists(DevBrokerFolder(directory, 1)));
  EXPECT_FALSE(HasDevCluster(directory));
}

TEST_F(DevDirectoryTest, TakesNoDirectoryOfSomebodyElse) {
  WriteFile("photo.jpg", "x");
  const absl::Status status = PrepareDevDirectory(directory_);
  EXPECT_EQ(DescribeFailure(status).reason, "NOT_A_DEV_DIRECTORY");
  EXPECT_THAT(DescribeFailure(status).message, HasSubstr("photo.jpg"));
}

// ---- processes and ports ----

using ProcessTest = DirectoryTest;

SpawnRequest Shell(const std::string& directory, const std::string& script) {
  SpawnRequest request;
  request.program = "/bin/sh";
  request.arguments = {"-c", script};
  request.directory = directory;
  request.log = directory + "/log";
  return request;
}

TEST_F(ProcessTest, EndsWhenAskedAndIsKnownAgain) {
  const absl::StatusOr<ProcessId> id = Spawn(Shell(directory_, "exec sleep 60"));
  ASSERT_TRUE(id.ok()) << id.status();
  ProcessId other = *id;
  ++other.start_ticks;
  EXPECT_FALSE(Process::Open(other).has_value());  // a later process of the same number
  other = *id;
  other.boot_id = "another boot";
  EXPECT_FALSE(Process::Open(other).has_value());
  std::vector<Process> running;
  running.push_back(*Process::Open(*id));
  EXPECT_FALSE(running[0].HasEnded());
  EXPECT_EQ(TakeEnd(*id), "");
  EXPECT_THAT(EndAll(running, std::chrono::seconds(20)), IsEmpty());
  EXPECT_TRUE(running[0].HasEnded());
  EXPECT_FALSE(Process::Open(*id).has_value());  // not even while it's a zombie
  EXPECT_EQ(TakeEnd(*id), "was killed by signal 15");
}

TEST_F(ProcessTest, IsKilledWhenItWontEnd) {
  const absl::StatusOr<ProcessId> id =
      Spawn(Shell(directory_, "trap '' TERM; echo ready; while :; do sleep 60; done"));
  ASSERT_TRUE(id.ok()) << id.status();
  const MonotonicTime deadline = SystemClock().Now() + std::chrono::seconds(20);
  while (TailOf(directory_ + "/log", 1).empty() && SystemClock().Now() < deadline) {
  }
  std::vector<Process> running;
  running.push_back(*Process::Open(*id));
  EXPECT_THAT(EndAll(running, std::chrono::milliseconds(100)), ElementsAre(id->pid));
  EXPECT_EQ(TakeEnd(*id), "was killed by signal 9");
}

TEST_F(ProcessTest, TellsWhyItCouldNotStartAndHowItEnded) {
  SpawnRequest request = Shell(directory_, "");
  request.program = directory_ + "/nothing";
  EXPECT_EQ(DescribeFailure(Spawn(request).status()).reason, "START_FAILED");
  EXPECT_THAT(DescribeFailure(Spawn(request).status()).message, HasSubstr("No such file"));
  const absl::StatusOr<ProcessId> id =
      Spawn(Shell(directory_, "seq 1 5000; echo to stderr >&2; exit 4"));
  ASSERT_TRUE(id.ok()) << id.status();
  std::string end;
  const MonotonicTime deadline = SystemClock().Now() + std::chrono::seconds(20);
  while (end.empty() && SystemClock().Now() < deadline) end = TakeEnd(*id);
  EXPECT_EQ(end, "exited with code 4");
  EXPECT_THAT(TailOf(directory_ + "/log", 3), ElementsAre("4999", "5000", "to stderr"));
  EXPECT_THAT(TailOf(directory_ + "/none", 3), IsEmpty());
}

// What a parent that is killed leaves behind.
TEST_F(ProcessTest, EndsWithItsParentUnlessItIsDetached) {
  for (const bool end_with_us : {true, false}) {
    int pipe_ends[2];
    ASSERT_EQ(pipe(pipe_ends), 0);
    const pid_t parent = fork();
    if (parent == 0) {
      SpawnRequest request = Shell(directory_, "exec sleep 60");
      request.end_with_us = end_with_us;
      const absl::StatusOr<ProcessId> child = Spawn(request);
      const int64_t told[2] = {child.ok() ? child->pid : 0, child.ok() ? child->start_ticks : 0};
      _exit(write(pipe_ends[1], told, sizeof(told)) == sizeof(told) ? pause() : 1);
    }
    int64_t told[2] = {0, 0};
    ASSERT_EQ(read(pipe_ends[0], told, sizeof(told)), ssize_t{sizeof(told)});
    close(pipe_ends[0]);
    close(pipe_ends[1]);
    const std::optional<Process> child =
        Process::Open({static_cast<int>(told[0]), told[1], OwnProcess().boot_id});
    kill(parent, SIGKILL);
    waitpid(parent, nullptr, 0);
    ASSERT_TRUE(child.has_value());
    EXPECT_EQ(child->WaitForEnd(end_with_us ? Duration(std::chrono::seconds(20))
                                            : Duration(std::chrono::milliseconds(200))),
              end_with_us);
    child->Signal(SIGKILL);
  }
}

TEST(LocalPortsTest, FreeAndTaken) {
  const absl::StatusOr<std::vector<int>> ports = FindFreePorts(kDevHost, 6);
  ASSERT_TRUE(ports.ok());
  EXPECT_EQ(std::set<int>(ports->begin(), ports->end()).size(), 6u);
  EXPECT_TRUE(IsPortFree(kDevHost, (*ports)[0]));
  EXPECT_FALSE(IsPortFree("no address", (*ports)[0]));
  EXPECT_FALSE(FindListener((*ports)[0]).has_value());
  EXPECT_EQ(ListenerText({12, "nginx"}), "nginx (pid 12)");
  const absl::StatusOr<HttpAnswer> answer =
      HttpGet("127.0.0.1:" + std::to_string((*ports)[0]), "/readyz", std::chrono::seconds(5));
  EXPECT_EQ(answer.status().code(), absl::StatusCode::kUnavailable);
}

}  // namespace
}  // namespace catamaran::cli
