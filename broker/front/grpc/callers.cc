#include "broker/front/grpc/callers.h"

#include "catamaran/internal/v1/caller.pb.h"

namespace catamaran::broker {

Caller CallerOf(const grpc::ServerContextBase& context, ListenerKind listener) {
  Caller caller;
  caller.address = context.peer();
  if (listener != ListenerKind::kBrokers) return caller;
  const auto& metadata = context.client_metadata();
  const auto named = metadata.find(kCallerKey);
  internal::v1::Caller original;
  if (named == metadata.end() ||
      !original.ParseFromArray(named->second.data(), static_cast<int>(named->second.size()))) {
    return caller;
  }
  caller.principal = original.principal();
  caller.address = original.address();
  caller.is_broker = original.is_broker();
  caller.listener = original.listener();
  caller.client_id = original.client_id();
  caller.groups.assign(original.groups().begin(), original.groups().end());
  caller.password_version = original.password_version();
  caller.expires = TimestampMs(original.expires_at_ms());
  return caller;
}

std::string EncodeCaller(const Caller& caller) {
  internal::v1::Caller message;
  message.set_principal(caller.principal);
  message.set_address(caller.address);
  message.set_is_broker(caller.is_broker);
  message.set_listener(caller.listener);
  message.set_client_id(caller.client_id);
  message.mutable_groups()->Add(caller.groups.begin(), caller.groups.end());
  message.set_password_version(caller.password_version);
  message.set_expires_at_ms(caller.expires.value());
  return message.SerializeAsString();
}

}  // namespace catamaran::broker
