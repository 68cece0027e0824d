// Requests as a client or another broker could send them: any bytes that parse as a message go to
// the real handlers of a node in virtual time. Nothing may crash, every call must be answered, and
// the replicas' invariants must hold. First byte: which method; the rest: the message. In the
// simulation's metadata the topic "t" has a known name; the bytes "TTTTTTTTTTTTTTTT" stand for its
// id. The queue "q" reads it, and 60 times "R" stand for the receipt of a new delivery.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/check.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

constexpr char kTopicIdMark[] = "TTTTTTTTTTTTTTTT";
const std::string kReceiptMark(60, 'R');

template <class Response>
class NullWriter final : public StreamWriter<Response> {
 public:
  void Send(Response, size_t bytes) override { sent.push_back(bytes); }
  void SendSignOfLife(Response) override {}
  void ReadMore() override {}
  void Finish(absl::Status) override {}
  std::vector<size_t> sent;
};

class Fuzzed {
 public:
  Fuzzed() : broker_(1) {
    CATAMARAN_CHECK(broker_.Start().ok(), "starts");
    CATAMARAN_CHECK(broker_.CreateTopic("t", 3).ok(), "creates");
    id_ = broker_.TopicIdOf("t");
    v1::CreateQueueRequest create;
    create.set_queue("q");
    create.add_topics("t");
    Call(&QueueApi::CreateQueue, *broker_.node().handlers().queues, create.SerializeAsString());
  }

  void Run(uint8_t method, std::string message) {
    for (size_t at; (at = message.find(kTopicIdMark)) != std::string::npos;) {
      message.replace(at, id_.size(), id_);
    }
    if (const size_t at = message.find(kReceiptMark); at != std::string::npos) {
      message.replace(at, kReceiptMark.size(), NextReceipt());
    }
    ProduceApi& produce = broker_.node().produce_api();
    BatchApi& batch = broker_.node().batch_api();
    TransactionApi& transactions = *broker_.node().handlers().transactions;
    PeerApi& peers = *broker_.node().handlers().peers;
    QueueApi& queues = *broker_.node().handlers().queues;
    switch (method % 26) {
      case 0:
        Call(&ProduceApi::Produce, produce, message);
        break;
      case 1:
        Call(&ProduceApi::InitProducerId, produce, message);
        break;
      case 2:
        Call(&FetchApi::Fetch, broker_.node().fetch_api(), message);
        break;
      case 3:
        Call(&BatchApi::AppendBatches, batch, message);
        break;
      case 4:
        Call(&BatchApi::FetchBatches, batch, message);
        break;
      case 5:
        Call(&BatchApi::ListOffsets, batch, message);
        break;
      case 6:
        Stream<v1::AppendStreamRequest, v1::AppendStreamResponse>(
            message, [&](auto writer) { return batch.AppendStream({}, writer); });
        break;
      case 7:
        Stream<v1::FetchStreamRequest, v1::FetchStreamResponse>(
            message, [&](auto writer) { return batch.FetchStream({}, writer); });
        break;
      case 8:
        Stream<ProduceMessage, v1::ProduceSessionResponse>(
            message, [&](auto writer) { return produce.ProduceSession({}, writer); });
        break;
      case 9:
        Call(&TransactionApi::Transact, transactions, message);
        break;
      case 10:
        Call(&TransactionApi::GetWriter, transactions, message);
        break;
      case 11:
        Call(&TransactionApi::ListTransactions, transactions, message);
        break;
      case 12:
        Call(&TransactionApi::DescribeTransaction, transactions, message);
        break;
      case 13:
        Call(&TransactionApi::AbortTransaction, transactions, message);
        break;
      case 14:
        Call(&PeerApi::Permit, peers, message, BrokerItself());
        break;
      case 15:
        Call(&PeerApi::WritePart, peers, message, BrokerItself());
        break;
      case 16:
        Call(&PeerApi::WriteMarkers, peers, message, BrokerItself());
        break;
      case 17:
        Call(&PeerApi::Inquire, peers, message, BrokerItself());
        break;
      case 18:
        Call(&PeerApi::AbortProducer, peers, message, BrokerItself());
        break;
      case 19:
        Stream<v1::ReceiveRequest, v1::ReceiveResponse>(
            message, [&](auto writer) { return queues.Receive({}, writer); });
        break;
      case 20:
        Call(&QueueApi::Pull, queues, message);
        break;
      case 21:
        Call(&QueueApi::Settle, queues, message);
        break;
      case 22:
        Call(&PeerApi::StoreQueue, peers, message, BrokerItself());
        break;
      case 23:
        Call(&PeerApi::AcquireRecords, peers, message, BrokerItself());
        break;
      case 24:
        Call(&PeerApi::SettleRecords, peers, message, BrokerItself());
        break;
      case 25:
        Call(&PeerApi::InspectQueues, peers, message, BrokerItself());
        break;
    }
    broker_.CheckInvariants();
  }

