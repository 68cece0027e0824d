// A producer core that writes to topic "t" of a fake cluster in virtual time.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "client/core/options.h"
#include "client/core/producer_core.h"
#include "tests/client/core/fake_cluster.h"

namespace catamaran::client::core {

// Drives a producer core as the shell does.
class Driver {
 public:
  Driver(VirtualLoop* loop, FakeCluster* cluster, const ClientOptions& client,
         const ProducerOptions& options, uint64_t seed)
      : loop_(loop),
        cluster_(cluster),
        core(MakeProducerCoreOptions(client, options), Random(seed)),
        accumulator(MakeAccumulatorOptions(options), Random(seed + 1)) {}

  absl::Status Send(const ProducerRecord& record, DeliveryCallback callback) {
    auto accepted = accumulator.Append(
        record, TimestampMs(1000), [&] { return loop_->now(); }, &callback);
    if (accepted.wake) loop_->After(Duration(0), [this] { Pump(); });
    return accepted.status;
  }

  void Pump() {
    core.Pull(accumulator, loop_->now());
    ProducerCore::Output output = core.Advance(loop_->now());
    core.CheckInvariants();
    for (const std::string& address : output.resets) cluster_->Reset(address);
    for (const SendMetadata& send : output.metadata) {
      cluster_->Send(send, [this, c = send.correlation](auto answer) {
        core.OnMetadata(c, std::move(answer), loop_->now());
        Pump();
      });
    }
    for (const SendInitProducerId& send : output.init_producer_ids) {
      ++ids_asked;
      cluster_->Send(send, [this, c = send.correlation](auto answer) {
        core.OnInitProducerId(c, std::move(answer), loop_->now());
        Pump();
      });
    }
    for (const SendAppend& send : output.appends) {
      cluster_->Send(send, [this, c = send.correlation](auto answer) {
        core.OnAppend(c, std::move(answer), loop_->now());
        Pump();
      });
    }
    bool gave_up = false;
    for (CompletedBatch& batch : output.completed) {
      accumulator.Release(batch.accounted_bytes);
      completed += batch.record_count;
      gave_up = gave_up || !batch.status.ok();
      for (RecordCallback& record : batch.callbacks) {
        if (!batch.status.ok()) {
          record.callback(batch.status);
          continue;
        }
        record.callback(Delivery{batch.partition, batch.base_offset + record.index, {}});
      }
    }
    // Once more at once after a batch was given up, since the next may take its place.
    ASSERT_TRUE(gave_up || output.wake_at > loop_->now()) << "would spin";
    if (output.wake_at != wake_ && output.wake_at != kNever) {
      wake_ = output.wake_at;
      loop_->At(wake_, [this, at = wake_] {
        if (at != wake_) return;
        wake_ = kNever;
        Pump();
      });
    }
  }

  VirtualLoop* const loop_;
  FakeCluster* const cluster_;
  ProducerCore core;
  RecordAccumulator accumulator;
  int completed = 0;
  int ids_asked = 0;

 private:
  MonotonicTime wake_ = kNever;
};

inline ClientOptions TestClient() {
  ClientOptions client;
  client.bootstrap = {"b0:1", "b1:1"};
  client.request_timeout = std::chrono::seconds(5);
  return client;
}

struct Outcomes {
  std::map<int, std::vector<std::string>> delivered;  // per partition, in the order called back
  std::set<std::string> rejected, unknown;
  std::map<std::string, Offset> offsets;
  std::vector<absl::Status> errors;
};

inline DeliveryCallback Note(Outcomes* outcomes, const std::string& value) {
  return [outcomes, value](const absl::StatusOr<Delivery>& delivery) {
    if (delivery.ok()) {
      outcomes->delivered[delivery->partition.value()].push_back(value);
      outcomes->offsets[value] = delivery->offset;
      return;
    }
    outcomes->errors.push_back(delivery.status());
    const bool unknown = OutcomeOf(delivery.status()) == Outcome::kUnknown;
    (unknown ? outcomes->unknown : outcomes->rejected).insert(value);
  };
}

inline ProducerRecord RecordOf(const std::string& topic, const std::string& value, int partition) {
  ProducerRecord record;
  record.topic = topic;
  record.value = value;
  record.partition = PartitionIndex(partition);
  return record;
}

class ProducerCoreTest : public testing::Test {
 protected:
  void Start(ProducerOptions options, int brokers = 2) {
    cluster = std::make_unique<FakeCluster>(&loop, 1, brokers);
    cluster->CreateTopic("t", 2);
    driver = std::make_unique<Driver>(&loop, cluster.get(), TestClient(), options, 7);
  }
  void SendValue(const std::string& value, int partition = 0, const std::string& topic = "t") {
    ASSERT_TRUE(driver->Send(RecordOf(topic, value, partition), Note(&outcomes, value)).ok());
  }
  void RunFor(Duration duration) {
    const MonotonicTime end = loop.now() + duration;
    while (loop.Step(end)) {
    }
    loop.At(end, [] {});
    loop.Step(end);
  }
  VirtualLoop loop;
  std::unique_ptr<FakeCluster> cluster;
  std::unique_ptr<Driver> driver;
  Outcomes outcomes;
};

}  // namespace catamaran::client::core
