// Unary calls over a real connection: round trips and every kind of bad input.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <functional>
#include <thread>

#include "base/error.h"
#include "broker/front/grpc/services.h"
#include "tests/broker/front/grpc/rpc_fixture.h"

namespace catamaran::broker {
namespace {

class RpcTest : public testing::Test {
 protected:
  void SetUp() override {
    topic_id_ = broker_.CreateTopic("t", 2);
    channel_ = broker_.Channel();
    batch_ = v1::BatchService::NewStub(channel_);
    produce_ = v1::ProducerService::NewStub(channel_);
    consume_ = v1::ConsumerService::NewStub(channel_);
    topics_ = v1::TopicService::NewStub(channel_);
  }

  static void SetDeadline(grpc::ClientContext& context, int seconds = 30) {
    context.set_deadline(
        gpr_time_add(gpr_now(GPR_CLOCK_REALTIME), gpr_time_from_seconds(seconds, GPR_TIMESPAN)));
  }
  // Appends one batch; the reason of the refusal, or "" when it was stored.
  std::string AppendReason(std::string batch, int partition = 0,
                           std::optional<std::string> topic_id = std::nullopt) {
    v1::AppendBatchesRequest request;
    auto* entry = request.add_batches();
    entry->mutable_partition()->set_topic_id(topic_id.value_or(topic_id_));
    entry->mutable_partition()->set_partition(partition);
    entry->set_batch(std::move(batch));
    v1::AppendBatchesResponse response;
    grpc::ClientContext context;
    SetDeadline(context);
    grpc::Status status = batch_->AppendBatches(&context, request, &response);
    if (!status.ok()) return "status " + InfoOf(status).reason();
    EXPECT_EQ(response.results_size(), 1);
    if (response.results(0).has_receipt()) return "";
    EXPECT_NE(response.results(0).error().message(), "");
    EXPECT_NE(response.results(0).error().code(), 0);
    return response.results(0).error().reason();
  }
  grpc::Status Produce(const std::function<void(v1::ProduceRequest*)>& change,
                       v1::ProduceResponse* response) {
    v1::ProduceRequest request;
    request.set_topic("t");
    request.add_records()->set_value("v");
    change(&request);
    grpc::ClientContext context;
    SetDeadline(context);
    return produce_->Produce(&context, request, response);
  }
  std::string ProduceReason(const std::function<void(v1::ProduceRequest*)>& change) {
    v1::ProduceResponse response;
    grpc::Status status = Produce(change, &response);
    if (status.ok()) {
      return response.results(0).has_receipt() ? "" : response.results(0).error().reason();
    }
    EXPECT_EQ(InfoOf(status).domain(), "catamaran");
    return InfoOf(status).reason();
  }
  std::string FetchReason(const std::function<void(v1::FetchRequest*)>& change) {
    v1::FetchRequest request;
    request.set_topic("t");
    change(&request);
    v1::FetchResponse response;
    grpc::ClientContext context;
    SetDeadline(context);
    grpc::Status status = consume_->Fetch(&context, request, &response);
    return status.ok() ? "" : InfoOf(status).reason();
  }

  // Any method, with any bytes as its request.
  grpc::Status CallWithBytes(const std::string& method, const std::string& bytes,
                             std::string* answer = nullptr) {
    grpc::GenericStub generic(channel_);
    grpc::CompletionQueue queue;
    grpc::ClientContext context;
    SetDeadline(context);
    grpc::Slice slice(bytes);
    grpc::ByteBuffer request(&slice, 1);
    grpc::ByteBuffer response;
    grpc::Status status;
    auto rpc = generic.PrepareUnaryCall(&context, method, request, &queue);
    rpc->StartCall();
    rpc->Finish(&response, &status, nullptr);
    void* tag;
    bool ok;
    queue.Next(&tag, &ok);
    grpc::Slice text;
    if (answer != nullptr && status.ok() && response.DumpToSingleSlice(&text).ok()) {
      answer->assign(reinterpret_cast<const char*>(text.begin()), text.size());
    }
    return status;
  }