 private:
  std::string NextReceipt() {
    broker_.Produce("t", "job").IgnoreError();
    v1::PullRequest request;
    request.set_queue("q");
    const auto pulled = broker_.Await<v1::PullResponse>(
        [&](auto reply) { broker_.node().handlers().queues->Pull({}, request, std::move(reply)); });
    return pulled.ok() && pulled->deliveries_size() > 0 ? pulled->deliveries(0).receipt()
                                                        : kReceiptMark;
  }

  template <class Api, class Request, class Response>
  void Call(void (Api::*handler)(const CallContext&, Request, Reply<Response>), Api& api,
            const std::string& bytes, const Caller& caller = {}) {
    Request request;
    if (!request.ParseFromString(bytes)) return;
    auto answer = broker_.Await<Response>(
        [&](auto reply) {
          (api.*handler)({.caller = caller}, std::move(request), std::move(reply));
        },
        std::chrono::minutes(10));
    CATAMARAN_CHECK(
        !absl::IsDeadlineExceeded(answer.status()) || answer.status().message() != "no answer",
        "every call is answered");
  }

  static bool ParseStreamed(std::string_view bytes, google::protobuf::Message* request) {
    return request->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  }
  static bool ParseStreamed(std::string_view bytes, ProduceMessage* request) {
    const bool is_valid = ParseStreamed(bytes, &request->message);
    auto usual = ProduceMessage::ReadUsualSend(Buffer::Copy(bytes), /*parts_max=*/100);
    CATAMARAN_CHECK(is_valid || !usual.has_value(), "a usual message is valid");
    if (usual.has_value()) *request = *std::move(usual);
    return is_valid;
  }

  // The bytes are messages of a stream, each with a length of two bytes before it.
  template <class Request, class Response, class Open>
  void Stream(std::string_view bytes, Open open) {
    auto writer = std::make_shared<NullWriter<Response>>();
    std::shared_ptr<StreamSession<Request>> session = open(writer);
    while (bytes.size() >= 2) {
      size_t length = static_cast<uint8_t>(bytes[0]) * 256u + static_cast<uint8_t>(bytes[1]);
      std::string_view message = bytes.substr(2, length);
      bytes.remove_prefix(2 + message.size());
      Request request;
      if (!ParseStreamed(message, &request)) break;
      session->OnMessage(std::move(request));
      broker_.world.RunFor(std::chrono::milliseconds(20));
      for (size_t sent : std::exchange(writer->sent, {})) session->OnSent(sent);
    }
    session->OnReadsDone();
    session->OnClosed();
    broker_.world.RunFor(std::chrono::milliseconds(20));
  }

  SimBroker broker_;
  std::string id_;
};

}  // namespace
}  // namespace catamaran::broker

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  static auto* fuzzed = new catamaran::broker::Fuzzed();
  if (size == 0) return 0;
  fuzzed->Run(data[0], std::string(reinterpret_cast<const char*>(data) + 1, size - 1));
  return 0;
}
