// Talks with many brokers of a source, a few at a time, each on a connection that ends with its
// last answer.
#pragma once

#include <deque>
#include <functional>
#include <list>

#include "broker/mirror/source/link.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kFanOutConnectionsMax = 16;
inline constexpr size_t kAnswerBytesMax = 8 << 20;

// Runs a check's visits to a source's brokers, at most kFanOutConnectionsMax at a time. A visit is
// one connection, which closes when no answer is awaited. The check owns it.
//
// On the source's executor. Don't destroy it within one of its callbacks. None runs afterwards.
class BrokerFanOut {
 public:
  class Visit {
   public:
    Visit(BrokerFanOut* all, const HostPort& address, size_t answer_bytes_max)
        : all_(all),
          address_(JoinHostPort(address)),
          link_(all->source_context_, address, answer_bytes_max) {}

    const std::string& address() const { return address_; }
    bool Offers(const kafka::Api& api) const { return link_.Offers(api); }

    // `then` gets the response, and can ask more. After a failure it isn't called.
    template <class Request, class Then>
    void Ask(Request request, Then then) {
      ++awaited_;
      link_.Call(
          std::move(request),
          [this, then = std::move(then)](const auto& response) {
            if (response.ok()) then(*response);
            if (--awaited_ == 0) all_->OnEnd(*this, response.status());
          },
          Request::kApi.name == "Fetch" ? kLastFetchByName : INT16_MAX);
    }

   private:
    friend class BrokerFanOut;

    BrokerFanOut* const all_;
    const std::string address_;
    Link link_;
    size_t awaited_ = 0;
  };
  using Begin = std::function<void(Visit&)>;  // asks at least once
  using Failed = std::function<void(const std::string& address, const absl::Status&)>;

  BrokerFanOut(const SourceContext* source_context, Failed failed)
      : source_context_(source_context), failed_(std::move(failed)) {}
  ~BrokerFanOut() { source_context_->executor->Cancel(timer_); }

  void Add(HostPort address, Begin begin, size_t answer_bytes_max = kAnswerBytesMax);
  // Begins the visits that were added. `done` runs when all have ended, and can add more.
  void Run(Task done);
  std::vector<std::string> Unfinished() const;  // addresses

 private:
  struct Planned {
    HostPort address;
    Begin begin;
    size_t answer_bytes_max;
  };

  void OnEnd(const Visit& visit, const absl::Status& last);
  void AdvanceSoon();
  void Advance();

  const SourceContext* const source_context_;
  const Failed failed_;
  std::deque<Planned> planned_;
  std::list<Visit> running_;
  Task done_;
  TimerId timer_ = kNoTimer;
};

}  // namespace catamaran::broker::mirror
