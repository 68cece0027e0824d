// Any bytes as a request of Kafka's protocol: none crashes the broker or breaks an invariant. All
// APIs are read. Those about records also run, since the simulated broker has what they need.
#include "tests/broker/front/kafka/sim_connection.h"

namespace catamaran::broker::kafka {
namespace {

SimBroker* StartBroker() {
  auto* const broker = new SimBroker(1);
  CATAMARAN_CHECK(broker->Start().ok() && broker->CreateTopic("t", 2).ok() &&
                      broker->Produce("t", "value").ok(),
                  "the broker serves");
  return broker;
}

template <class... Requests>
bool IsOneOf(const Api& api, std::tuple<Requests...>*) {
  return ((api.key == Requests::kApi.key) || ...);
}

void Try(const Buffer& frame) {
  const absl::StatusOr<ParsedRequest> request = ParseRequest(frame);
  if (!request.ok()) return;
  if (!IsOneOf(request->handler->api, static_cast<RecordsRequests*>(nullptr))) return;
  static SimBroker* const broker = StartBroker();
  SimConnection connection(broker);
  connection.Send(frame);
  connection.Receive(std::chrono::milliseconds(100));
  connection.session->OnClosed("");
  connection.session = nullptr;
  const auto ended = [&] { return connection.admission->calls() == 0; };
  CATAMARAN_CHECK(broker->world.RunUntil(ended, std::chrono::minutes(1)), "every request ends");
  broker->CheckInvariants();
}

}  // namespace
}  // namespace catamaran::broker::kafka

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::broker::kafka::Try(
      catamaran::Buffer::Copy({reinterpret_cast<const char*>(data), size}));
  return 0;
}