  RealBroker broker_;
  std::string topic_id_;
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<v1::BatchService::Stub> batch_;
  std::unique_ptr<v1::ProducerService::Stub> produce_;
  std::unique_ptr<v1::ConsumerService::Stub> consume_;
  std::unique_ptr<v1::TopicService::Stub> topics_;
};

TEST_F(RpcTest, BinaryRoundTripOfBothWays) {
  const std::string binary("\0\xff\x80\n", 4);
  v1::ProduceResponse produced;
  grpc::Status status = Produce(
      [&](v1::ProduceRequest* request) {
        request->set_partition(1);
        request->set_compression(v1::COMPRESSION_ZSTD);
        v1::Record* record = request->mutable_records(0);
        record->set_key(binary);
        record->set_value(binary);
        v1::RecordHeader* header = record->add_headers();
        header->set_key("h");
        header->set_value(binary);
      },
      &produced);
  ASSERT_TRUE(status.ok()) << status.error_message();
  ASSERT_TRUE(produced.results(0).has_receipt()) << produced.DebugString();

  v1::FetchRequest request;
  request.set_topic("t");
  request.set_partition(1);
  v1::FetchResponse response;
  grpc::ClientContext context;
  SetDeadline(context);
  ASSERT_TRUE(consume_->Fetch(&context, request, &response).ok());
  ASSERT_EQ(response.records_size(), 1);
  EXPECT_EQ(response.records(0).key(), binary);
  EXPECT_EQ(response.records(0).value(), binary);
  EXPECT_EQ(response.records(0).headers(0).value(), binary);

  // The fast way reads the same batch, and what it stored comes back byte for byte but for the
  // fields that the broker writes.
  const std::string batch = MakeBatch(3, 50, Codec::kLz4);
  EXPECT_EQ(AppendReason(batch), "");
  v1::FetchBatchesRequest fetch;
  for (int i = 0; i < 2; ++i) {
    auto* partition = fetch.add_partitions();
    partition->mutable_partition()->set_topic_id(topic_id_);
    partition->mutable_partition()->set_partition(i);
  }
  v1::FetchBatchesResponse fetched;
  grpc::ClientContext fetch_context;
  SetDeadline(fetch_context);
  ASSERT_TRUE(batch_->FetchBatches(&fetch_context, fetch, &fetched).ok());
  ASSERT_EQ(fetched.partitions_size(), 2);
  EXPECT_EQ(fetched.partitions(0).batches().substr(16), batch.substr(16));
  EXPECT_EQ(fetched.partitions(0).next_offset(), 3);
  EXPECT_EQ(fetched.partitions(1).next_offset(), 1);
}

TEST_F(RpcTest, BadBatchesAreRefusedWithTheirReason) {
  const std::string good = MakeBatch(3, 100);
  auto patched = [&](size_t position, char value) {
    std::string batch = good;
    batch[position] = value;
    return batch;
  };
  EXPECT_EQ(AppendReason(""), "CORRUPT_BATCH");
  EXPECT_EQ(AppendReason("short"), "CORRUPT_BATCH");
  EXPECT_EQ(AppendReason(good.substr(0, good.size() - 1)), "CORRUPT_BATCH");
  EXPECT_EQ(AppendReason(good + "x"), "CORRUPT_BATCH");
  EXPECT_EQ(AppendReason(good + good), "CORRUPT_BATCH");
  EXPECT_EQ(AppendReason(patched(16, 1)), "CORRUPT_BATCH") << "another magic";
  EXPECT_EQ(AppendReason(patched(good.size() - 1, '!')), "CORRUPT_BATCH") << "wrong CRC";
  EXPECT_EQ(AppendReason(patched(8, '\x7f')), "CORRUPT_BATCH") << "a length of 2 GB";
  EXPECT_EQ(AppendReason(patched(8, '\xff')), "CORRUPT_BATCH") << "a negative length";
  EXPECT_NE(AppendReason(patched(7, 1)), "") << "base offset isn't 0";
  EXPECT_EQ(AppendReason(MakeBatch(1, 2 << 20)), "RECORD_TOO_LARGE");
  // A bomb: well-formed zstd that grows beyond the bound.
  std::string bomb = MakeBatch(1, 60 << 20, Codec::kZstd);
  EXPECT_LT(bomb.size(), 1u << 20);
  std::string reason = AppendReason(bomb);
  EXPECT_TRUE(reason.empty() || reason == "RECORD_TOO_LARGE") << reason;
  EXPECT_EQ(AppendReason(good, 2), "UNKNOWN_PARTITION");
  EXPECT_EQ(AppendReason(good, -1), "UNKNOWN_PARTITION");
  EXPECT_EQ(AppendReason(good, 0, "short"), "INVALID_ARGUMENT");
  EXPECT_EQ(AppendReason(good, 0, std::string(16, 'x')), "UNKNOWN_TOPIC");
  EXPECT_EQ(AppendReason(good), "") << "and a good one still goes";
}

TEST_F(RpcTest, TransactionalAndControlBatchesAreRefused) {
  BatchBuilderOptions options;
  options.transactional = true;
  options.producer_id = ProducerId(0);
  options.producer_epoch = ProducerEpoch(0);
  options.base_sequence = Sequence(0);
  BatchBuilder builder(options);
  builder.Add(TimestampMs(1'000), std::nullopt, "x");
  EXPECT_EQ(AppendReason(builder.Build().value()), "NOT_SUPPORTED");
}

TEST_F(RpcTest, BadProduceRequestsAreRefusedWithTheirReason) {
  using Request = v1::ProduceRequest;
  EXPECT_EQ(ProduceReason([](Request*) {}), "");
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_topic(""); }), "INVALID_ARGUMENT");
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_topic("missing"); }), "UNKNOWN_TOPIC");
  for (const std::string& name : {std::string("a/b"), std::string(".."), std::string("a\0b", 3),
                                  std::string(250, 'x'), std::string(100'000, 'y')}) {
    EXPECT_EQ(ProduceReason([&](Request* r) { r->set_topic(name); }), "INVALID_TOPIC_NAME");
  }
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_topic_id("abc"); }), "INVALID_ARGUMENT");
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_topic_id(std::string(16, 'x')); }),
            "TOPIC_ID_MISMATCH");
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_partition(7); }), "UNKNOWN_PARTITION");
  EXPECT_EQ(ProduceReason([](Request* r) { r->clear_records(); }), "INVALID_ARGUMENT");
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_timeout_ms(-1); }), "INVALID_ARGUMENT");
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_timeout_ms(300'001); }), "INVALID_ARGUMENT");
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_acks(static_cast<v1::Acks>(9)); }),
            "INVALID_ARGUMENT");
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_compression(static_cast<v1::Compression>(9)); }),
            "UNSUPPORTED_COMPRESSION");
  EXPECT_EQ(ProduceReason([](Request* r) { r->set_base_sequence(1); }), "INVALID_ARGUMENT");
  EXPECT_EQ(ProduceReason([](Request* r) { r->mutable_producer()->set_producer_id(1); }),
            "INVALID_ARGUMENT");
  EXPECT_EQ(ProduceReason([](Request* r) { r->mutable_records(0)->set_timestamp_ms(-2); }),
            "INVALID_TIMESTAMP");
  EXPECT_EQ(ProduceReason([](Request* r) { r->mutable_records(0)->set_timestamp_ms(INT64_MAX); }),
            "INVALID_TIMESTAMP");
  EXPECT_EQ(ProduceReason(
                [](Request* r) { r->mutable_records(0)->set_value(std::string(3 << 20, 'x')); }),
            "RECORD_TOO_LARGE");
  v1::ProduceResponse none;
  ASSERT_TRUE(Produce([](Request* r) { r->set_acks(v1::ACKS_NONE); }, &none).ok());
  EXPECT_EQ(none.results(0).receipt().base_offset(), -1);
}

