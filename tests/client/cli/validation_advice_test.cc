#include "client/cli/command/validation_advice.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include "base/net/descriptor.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace catamaran::cli {
namespace {

TEST(ValidationAdvice, SaysThatTheRegistryDoesntAnswer) {
  // It has a port, and doesn't listen.
  const catamaran::Descriptor deaf(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(bind(deaf.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  socklen_t length = sizeof(address);
  ASSERT_EQ(getsockname(deaf.get(), reinterpret_cast<sockaddr*>(&address), &length), 0);
  GlobalOptions global;
  global.brokers = {"127.0.0.1:" + std::to_string(ntohs(address.sin_port))};
  global.timeout = global.connect_timeout = std::chrono::milliseconds(100);
  client::TopicDescription topic;
  topic.name = "cars";
  topic.configs.emplace_back().name = "schema.validation.value";
  topic.configs.back().value = "strict";

  Console console({.quiet = true});
  testing::internal::CaptureStderr();
  AdviseOnValidation(global, topic, &console);
  EXPECT_THAT(testing::internal::GetCapturedStderr(),
              testing::HasSubstr("warning: cars: schema.validation.value=strict wasn't compared"));
}

}  // namespace
}  // namespace catamaran::cli
