// Calls to other brokers over real gRPC.
#include "broker/front/grpc/remote_channels.h"

#include <gtest/gtest.h>

#include <atomic>
#include <optional>

#include "base/error.h"
#include "broker/front/grpc/callers.h"
#include "broker/front/grpc/services.h"
#include "broker/peer/call_tunnels.h"
#include "catamaran/internal/v1/transactions.pb.h"
#include "tests/base/net/test_certificates.h"
#include "tests/broker/front/grpc/rpc_fixture.h"

namespace catamaran::broker {
namespace {

constexpr BrokerId kOther{2};

// Another broker that says whether a call was marked, or never answers.
class OtherBroker final : public v1::ConsumerService::CallbackService {
 public:
  OtherBroker() {
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    builder.RegisterService(this);
    server_ = builder.BuildAndStart();
  }
  grpc::ServerUnaryReactor* Fetch(grpc::CallbackServerContext* context,
                                  const v1::FetchRequest* request,
                                  v1::FetchResponse* response) override {
    class Silent final : public grpc::ServerUnaryReactor {
      void OnCancel() override { Finish(grpc::Status::CANCELLED); }
      void OnDone() override { delete this; }
    };
    if (request->topic() == "silent") {
      asked.Notify();
      return new Silent;
    }
    response->set_next_offset(context->client_metadata().count(kCallerKey) > 0 ? 1 : 0);
    response->set_topic_id(context->peer());  // names the connection
    auto* reactor = context->DefaultReactor();
    reactor->Finish(grpc::Status::OK);
    return reactor;
  }
  std::string address() const { return "127.0.0.1:" + std::to_string(port_); }
  // Ends what is under way, as a broker that dies.
  void Stop() { server_->Shutdown(gpr_now(GPR_CLOCK_MONOTONIC)); }

  Notification asked;

