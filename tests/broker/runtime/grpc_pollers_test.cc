// Which thread runs the callback of a write.
#include "broker/runtime/grpc_pollers.h"

#include "base/text.h"
#include "base/thread_executor.h"
#include "grpcpp/generic/async_generic_service.h"
#include "grpcpp/generic/generic_stub.h"
#include "grpcpp/grpcpp.h"
#include "tests/broker/peer/peer_fixture.h"

namespace catamaran::broker {
namespace {

// The server's side of one stream.
class WritingStream final : public grpc::CallbackGenericService,
                            public grpc::ServerGenericBidiReactor {
 public:
  grpc::ServerGenericBidiReactor* CreateReactor(grpc::GenericCallbackServerContext*) override {
    opened.Add();
    return this;
  }
  void OnWriteDone(bool ok) override {
    EXPECT_TRUE(ok);
    callback_ = is_own ? RunningCallback() : this;
    if (EventLoop::Current() != nullptr) {
      EXPECT_FALSE(starting) << "the callback ran within the start of its write";
      ++done_on_a_loop;
    }
    written.Add();
  }
  void OnDone() override { ended.Add(); }

  void Write() {
    starting = true;
    {
      const CallbackOnThisLoop scope(callback_);
      StartWrite(&message_);
    }
    starting = false;
  }

  bool is_own = true;     // the scope names the write's callback
  bool starting = false;  // of the thread that writes
  int done_on_a_loop = 0;
  Gate opened;
  Gate written;
  Gate ended;

 private:
  CallbackId callback_ = nullptr;
  grpc::Slice byte_{"x", 1};
  const grpc::ByteBuffer message_{&byte_, 1};
};

class SilentCaller final : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  void OnDone(const grpc::Status&) override { ended.Add(); }
  Gate ended;
};

// Returns how many of the callbacks ran on an event loop. All of them must run.
int WriteFrom(Executor& writer, bool is_own = true) {
  constexpr int kWrites = 200;
  StartGrpcPollers();
  WritingStream stream;
  stream.is_own = is_own;
  int port = 0;
  const auto server = grpc::ServerBuilder()
                          .AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port)
                          .RegisterCallbackGenericService(&stream)
                          .BuildAndStart();
  grpc::GenericStub stub(
      grpc::CreateChannel(Cat("127.0.0.1:", port), grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  SilentCaller caller;
  stub.PrepareBidiStreamingCall(&context, "/any/method", {}, &caller);
  caller.StartCall();
  EXPECT_TRUE(stream.opened.WaitFor(1));
  for (int count = 1; count <= kWrites; ++count) {
    RunOn(writer, [&] { stream.Write(); });
    EXPECT_TRUE(stream.written.WaitFor(count));
  }
  stream.Finish(grpc::Status::OK);
  EXPECT_TRUE(stream.ended.WaitFor(1));
  context.TryCancel();
  EXPECT_TRUE(caller.ended.WaitFor(1));
  return stream.done_on_a_loop;
}

// Not each one: a poller that is busy with the connection can end a write, too.
TEST(GrpcPollersTest, AnEventLoopRunsTheCallbacksOfItsOwnWrites) {
  EventLoop loop("shard", SystemClock());
  EXPECT_GT(WriteFrom(loop), 0);
}

TEST(GrpcPollersTest, AnEventLoopPassesOtherCallbacksOn) {
  EventLoop loop("shard", SystemClock());
  EXPECT_EQ(WriteFrom(loop, /*is_own=*/false), 0);
}

TEST(GrpcPollersTest, AThreadThatMayBlockLeavesThemToThePollers) {
  EXPECT_EQ(WriteFrom(*MakeThreadExecutor("steps", SystemClock())), 0);
}

TEST(GrpcPollersTest, RunTheCallbacksOfCalls) {
  StartGrpcPollers();
  grpc::GenericStub stub(grpc::CreateChannel(FreeEndpoint(), grpc::InsecureChannelCredentials()));
  grpc::ClientContext context;
  grpc::Slice nothing;
  grpc::ByteBuffer request(&nothing, 1), response;
  char thread[16] = {};
  Gate done;
  stub.UnaryCall(&context, "/no/method", {}, &request, &response, [&](const grpc::Status&) {
    pthread_getname_np(pthread_self(), thread, sizeof(thread));
    done.Add();
  });
  ASSERT_TRUE(done.WaitFor(1));
  EXPECT_STREQ(thread, kGrpcPollerName);
}

}  // namespace
}  // namespace catamaran::broker
