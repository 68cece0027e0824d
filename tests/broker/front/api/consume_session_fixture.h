// Consume streams at one broker in virtual time. The topic "t" has one partition with ten records.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "tests/broker/front/api/scripted_consumer.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {

class ConsumeSessionTest : public testing::Test {
 protected:
  using Response = v1::ConsumeResponse;

  void SetUp() override {
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("t", 1).ok());
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(broker_.Produce("t", "v").ok());
  }

  // `fields` are added to those of `open`, or replace them. The world doesn't run.
  ScriptedConsumer& Begin(const std::string& fields, const std::string& token = "") {
    const auto client = std::make_shared<ScriptedConsumer>();
    const auto session = broker_.node().group_api().Consume(call_, client);
    client->session = session.get();
    streams_.emplace_back(client, session);
    v1::ConsumeRequest request =
        ScriptedConsumer::Request("open { group: 'g' topics: 't' session_timeout_ms: 10000 }");
    request.mutable_open()->set_offset_reset(offset_reset_);
    request.MergeFrom(ScriptedConsumer::Request(Cat("open { ", fields, " }")));
    request.mutable_open()->set_resume_token(token);
    session->OnMessage(request);
    return *client;
  }
  ScriptedConsumer& OpenOld(const std::string& fields = "") {
    ScriptedConsumer& client = Begin(fields);
    Run(2);
    return client;
  }
  ScriptedConsumer& Open(const std::string& fields = "", const std::string& token = "") {
    ScriptedConsumer& client = Begin("resumable: true " + fields, token);
    Run(2);
    return client;
  }
  void Run(int second_count) { broker_.world.RunFor(std::chrono::seconds(second_count)); }

  v1::DescribeGroupResponse Group() {
    v1::DescribeGroupRequest request;
    request.set_group("g");
    return broker_
        .Await<v1::DescribeGroupResponse>([&](auto reply) {
          broker_.node().group_api().DescribeGroup({}, request, std::move(reply));
        })
        .value_or(v1::DescribeGroupResponse());
  }
  int64_t Committed(int partition = 0) { return Group().positions(partition).committed().offset(); }
  void ResetAndFence(int64_t offset) {
    v1::AlterOffsetsRequest request;
    request.set_group("g");
    request.set_fence_members(true);
    request.add_offsets()->set_topic("t");
    request.mutable_offsets(0)->set_offset(offset);
    const auto altered = broker_.Await<v1::AlterOffsetsResponse>([&](auto reply) {
      broker_.node().group_api().AlterOffsets({}, request, std::move(reply));
    });
    ASSERT_TRUE(altered.ok()) << altered.status();
  }

  SimBroker broker_{9};
  CallContext call_;
  v1::OffsetReset offset_reset_ = v1::OFFSET_RESET_EARLIEST;
  std::vector<std::pair<std::shared_ptr<ScriptedConsumer>, std::shared_ptr<const void>>> streams_;
};

}  // namespace catamaran::broker
