// Fetches for all feeds that have the same leader at the source, one request at a time. In a fetch
// session, a request and its answer name only the partitions that have changed (KIP-227).
#pragma once

#include "broker/kafka_wire/records.h"
#include "broker/mirror/feed/feed.h"

namespace catamaran::broker::mirror {

// Feeds owns it, on the mirror's executor, from the first feed that it gets until it's idle. A feed
// has a seat only during one attempt. Invariant: unless it's idle, exactly one request or one pause
// is pending.
class Fetcher {
 public:
  Fetcher(Feeds* all, int32_t broker);

  void Add(Feed* feed);  // until its attempt ends
  bool is_idle() const { return seats_.empty() && joining_.empty(); }

 private:
  struct Seat {
    std::weak_ptr<char> attempt;
    Feed* feed = nullptr;
    std::optional<Offset> asked;  // what the session has
  };

  void SendAfter(Duration pause);
  void Send();
  kafka::FetchRequest NextRequest();
  void OnAnswer(TimestampMs asked_at, const absl::StatusOr<kafka::FetchResponse>& response);
  size_t Deliver(TimestampMs asked_at, const kafka::FetchResponse& response);

  Feeds& all_;
  const int32_t broker_;
  Lifeline life_;
  std::vector<Seat> seats_;
  std::vector<Seat> joining_;
  int32_t session_ = 0;
  int32_t session_epoch_ = 0;  // 0: the next request names all partitions
};

}  // namespace catamaran::broker::mirror
