#include "tests/sim/kafka/front.h"

#include <deque>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/translate.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::sim {
namespace {

// More than the joins of all members, which wait for each other.
constexpr int32_t kFewKafkaCalls = 4;

// A simulated connection, as a session sees its socket. The session owns it.
class SimFrameStream final : public FrameStream,
                             public std::enable_shared_from_this<SimFrameStream> {
 public:
  SimFrameStream(std::unique_ptr<Connection> connection, Executor* shard,
                 std::weak_ptr<FrameReceiver> receiver)
      : connection_(std::move(connection)), shard_(shard), receiver_(std::move(receiver)) {}

  ConnectionEvents Events() {
    // The session can drop the stream while it reads.
    return {.on_message =
                [this](Buffer frame) {
                  unread_.push_back(std::move(frame));
                  shared_from_this()->Read();
                },
            .on_closed =
                [this](const absl::Status&) {
                  has_unread_end_ = true;
                  shared_from_this()->Read();
                }};
  }

  // Clients ask for less than a connection takes, so this fails only if the connection is broken.
  void Send(const std::vector<Buffer>& parts) override {
    connection_->SendParts(parts).IgnoreError();
  }
  size_t queued_bytes() const override { return 0; }
  size_t queued_frames() const override { return 0; }
  void Resume() override {
    if (!unread_.empty() || has_unread_end_)
      shard_->Post([self = shared_from_this()] { self->Read(); });
  }
  void Close(Duration) override {
    connection_.reset();
    unread_.clear();
    has_unread_end_ = false;
  }
  Channel Detach() override { return Channel(); }

 private:
  void Read() {
    const std::shared_ptr<FrameReceiver> receiver = receiver_.lock();
    while (!unread_.empty() && receiver->TakesFrame()) {
      Buffer frame = std::move(unread_.front());
      unread_.pop_front();
      receiver->OnFrame(std::move(frame));
    }
    if (!has_unread_end_ || !receiver->TakesFrame()) return;
    has_unread_end_ = false;
    receiver->OnClosed("");
  }

  std::unique_ptr<Connection> connection_;
  Executor* const shard_;
  const std::weak_ptr<FrameReceiver> receiver_;
  std::deque<Buffer> unread_;
  bool has_unread_end_ = false;
};

}  // namespace

void SimKafkaFront::SetBroker(broker::Broker* broker) {
  broker::BrokerNode& node = broker->node();
  context_ = {.self = broker->self(),
              .service = &node.context(),
              .metadata = &broker->metadata(),
              .groups = &node.group_service(),
              .config = &config_,
              .random = [this] { return random_.Next(); }};
  broker::AdmissionOptions limits{.closed_at_first = true};
  if (plan_.few_calls) limits.calls_max = kFewKafkaCalls;
  broker::kafka::SessionParts parts = {.context = &context_,
                                       .clock = node.context().clock,
                                       .counters = node.context().counters,
                                       .admission = std::make_shared<broker::Admission>(
                                           limits, node.context().counters, node.context().clock),
                                       .warn = warn_,
                                       .held_bytes_max = limits.message_bytes_max};
  const size_t shard = random_.Below(node.replicas().shards().size());
  shard_ = node.replicas().shards()[shard]->executor();
  home_ = std::make_shared<broker::kafka::SessionHome>(std::move(parts), shard, shard_);
}

void SimKafkaFront::Describe(metadata::RegisterBrokerCommand* command) const {
  command->endpoints[broker::kafka::kKafkaEndpoint] = KafkaAddress(context_.self.value());
}

absl::Status SimKafkaFront::Listen() {
  CATAMARAN_ASSIGN_OR_RETURN(listener_, transport_->Listen(KafkaAddress(context_.self.value()),
                                                           shard_, [this](auto connection) {
                                                             return Accept(std::move(connection));
                                                           }));
  return native_->Listen();
}

ConnectionEvents SimKafkaFront::Accept(std::unique_ptr<Connection> connection) {
  const auto session = std::make_shared<broker::kafka::Session>(
      home_,
      std::make_shared<broker::kafka::Conversation>(
          broker::kafka::Login(broker::Caller{.address = absl::StrCat("sim:client:", ++accepted_)}),
          home_->Now()));
  const auto stream = std::make_shared<SimFrameStream>(std::move(connection), shard_, session);
  session->Attach(stream);
  return stream->Events();
}

void SimKafkaFront::Open() {
  home_->parts().admission->Open();
  native_->Open();
}

void SimKafkaFront::Leave() {
  home_->parts().admission->Leave();
  native_->Leave();
}

void SimKafkaFront::Shutdown(MonotonicTime deadline, Task done) {
  shard_->Post([this, deadline, done = std::move(done)]() mutable {
    Stop();
    native_->Shutdown(deadline, std::move(done));
  });
}

void SimKafkaFront::Stop() {
  listener_.reset();
  home_->Stop();
}

}  // namespace catamaran::sim
