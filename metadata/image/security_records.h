// Users, ACLs and quotas as records: written, read, replayed and hashed.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "catamaran/internal/v1/metadata_records.pb.h"
#include "metadata/image/hash.h"
#include "metadata/image/security.h"

namespace catamaran::metadata {

// For a number from outside. One that doesn't fit becomes a value that every check refuses.
template <class Enum>
Enum EnumFrom(int32_t number) {
  return static_cast<Enum>(number >= 0 && number < UINT8_MAX ? number : UINT8_MAX);
}

// Reading checks nothing: security_rules.h does.
using CredentialRecords = google::protobuf::RepeatedPtrField<internal::v1::ScramCredentialRecord>;
void WriteCredential(ScramHash hash, const std::optional<ScramCredential>& credential,
                     CredentialRecords* records);
std::map<ScramHash, std::optional<ScramCredential>> ReadCredentials(
    const CredentialRecords& records);
// Without its password version.
void WriteUser(const User& user, internal::v1::UserRecord* record);
void WriteAcl(const Acl& acl, internal::v1::AclRecord* record);
Acl ReadAcl(const internal::v1::AclRecord& record);
void WriteQuota(const QuotaChange& quota, internal::v1::QuotaRecord* record);
QuotaChange ReadQuota(const internal::v1::QuotaRecord& record);
void WriteLogout(const Logout& logout, internal::v1::LogoutRecord* record);
Logout ReadLogout(const internal::v1::LogoutRecord& record);

// Replays the records for one next image. Copies a part at the first record that changes it.
class SecurityEdit {
 public:
  // `revision`: the record's, or nullopt in a snapshot. `state`: the same with each call. False:
  // the record isn't valid, or doesn't fit.
  bool Replay(const internal::v1::MetadataRecord& record, std::optional<MetadataRevision> revision,
              std::shared_ptr<const SecurityState>* state);

 private:
  bool ReplayUser(const internal::v1::UserRecord& record, std::optional<MetadataRevision> revision);
  bool ReplayAcl(const internal::v1::AclRecord& record);
  bool ReplayQuota(const internal::v1::QuotaRecord& record);

  // Null while they are shared with the previous image.
  std::shared_ptr<SecurityState> state_;
  std::shared_ptr<SecurityState::Users> users_;
  std::shared_ptr<SecurityState::Acls> acls_;
  std::shared_ptr<SecurityState::Quotas> quotas_;
  std::shared_ptr<SecurityState::Logouts> logouts_;
};

bool SameSecurity(const SecurityState& a, const SecurityState& b);
// Adds nothing for an empty state, so that brokers of lower feature levels compute the same hash.
void HashSecurity(const SecurityState& security, StableHash& hash);
// Leaves out keys and secrets: a retry has another salt, and a stored hash must not help to guess.
void HashSecurityChange(const UpdateSecurityCommand& command, StableHash& hash);

}  // namespace catamaran::metadata
