// DescribeUserScramCredentials and AlterUserScramCredentials.
#include <map>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/front/kafka/admin/changes.h"
#include "broker/front/kafka/admin/handlers.h"
#include "broker/security/scram.h"
#include "broker/service/admin/security.h"

namespace catamaran::broker::kafka {
namespace {

using UserResult = AlterUserScramCredentialsResponse::Result;

// What a request does to one user. As in Kafka, that's all or nothing.
struct UserEdit {
  metadata::UserChange change;
  ErrorCode refusal = ErrorCode::kNone;
  std::string why;

  void Refuse(ErrorCode code, std::string message) {
    refusal = code;
    why = std::move(message);
  }
  // None: it's refused.
  std::optional<ScramHash> TakeHash(int8_t mechanism) {
    const auto hash = static_cast<ScramHash>(mechanism);
    if (hash != ScramHash::kSha256 && hash != ScramHash::kSha512) {
      Refuse(ErrorCode::kUnsupportedSaslMechanism, "Use SCRAM-SHA-256 or SCRAM-SHA-512.");
    } else if (!change.credentials.emplace(hash, std::nullopt).second) {
      Refuse(ErrorCode::kDuplicateResource, kNamedTwice);
    } else {
      return hash;
    }
    return std::nullopt;
  }
};

// Our API stores one password with both hashes. Kafka's tools set each on its own, and Java's salts
// are text.
bool HasOnePassword(const metadata::User& user) {
  const auto is_ours = [](const auto& each) {
    const std::string& salt = each.second.salt;
    return salt.size() == kScramSaltBytes && each.second.iterations == kScramIterationsMin &&
           salt.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") != std::string::npos;
  };
  return user.credentials.size() > 1 && absl::c_all_of(user.credentials, is_ours);
}

std::map<std::string, UserEdit> ToUserEdits(const AlterUserScramCredentialsRequest& request,
                                            const metadata::SecurityState::Users& users) {
  std::map<std::string, UserEdit> edits;
  for (const AlterUserScramCredentialsRequest::Deletion& entry : request.deletions) {
    UserEdit& edit = edits[entry.name];
    const std::optional<ScramHash> hash = edit.TakeHash(entry.mechanism);
    const auto user = users.find(entry.name);
    if (hash.has_value() && (user == users.end() || !user->second.credentials.contains(*hash))) {
      edit.Refuse(ErrorCode::kResourceNotFound, "The user has no password for this mechanism.");
    }
  }
  for (const AlterUserScramCredentialsRequest::Upsertion& entry : request.upsertions) {
    UserEdit& edit = edits[entry.name];
    const std::optional<ScramHash> hash = edit.TakeHash(entry.mechanism);
    if (!hash.has_value()) continue;
    if (entry.salted_password.value.size() != HashBytes(*hash)) {
      edit.Refuse(ErrorCode::kUnacceptableCredential,
                  Cat("The salted password must have ", HashBytes(*hash), " bytes."));
      continue;
    }
    edit.change.credentials[*hash] = CredentialFromSaltedPassword(
        *hash, entry.salted_password.value, entry.salt.value, entry.iterations);
  }
  for (auto& [name, edit] : edits) {
    edit.change.name = name;
    const auto user = users.find(name);
    if (user == users.end() || !HasOnePassword(user->second)) continue;
    for (const auto& [hash, old] : user->second.credentials) {
      edit.change.credentials.emplace(hash, std::nullopt);  // unless it's replaced
    }
  }
  return edits;
}

void AlterUsers(const Call& call, const AlterUserScramCredentialsRequest& request,
                Respond<AlterUserScramCredentialsResponse> respond) {
  const auto response = Gather(std::move(respond));
  JointChange<UserResult> joint(call, Operation::kAlter, ErrorCode::kUnacceptableCredential);
  std::map<std::string, UserEdit> edits =
      ToUserEdits(request, *call.context->metadata->image()->security()->users);
  response->results.reserve(edits.size());  // the pointers must stay valid
  std::vector<metadata::UserChange> changes;
  for (auto& [name, edit] : edits) {
    UserResult* out = &response->results.emplace_back(UserResult{name, kUnanswered});
    if (joint.allowed().ok() && edit.refusal != ErrorCode::kNone) {
      RejectEntry(edit.refusal, edit.why, out);
    } else if (joint.Add(metadata::CheckUserChange(edit.change), out)) {
      changes.push_back(std::move(edit.change));
    }
  }
  if (changes.empty()) return;
  ChangeUsers(*call.context->service, call.caller, std::move(changes), OptionsWithoutTimeout(call),
              [response, joint](const auto& users) { joint.End(users.status()); });
}

}  // namespace

void ServeDescribeUserScramCredentials(const Call& call,
                                       DescribeUserScramCredentialsRequest request,
                                       Respond<DescribeUserScramCredentialsResponse> respond) {
  const absl::StatusOr<UsersRef> users = ListUsers(*call.context->service, call.caller);
  DescribeUserScramCredentialsResponse response;
  SetOutcome(users.status(), &response);
  if (!users.ok()) return respond(std::move(response));
  if (request.wants_accounts) {
    for (const auto& [name, user] : **users) {
      response.accounts.push_back({name,
                                   {user.groups.begin(), user.groups.end()},
                                   user.credentials.empty() ? -1 : user.password_version.value()});
    }
  }
  auto asked = std::move(request.users).value_or(decltype(request.users)::value_type());
  if (asked.empty()) {
    for (const auto& [name, user] : **users) {
      if (!user.credentials.empty()) asked.push_back({name});
    }
  }
  const auto repeated = RemoveRepeats(&asked, [](const auto& user) { return user.name; });
  for (size_t i = 0; i < asked.size(); ++i) {
    DescribeUserScramCredentialsResponse::Result& out = response.results.emplace_back();
    out.user = asked[i].name;
    const auto user = (*users)->find(out.user);
    if (repeated[i]) {
      RejectEntry(ErrorCode::kDuplicateResource, kNamedTwice, &out);
    } else if (user == (*users)->end() || user->second.credentials.empty()) {
      RejectEntry(ErrorCode::kResourceNotFound, "There is no such user with a password.", &out);
    } else {
      for (const auto& [hash, credential] : user->second.credentials) {
        out.credential_infos.push_back({static_cast<int8_t>(hash), credential.iterations});
      }
    }
  }
  respond(std::move(response));
}

// On the pool, since each entry takes some hashes.
void ServeAlterUserScramCredentials(const Call& call, AlterUserScramCredentialsRequest request,
                                    Respond<AlterUserScramCredentialsResponse> respond) {
  call.context->service->RunOnPool(
      [call, request = std::move(request), respond = std::move(respond)]() mutable {
        AlterUsers(call, request, std::move(respond));
      });
}

}  // namespace catamaran::broker::kafka
