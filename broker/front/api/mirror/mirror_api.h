// What the handlers of MirrorService share. They translate and route, and
// broker/mirror/service/admin.h does the rest.
#pragma once

#include "base/versions/message_text.h"
#include "broker/front/api/handlers.h"
#include "broker/mirror/service/admin.h"

namespace catamaran::broker {

mirror::SelectedNames SelectedNamesOf(const v1::SourceSelection& selected);

// The reply for the service, which answers `reply` with convert(value), or with the error.
template <class Value, class Response, class Convert>
Reply<Value> MirrorReply(Reply<Response> reply, Convert convert) {
  return [reply = std::move(reply), convert](const absl::StatusOr<Value>& value) mutable {
    value.ok() ? reply(convert(*value)) : reply(value.status());
  };
}

// Calls serve(change, request, reply), if the service admits the change.
template <class Request, class Response, class Serve>
void ServeMirrorChange(const ServiceContext* context, const CallContext& call,
                       std::string_view action, const Request& request, Reply<Response> reply,
                       Serve serve) {
  mirror::MirrorChange::Begin(
      context, call, action, versions::OneLineText(request), std::move(reply),
      [request, serve](const mirror::MirrorChange& change, Reply<Response> admitted) {
        serve(change, request, std::move(admitted));
      });
}

// The same for a change that only the controller can serve.
template <class Request, class Response, class Serve>
void ServeMirrorChangeAtController(const ServiceContext* context, const CallContext& call,
                                   Method method, std::string_view action, const Request& request,
                                   Reply<Response> reply, Serve serve) {
  ServeMirrorChange(
      context, call, action, request, std::move(reply),
      [=](const mirror::MirrorChange& change, const Request& asked, Reply<Response> admitted) {
        context->router.AtController(call, change.controller(), method, asked,
                                     std::bind_front(serve, change), std::move(admitted));
      });
}

}  // namespace catamaran::broker
