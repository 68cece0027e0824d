#include "broker/front/grpc/interceptor.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/listener_addresses.h"
#include "broker/front/grpc/acceptor.h"
#include "broker/front/grpc/status.h"
#include "broker/security/budgets.h"
#include "grpc/grpc_security_constants.h"

namespace catamaran::broker {
namespace {

constexpr size_t kClientIdBytesMax = 255;
constexpr size_t kCertificatesKeptMax = 4'096;

std::string_view ViewOfRef(const grpc::string_ref& text) { return {text.data(), text.size()}; }

std::string_view HeaderOf(const grpc::ServerContextBase& context, const char* key) {
  const auto found = context.client_metadata().find(key);
  return found == context.client_metadata().end() ? std::string_view() : ViewOfRef(found->second);
}

std::string_view PropertyOf(const grpc::AuthContext& connection, const char* name) {
  const std::vector<grpc::string_ref> values = connection.FindPropertyValues(name);
  return values.empty() ? std::string_view() : ViewOfRef(values.front());
}

// Else what a program has put before gRPC's own part of the user agent.
std::string_view ClientIdOf(const grpc::ServerContextBase& context) {
  if (const std::string_view id = HeaderOf(context, kClientIdKey); !id.empty()) return id;
  const std::string_view agent = HeaderOf(context, "user-agent");
  return agent.starts_with("grpc-") ? std::string_view() : agent.substr(0, agent.find(" grpc-"));
}

// A client names its cluster at an address that it has learned, which might lead elsewhere.
absl::Status CheckCluster(const grpc::ServerContextBase& context, const ServiceContext* service) {
  const std::string_view named = HeaderOf(context, kClusterIdKey);
  if (named.empty() || service == nullptr) return absl::OkStatus();
  const Uuid own = service->metadata->image()->cluster_id().uuid;
  if (own.is_nil() || named == own.ToString()) return absl::OkStatus();
  return MakeError(Reason::kLeaderUnknown,
                   "This address leads to a broker of another cluster. Check the addresses that "
                   "your brokers advertise, and retry on another one.",
                   {{"other_cluster", "true"}});
}

}  // namespace

Interceptor::Interceptor(Parts parts)
    : parts_(std::move(parts)),
      authenticator_(parts_.service == nullptr ? nullptr : parts_.service->security.authenticator),
      quotas_(parts_.service == nullptr ? CallQuotas(nullptr, nullptr)
                                        : CallQuotas(service().security.quotas, service().clock)) {}

absl::Status Interceptor::Identify(const grpc::ServerContextBase& context, Caller* caller) {
  caller->address = PlainAddress(std::move(caller->address));
  // First, since a client takes a refused login for the verdict of its own cluster.
  absl::Status status = CheckCluster(context, parts_.service);
  if (status.ok()) status = LogIn(context, caller);
  if (parts_.acceptor == nullptr) return status;
  if (status.ok()) status = parts_.acceptor->Identified(*caller);
  if (!status.ok()) parts_.acceptor->Refused(caller->address);
  return status;
}

bool Interceptor::IsStranger(const grpc::ServerContextBase& context) const {
  return parts_.acceptor->has_strangers() &&
         parts_.acceptor->IsStranger(PlainAddress(context.peer()));
}

const std::string& Interceptor::OwnerOf(const Caller& caller) const {
  static const auto* const none = new SecurityServices();
  return broker::OwnerOf(parts_.service == nullptr ? *none : service().security, caller);
}

absl::Status Interceptor::LogIn(const grpc::ServerContextBase& context, Caller* caller) {
  if (authenticator_ != nullptr) {
    const Arrival arrival = ArrivalOf(context, caller->address);
    const std::string_view login = HeaderOf(context, kAuthorizationKey);
    if (!login.empty() && !arrival.encrypted && !parts_.listener.cleartext_logins) {
      parts_.service->counters->Add(Counter::kLoginFailures);
      return MakeError(Reason::kUnauthenticated,
                       "The password or token was sent without TLS, so it was refused. Turn TLS on "
                       "in the client, and replace the secret if others could have read it.");
    }
    CATAMARAN_ASSIGN_OR_RETURN(*caller, authenticator_->WithHeader(arrival, login));
  }
  caller->listener = parts_.listener.name;
  caller->client_id = Shown(ClientIdOf(context).substr(0, kClientIdBytesMax));
  return absl::OkStatus();
}

Arrival Interceptor::ArrivalOf(const grpc::ServerContextBase& context, const std::string& address) {
  Arrival arrival = {.listener = &parts_.listener, .address = address};
  if (parts_.listener.tls == TlsMode::kOff) return arrival;
  const std::shared_ptr<const grpc::AuthContext> connection = context.auth_context();
  arrival.encrypted = connection != nullptr &&
                      PropertyOf(*connection, GRPC_TRANSPORT_SECURITY_TYPE_PROPERTY_NAME) ==
                          GRPC_SSL_TRANSPORT_SECURITY_TYPE;
  if (!arrival.encrypted) return arrival;
  // gRPC names only a certificate that it has verified.
  const std::string_view pem = PropertyOf(*connection, GRPC_X509_PEM_CERT_PROPERTY_NAME);
  if (!pem.empty()) arrival.certificate = Describe(pem);
  return arrival;
}

std::shared_ptr<const PeerCertificate> Interceptor::Describe(std::string_view pem) {
  MutexLock lock(&mu_);
  if (const auto known = certificates_.find(pem); known != certificates_.end())
    return known->second;
  if (certificates_.size() >= kCertificatesKeptMax) certificates_.clear();
  return certificates_.emplace(pem, std::make_shared<PeerCertificate>(DescribeCertificate(pem)))
      .first->second;
}

// ---- calls that last ----

std::shared_ptr<const void> Interceptor::KeepChecking(const Caller& caller, Recheck recheck) {
  const auto lasting = std::make_shared<const Lasting>(Lasting{caller, std::move(recheck)});
  MutexLock lock(&mu_);
  lasting_.push_back(lasting);
  RecheckSoon();
  return lasting;
}

void Interceptor::RecheckSoon() {
  if (lasting_.empty() || std::exchange(recheck_is_due_, true)) return;
  parts_.checks->PostAt(service().clock->Now() + kRecheckInterval,
                        [self = shared_from_this()] { self->RecheckAll(); });
}

void Interceptor::RecheckAll() {
  std::vector<std::weak_ptr<const Lasting>> all;
  {
    MutexLock lock(&mu_);
    std::erase_if(lasting_, [](const auto& call) { return call.expired(); });
    all = lasting_;
    recheck_is_due_ = false;
    RecheckSoon();
  }
  for (const auto& weak : all) {
    const std::shared_ptr<const Lasting> call = weak.lock();
    if (call == nullptr) continue;
    const absl::Status login = authenticator_ == nullptr
                                   ? absl::OkStatus()
                                   : authenticator_->CheckStillValid(call->caller);
    // Its connection can have begun with another login, which has ended.
    if (login.ok() && parts_.acceptor != nullptr) {
      parts_.acceptor->Identified(call->caller).IgnoreError();
    }
    call->recheck(login);
  }
}

// ---- quotas ----

void Interceptor::RunAfter(Duration pause, Task task) const {
  service().executor->PostAt(service().clock->Now() + pause, std::move(task));
}

// ---- addresses ----

void Interceptor::UseOwnAddresses(google::protobuf::Message* answer) const {
  if (parts_.listener.name.empty()) return;
  UseAddressesOf(parts_.listener.name, *service().metadata->image(), answer);
}

grpc::Status Interceptor::ToGrpc(absl::Status status) const {
  if (!status.ok() && !parts_.listener.name.empty()) {
    UseAddressesOf(parts_.listener.name, *service().metadata->image(), &status);
  }
  return ToGrpcStatus(status);
}

}  // namespace catamaran::broker
