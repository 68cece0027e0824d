#include "base/http/http_client.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/text.h"

namespace catamaran {

absl::StatusOr<HttpReply> SendAndWait(HttpClient& client, HttpCall call,
                                      const std::atomic<bool>& stop) {
  struct Wait {
    Mutex mu;
    CondVar ended;
    std::optional<absl::StatusOr<HttpReply>> reply ABSL_GUARDED_BY(mu);
  };
  const auto wait = std::make_shared<Wait>();
  client.Send(std::move(call), [wait](absl::StatusOr<HttpReply> reply) {
    MutexLock lock(&wait->mu);
    wait->reply = std::move(reply);
    wait->ended.Signal();
  });
  MutexLock lock(&wait->mu);
  while (!wait->reply.has_value()) {
    if (stop) return MakeError(Reason::kCancelled, "the request was canceled");
    wait->ended.WaitFor(&wait->mu, std::chrono::milliseconds(100));
  }
  return *std::move(wait->reply);
}

absl::Status CheckHttpCall(const HttpCall& call) {
  if (!call.url.starts_with("http://") && !call.url.starts_with("https://")) {
    return MakeError(Reason::kInvalidArgument, "the URL must begin with http:// or https://");
  }
  std::string head = call.url;
  for (const auto& [name, value] : call.headers) head += name + value;
  if (call.login.has_value()) head += call.login->user;
  if (absl::c_none_of(head, absl::ascii_iscntrl)) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument, "the URL or a header has a control character");
}

absl::Status ReplyTooLarge(const HttpCall& call) {
  const size_t bytes = call.reply_bytes_max;
  return MakeError(Reason::kLimitExceeded,
                   Cat("the answer is larger than ",
                       bytes % (1 << 20) == 0 ? Cat(bytes >> 20, " MiB") : Cat(bytes, " bytes")));
}

}  // namespace catamaran
