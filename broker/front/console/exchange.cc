#include "broker/front/console/exchange.h"

#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/console/answers.h"
#include "broker/front/console/registry_json.h"
#include "broker/security/authenticator.h"
#include "broker/security/budgets.h"

namespace catamaran::broker {

absl::Status Console::CheckLogin(const Caller& caller) const {
  const Authenticator* const authenticator = api->guards.authenticator;
  return authenticator == nullptr ? absl::OkStatus() : authenticator->CheckStillValid(caller);
}

Sender Console::SenderOf(const Caller& caller) const {
  return {caller.address, OwnerOf(api->guards, caller)};
}

absl::StatusOr<StreamCredit> Console::AdmitStream(const Caller& caller) const {
  CATAMARAN_ASSIGN_OR_RETURN(StreamCredit own,
                             TakeOne(api->guards, &Budgets::http_streams, caller));
  Counters* const counters = api->counters;
  if (counters->Get(Gauge::kConsoleStreams) >= kConsoleStreamsMax) {
    return MakeError(Reason::kOverloaded,
                     Cat("This broker already has ", kConsoleStreamsMax,
                         " open reads and watches over HTTP. Close some, or use another broker."));
  }
  CATAMARAN_ASSIGN_OR_RETURN(Admission::Ticket ticket, admission->AdmitStream(SenderOf(caller)));
  counters->Change(Gauge::kConsoleStreams, 1);
  return StreamCredit(new Admission::Ticket(std::move(ticket)), [counters, own](auto* held) {
    counters->Change(Gauge::kConsoleStreams, -1);
    delete held;
  });
}

absl::Status Exchange::CheckCanChange() const {
  if (!is_read_only()) return absl::OkStatus();
  console->api->counters->Add(Counter::kDenials);
  return MakeError(Reason::kPermissionDenied,
                   "Without a login, only the broker's own machine can make changes over HTTP. "
                   "Turn on logins (security.login) and log in, or use the command line.");
}

void Exchange::Fail(const absl::Status& error) {
  reply(console->options.is_registry() ? RegistryError(error) : ErrorResponse(error));
}

}  // namespace catamaran::broker