 private:
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

// One call and its answer.
struct Asked {
  Asked(RemoteChannels& channels, const google::protobuf::Message& request,
        Duration timeout = std::chrono::seconds(30), Method method = Method::kFetch,
        const Caller& caller = Caller()) {
    cancel =
        channels.Call(kOther, method, caller, request.SerializeAsString(),
                      SystemClock().Now() + timeout, [this](absl::StatusOr<std::string> result) {
                        answer = std::move(result);
                        answered.Notify();
                      });
  }
  const absl::StatusOr<std::string>& Wait() {
    EXPECT_TRUE(answered.Wait(std::chrono::seconds(60)));
    return *answer;
  }
  std::optional<absl::StatusOr<std::string>> answer;
  Notification answered;
  RemoteCalls::CancelCall cancel;
};

v1::FetchRequest Silent() {
  v1::FetchRequest request;
  request.set_topic("silent");
  return request;
}

RemoteChannelsOptions At(const std::string& address) {
  return {.address_of = [address](BrokerId) { return address; }};
}

TEST(RemoteChannelsTest, CarriesAnswersAndTheCaller) {
  OtherBroker other;
  RemoteChannels channels(&SystemClock(), At(other.address()));
  Asked asked(channels, v1::FetchRequest());
  ASSERT_TRUE(asked.Wait().ok()) << asked.Wait().status();
  v1::FetchResponse response;
  ASSERT_TRUE(response.ParseFromString(*asked.Wait()));
  EXPECT_EQ(response.next_offset(), 1) << "it names the caller";
}

// gRPC's own idle timeout can crash the process, and wouldn't follow this clock.
TEST(RemoteChannelsTest, ReplacesAnIdleConnectionItself) {
  // It tells when the end of a call reads it, which comes after the call's answer.
  struct SkippingClock final : Clock {
    MonotonicTime Now() const override {
      const MonotonicTime now = SystemClock().Now() + skipped.load();
      if (is_answered.exchange(false)) ended.Notify();
      return now;
    }
    TimestampMs WallNow() const override { return SystemClock().WallNow(); }
    std::atomic<Duration> skipped{Duration(0)};
    mutable std::atomic<bool> is_answered{false};
    mutable Notification ended;
  } clock;
  OtherBroker other;
  RemoteChannels channels(&clock, At(other.address()));
  v1::FetchResponse first, second;
  channels.Call(kOther, Method::kFetch, Caller(), "", kNever,
                [&](absl::StatusOr<std::string> answer) {
                  EXPECT_TRUE(first.ParseFromString(answer.value()));
                  clock.is_answered = true;
                });
  ASSERT_TRUE(clock.ended.Wait(std::chrono::seconds(60)));
  clock.skipped = std::chrono::seconds(16);
  Asked asked(channels, v1::FetchRequest(), kRemoteCallTimeMax);
  ASSERT_TRUE(second.ParseFromString(asked.Wait().value()));
  EXPECT_NE(second.topic_id(), first.topic_id());
}

TEST(RemoteChannelsTest, ACallWithoutATunnelIsRejectedAndNeverSentInPlaintext) {
  const OtherBroker without_tls;
  TestTlsSource source(TestAuthority().Issue({.names = {"broker"}}));
  CallTunnels tunnels({TlsMode::kRequired, &source, "broker", [](const PeerTlsEvent&) {}});
  RemoteChannelsOptions options = At(without_tls.address());
  options.tunnel_to = [&tunnels](const std::string& to) { return tunnels.To(to); };
  RemoteChannels channels(&SystemClock(), std::move(options));
  Asked asked(channels, v1::FetchRequest());
  EXPECT_EQ(ReasonOf(asked.Wait().status()), Reason::kLeaderUnknown) << asked.Wait().status();
}

TEST(RemoteChannelsTest, CarriesTypedErrors) {
  RealBroker broker;
  const std::string address = "127.0.0.1:" + std::to_string(broker.server().port());
  RemoteChannels channels(&SystemClock(), At(address));
  v1::FetchRequest request;
  request.set_topic("missing");
  Asked asked(channels, request);
  EXPECT_EQ(ReasonOf(asked.Wait().status()), Reason::kUnknownTopic) << asked.Wait().status();
  ASSERT_TRUE(GetErrorDetail(asked.Wait().status()).has_value());
  EXPECT_EQ(GetErrorDetail(asked.Wait().status())->metadata, ErrorMetadata({{"topic", "missing"}}));
}

TEST(RemoteChannelsTest, WhatNeverLeftIsRefusedAndWhatBrokeIsUnknown) {
  std::optional<OtherBroker> other(std::in_place);
  RemoteChannels channels(&SystemClock(), At(other->address()));
  Asked broken(channels, Silent());
  ASSERT_TRUE(other->asked.Wait(std::chrono::seconds(30)));
  other->Stop();
  EXPECT_EQ(ReasonOf(broken.Wait().status()), Reason::kOutcomeUnknown) << broken.Wait().status();
  Asked unreached(channels, Silent());
  EXPECT_EQ(ReasonOf(unreached.Wait().status()), Reason::kLeaderUnknown)
      << unreached.Wait().status();
  RemoteChannels lost(&SystemClock(), At(""));
  Asked unknown(lost, Silent());
  EXPECT_EQ(ReasonOf(unknown.Wait().status()), Reason::kLeaderUnknown);
}

// No server is asked for a name with an empty label.
TEST(RemoteChannelsTest, WhatGoesToANameWithoutAnAddressNeverLeft) {
  RemoteChannels channels(&SystemClock(), At("broker..invalid:7402"));
  Asked unresolved(channels, Silent());
  EXPECT_EQ(ReasonOf(unresolved.Wait().status()), Reason::kLeaderUnknown)
      << unresolved.Wait().status();
}

TEST(RemoteChannelsTest, EndsWithItsDeadlineAndWhenGivenUp) {
  OtherBroker other;
  RemoteChannels channels(&SystemClock(), At(other.address()));
  Asked late(channels, Silent(), std::chrono::seconds(2));
  ASSERT_TRUE(other.asked.Wait(std::chrono::seconds(30)));
  EXPECT_EQ(ReasonOf(late.Wait().status()), Reason::kOutcomeUnknown);
  Asked given_up(channels, Silent(), kForever / 4);
  given_up.cancel();
  EXPECT_FALSE(given_up.Wait().ok());
}

TEST(RemoteChannelsTest, EndsTheCallsToABrokerThatHasFailed) {
  OtherBroker other;
  RemoteChannels channels(&SystemClock(), At(other.address()));
  Asked waiting(channels, Silent(), kForever / 4);
  ASSERT_TRUE(other.asked.Wait(std::chrono::seconds(30)));
  channels.CancelCallsTo(BrokerId(kOther.value() + 1));
  EXPECT_TRUE(Asked(channels, v1::FetchRequest()).Wait().ok());
  EXPECT_FALSE(waiting.answered.Wait(Duration(0)));
  channels.CancelCallsTo(kOther);
  EXPECT_EQ(ReasonOf(waiting.Wait().status()), Reason::kOutcomeUnknown);
  EXPECT_TRUE(Asked(channels, v1::FetchRequest()).Wait().ok()) << "it can come back";
}

TEST(RemoteChannelsTest, RefusesPastItsBoundsAndWhenItStops) {
  OtherBroker other;
  RemoteChannelsOptions options = At(other.address());
  options.calls_max = kCallsPerConnection + 1;
  RemoteChannels channels(&SystemClock(), options);
  std::deque<Asked> asked;
  for (size_t i = 0; i < options.calls_max; ++i) asked.emplace_back(channels, Silent());
  Asked refused(channels, Silent());
  EXPECT_EQ(ReasonOf(refused.Wait().status()), Reason::kOverloaded);
  Asked markers(channels, Silent(), std::chrono::seconds(30), Method::kWriteMarkers);
  EXPECT_NE(ReasonOf(markers.Wait().status()), Reason::kOverloaded);
  channels.Shutdown(Duration(0));
  for (Asked& each : asked) EXPECT_FALSE(each.Wait().ok());
  Asked after(channels, Silent());
  EXPECT_EQ(ReasonOf(after.Wait().status()), Reason::kShuttingDown);
}

TEST(RemoteChannelsTest, ThePartsOfATransactionTakeTheirRoomTogether) {
  OtherBroker other;
  RemoteChannelsOptions options = At(other.address());
  options.inflight_bytes_max = 1'000;
  RemoteChannels channels(&SystemClock(), options);
  absl::StatusOr<StreamCredit> room = channels.ReserveParts(1'000);
  ASSERT_TRUE(room.ok());
  EXPECT_EQ(ReasonOf(channels.ReserveParts(1).status()), Reason::kOverloaded);
  Asked refused(channels, Silent());
  EXPECT_EQ(ReasonOf(refused.Wait().status()), Reason::kOverloaded);
  Asked part(channels, Silent(), std::chrono::seconds(30), Method::kWritePart);
  EXPECT_NE(ReasonOf(part.Wait().status()), Reason::kOverloaded);
  *room = nullptr;
  EXPECT_TRUE(channels.ReserveParts(1'000).ok());
}

TEST(RemoteChannelsTest, ClientsDoNotCrowdOutThePartOfATransaction) {
  RealBroker other(AdmissionOptions{.inflight_bytes_max = 10'000});
  const auto services = MakeServices(other.parts(), ListenerKind::kBrokers);
  int port = 0;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  for (const auto& service : services) builder.RegisterService(service.get());
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  RemoteChannels channels(&SystemClock(), At("127.0.0.1:" + std::to_string(port)));
  // For a topic that doesn't exist, which only the handler knows.
  const auto send_part = [&channels](size_t bytes) {
    internal::v1::WritePartRequest part;
    part.mutable_producer()->set_id(1);
    part.set_number(1);
    part.add_batches()->set_topic_id(std::string(16, 'x'));
    part.mutable_batches(0)->set_data(std::string(bytes, 'v'));
    Asked asked(channels, part, std::chrono::seconds(30), Method::kWritePart, BrokerItself());
    return ReasonOf(asked.Wait().status());
  };
  const StreamCredit of_clients = other.admission().Account("client", 20'000);
  Asked write(channels, v1::ProduceRequest(), std::chrono::seconds(30), Method::kProduce);
  ASSERT_EQ(ReasonOf(write.Wait().status()), Reason::kOverloaded);
  for (int i = 0; i < 3; ++i) EXPECT_EQ(send_part(6'000), Reason::kUnknownTopic);
  EXPECT_EQ(send_part(11'000), Reason::kOverloaded) << "parts have a limit, too";
}

}  // namespace
}  // namespace catamaran::broker
