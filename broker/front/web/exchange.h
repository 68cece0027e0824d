// What the routes of one listener share, and one request on its way through them.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "broker/front/admission.h"
#include "broker/front/api/handlers.h"
#include "broker/front/call_quotas.h"
#include "broker/front/http/http_loop.h"
#include "broker/front/http/mailbox.h"
#include "broker/front/web/origins.h"
#include "broker/security/options.h"

namespace catamaran::broker {

// The maximum of open reads of records and watches. One more fails with kOverloaded.
inline constexpr int64_t kWebStreamsMax = 128;

struct Exchange;

// The state of one listener. Thread-safe. Replies of handlers keep the context alive after the
// server has stopped. The mailboxes then drop their tasks, so `api` and `handlers` are no longer
// used.
struct WebContext {
  ListenerOptions listener;
  const ServiceContext* api = nullptr;
  ApiHandlers handlers;
  std::shared_ptr<Admission> admission;
  // Writes an error in this listener's format. Required.
  HttpResponse (*error_response)(const absl::Status&) = nullptr;
  // Returns the token in a request's cookies, or "". Null: this listener ignores cookies.
  std::string (*cookie_token)(const Exchange&) = nullptr;

  // Each mailbox that the listener uses has its own thread (WebSite::threads), so that one kind of
  // work delays neither another kind nor a shard.
  Mailbox logins;  // checks passwords and tokens
  Mailbox calls;   // reads and writes the JSON of methods
  Mailbox reads;   // scans records
  std::atomic<bool> stopping{false};

  MonotonicTime Now() const { return api->clock->Now(); }
  CallQuotas quotas() const { return {api->security.quotas, api->clock}; }
  // Returns an error if the caller's login has ended.
  absl::Status CheckLogin(const Caller& caller) const;
  Sender SenderOf(const Caller& caller) const;
  // Counts a stream towards the limits, until the returned credit is destroyed.
  absl::StatusOr<StreamCredit> AdmitStream(const Caller& caller) const;
};
using WebRef = std::shared_ptr<WebContext>;

// A request and the way to answer it. Only one thread at a time uses an exchange.
struct Exchange {
  WebRef web;
  HttpCaller client;
  HttpRequest request;
  HttpResponder reply;
  Caller caller;  // set by Identify (identity.h). The routes for logins run without that

  // Without a login, only a caller on the broker's machine can make changes (W4 in README.md).
  bool is_read_only() const {
    return caller.principal == kAnonymous && !IsLocalRequest(client, request);
  }
  // Returns kPermissionDenied if the caller is read-only.
  absl::Status CheckCanChange() const;
  // Answers with `error`, in the format of the listener.
  void Fail(const absl::Status& error);
};

}  // namespace catamaran::broker
