// What a broker finds of its machine, and the sizes that it derives.
#include "broker/config/sizing.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "base/text.h"
#include "broker/config/config_keys.h"
#include "tests/broker/docs_file.h"

namespace catamaran::broker {
namespace {

class MachineTest : public testing::Test {
 protected:
  ~MachineTest() override { std::filesystem::remove_all(root_); }

  void Write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << "\n";
  }

  const std::string root_ = Cat(testing::TempDir(), "machine-", getpid());
};

TEST_F(MachineTest, TheLowestLimitOfVersionTwoCounts) {
  Write("/proc/self/cgroup", "0::/pods/pod/broker");
  Write("/proc/self/mountinfo",
        "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
        "30 22 0:26 / /sys/fs/c\\040group rw shared:4 - cgroup2 cgroup2 rw");
  Write("/sys/fs/c group/pods/pod/broker/cpu.max", "max 100000");
  Write("/sys/fs/c group/pods/pod/broker/memory.max", "max");
  Write("/sys/fs/c group/pods/pod/cpu.max", "150000 100000");
  Write("/sys/fs/c group/pods/pod/memory.max", "536870912");
  Write("/sys/fs/c group/pods/cpu.max", "800000 100000");
  Write("/sys/fs/c group/pods/memory.high", "268435456");
  const Machine machine = ReadMachine(root_);
  EXPECT_EQ(machine.processor_quota, 1.5);
  EXPECT_EQ(machine.memory_limit, 256 * kMiB);
}

TEST_F(MachineTest, AContainerOfVersionOneHasOnlyItsOwnGroupMounted) {
  Write("/proc/self/cgroup", "5:cpuset:/\n4:memory:/docker/abc\n3:cpu,cpuacct:/docker/abc\n0::/");
  Write("/proc/self/mountinfo",
        "31 22 0:27 /docker/abc /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu,cpuacct\n"
        "32 22 0:28 /docker/ab /elsewhere rw - cgroup cgroup rw,memory\n"
        "33 22 0:28 /docker/abc /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory");
  Write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000");
  Write("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
  Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "536870912");
  Write("/elsewhere/memory.limit_in_bytes", "1000");
  EXPECT_EQ(ReadMachine(root_).processor_quota, 0.5);
  EXPECT_EQ(ReadMachine(root_).memory_limit, 512 * kMiB);

  Write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1");
  Write("/sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712");
  EXPECT_EQ(ReadMachine(root_).processor_quota, std::nullopt);
  Write("/sys/fs/cgroup/memory/memory.stat", "hierarchical_memory_limit 9223372036854771712");
  EXPECT_EQ(ReadMachine(root_).memory_limit, std::nullopt);

  Write("/sys/fs/cgroup/memory/memory.stat",  // a parent has the limit
        "cache 4096\nhierarchical_memory_limit 268435456\nhierarchical_memsw_limit 1000");
  EXPECT_EQ(ReadMachine(root_).memory_limit, 256 * kMiB);
}

TEST_F(MachineTest, WhatCannotBeReadIsNoLimit) {
  EXPECT_GE(ReadMachine(root_).processors, 1);
  Write("/proc/self/cgroup", "nonsense\n0::/../../other");
  Write("/proc/self/mountinfo", "- -\n30 22 0:26 / /sys rw - cgroup2 cgroup2 rw");
  Write("/sys/memory.max", "1000");
  EXPECT_EQ(ReadMachine(root_).memory_limit, std::nullopt);
}

LoadedConfig LoadedOn(const Machine& machine,
                      std::vector<std::pair<std::string, std::string>> flags = {}) {
  absl::StatusOr<LoadedConfig> loaded = LoadConfig({.flags = std::move(flags), .machine = machine});
  EXPECT_TRUE(loaded.ok()) << loaded.status();
  return loaded.value_or(LoadedConfig());
}

TEST(SizingTest, ASmallContainerOnALargeMachineGetsFewShards) {
  Machine node{.processors = 96, .memory_bytes = 512 * kGiB};
  EXPECT_EQ(LoadedOn(node).config.shards, 64);
  node.memory_limit = 2 * kGiB;
  EXPECT_EQ(LoadedOn(node).config.shards, 8);
  EXPECT_EQ(LoadedOn(node).config.inflight_bytes, 128 * kMiB);
  node.processor_quota = 0.5;
  EXPECT_EQ(
      SizingInWords(LoadedOn(node).config.sizing),
      "96 processors (limit 0.5), 512 GiB (limit 2 GiB); sized for 1 core and 2 GiB: 1 shard, "
      "128 MiB in flight, 48 MiB of caches");
}

TEST(SizingTest, AllBudgetsTogetherFitTheMemory) {
  for (int64_t memory = 512 * kMiB; memory <= 1024 * kGiB; memory *= 2) {
    const Sizing sizing = LoadedOn({.processors = 64, .memory_bytes = memory}).config.sizing;
    EXPECT_LE(BytesOfAllBudgets(sizing), memory / 100 * 70) << memory;
  }
}

TEST(SizingTest, SettingsWinAndTheRestFollowsThem) {
  const Machine tiny{.processors = 1, .memory_bytes = 128 * kMiB};
  const BrokerConfig large =
      LoadedOn(tiny, {{"threads.cores", "64"}, {"threads.shards", "3"}, {"threads.io", "5"}})
          .config;
  EXPECT_EQ(large.sizing.group_loops, 8);
  EXPECT_EQ(large.shards, 3);
  EXPECT_EQ(large.sizing.old_read_threads, 10);
  // No derived limit contradicts a set one.
  EXPECT_EQ(LoadedOn(tiny, {{"limits.request_bytes", "64MiB"}}).config.inflight_bytes, 64 * kMiB);
  EXPECT_EQ(LoadedOn(tiny, {{"limits.connection_inflight_bytes", "1GiB"}}).config.inflight_bytes,
            kGiB);
  EXPECT_EQ(LoadedOn({}, {{"limits.inflight_bytes", "32MiB"}}).config.connection_inflight_bytes,
            32 * kMiB);
}

TEST(SizingTest, ThePrintedConfigurationFitsAnotherMachine) {
  const std::string printed = PrintConfig(LoadedOn({}));
  EXPECT_THAT(printed,
              testing::HasSubstr("\ninflight_bytes = \"auto\"  # 256 MiB here; default\n"));
  const auto again = LoadConfig({"broker.toml", printed, {}, {}, {.memory_bytes = kGiB}});
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_EQ(again->config.inflight_bytes, 64 * kMiB);
  EXPECT_FALSE(LoadConfig({.flags = {{"limits.calls", "auto"}}}).ok());
}

TEST(SizingTest, ARefusalNamesNoKeyThatIsAutomatic) {
  const auto loaded = LoadConfig({.flags = {{"limits.inflight_bytes", "8MiB"}}});
  EXPECT_THAT(std::string(loaded.status().message()),
              testing::HasSubstr("'limits.inflight_bytes' is lower than 'limits.request_bytes'"));
}

TEST(SizingTest, TheManualHasTheSizes) {
  std::string table =
      "| cores | memory | shards | threads of each I/O lane | gRPC pollers | loops for groups | "
      "threads for handshakes, and for tunnels | `limits.inflight_bytes` | latest batches | "
      "indexes "
      "| keys of a compaction's run |\n|";
  for (int i = 0; i < 11; ++i) table += " ---: |";
  for (const auto& [cores, memory] : {std::pair(1, 512 * kMiB),
                                      {2, 2 * kGiB},
                                      {4, 16 * kGiB},
                                      {8, 32 * kGiB},
                                      {16, 64 * kGiB},
                                      {32, 128 * kGiB},
                                      {64, 256 * kGiB}}) {
    const Sizing s = LoadedOn({.processors = cores, .memory_bytes = memory}).config.sizing;
    table += Cat("\n| ", cores, " | ", FormatBytes(memory), " | ", s.shards, " | ", s.io_threads,
                 " | ", s.grpc_pollers, " | ", s.group_loops, " | ", s.handshake_threads, " | ",
                 FormatBytes(s.inflight_bytes), " | ", FormatBytes(s.tail_cache_bytes), " | ",
                 FormatBytes(s.index_cache_bytes), " | ",
                 static_cast<double>(s.compaction_map_bytes / 32 / 100'000) / 10, " million |");
  }
  ExpectGenerated("docs/operate/sizing.md", table + "\n");
}

}  // namespace
}  // namespace catamaran::broker
