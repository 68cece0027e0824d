// A client that has nothing but generated stubs and knows one broker of three: everything that it
// sends and reads goes through that one, whoever leads the partitions. Then a broker is killed.
//
//   cluster_faults any_broker CATAMARAND [broker flags ...]
#include <cstdio>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/clock.h"
#include "catamaran/v1/consumer_service.grpc.pb.h"
#include "catamaran/v1/producer_service.grpc.pb.h"
#include "catamaran/v1/topic_service.grpc.pb.h"
#include "grpcpp/grpcpp.h"
#include "tests/cluster/subcommand.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster::any_broker {
namespace {

using std::chrono::milliseconds;

constexpr int kNodes = 3;
constexpr int32_t kPartitions = 6;
constexpr char kTopic[] = "anywhere";
constexpr int64_t kMessages = 2'000;
constexpr int kPipelined = 50;  // messages sent before the first answer is read

// One broker's address is all that it knows.
class StubClient {
 public:
  explicit StubClient(const std::string& address) {
    auto channel = grpc::CreateChannel(address, grpc::InsecureChannelCredentials());
    topics_ = v1::TopicService::NewStub(channel);
    producer_ = v1::ProducerService::NewStub(channel);
    consumer_ = v1::ConsumerService::NewStub(channel);
  }

  void CreateTopic() {
    v1::CreateTopicRequest request;
    request.set_name(kTopic);
    request.set_partition_count(kPartitions);
    request.set_replication_factor(kNodes);
    v1::CreateTopicResponse response;
    grpc::ClientContext context;
    const grpc::Status status = topics_->CreateTopic(&context, request, &response);
    if (!status.ok()) Problem("CreateTopic: " + status.error_message());
  }

  // Tries for as long as a refusal says that nothing was stored.
  void Produce(const std::string& key, const std::string& value) {
    v1::ProduceRequest request;
    request.set_topic(kTopic);
    request.add_records()->set_key(key);
    request.mutable_records(0)->set_value(value);
    const MonotonicTime deadline = SystemClock().Now() + kPatience;
    while (SystemClock().Now() < deadline) {
      v1::ProduceResponse response;
      grpc::ClientContext context;
      const grpc::Status status = producer_->Produce(&context, request, &response);
      if (status.ok() && response.results_size() == 1 && response.results(0).has_receipt()) return;
      const std::string reason =
          response.results_size() == 1 ? response.results(0).error().reason() : "";
      if (reason != "LEADER_UNKNOWN") {
        Problem(absl::StrCat("Produce: ", status.error_message(), response.ShortDebugString()));
        return;
      }
      Pause(milliseconds(100));
    }
    Problem("a record isn't taken");
  }

  std::vector<std::string> ReadAll(int32_t partition) {
    std::vector<std::string> values;
    v1::FetchRequest request;
    request.set_topic(kTopic);
    request.set_partition(partition);
    const MonotonicTime deadline = SystemClock().Now() + kPatience;
    while (SystemClock().Now() < deadline) {
      v1::FetchResponse response;
      grpc::ClientContext context;
      const grpc::Status status = consumer_->Fetch(&context, request, &response);
      if (status.error_code() == grpc::StatusCode::UNAVAILABLE) {
        Pause(milliseconds(100));  // while leaders change
        continue;
      }
      if (!status.ok()) break;
      for (const auto& record : response.records()) values.push_back(record.value());
      if (response.next_offset() >= response.high_watermark()) return values;
      request.set_offset(response.next_offset());
    }
    Problem(absl::StrCat("partition ", partition, " can't be read to its end"));
    return values;
  }

