// Any bytes as requests of Kafka's protocol (fuzz_input.h): each gets a readable answer or ends its
// connection, and none breaks an invariant.
//
// Each input has a new broker, so it can be reproduced alone. The broker has the topic "t" with two
// partitions and a record, and has issued a producer id. If the input has a request of groups, it
// also has the classic group "g" in generation 1 with a committed offset, and the consumer group
// "h" with the member "a". A queue "q" would start at the first record. If it has a request of
// transactions, it has those groups and the transactional id "x" in epoch 0. If it has a request of
// SASL, its connections need a login (fake_logins.h).
#include <algorithm>
#include <list>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "base/text.h"
#include "base/varint.h"
#include "broker/front/kafka/translate.h"
#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/discovery.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/refused.h"
#include "broker/kafka_wire/shares.h"
#include "broker/kafka_wire/transactions.h"
#include "tests/broker/front/kafka/fake_logins.h"
#include "tests/broker/front/kafka/fuzz_input.h"
#include "tests/broker/front/kafka/requests.h"
#include "tests/broker/front/kafka/sim_connection.h"

namespace catamaran::broker::kafka {
namespace {

// These bound the time and the memory of one input.
constexpr size_t kInputBytesMax = 16 << 10;
constexpr size_t kRequestsMax = 8;
constexpr int64_t kClusterPartitionsMax = 64;
constexpr char kLiftsThatLimit[] = "limits.partitions";
constexpr size_t kDecompressedBytesMax = 1 << 20;
// In virtual time. A request that can wait for others is left waiting after the shorter one.
constexpr Duration kAnswerWithin = std::chrono::minutes(1);
constexpr Duration kLeftWaitingAfter = std::chrono::milliseconds(600);

template <class... Requests>
bool IsOneOf(const Api& api, std::tuple<Requests...>*) {
  return ((api.key == Requests::kApi.key) || ...);
}

template <class... Requests>
bool IsAnswer(const Buffer& frame, const ParsedRequest& to, std::tuple<Requests...>*) {
  return ((to.handler->api.key == Requests::kApi.key &&
           DecodeResponse<Requests>(frame, to.correlation_id, to.version).has_value()) ||
          ...);
}

using AllRequests = decltype(std::tuple_cat(AdminRequests(), DiscoveryRequests(), GroupsRequests(),
                                            RecordsRequests(), RefusedRequests(), SharesRequests(),
                                            TransactionsRequests()));
using SaslRequests = std::tuple<SaslHandshakeRequest, SaslAuthenticateRequest>;
using WaitingRequests =
    std::tuple<FetchRequest, JoinGroupRequest, ShareFetchRequest, SyncGroupRequest>;
template <class Tuple>
constexpr Tuple* kAllOf = nullptr;

bool IsWithoutAcks(const Buffer& frame, const ParsedRequest& parsed) {
  const Api& api = parsed.handler->api;
  if (api.key != ProduceRequest::kApi.key) return false;
  WireReader header(frame.Sub(8), 0, /*flexible=*/false);  // after key, version and id
  std::optional<std::string> client_id;
  header.Field("client_id", client_id, /*nullable=*/true);
  WireReader body(header.rest(), parsed.version, parsed.version >= api.flexible_from);
  body.EndStruct({});
  ProduceRequest request;
  request.Transfer(body);
  return request.acks == 0;
}

class Trial {
 public:
  Trial(bool with_groups, bool with_transactions, bool with_login) {
    broker_.endpoints[kKafkaEndpoint] = "sim:9092";
    broker_.controller_limits.partitions_max = kClusterPartitionsMax;
    broker_.limits.decompressed_bytes_max = kDecompressedBytesMax;
    CATAMARAN_CHECK(broker_.Start().ok() && broker_.CreateTopic("t", 2).ok() &&
                        broker_.Produce("t", "value").ok(),
                    "the broker serves");
    ids_.emplace_back(kFuzzTopicId, broker_.TopicIdOf("t"));
    Connect();
    CATAMARAN_CHECK(Ask(InitProducerIdRequest{}).producer_id > 0, "a producer id");
    if (with_groups || with_transactions) MakeGroups();
    if (with_transactions) MakeProducer();
    if (!with_login) return;
    door_ = {.security = {.authenticator = &logins_}, .listener = &listener_};
    Connect();
  }

