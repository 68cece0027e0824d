// Writer's rules for retries and doubt, against a server that answers as each test says.
#include "client/writer.h"

#include <gmock/gmock.h>
#include <grpcpp/grpcpp.h>

#include <deque>

#include "base/error.h"
#include "base/mutex.h"
#include "catamaran/v1/cluster_service.grpc.pb.h"
#include "catamaran/v1/transaction_service.grpc.pb.h"
#include "client/admin.h"
#include "google/rpc/error_details.pb.h"
#include "google/rpc/status.pb.h"
#include "tests/harness/broker_group.h"

namespace catamaran::client {
namespace {

grpc::Status Refusal(Reason reason, const std::string& metadata_key = "", int value = 9) {
  google::rpc::ErrorInfo info;
  info.set_domain("catamaran");
  info.set_reason(std::string(ReasonName(reason)));
  if (!metadata_key.empty()) (*info.mutable_metadata())[metadata_key] = std::to_string(value);
  google::rpc::Status details;
  EXPECT_TRUE(details.add_details()->PackFrom(info));
  return {grpc::StatusCode::ABORTED, info.reason(), details.SerializeAsString()};
}

grpc::Status BrokenConnection() { return {grpc::StatusCode::UNAVAILABLE, "broken"}; }

// Every writer is at sequence 7. Changes succeed, except for the failures that a test has queued.
class ScriptedTransactions : public v1::TransactionService::Service {
 public:
  void FailWith(std::deque<grpc::Status> failures) {
    MutexLock lock(&mu_);
    failures_ = std::move(failures);
  }
  void AnswerAsDuplicates() {
    MutexLock lock(&mu_);
    is_duplicate_ = true;
  }
  std::vector<v1::TransactRequest> TakeRequests() {
    MutexLock lock(&mu_);
    return std::exchange(requests_, {});
  }

 private:
  grpc::Status GetWriter(grpc::ServerContext*, const v1::GetWriterRequest*,
                         v1::GetWriterResponse* response) override {
    response->set_sequence(7);
    response->set_state("seven");
    return grpc::Status::OK;
  }
  grpc::Status Transact(grpc::ServerContext*, const v1::TransactRequest* request,
                        v1::TransactResponse* response) override {
    MutexLock lock(&mu_);
    response->set_duplicate(is_duplicate_);
    requests_.push_back(*request);
    return NextAnswer();
  }
  grpc::Status AbortTransaction(grpc::ServerContext*, const v1::AbortTransactionRequest*,
                                v1::AbortTransactionResponse*) override {
    MutexLock lock(&mu_);
    return NextAnswer();
  }
  grpc::Status NextAnswer() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    if (failures_.empty()) return grpc::Status::OK;
    const grpc::Status failure = failures_.front();
    failures_.pop_front();
    return failure;
  }

  Mutex mu_;
  bool is_duplicate_ ABSL_GUARDED_BY(mu_) = false;
  std::deque<grpc::Status> failures_ ABSL_GUARDED_BY(mu_);
  std::vector<v1::TransactRequest> requests_ ABSL_GUARDED_BY(mu_);
};

// Admin asks for the feature level before its first call.
class FinalizedCluster : public v1::ClusterService::Service {
  grpc::Status GetClusterInfo(grpc::ServerContext*, const v1::GetClusterInfoRequest*,
                              v1::GetClusterInfoResponse* response) override {
    response->set_feature_level(24);
    return grpc::Status::OK;
  }
};

class WriterTest : public testing::Test {
 protected:
  void SetUp() override {
    int port = 0;
    grpc::ServerBuilder builder;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    server_ = builder.RegisterService(&service_).RegisterService(&cluster_).BuildAndStart();
    options_.bootstrap = {absl::StrCat("127.0.0.1:", port)};
    options_.retry_backoff_min = options_.retry_backoff_max = std::chrono::milliseconds(1);
    writer_ = Writer::Open(options_, "w", Codec::kLz4).value();
  }

  absl::Status Write(const std::string& value) {
    return writer_->Transact({{.topic = "t", .value = value}}).status();
  }

