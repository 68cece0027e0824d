// The client of a Consume stream, which a test drives by hand.
#pragma once

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "google/protobuf/text_format.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {

// Its messages leave at once. Requests are written in protobuf's text format.
class ScriptedConsumer final : public StreamWriter<ConsumeAnswer> {
 public:
  using Response = v1::ConsumeResponse;

  static v1::ConsumeRequest Request(const std::string& text) {
    v1::ConsumeRequest request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
    return request;
  }
  void Write(const std::string& text) const { session->OnMessage(Request(text)); }
  void AcknowledgeAll() const {
    Write(Cat("acknowledge { message_id: ", Last(Response::kRecords).records().message_id(), " }"));
  }
  std::vector<Response> All(Response::KindCase kind) const {
    std::vector<Response> all;
    for (const Response& response : responses) {
      if (response.kind_case() == kind) all.push_back(response);
    }
    return all;
  }
  Response Last(Response::KindCase kind) const {
    const std::vector<Response> all = All(kind);
    EXPECT_FALSE(all.empty()) << "no response of kind " << kind;
    return all.empty() ? Response() : all.back();
  }
  Response::Assignment assignment() const { return Last(Response::kAssignment).assignment(); }
  std::string end() const {
    if (!finished.has_value()) return "open";
    return finished->ok() ? "OK" : std::string(ReasonName(ReasonOf(*finished)));
  }

  void Send(ConsumeAnswer answer, size_t bytes) override {
    Response& response = responses.emplace_back();
    ASSERT_TRUE(response.ParseFromString(answer.SerializeAsString()));
    if (response.has_assignment()) token = response.assignment().resume_token();
    for (const auto& record : response.records().records()) offsets.push_back(record.offset());
    session->OnSent(bytes);
  }
  void SendSignOfLife(ConsumeAnswer answer) override {
    const std::string& given = responses.emplace_back(answer.message).alive().resume_token();
    if (!given.empty()) token = given;
    if (replies) Write("alive {}");
  }
  void ReadMore() override { ++reads; }
  void Finish(absl::Status status) override { finished = std::move(status); }

  StreamSession<v1::ConsumeRequest>* session = nullptr;
  bool replies = true;
  int reads = 0;
  std::vector<Response> responses;
  std::vector<int64_t> offsets;
  std::string token;
  std::optional<absl::Status> finished;
};

}  // namespace catamaran::broker