  void Run(std::string_view bytes) {
    const Buffer frame = Buffer::FromString(absl::StrReplaceAll(ToAbsl(bytes), ids_));
    if (connections_.back().closed()) Connect();
    SimConnection& connection = connections_.back();
    const bool is_token = connection.login().awaits_bare_token();
    const bool is_stranger = !connection.login().is_served();
    connection.Send(frame);
    if (is_token) {
      CATAMARAN_CHECK(connection.Receive().has_value() || connection.closed(),
                      "a token is answered");
      return;
    }
    absl::StatusOr<ParsedRequest> request = ParseRequest(frame);
    if (!request.ok()) {
      CATAMARAN_CHECK(connection.closed(), "an unreadable request ends its connection");
      return;
    }
    if (is_stranger && !IsOfLogin(request->handler->api.key)) {
      CATAMARAN_CHECK(connection.closed() && !connection.Receive().has_value(),
                      "a stranger isn't served");
      return;
    }
    if (IsWithoutAcks(frame, *request)) {
      AwaitEnd(connection);
      CATAMARAN_CHECK(!connection.Receive(Duration(0)).has_value(), "acks=0 has no answer");
      return;
    }
    const bool can_wait = IsOneOf(request->handler->api, kAllOf<WaitingRequests>);
    if (!TakeAnswer(connection, *request, can_wait ? kLeftWaitingAfter : kAnswerWithin)) {
      CATAMARAN_CHECK(can_wait, "a request is answered");
      waiting_.emplace_back(&connection, *std::move(request));
      Connect();
    }
    broker_.CheckInvariants();
  }

  void Finish() {
    for (auto& [connection, request] : waiting_) TakeAnswer(*connection, request, Duration(0));
    for (SimConnection& connection : connections_) {
      if (!connection.closed()) connection.session->OnClosed("");
      AwaitEnd(connection);
    }
    door_ = {};
    Connect();
    CATAMARAN_CHECK(Ask(MetadataRequest{}).brokers.size() == 1 && broker_.metadata().health().ok(),
                    "the broker still serves");
    CATAMARAN_CHECK(broker_.counters().Get(Gauge::kInflightBytes) == 0, "memory is given back");
    broker_.CheckInvariants();
    bool visited = false;
    broker_.node().groups().Visit([](const GroupCoordinator& core) { core.CheckInvariants(); },
                                  [&](bool) { visited = true; });
    CATAMARAN_CHECK(broker_.world.RunUntil([&] { return visited; }, kAnswerWithin), "groups run");
  }

 private:
  void Connect() { connections_.emplace_back(&broker_, AdmissionOptions(), door_); }

  template <class Request>
  typename Request::Response Ask(Request request, int16_t version = UsualVersionOf(Request::kApi)) {
    connections_.back().Send(EncodeRequest(std::move(request), 0, version));
    return DecodeResponse<Request>(connections_.back().Receive().value(), 0, version).value();
  }

