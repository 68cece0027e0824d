#include "client/rpc/append_connection.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "client/member/access_error.h"
#include "client/rpc/append_encoder.h"
#include "client/rpc/convert.h"
#include "client/rpc/credentials.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::client::rpc {
namespace {

constexpr char kMethod[] = "/catamaran.v1.BatchService/AppendStream";

int64_t BytesOf(const core::SendAppend& send) {
  int64_t bytes = 0;
  for (const core::AppendEntry& entry : send.entries) {
    bytes += static_cast<int64_t>(entry.batch.size());
  }
  return bytes;
}

}  // namespace

AppendConnection::AppendConnection(RpcClient* client, std::string address)
    : client_(client), address_(std::move(address)), peer_(client->PeerAt(address_)) {}

void AppendConnection::Start(const std::shared_ptr<AppendConnection>& self) {
  client_->cluster_.Name(address_, &context_);
  const absl::Status identified = Identify(client_->options_, &context_);
  stream_ = Stub(peer_->channel).PrepareCall(&context_, kMethod, client_->network_.queue());
  MutexLock lock(&mu_);
  access_error_ = identified;
  if (!identified.ok() || !client_->Register(self)) {
    ended_ = true;
    return;
  }
  operations_ = 1;
  stream_->StartCall(static_cast<Tag*>(&started_));
  client_->executor_->PostAt(client_->clock_.Now() + client_->options_.connect_timeout,
                             [weak = std::weak_ptr<AppendConnection>(self)] {
                               std::shared_ptr<AppendConnection> connection = weak.lock();
                               if (connection == nullptr) return;
                               MutexLock connection_lock(&connection->mu_);
                               if (!connection->granted_) connection->context_.TryCancel();
                             });
}

bool AppendConnection::closed() const {
  MutexLock lock(&mu_);
  return ended_;
}

void AppendConnection::Append(core::SendAppend send) {
  {
    MutexLock lock(&mu_);
    if (ended_) {
      Answer(send.correlation, Unsent());
      return;
    }
    waiting_.push_back(std::move(send));
  }
  client_->network_.StartAndProceed([this] {
    MutexLock lock(&mu_);
    MaybeWrite();
  });
}

void AppendConnection::Close() {
  MutexLock lock(&mu_);
  silent_ = true;
  context_.TryCancel();
}

void AppendConnection::Cancel() { context_.TryCancel(); }

absl::Status AppendConnection::Unsent() const {
  if (!access_error_.ok()) return access_error_;
  return MakeError(
      Reason::kLeaderUnknown,
      ready_ ? absl::StrCat("The connection to ", address_,
                            " was closed before the records were sent. Send them again.")
             : absl::StrCat("Connecting to ", address_,
                            " failed. This is the advertised address of the partition's leader."));
}

void AppendConnection::Answer(core::CorrelationId correlation, core::AppendAnswer answer) {
  client_->executor_->Post([client = client_, correlation, answer = std::move(answer)]() mutable {
    client->append_done_(correlation, std::move(answer));
  });
}

// ---- operations ----

void AppendConnection::OnStarted(bool ok) {
  mu_.Lock();
  if (ok) {
    ready_ = true;
    MaybeRead();
  } else {
    ended_ = true;
    MaybeAwaitStatus();
  }
  EndOperation();
}

// Reads only while a message is expected. A read right after an answer makes gRPC 1.51 send a
// WINDOW_UPDATE in a packet of its own, which wakes the broker. If the next request is written
// first, the update travels with it.
void AppendConnection::MaybeRead() {
  if (reading_ || (granted_ && outstanding_.empty())) return;
  reading_ = true;
  ++operations_;
  stream_->Read(&response_, static_cast<Tag*>(&read_));
}

void AppendConnection::OnRead(bool ok) {
  mu_.Lock();
  MaybeAwaitStatus();
  if (!ok) {
    ended_ = true;
    EndOperation();
    return;
  }
  // The first message grants credits. A later answer without credits leaves them unchanged.
  if (response_.credit_bytes() > 0) credit_bytes_ = response_.credit_bytes();
  granted_ = true;
  const core::CorrelationId correlation(response_.correlation_id());
  if (auto it = outstanding_.find(correlation); it != outstanding_.end()) {
    outstanding_bytes_ -= it->second;
    outstanding_.erase(it);
    if (!silent_) Answer(correlation, FromResults(response_.results()));
  }
  response_.Clear();
  reading_ = false;
  MaybeWrite();
  MaybeRead();
  EndOperation();
}

void AppendConnection::MaybeWrite() {
  if (!ready_ || !granted_ || writing_ || ended_ || waiting_.empty()) return;
  const int64_t bytes = BytesOf(waiting_.front());
  // A request that is larger than all credits is sent alone, as the broker allows.
  if (outstanding_bytes_ > 0 && outstanding_bytes_ + bytes > credit_bytes_) return;
  core::SendAppend send = std::move(waiting_.front());
  waiting_.pop_front();
  outstanding_[send.correlation] = bytes;
  outstanding_bytes_ += bytes;
  writing_ = true;
  ++operations_;
  stream_->Write(EncodeAppendStreamRequest(send), static_cast<Tag*>(&written_));
  MaybeRead();
}

void AppendConnection::OnWritten(bool ok) {
  mu_.Lock();
  writing_ = false;
  if (ok) MaybeWrite();  // otherwise the read ends, too
  EndOperation();
}

// Waits for the status from the first message on, since an idle stream has no read that would fail
// at its end. gRPC reports a broker's status only after the messages before it were read. If the
// connection breaks, it can drop unread answers, and their requests have an unknown outcome.
void AppendConnection::MaybeAwaitStatus() {
  if (std::exchange(status_awaited_, true)) return;
  ++operations_;
  stream_->Finish(&status_, static_cast<Tag*>(&finished_));
}

void AppendConnection::OnFinished(bool) {
  mu_.Lock();
  ended_ = true;
  EndOperation();
}

void AppendConnection::EndOperation() {
  if (--operations_ > 0) {
    mu_.Unlock();
    return;
  }
  CATAMARAN_CHECK(ended_, "a stream without operations has ended");
  absl::Status status = FromGrpcStatus(status_, address_);
  if (status.ok()) status = absl::UnavailableError(absl::StrCat(address_, " closed the stream"));
  if (core::IsAccessError(status) || ReasonOf(status) == Reason::kLoginExpired) {
    access_error_ = status;
  }
  // The error doesn't say which of several requests it concerns, and others might have been stored.
  // A login can also end while the only request is being stored.
  if (outstanding_.size() > 1 || !access_error_.ok()) {
    status = absl::UnavailableError(absl::StrCat(address_, ": ", std::string(status.message())));
  }
  if (!silent_) {
    for (const auto& [correlation, bytes] : outstanding_) Answer(correlation, status);
    for (const core::SendAppend& send : waiting_) Answer(send.correlation, Unsent());
  }
  outstanding_.clear();
  waiting_.clear();
  mu_.Unlock();
  client_->Unregister(this);  // might destroy this
}

}  // namespace catamaran::client::rpc