TEST_F(RpcTest, BadFetchesAreRefusedWithTheirReason) {
  using Request = v1::FetchRequest;
  EXPECT_EQ(FetchReason([](Request* r) { r->set_offset(-1); }), "OFFSET_OUT_OF_RANGE");
  EXPECT_EQ(FetchReason([](Request* r) { r->set_offset(INT64_MAX); }), "OFFSET_OUT_OF_RANGE");
  EXPECT_EQ(FetchReason([](Request* r) { r->set_offset(INT64_MIN); }), "OFFSET_OUT_OF_RANGE");
  EXPECT_EQ(FetchReason([](Request* r) { r->set_max_wait_ms(60'001); }), "INVALID_ARGUMENT");
  EXPECT_EQ(FetchReason([](Request* r) { r->set_max_records(-1); }), "INVALID_ARGUMENT");
  EXPECT_EQ(FetchReason([](Request* r) { r->set_max_bytes(-1); }), "INVALID_ARGUMENT");
  EXPECT_EQ(FetchReason([](Request* r) { r->set_partition(-1); }), "UNKNOWN_PARTITION");
  EXPECT_EQ(FetchReason([](Request* r) { r->set_topic("gone"); }), "UNKNOWN_TOPIC");
}

TEST_F(RpcTest, TheDetailsCarryWhatTheSentenceSays) {
  v1::FetchRequest request;
  request.set_topic("t");
  request.set_offset(42);
  v1::FetchResponse response;
  grpc::ClientContext context;
  SetDeadline(context);
  grpc::Status status = consume_->Fetch(&context, request, &response);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::OUT_OF_RANGE);
  google::rpc::ErrorInfo info = InfoOf(status);
  EXPECT_EQ(info.reason(), "OFFSET_OUT_OF_RANGE");
  EXPECT_EQ(info.metadata().at("log_start"), "0");
  EXPECT_EQ(info.metadata().at("log_end"), "0");
}

TEST_F(RpcTest, OversizedRequestsAreRefusedAndTheConnectionLives) {
  AdmissionOptions options;
  options.message_bytes_max = 100'000;
  RealBroker small(options);
  small.CreateTopic("t");
  auto stub = v1::ProducerService::NewStub(small.Channel());
  auto produce = [&](size_t bytes) {
    v1::ProduceRequest request;
    request.set_topic("t");
    request.add_records()->set_value(std::string(bytes, 'x'));
    v1::ProduceResponse response;
    grpc::ClientContext context;
    SetDeadline(context);
    return stub->Produce(&context, request, &response);
  };
  EXPECT_TRUE(produce(90'000).ok());
  EXPECT_EQ(InfoOf(produce(200'000)).reason(), "REQUEST_TOO_LARGE");
  // Far above it gRPC itself refuses.
  EXPECT_EQ(produce(20'000'000).error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_TRUE(produce(90'000).ok());
}

// An empty record has two bytes on the wire and a hundred in memory.
TEST_F(RpcTest, ARequestThatWouldGrowPastItsBoundIsRefusedBeforeItIsDecoded) {
  const std::string head("\x0a\x01t", 3);  // topic: "t"
  std::string empty_records = head;
  while (empty_records.size() < 10u << 20) empty_records.append("\x22\x00", 2);
  const grpc::Status status = CallWithBytes("/catamaran.v1.ProducerService/Produce", empty_records);
  const google::rpc::ErrorInfo info = InfoOf(status);
  EXPECT_EQ(info.reason(), "REQUEST_TOO_LARGE") << status.error_message();
  EXPECT_EQ(info.metadata().at("bytes"), std::to_string(empty_records.size()));
  EXPECT_EQ(info.metadata().at("limit"), std::to_string(128 << 20));

  // The most records that a request may have, as small as people send them.
  v1::ProduceResponse response;
  const grpc::Status produced = Produce(
      [](v1::ProduceRequest* request) {
        request->clear_records();
        for (int i = 0; i < 100'000; ++i) {
          v1::Record* record = request->add_records();
          record->set_key(std::to_string(i % 100));
          record->set_value("1");
        }
      },
      &response);
  EXPECT_TRUE(produced.ok()) << produced.error_message();
  ASSERT_EQ(response.results_size(), 2);
  for (const auto& result : response.results()) EXPECT_TRUE(result.has_receipt());
}

// 20 MB of zeros are 20 kB then.
TEST_F(RpcTest, ACompressedRequestIsDecompressedUpToTheLimit) {
  const auto produce = [&](size_t bytes, grpc_compression_algorithm algorithm) {
    v1::ProduceRequest request;
    request.set_topic("t");
    request.set_partition(0);
    for (int i = 0; i < 10; ++i) request.add_records()->set_value(std::string(bytes / 10, '\0'));
    request.set_compression(v1::COMPRESSION_GZIP);
    v1::ProduceResponse response;
    grpc::ClientContext context;
    SetDeadline(context);
    context.set_compression_algorithm(algorithm);
    const grpc::Status status = produce_->Produce(&context, request, &response);
    if (!status.ok()) return InfoOf(status).reason();
    EXPECT_TRUE(response.results(0).has_receipt()) << response.DebugString();
    return std::string();
  };
  for (const auto algorithm : {GRPC_COMPRESS_GZIP, GRPC_COMPRESS_DEFLATE}) {
    EXPECT_EQ(produce(10'000'000, algorithm), "");
    EXPECT_EQ(produce(20'000'000, algorithm), "REQUEST_TOO_LARGE");
  }
}

TEST_F(RpcTest, BytesThatAreNoMessageAreInvalid) {
  for (const std::string& bytes : {std::string("\x0a\x05t", 3), std::string("\x0a\x01\xff", 3)}) {
    const grpc::Status status = CallWithBytes("/catamaran.v1.ProducerService/Produce", bytes);
    EXPECT_EQ(InfoOf(status).reason(), "INVALID_ARGUMENT") << status.error_message();
    EXPECT_THAT(status.error_message(), testing::HasSubstr("catamaran.v1.ProduceRequest"));
  }
}

TEST_F(RpcTest, CallsPastTheLimitAreRefusedAndTheOthersLive) {
  AdmissionOptions options;
  options.calls_max = 4;
  RealBroker small(options);
  small.CreateTopic("t");
  auto stub = v1::ConsumerService::NewStub(small.Channel());
  std::atomic<int> refused{0};
  std::vector<std::thread> threads;
  for (int i = 0; i < 10; ++i) {
    threads.emplace_back([&] {
      v1::FetchRequest request;
      request.set_topic("t");
      request.set_max_wait_ms(1'000);
      v1::FetchResponse response;
      grpc::ClientContext context;
      SetDeadline(context);
      grpc::Status status = stub->Fetch(&context, request, &response);
      if (InfoOf(status).reason() == "OVERLOADED") ++refused;
    });
  }
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(refused, 6);
  EXPECT_EQ(small.admission().calls(), 0);
}

// The port that other brokers call, with the same handlers.
class ListenerForBrokers {
 public:
  explicit ListenerForBrokers(RealBroker& broker)
      : services_(MakeServices(broker.parts(), ListenerKind::kBrokers)) {
    grpc::ServerBuilder builder;
    int port = 0;
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port);
    for (const auto& service : services_) builder.RegisterService(service.get());
    server_ = builder.BuildAndStart();
    channel = grpc::CreateChannel("127.0.0.1:" + std::to_string(port),
                                  grpc::InsecureChannelCredentials());
  }
  ~ListenerForBrokers() { server_->Shutdown(gpr_now(GPR_CLOCK_MONOTONIC)); }
  std::shared_ptr<grpc::Channel> channel;

 private:
  std::vector<std::unique_ptr<grpc::Service>> services_;
  std::unique_ptr<grpc::Server> server_;
};

TEST_F(RpcTest, OnlyBrokersCanSayWhoCalls) {
  ListenerForBrokers brokers(broker_);
  // Reads by brokers themselves aren't counted as reads of consumers.
  const auto counted = [&](const std::shared_ptr<grpc::Channel>& channel) {
    const int64_t before = broker_.counters().Get(Counter::kFetchRequests);
    v1::FetchRequest request;
    request.set_topic("t");
    grpc::ClientContext context;
    SetDeadline(context);
    context.AddMetadata(kCallerKey, EncodeCaller(BrokerItself()));
    v1::FetchResponse response;
    EXPECT_TRUE(v1::ConsumerService::NewStub(channel)->Fetch(&context, request, &response).ok());
    return broker_.counters().Get(Counter::kFetchRequests) - before;
  };
  EXPECT_EQ(counted(broker_.Channel()), 1) << "a client claims it";
  EXPECT_EQ(counted(brokers.channel), 0);
}

TEST_F(RpcTest, OnlyTheBrokersPortHasThePeerServiceAndOnlyForBrokers) {
  ListenerForBrokers brokers(broker_);
  for (const MethodInfo& info : kMethods) {
    if (info.is_public()) continue;
    const std::string path = "/" + std::string(info.full_name);
    const std::shared_ptr<grpc::Channel> clients = std::exchange(channel_, brokers.channel);
    EXPECT_EQ(InfoOf(CallWithBytes(path, "")).reason(), "PERMISSION_DENIED") << path;
    channel_ = clients;
    EXPECT_EQ(CallWithBytes(path, "").error_code(), grpc::StatusCode::UNIMPLEMENTED) << path;
  }
}

TEST_F(RpcTest, BrokersForwardNoStreams) {
  ListenerForBrokers brokers(broker_);
  grpc::ClientContext context;
  SetDeadline(context);
  const auto stream = v1::BatchService::NewStub(brokers.channel)->FetchStream(&context);
  v1::FetchStreamResponse response;
  EXPECT_FALSE(stream->Read(&response));
  EXPECT_EQ(InfoOf(stream->Finish()).reason(), "NOT_SUPPORTED");
}

// What it knows stands still: a client must go to another broker.
TEST_F(RpcTest, ABrokerThatWasRemovedRefusesAllCalls) {
  EXPECT_EQ(FetchReason([](v1::FetchRequest*) {}), "");
  broker_.admission().Leave();
  broker_.admission().Open();
  EXPECT_EQ(FetchReason([](v1::FetchRequest*) {}), "LEADER_UNKNOWN");
}

TEST_F(RpcTest, ALongPollWakesAtOnce) {
  auto fetch = std::thread([&] {
    v1::FetchRequest request;
    request.set_topic("t");
    request.set_partition(0);
    request.set_max_wait_ms(30'000);
    v1::FetchResponse response;
    grpc::ClientContext context;
    SetDeadline(context);
    EXPECT_TRUE(consume_->Fetch(&context, request, &response).ok());
    EXPECT_EQ(response.records_size(), 1);
  });
  while (broker_.admission().calls() == 0) std::this_thread::yield();
  EXPECT_EQ(ProduceReason([](v1::ProduceRequest* r) { r->set_partition(0); }), "");
  MonotonicTime produced = SystemClock().Now();
  fetch.join();
  EXPECT_LT(SystemClock().Now() - produced, std::chrono::seconds(5));
}

TEST_F(RpcTest, ACallForAnotherClusterIsRefused) {
  const auto reason_for = [this](const std::string& cluster) {
    v1::InitProducerIdResponse response;
    grpc::ClientContext context;
    SetDeadline(context);
    context.AddMetadata("catamaran-cluster-id", cluster);
    const grpc::Status status = produce_->InitProducerId(&context, {}, &response);
    return status.ok() ? "" : InfoOf(status).reason();
  };
  EXPECT_EQ(reason_for(broker_.node().context().metadata->image()->cluster_id().uuid.ToString()),
            "");
  EXPECT_EQ(reason_for("00000000-0000-4000-8000-000000000001"), "LEADER_UNKNOWN");
}

TEST_F(RpcTest, HealthAndReflectionAnswer) {
  // By their full names, as probes call them.
  auto call = [&](const std::string& method) {
    std::string answer;
    const grpc::Status status = CallWithBytes(method, "", &answer);
    EXPECT_TRUE(status.ok()) << status.error_message();
    return answer;
  };
  EXPECT_EQ(call("/grpc.health.v1.Health/Check"), std::string("\x08\x01", 2)) << "SERVING";
  broker_.server().SetServing(false);
  EXPECT_EQ(call("/grpc.health.v1.Health/Check"), std::string("\x08\x02", 2)) << "NOT_SERVING";
  // The request file_containing_symbol.
  std::string file;
  const grpc::Status described =
      CallWithBytes("/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
                    "\x22\x15grpc.health.v1.Health", &file);
  EXPECT_TRUE(described.ok()) << described.error_message();
  EXPECT_NE(file.find("HealthCheckRequest"), std::string::npos);
}

}  // namespace
}  // namespace catamaran::broker