  ScriptedTransactions service_;
  FinalizedCluster cluster_;
  std::unique_ptr<grpc::Server> server_;
  ClientOptions options_;
  std::unique_ptr<Writer> writer_;
};

TEST_F(WriterTest, ContinuesTheSequenceAndKeepsTheState) {
  ASSERT_TRUE(Write("a").ok());
  ASSERT_TRUE(writer_->Transact({}, std::nullopt, "").ok());
  const auto requests = service_.TakeRequests();
  ASSERT_EQ(requests.size(), 2u);
  EXPECT_EQ(requests[0].sequence(), 8);
  EXPECT_EQ(requests[0].state(), "seven");
  EXPECT_EQ(requests[0].compression(), v1::COMPRESSION_LZ4);
  EXPECT_EQ(requests[1].sequence(), 9);
  EXPECT_EQ(requests[1].state(), "");
  EXPECT_EQ(writer_->sequence(), 9);
  EXPECT_EQ(writer_->state(), "");
}

TEST_F(WriterTest, SendsTheSameRequestUntilItIsAnswered) {
  service_.FailWith(
      {Refusal(Reason::kTransactionPending), BrokenConnection(), Refusal(Reason::kOutcomeUnknown)});
  ASSERT_TRUE(Write("a").ok());
  const auto requests = service_.TakeRequests();
  ASSERT_EQ(requests.size(), 4u);
  for (const v1::TransactRequest& request : requests) {
    EXPECT_EQ(request.SerializeAsString(), requests[0].SerializeAsString());
  }
  EXPECT_TRUE(Write("b").ok());
}

TEST_F(WriterTest, ARefusalChangesNothing) {
  service_.FailWith(
      {Refusal(Reason::kOverloaded), Refusal(Reason::kVersionMismatch, "committed_offset")});
  EXPECT_EQ(ReasonOf(writer_->Transact({}, std::nullopt, "eight").status()),
            Reason::kVersionMismatch);
  EXPECT_EQ(writer_->state(), "seven");
  EXPECT_TRUE(Write("other content").ok());
  EXPECT_EQ(service_.TakeRequests().back().sequence(), 8);
}

TEST_F(WriterTest, InDoubtItAcceptsOnlyTheSameContent) {
  service_.FailWith({BrokenConnection(), Refusal(Reason::kFencedMemberEpoch)});
  const absl::Status doubt = Write("a");
  EXPECT_EQ(ReasonOf(doubt), Reason::kOutcomeUnknown);
  EXPECT_THAT(std::string(doubt.message()), testing::HasSubstr("FENCED_MEMBER_EPOCH"));
  service_.TakeRequests();
  EXPECT_EQ(ReasonOf(Write("b")), Reason::kOutcomeUnknown);
  EXPECT_TRUE(service_.TakeRequests().empty());

  service_.FailWith({Refusal(Reason::kPermissionDenied)});
  EXPECT_EQ(ReasonOf(Write("a")), Reason::kOutcomeUnknown) << "the first attempt can still arrive";
  EXPECT_TRUE(Write("a").ok());
  EXPECT_TRUE(Write("b").ok());
  EXPECT_EQ(writer_->sequence(), 9);
}

TEST_F(WriterTest, AnotherInstanceEndsItAlsoInDoubt) {
  service_.FailWith({BrokenConnection(), Refusal(Reason::kVersionMismatch, "last_sequence", 8)});
  EXPECT_EQ(ReasonOf(Write("a")), Reason::kVersionMismatch);
  EXPECT_EQ(NumberIn(Write("a"), "last_sequence"), 8);
  EXPECT_EQ(service_.TakeRequests().size(), 2u);
}

TEST_F(WriterTest, AnyOtherLastSequenceLeavesItInDoubt) {
  for (const int last : {9, 0}) {
    service_.FailWith(
        {BrokenConnection(), Refusal(Reason::kVersionMismatch, "last_sequence", last)});
    EXPECT_EQ(ReasonOf(Write("a")), Reason::kOutcomeUnknown) << last;
  }
}

TEST_F(WriterTest, WithoutDoubtEveryLastSequenceEndsIt) {
  service_.FailWith({Refusal(Reason::kVersionMismatch, "last_sequence", 0)});
  EXPECT_EQ(ReasonOf(Write("a")), Reason::kVersionMismatch);
  EXPECT_EQ(ReasonOf(Write("b")), Reason::kVersionMismatch);
}

TEST_F(WriterTest, ADuplicateIsItsOwnOnlyInDoubt) {
  service_.AnswerAsDuplicates();
  service_.FailWith({BrokenConnection()});
  EXPECT_TRUE(Write("a").ok());
  service_.FailWith({BrokenConnection(), Refusal(Reason::kPermissionDenied)});
  EXPECT_EQ(ReasonOf(Write("b")), Reason::kOutcomeUnknown);
  EXPECT_TRUE(Write("b").ok());

  service_.FailWith({Refusal(Reason::kOverloaded)});
  EXPECT_EQ(ReasonOf(Write("c")), Reason::kVersionMismatch);
  service_.TakeRequests();
  EXPECT_EQ(NumberIn(Write("d"), "last_sequence"), 10);
  EXPECT_TRUE(service_.TakeRequests().empty());
  EXPECT_EQ(writer_->sequence(), 9);
}

TEST_F(WriterTest, RefusesTextsThatTheBrokerCouldNotParse) {
  EXPECT_EQ(ReasonOf(Writer::Open(options_, "\xff").status()), Reason::kInvalidArgument);
  for (const WriterRecord& record :
       {WriterRecord{.topic = "\xff"}, WriterRecord{.topic = "t", .headers = {{"\xff", "v"}}}}) {
    EXPECT_EQ(ReasonOf(writer_->Transact({record}).status()), Reason::kInvalidArgument);
  }
  EXPECT_TRUE(Write("\xff").ok());
}

TEST_F(WriterTest, WaitsForABrokerBeyondTheConnectTimeout) {
  const cluster::BrokerGroup never_started(CATAMARAND, 1);
  options_.bootstrap = never_started.addresses();
  options_.connect_timeout = std::chrono::milliseconds(100);
  options_.request_timeout = std::chrono::seconds(1);
  const MonotonicTime start = SystemClock().Now();
  EXPECT_EQ(ReasonOf(Writer::Open(options_, "w").status()), Reason::kLeaderUnknown);
  EXPECT_GE(SystemClock().Now() - start, options_.request_timeout / 2);
}

TEST_F(WriterTest, AnAbortWithAnUnknownOutcomeIsNotRepeated) {
  service_.FailWith({BrokenConnection()});
  EXPECT_EQ(ReasonOf(Admin::Create(options_).value()->AbortTransaction("w")),
            Reason::kOutcomeUnknown);
}

}  // namespace
}  // namespace catamaran::client
