// An append stream against a server that ends it.
#include <future>
#include <vector>

#include "absl/strings/str_cat.h"
#include "client/rpc/rpc_client.h"
#include "gtest/gtest.h"

namespace catamaran::client::rpc {
namespace {

constexpr size_t kRequests = 50;

// Takes all requests, answers all except the last one, and fails the stream.
struct FailingService : v1::BatchService::Service {
  std::promise<void> answered;

  grpc::Status AppendStream(grpc::ServerContext*,
                            grpc::ServerReaderWriter<v1::AppendStreamResponse,
                                                     v1::AppendStreamRequest>* stream) override {
    v1::AppendStreamResponse response;
    response.set_correlation_id(-1);
    response.set_credit_bytes(1 << 20);
    stream->Write(response);
    stream->Write(response);  // credits can also arrive between the answers
    std::vector<v1::AppendStreamRequest> requests(kRequests);
    for (v1::AppendStreamRequest& request : requests) stream->Read(&request);
    requests.pop_back();
    for (const v1::AppendStreamRequest& request : requests) {
      response.set_correlation_id(request.correlation_id());
      stream->Write(response);
    }
    answered.set_value();
    return grpc::Status(grpc::StatusCode::INVALID_ARGUMENT, "the last request");
  }
};

TEST(AppendConnection, TheStatusOvertakesNoAnswer) {
  FailingService service;
  int port = 0;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
  const std::unique_ptr<grpc::Server> server = builder.RegisterService(&service).BuildAndStart();
  ASSERT_NE(server, nullptr);

  std::vector<absl::StatusCode> codes;
  std::promise<void> last;
  ClientOptions options;
  options.connect_timeout = std::chrono::minutes(1);
  RpcClient client(options, SystemClock(), "test");
  client.set_append_done([&](core::CorrelationId, const core::AppendAnswer& answer) {
    codes.push_back(answer.status().code());
    // Holds the client back until the other answers are sent, so that the status finds them unread.
    if (codes.size() == 1) service.answered.get_future().wait();
    if (codes.size() == kRequests) last.set_value();
  });
  for (size_t i = 1; i <= kRequests; ++i) {
    core::SendAppend send;
    send.address = absl::StrCat("127.0.0.1:", port);
    send.correlation = core::CorrelationId(static_cast<int64_t>(i));
    client.Append(std::move(send));
  }
  last.get_future().wait();

  std::vector<absl::StatusCode> expected(kRequests, absl::StatusCode::kOk);
  expected.back() = absl::StatusCode::kInvalidArgument;
  EXPECT_EQ(codes, expected);
}

}  // namespace
}  // namespace catamaran::client::rpc