  // Sends messages from where `resume` stands until all are answered or the stream ends; calls
  // `halfway` when half of them are.
  template <class Halfway>
  void RunSession(std::optional<v1::ProduceSessionResume>* resume, Halfway halfway) {
    grpc::ClientContext context;
    auto stream = producer_->ProduceSession(&context);
    v1::ProduceSessionRequest request;
    request.mutable_open()->set_topic(kTopic);
    if (resume->has_value()) *request.mutable_open()->mutable_resume() = **resume;
    v1::ProduceSessionResponse answer;
    if (stream->Write(request) && stream->Read(&answer)) {
      *resume = answer.resume();
      int64_t next = (*resume)->next_message_id();
      while ((*resume)->next_message_id() < kMessages) {
        const int64_t answered = (*resume)->next_message_id();
        for (; next < kMessages && next < answered + kPipelined; ++next) {
          v1::ProduceSessionRequest send;
          send.mutable_send()->set_message_id(next);
          send.mutable_send()->add_records()->set_value(absl::StrCat(next));
          if (!stream->Write(send)) break;
        }
        if (!stream->Read(&answer)) break;
        for (const auto& result : answer.results()) {
          if (result.has_error()) Problem("refused for good: " + result.error().message());
        }
        *resume = answer.resume();
        if (answered == kMessages / 2) halfway();
      }
    }
    stream->WritesDone();
    while (stream->Read(&answer)) {
    }
    const grpc::Status status = stream->Finish();
    if (!status.ok()) std::printf("the session ends: %s\n", status.error_message().c_str());
  }

 private:
  std::unique_ptr<v1::TopicService::Stub> topics_;
  std::unique_ptr<v1::ProducerService::Stub> producer_;
  std::unique_ptr<v1::ConsumerService::Stub> consumer_;
};

void SendAndReadThroughOne(const BrokerGroup& group) {
  StubClient client(group.address(1));
  client.CreateTopic();
  std::map<std::string, std::vector<std::string>> sent;
  for (int i = 0; i < 300; ++i) {
    const std::string key = absl::StrCat("key ", i % 30);
    client.Produce(key, absl::StrCat(key, " ", i));
    sent[key].push_back(absl::StrCat(key, " ", i));
  }
  std::map<std::string, std::vector<std::string>> read;
  for (int32_t p = 0; p < kPartitions; ++p) {
    for (const std::string& value : client.ReadAll(p)) {
      read[value.substr(0, value.rfind(' '))].push_back(value);
    }
  }
  if (read != sent) Problem("what was read through one broker isn't what was sent through it");
}

void LoseABroker(BrokerGroup* group) {
  std::vector<size_t> before;
  StubClient first(group->address(1));
  for (int32_t p = 0; p < kPartitions; ++p) before.push_back(first.ReadAll(p).size());
  std::optional<v1::ProduceSessionResume> resume;
  const MonotonicTime deadline = SystemClock().Now() + kPatience;
  int at = 1;
  while (!resume.has_value() || resume->next_message_id() < kMessages) {
    if (SystemClock().Now() >= deadline) return Problem("the session doesn't come to its end");
    StubClient client(group->address(at));
    client.RunSession(&resume, [group] { group->Kill(3); });
    at = 3 - at;
    Pause(milliseconds(100));
  }
  for (int32_t p = 0; p < kPartitions; ++p) {
    std::vector<std::string> values = first.ReadAll(p);
    values.erase(values.begin(), values.begin() + static_cast<ptrdiff_t>(before[p]));
    std::vector<std::string> expected;
    for (int64_t i = p; i < kMessages; i += kPartitions) expected.push_back(absl::StrCat(i));
    if (values != expected) {
      Problem(absl::StrCat("partition ", p, " holds ", values.size(), " messages and not the ",
                           expected.size(), " that were sent, each once and in order"));
    }
  }
}

}  // namespace

void Main(Arguments arguments) {
  BrokerGroup group(arguments.binary, kNodes, arguments.flags);
  if (!group.StartAll()) return;
  SendAndReadThroughOne(group);
  if (problems == 0) LoseABroker(&group);
}

}  // namespace catamaran::cluster::any_broker
