// What the routes of listen.console or listen.schemas share, and one request on its way through
// them.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "broker/front/admission.h"
#include "broker/front/api/handlers.h"
#include "broker/front/call_quotas.h"
#include "broker/front/console/origins.h"
#include "broker/front/http/http_loop.h"
#include "broker/front/http/mailbox.h"
#include "broker/security/options.h"

namespace catamaran::broker {

// Reads of records and watches that can be open together. More: kOverloaded.
inline constexpr int64_t kConsoleStreamsMax = 128;
// A stream of events gets a comment after this time without any, so that no proxy ends it.
inline constexpr Duration kEventsIdleMax = std::chrono::seconds(15);

struct ConsoleOptions {
  ListenerOptions listener;
  std::vector<ListenerOptions> client_listeners;  // each with its advertised address
  HostNames hosts;
  Duration login_lifetime = std::chrono::hours(8);
  OidcOptions oidc;
  std::string oidc_client_id;  // empty: no login at the provider
  std::string oidc_secret;
  std::string oidc_scopes;
  std::string oidc_parameters;      // "name=value", separated by spaces
  std::string schema_registry_url;  // empty: listen.schemas is off

  // The listener is listen.schemas, which has its own routes and errors, and no cookies.
  bool is_registry() const { return listener.protocol == ListenerOptions::Protocol::kSchemas; }
};

// Thread-safe. Replies of handlers keep it alive after the server has stopped. Then the mailboxes
// drop their tasks, so `api` and `handlers` are no longer used.
struct Console {
  ConsoleOptions options;
  const ApiContext* api = nullptr;
  ApiHandlers handlers;
  std::shared_ptr<Admission> admission;

  // Each has a thread, so that none of these kinds of work delays another, or a shard.
  Mailbox logins;    // checks passwords and tokens
  Mailbox provider;  // waits for the OIDC provider
  Mailbox calls;     // reads and writes the JSON of methods
  Mailbox reads;     // scans records
  std::atomic<bool> stopping{false};
  std::atomic<int> revocations{0};  // that wait for `provider`

  MonotonicTime Now() const { return api->clock->Now(); }
  CallQuotas quotas() const { return {api->guards.quotas, api->clock}; }
  // An error once the caller's login has ended.
  absl::Status CheckLogin(const Caller& caller) const;
  Sender SenderOf(const Caller& caller) const;
  // What a stream holds while it's open.
  absl::StatusOr<StreamCredit> AdmitStream(const Caller& caller) const;
};
using ConsoleRef = std::shared_ptr<Console>;

// One thread at a time has it.
struct Exchange {
  ConsoleRef console;
  HttpClient client;
  HttpRequest request;
  HttpReply reply;
  Caller caller;  // set before a route gets it, unless that is one of session.h

  // Without a login, only this machine can change anything.
  bool is_read_only() const {
    return caller.principal == kAnonymous && !IsLocalRequest(client, request);
  }
  // kPermissionDenied if it's read-only.
  absl::Status CheckCanChange() const;
  void Fail(const absl::Status& error);
};

}  // namespace catamaran::broker
