// What a program outside of the checkout looks like: stores a record and reads it. Usage: PROGRAM
// HOST:PORT
#include <iostream>

#include "catamaran/v1/topic_service.pb.h"
#include "client/admin.h"
#include "client/group_consumer.h"
#include "client/producer.h"
#include "client/queue.h"
#include "client/writer.h"

using namespace catamaran::client;  // NOLINT

int main(int, char** arguments) {
  ClientOptions options;
  options.bootstrap = {arguments[1]};
  catamaran::v1::CreateTopicRequest request;
  request.set_name("greetings");
  auto admin = Admin::Create(options).value();
  if (auto topic = admin->Call<catamaran::v1::CreateTopicResponse>(request); !topic.ok()) {
    std::cerr << topic.status() << "\n";
    return 1;
  }
  auto producer = Producer::Create(options, {}).value();
  std::cout << "offset "
            << producer->SendFuture({.topic = "greetings", .value = "hello"}).get()->offset.value()
            << "\n";
  GroupConsumerOptions group;
  group.group = "readers";
  group.subscription.topics = {"greetings"};
  group.offset_reset = OffsetReset::kEarliest;
  auto consumer = GroupConsumer::Create(options, group).value();
  for (const auto& record : consumer->Poll(std::chrono::seconds(30)).value())
    std::cout << *record.value << "\n";
}
