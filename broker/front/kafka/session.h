// One connection of a client: runs its requests, and answers them in their order.
//
// A request begins when the one before it is answered, as in Kafka. Produce requests overlap: the
// next one begins as soon as the batches are on their way to their partitions.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "base/net/frame_stream.h"
#include "broker/front/admission.h"
#include "broker/front/kafka/apis.h"
#include "broker/front/kafka/held_requests.h"

namespace catamaran::broker::kafka {

inline constexpr size_t kOverlappingRequestsMax = 64;

class SessionHome;

// Use it on its home's executor.
class Session final : public FrameReceiver,
                      public Admission::Untaken,
                      public Admission::Waiter,
                      public std::enable_shared_from_this<Session> {
 public:
  Session(std::shared_ptr<SessionHome> home, std::shared_ptr<Conversation> conversation);

  void Attach(std::shared_ptr<FrameStream> stream);
  // Closes the connection. If `why` isn't empty, logs it and counts it.
  void Disconnect(const std::string& why);
  const Sender& sender();
  // Closes the connection if it has been silent for too long, or has no login any more.
  void CheckTime(MonotonicTime now);
  // For its home, which lacks memory. Whether the memory of the next request is held up by the
  // broker, not by the client.
  bool waits_for_broker() const;
  void ResumeReading();

  size_t FrameBytesMax() const override;
  bool TakesFrame() const override;
  bool OnPart(std::string_view arrived, size_t frame_bytes) override;
  void OnFrame(Buffer frame) override;
  void OnSent() override;
  void OnTooLarge(size_t bytes) override;
  void OnClosed(const std::string& why) override;

  void GiveUp() override;
  void OnTurn(Admission::Ticket ticket) override;

 private:
  class Request;

  bool MaybeMove(const Buffer& frame);
  void Advance();
  void SendAnswer(Request& request);
  bool MayBegin() const;
  void Begin();
  bool Meter(Request& request);
  void Run(const std::shared_ptr<Request>& request);
  void Mute(Duration pause);
  void UnmuteLater();
  const Caller& caller() const;

  const std::shared_ptr<SessionHome> home_;
  const std::shared_ptr<Conversation> conversation_;
  std::shared_ptr<FrameStream> stream_;           // null: the connection has ended
  std::shared_ptr<Request> waiting_;              // has arrived, and hasn't begun
  std::deque<std::shared_ptr<Request>> running_;  // have begun, and aren't answered
  bool awaits_admission_ = false;                 // OnTurn() comes
  bool paused_ = false;                           // in a request, until the home has memory
  bool in_frame_ = false;                         // a part of a request has arrived
  HeldRequests* held_ = nullptr;                  // counts that request, or `waiting_`
  MonotonicTime active_at_;
  std::optional<MonotonicTime> muted_until_;  // by a quota; a timer is set
  Sender sender_ = "";
  std::optional<std::string> sender_of_;  // the principal
};

}  // namespace catamaran::broker::kafka
