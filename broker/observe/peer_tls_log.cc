#include "broker/observe/peer_tls_log.h"

#include <cerrno>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <system_error>

#include "base/mutex.h"
#include "base/text.h"
#include "broker/methods/call.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {
namespace {

class RecentTlsLines {
 public:
  bool Admit(const std::string& line, MonotonicTime now) {
    MutexLock lock(&mu_);
    if (lines_.empty() || now >= forget_at_) {
      lines_.clear();
      forget_at_ = now + std::chrono::seconds(10);
    }
    return lines_.size() < 16 && lines_.insert(line).second;
  }

 private:
  Mutex mu_;
  std::set<std::string> lines_ ABSL_GUARDED_BY(mu_);
  MonotonicTime forget_at_ ABSL_GUARDED_BY(mu_) = kNever;
};

// As when the other broker stops. A side that refuses says why, with an alert of TLS or an opening.
bool WasOnlyInterrupted(const PeerTlsEvent& event) {
  return event.why.ends_with("the other side closed the connection") ||
         event.why.ends_with(std::system_category().message(ECONNRESET)) ||
         event.why.ends_with("no answer in time");
}

std::string LineFor(const PeerTlsEvent& event) {
  const std::string connection = event.incoming
                                     ? Cat("A connection from ", HostOfCaller(event.peer))
                                     : Cat("The connection to the broker at ", event.peer);
  if (event.kind == PeerTlsEvent::kPlaintext) {
    return Cat(connection,
               " is in plaintext, because the other side has no TLS. Set tls.brokers to optional "
               "there. Set it to required only when no broker logs this any more.");
  }
  if (WasOnlyInterrupted(event))
    return Cat(connection, " ended before it was open: ", event.why, ".");
  return Cat(connection, " was refused: ", event.why,
             ". Each broker needs tls.brokers set to optional or required, and a certificate that "
             "is valid now, is issued by the brokers' CA and has the DNS name in tls.broker_name.",
             event.incoming ? " If it's a client, give it the address of listen.client." : "");
}

}  // namespace

std::function<void(const PeerTlsEvent&)> LogPeerTls(const Clock* clock, Counters* counters) {
  return [clock, counters, recent = std::make_shared<RecentTlsLines>()](const PeerTlsEvent& event) {
    const bool refused = event.kind == PeerTlsEvent::kRefused;
    if (refused) counters->Add(Counter::kTlsFailures);
    const std::string line = LineFor(event);
    if (!recent->Admit(line, clock->Now())) return;
    const char* const side = event.incoming ? "from" : "to";
    if (WasOnlyInterrupted(event)) {
      Log(LogLevel::kInfo, "broker_tls_interrupted", line, {{side, event.peer}});
    } else {
      Log(LogLevel::kWarning, refused ? "broker_tls_refused" : "broker_without_tls", line,
          {{side, event.peer}});
    }
  };
}

}  // namespace catamaran::broker
