// A consumer core that reads topic "t" of a fake cluster in virtual time.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "client/core/consumer_core.h"
#include "client/core/options.h"
#include "tests/client/core/fake_cluster.h"

namespace catamaran::client::core {

class ConsumerCoreTest : public testing::Test {
 protected:
  void Start(ConsumerOptions options = {}, uint64_t seed = 1) {
    loop = VirtualLoop();  // nothing may be left that refers to the cluster before
    core.reset();
    wake = kNever;
    offsets.clear();
    gaps.clear();
    error = absl::OkStatus();
    cluster = std::make_unique<FakeCluster>(&loop, seed, 2);
    cluster->CreateTopic("t", 2);
    ClientOptions client;
    client.bootstrap = {"b0:1", "b1:1"};
    client.request_timeout = std::chrono::seconds(5);
    if (handles_gaps) options.on_gap = [](const ReadGap&) {};
    core = std::make_unique<ConsumerCore>(MakeConsumerCoreOptions(client, options), Random(seed));
  }
  void Store(const std::vector<std::string>& values, int partition = 0, Codec codec = Codec::kNone,
             int64_t timestamp = 1000) {
    FakePartition& p = cluster->Partition("t", partition);
    BatchBuilderOptions options;
    options.codec = codec;
    options.base_offset = p.end;
    BatchBuilder builder(options);
    for (const std::string& value : values) {
      builder.Add(TimestampMs(timestamp), std::nullopt, value, {{"h", "x"}});
    }
    p.log.push_back({p.end, *builder.Build()});
    p.end += static_cast<int64_t>(values.size());
  }
  void Assign(int partition, StartPosition start) {
    ASSERT_TRUE(core->AddAssignment({Name(partition), start}, loop.now()).ok());
    Pump();
  }
  static TopicPartition Name(int partition) { return {"t", PartitionIndex(partition)}; }

  void Pump() {
    ConsumerCore::Output output = core->Advance(loop.now());
    core->CheckInvariants();
    for (const SendMetadata& send : output.metadata) {
      cluster->Send(send, [this, c = send.correlation](auto answer) {
        core->OnMetadata(c, std::move(answer), loop.now());
        Pump();
      });
    }
    for (const SendListOffsets& send : output.list_offsets) {
      before_lookup();
      cluster->Send(send, [this, c = send.correlation](auto answer) {
        core->OnListOffsets(c, std::move(answer), loop.now());
        Pump();
      });
    }
    for (const SendFetch& send : output.fetches) {
      cluster->Send(send, [this, c = send.correlation](auto answer) {
        core->OnFetch(c, std::move(answer), loop.now());
        Pump();
      });
    }
    ASSERT_GT(output.wake_at, loop.now()) << "would spin";
    if (output.wake_at != wake && output.wake_at != kNever) {
      wake = output.wake_at;
      loop.At(wake, [this, at = wake] {
        if (at != wake) return;
        wake = kNever;
        Pump();
      });
    }
  }
  void RunFor(Duration duration) {
    const MonotonicTime end = loop.now() + duration;
    while (loop.Step(end)) {
    }
    loop.At(end, [] {});
    loop.Step(end);
  }
  // Runs until there is something to poll, polls it, and returns the values.
  std::vector<std::string> Poll(Duration timeout = std::chrono::seconds(2), size_t max = 1000) {
    const MonotonicTime end = loop.now() + timeout;
    std::vector<std::string> values;
    for (;;) {
      PolledBatches batches;
      std::vector<ConsumedRecord> records;
      error = core->Poll(max, &records, &batches);
      gaps.insert(gaps.end(), batches.gaps.begin(), batches.gaps.end());
      for (const ConsumedRecord& record : records) {
        offsets[record.partition.value()].push_back(record.offset);
        EXPECT_EQ(record.headers.size(), 1u);
        values.emplace_back(*record.value);
      }
      Pump();
      if (!error.ok() || !values.empty()) return values;
      if (!loop.Step(end)) {
        RunFor(end - loop.now());
        return values;
      }
    }
  }

  std::function<void()> before_lookup = [] {};
  bool handles_gaps = true;
  VirtualLoop loop;
  std::unique_ptr<FakeCluster> cluster;
  std::unique_ptr<ConsumerCore> core;
  MonotonicTime wake = kNever;
  absl::Status error;
  std::map<int, std::vector<Offset>> offsets;
  std::vector<ReadGap> gaps;
};
using Gaps = std::vector<ReadGap>;
using Cause = ReadGap::Cause;
using Values = std::vector<std::string>;

}  // namespace catamaran::client::core