  void MakeGroups() {
    // One coordinator starts faster than the usual number.
    const metadata::CreateTopicCommand offsets{
        kOffsetsTopic, 1, 1, {{"cleanup.policy", "compact"}}, /*internal=*/true};
    CATAMARAN_CHECK(broker_.Submit(offsets).ok(), "the topic of groups");
    broker_.world.RunFor(std::chrono::milliseconds(1));  // until the coordinators know it
    const std::string member =
        Ask(JoinGroupRequest{"g", 10'000, 10'000, "", {}, "consumer", {{"range"}}}, 3).member_id;
    ids_.emplace_back(kFuzzMemberId, member);
    Ask(SyncGroupRequest{"g", 1, member});
    const auto committed = Ask(OffsetCommitRequest{"g", 1, member, {}, -1, {{"t", {{0, 1}}}}});
    const auto joined = Ask(
        ConsumerGroupHeartbeatRequest{"h", "a", 0, {}, {}, 10'000, std::vector<std::string>{"t"}});
    Ask(IncrementalAlterConfigsRequest{{{32, "q", {{"share.auto.offset.reset", 0, "earliest"}}}}});
    CATAMARAN_CHECK(member.size() == kFuzzMemberId.size() && joined.member_epoch > 0 &&
                        committed.topics.at(0).partitions.at(0).error_code == ErrorCode::kNone,
                    "the groups are there");
  }

  void MakeProducer() {
    Ask(FindCoordinatorRequest{.key_type = 1, .coordinator_keys = {"x"}});
    const InitProducerIdResponse producer = Ask(InitProducerIdRequest{"x", 10'000});
    CATAMARAN_CHECK(producer.error_code == ErrorCode::kNone, "the transactional id is there");
    ids_.emplace_back(FuzzTransactionalBatch(kFuzzProducerId),
                      FuzzTransactionalBatch(producer.producer_id));
    ids_.emplace_back();
    AppendBigEndian(&ids_.back().first, kFuzzProducerId);
    AppendBigEndian(&ids_.back().second, producer.producer_id);
    Connect();  // after the coordinator's start
  }

  // False: the request is still in progress.
  static bool TakeAnswer(SimConnection& connection, const ParsedRequest& request,
                         Duration patience) {
    const std::optional<Buffer> answer = connection.Receive(patience);
    if (!answer.has_value()) return connection.closed();
    CATAMARAN_CHECK(IsAnswer(*answer, request, kAllOf<AllRequests>), "an answer is readable");
    return true;
  }

  void AwaitEnd(SimConnection& connection) {
    const auto ended = [&] {
      if (connection.closed()) connection.session = nullptr;  // as a real stream does
      return connection.admission->calls() == 0;
    };
    CATAMARAN_CHECK(broker_.world.RunUntil(ended, 2 * kAnswerWithin), "every request ends");
  }

  SimBroker broker_{1};
  FakeLogins logins_{&broker_.node_host.clock()};
  const ListenerOptions listener_{.login = LoginMode::kRequired};
  SimDoor door_;
  std::vector<std::pair<std::string, std::string>> ids_;  // what stands for each, and the id
  std::list<SimConnection> connections_;                  // the last one gets the next request
  std::vector<std::pair<SimConnection*, ParsedRequest>> waiting_;
};

void Try(std::string_view input) {
  if (input.size() > kInputBytesMax || input.find(kLiftsThatLimit) != input.npos) return;
  const std::vector<std::string> frames =
      absl::StrSplit(ToAbsl(input), absl::MaxSplits(ToAbsl(kFuzzSeparator), kRequestsMax - 1));
  bool any_readable = false;
  bool with_groups = false;
  bool with_transactions = false;
  bool with_login = false;
  for (const std::string& frame : frames) {
    const absl::StatusOr<ParsedRequest> request = ParseRequest(Buffer::Copy(frame));
    any_readable |= request.ok();
    with_groups |= request.ok() && IsOneOf(request->handler->api, kAllOf<GroupsRequests>);
    with_groups |= request.ok() && IsOneOf(request->handler->api, kAllOf<SharesRequests>);
    with_transactions |=
        request.ok() && IsOneOf(request->handler->api, kAllOf<TransactionsRequests>);
    with_login |= request.ok() && IsOneOf(request->handler->api, kAllOf<SaslRequests>);
  }
  if (!any_readable) return;
  Trial trial(with_groups, with_transactions, with_login);
  for (const std::string& frame : frames) trial.Run(frame);
  trial.Finish();
}

}  // namespace
}  // namespace catamaran::broker::kafka

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::broker::kafka::Try({reinterpret_cast<const char*>(data), size});
  return 0;
}
