// Three real brokers in virtual time, for scripted tests.
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "tests/sim/sim_broker.h"
#include "tests/sim/sim_network.h"

namespace catamaran::sim {

class ThreeBrokers : public testing::Test {
 protected:
  using seconds = std::chrono::seconds;

  explicit ThreeBrokers(bool scrubs = true) {
    plan_.scrubs = scrubs;
    for (int id = 1; id <= 3; ++id) {
      brokers_.push_back(std::make_unique<SimBroker>(&world_, &network_, plan_, id));
      At(id).Start([](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
    }
    const auto is_up = [this](int id) { return At(id).state() == SimBroker::State::kUp; };
    EXPECT_TRUE(world_.RunUntil([&] { return is_up(1) && is_up(2) && is_up(3); }, seconds(120)));
    Run(2);
  }

  SimBroker& At(int id) { return *brokers_[static_cast<size_t>(id - 1)]; }
  broker::ApiHandlers Api(int id) { return At(id).broker_node()->handlers(); }
  void Run(int time) { world_.RunFor(seconds(time)); }
  void CutOff(int id) {
    for (const int other : {id % 3 + 1, (id + 1) % 3 + 1}) {
      network_.Cut(BrokerHost(id), BrokerHost(other));
      network_.Cut(BrokerHost(other), BrokerHost(id));
    }
  }

  template <class Handlers, class Request, class Response>
  absl::StatusOr<Response> Call(Handlers* api,
                                void (Handlers::*method)(const broker::CallContext&, Request,
                                                         broker::Reply<Response>),
                                const Request& request, const broker::CallContext& call = {}) {
    const auto answer = std::make_shared<std::optional<absl::StatusOr<Response>>>();
    (api->*method)(call, request, [answer](auto response) { *answer = std::move(response); });
    world_.RunUntil([&] { return answer->has_value(); }, seconds(120));
    return answer->value_or(absl::DeadlineExceededError("no answer"));
  }
  void Change(metadata::Command command) {
    const auto done = std::make_shared<std::optional<absl::Status>>();
    At(1).metadata()->Submit(std::move(command), {},
                             [done](const auto& answer) { *done = answer.status(); });
    world_.RunUntil([&] { return done->has_value(); }, seconds(30));
    EXPECT_EQ(*done, absl::OkStatus());
    Run(1);
  }

  void CreateTopic(const std::string& name, const std::vector<int>& leaders,
                   std::map<std::string, std::string> configs = {}) {
    metadata::CreateTopicCommand create = {.name = name};
    for (const int id : leaders) {
      create.assignments.push_back(
          {BrokerId(id), BrokerId(id % 3 + 1), BrokerId((id + 1) % 3 + 1)});
    }
    create.configs = std::move(configs);
    create.configs["min.insync.replicas"] = "2";
    Change(create);
  }

  World world_{1};
  SimNetwork network_{world_};

 private:
  Plan plan_ = MakePlan(1, Sabotage::kNone, 3);
  std::vector<std::unique_ptr<SimBroker>> brokers_;
};

}  // namespace catamaran::sim
