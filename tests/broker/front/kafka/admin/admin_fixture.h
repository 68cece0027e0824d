// Reads topics and settings back, to check what a request has changed.
#pragma once

#include "tests/broker/front/kafka/kafka_fixture.h"

namespace catamaran::broker::kafka {

class KafkaAdminTest : public KafkaTest {
 protected:
  // Kafka's numbers.
  static constexpr int8_t kOfTopic = 2, kOfBroker = 4;
  static constexpr int8_t kSet = 0, kRemove = 1, kAppend = 2, kSubtract = 3;

  void Create(CreateTopicsRequest::Topic topic) {
    EXPECT_EQ(Ask(CreateTopicsRequest{{std::move(topic)}}).topics.at(0).error_code, kNone);
  }
  MetadataResponse::Topic Topic(const std::string& name) {
    return Ask(MetadataRequest{std::vector{MetadataRequest::Topic{{}, name}}, false}).topics.at(0);
  }
  DescribeConfigsResponse::Config Setting(const std::string& name, const std::string& of = "t",
                                          int8_t type = kOfTopic) {
    const DescribeConfigsRequest request{{{type, of, std::vector{name}}}, true, true};
    return Ask(request).results.at(0).configs.at(0);
  }
};

}  // namespace catamaran::broker::kafka
