// A client's view of one simulated broker, which has the empty topic "t" with two partitions. The
// broker's own headers stay in kafka_fixture.cc, since they take long to compile.
//
// A test whose name starts with the name of an API counts as a test of that API's handler, and
// fails unless it got an answer of that API. apis_test.cc requires one for each API.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <ostream>

#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/discovery.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "broker/kafka_wire/refused.h"
#include "broker/kafka_wire/shares.h"
#include "broker/kafka_wire/transactions.h"
#include "tests/broker/front/kafka/requests.h"

namespace catamaran::broker {
class SimBroker;
}  // namespace catamaran::broker

namespace catamaran::broker::kafka {

class SimConnection;
struct SimDoor;

inline void PrintTo(ErrorCode code, std::ostream* out) { *out << static_cast<int>(code); }

// Error codes as text, so that one comparison checks all entries of a response.
std::string Codes(std::initializer_list<ErrorCode> codes);
template <class Entry>
std::string CodesOf(const std::vector<Entry>& entries) {
  std::string all;
  for (const Entry& entry : entries) all += Codes({entry.error_code});
  return all;
}

using Numbers = std::vector<int32_t>;

class KafkaTest : public ::testing::Test {
 protected:
  using enum ErrorCode;

  KafkaTest();
  ~KafkaTest() override;

  // These use `client_`.
  template <class Request>
  void Send(Request request, int16_t version = UsualVersionOf(Request::kApi)) {
    SendBody(Request::kApi, version, [&](Wire& out) { request.Transfer(out); });
  }
  template <class Request>
  typename Request::Response Receive(int16_t version = UsualVersionOf(Request::kApi)) {
    typename Request::Response response;
    ReceiveBody(Request::kApi, version, [&](Wire& in) { response.Transfer(in); });
    return response;
  }
  template <class Request>
  typename Request::Response Ask(Request request, int16_t version = UsualVersionOf(Request::kApi)) {
    Send(std::move(request), version);
    return Receive<Request>(version);
  }
  // Of partition 0 of "t". -1: its end, -2: its start.
  int64_t OffsetAt(int64_t time);
  // Produces one batch to partition 0.
  ErrorCode ProduceRecords(int count, const std::string& topic = "t");

  // Opens another connection, which becomes `client_`.
  SimConnection* Connect(int64_t inflight_bytes_max = 1 << 20);
  SimConnection* Connect(const SimDoor& door, int64_t inflight_bytes_max = 1 << 20);
  void RunFor(Duration time);
  // Kills and starts the broker. Only a new `client_` is connected afterwards.
  void Restart();
  // Registers and unfences broker 1 at "other:9092" in rack "r". It has no process: it copies
  // nothing, and is fenced after three seconds.
  void AddBroker();
  SimBroker& broker();  // broker 0, at "sim:9092"

  SimConnection* client_ = nullptr;
  Uuid topic_id_;  // of "t"

 private:
  struct Parts;

  void SendBody(const Api& api, int16_t version, TransferBody body);
  void ReceiveBody(const Api& api, int16_t version, TransferBody body);

  const std::unique_ptr<Parts> parts_;
};

}  // namespace catamaran::broker::kafka
