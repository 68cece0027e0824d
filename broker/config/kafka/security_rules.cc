// The result admits nobody whom Kafka refuses. Where Catamaran can't be as strict, the listener is
// left out, or the key is refused.
#include <algorithm>
#include <array>
#include <set>

#include "absl/strings/str_join.h"
#include "base/text.h"
#include "broker/config/config_keys.h"
#include "broker/config/kafka/rules.h"

namespace catamaran::broker {
namespace {

constexpr std::string_view kAuthorizerKey = "authorizer.class.name";
constexpr std::string_view kAllowEveryoneKey = "allow.everyone.if.no.acl.found";
constexpr std::string_view kSuperUsersKey = "super.users";
constexpr std::string_view kSecretsFolder = "/etc/catamaran/";

// The key that counts for a listener: its own for the mechanism, its own, or the broker's.
std::string KeyFor(const PropertiesListener& listener, std::string_view key,
                   const TranslationDraft& draft, std::string_view mechanism = "") {
  for (const std::string& own : {Cat("listener.name.", listener.name, ".", mechanism, ".", key),
                                 Cat("listener.name.", listener.name, ".", key)}) {
    if (draft.Has(own)) return own;
  }
  return std::string(key);
}

// Our login mode for the value of an ssl.client.auth.
std::string LoginByCertificate(const std::string& key, TranslationDraft* draft) {
  const std::string value = LowerCase(draft->Text(key).value_or("none"));
  if (value == "none") return "off";
  if (value == "requested") return "optional";
  if (value != "required") draft->Refuse(key, "Use required, requested or none.");
  return "required";
}

// The listener's mechanisms that Catamaran has, in our spelling.
std::vector<std::string> CommonMechanisms(const PropertiesListener& listener,
                                          TranslationDraft* draft) {
  const std::string key = KeyFor(listener, "sasl.enabled.mechanisms", *draft);
  std::vector<std::string> common;
  for (const std::string& name : draft->List(key).value_or(std::vector<std::string>())) {
    // Kafka knows them only in capitals.
    if (name != "PLAIN" && name != "SCRAM-SHA-256" && name != "SCRAM-SHA-512" &&
        name != "OAUTHBEARER") {
      draft->Say(key, KeyFate::kNoEqual,
                 "Only PLAIN, SCRAM-SHA-256, SCRAM-SHA-512 and OAUTHBEARER exist. Give the clients "
                 "of other mechanisms, such as Kerberos, one of these.");
    } else if (std::count(common.begin(), common.end(), LowerCase(name)) == 0) {
      common.push_back(LowerCase(name));
    }
  }
  return common;
}

bool LeaveListenerOut(const PropertiesListener& listener, std::string_view why,
                      TranslationDraft* draft) {
  draft->Say("listeners", KeyFate::kNoEqual, Cat(listener.name, " is left out: ", why));
  return false;
}

bool HasAuthorizer(TranslationDraft* draft) {
  return !draft->Text(kAuthorizerKey).value_or("").empty();
}

// With other names for its users, an ACL that denies something would miss them.
void CheckPrincipalNames(const std::string& key, std::string_view usual, TranslationDraft* draft) {
  const std::string value = draft->Text(key).value_or("");
  if (value.empty() || value == usual) return;
  constexpr std::string_view kAdvice =
      "A user's name is that of its login, or its certificate's subject. For the common name, set "
      "security.certificate_name=cn.";
  if (!HasAuthorizer(draft)) return draft->Say(key, KeyFate::kNoEqual, kAdvice);
  draft->Refuse(key, Cat("Users would get other names, so ACLs that deny could miss them. ",
                         kAdvice, " Check the ACLs, and leave the key out with --ignore."));
}

void TranslateSuperUsers(TranslationDraft* draft) {
  std::vector<std::string> admins;
  for (const std::string& user :
       draft->List(kSuperUsersKey, ';').value_or(std::vector<std::string>())) {
    // Kafka compares the whole text, so "User:*" and "User:a,User:b" name nobody there.
    if (user.starts_with("User:") && user != "User:*" && user.find("User:", 1) == user.npos &&
        user.find("Group:") == user.npos) {
      admins.push_back(user);
    } else {
      draft->Say(kSuperUsersKey, KeyFate::kNoEqual,
                 "Entries that aren't one User:NAME are left out. Add them to security.admins.");
    }
  }
  if (!admins.empty()) draft->SetKey("security.admins", absl::StrJoin(admins, ";"), kSuperUsersKey);
  draft->Say(kSuperUsersKey, KeyFate::kNotNeeded, "It's empty.");
}

void TranslatePermissions(TranslationDraft* draft) {
  const std::string authorizer = draft->Text(kAuthorizerKey).value_or("");
  if (authorizer.empty()) {
    for (const std::string_view key : {kAuthorizerKey, kAllowEveryoneKey, kSuperUsersKey}) {
      draft->Say(key, KeyFate::kNotNeeded,
                 Cat(draft->Lacks("authorizer", {kAuthorizerKey}),
                     ", so ACLs aren't enforced. If a provider adds one, as "
                     "Amazon MSK does, name it with --override."));
    }
    return;
  }
  draft->SetKey("security.permissions", "enforce", kAuthorizerKey);
  draft->Note("ACLs aren't in this file. Copy them with 'catamaran mirror create --acls'.");
  TranslateSuperUsers(draft);
  const bool has_acls = authorizer == "org.apache.kafka.metadata.authorizer.StandardAuthorizer" ||
                        authorizer == "kafka.security.authorizer.AclAuthorizer" ||
                        authorizer == "kafka.security.auth.SimpleAclAuthorizer";
  if (!has_acls) {
    draft->Say(kAuthorizerKey, KeyFate::kNoEqual,
               "There are no plugins, and all is denied at first. Write this one's rules as ACLs.");
    draft->Say(kAllowEveryoneKey, KeyFate::kNoEqual,
               "It would open all that the plugin guards. Set it after you have written the ACLs.");
  } else if (const std::optional<bool> allows = draft->Flag(kAllowEveryoneKey); allows == true) {
    draft->SetSetting(std::string(kAllowEveryoneKey), "true", kAllowEveryoneKey);
    draft->Say(kAllowEveryoneKey, KeyFate::kTaken,
               "A name is open until it has an ACL, so apply this before you create the mirror.");
  } else {
    draft->Say(kAllowEveryoneKey, KeyFate::kNotNeeded, "false is the default.");
  }
}

// Whether a plugin checks the listener's tokens. It can refuse some that [oidc] would accept.
bool HasTokenPlugin(const PropertiesListener& listener, TranslationDraft* draft) {
  constexpr std::string_view kPackage = "org.apache.kafka.common.security.oauthbearer.";
  constexpr std::string_view kKafkasClasses[] = {"OAuthBearerValidatorCallbackHandler",
                                                 "secured.OAuthBearerValidatorCallbackHandler",
                                                 "BrokerJwtValidator", "DefaultJwtValidator"};
  bool has_plugin = false;
  for (const char* name :
       {"sasl.server.callback.handler.class", "sasl.oauthbearer.jwt.validator.class"}) {
    const std::string key = KeyFor(listener, name, *draft, "oauthbearer");
    const std::string value = draft->Text(key).value_or("");
    const auto is_it = [&](std::string_view each) { return value == Cat(kPackage, each); };
    if (value.empty() || std::any_of(std::begin(kKafkasClasses), std::end(kKafkasClasses), is_it)) {
      draft->Say(key, KeyFate::kNotNeeded, "[oidc] replaces Kafka's own check of tokens.");
    } else {
      draft->Say(key, KeyFate::kNoEqual,
                 "There are no plugins, and this one can refuse tokens that [oidc] accepts. Set "
                 "[oidc] yourself.");
      has_plugin = true;
    }
  }
  return has_plugin;
}

// A broker has one provider of tokens, so all listeners that take tokens must agree on it.
void TranslateTokenProvider(const std::vector<PropertiesListener>& listeners,
                            TranslationDraft* draft) {
  constexpr std::pair<std::string_view, std::string_view> kParts[] = {
      {"sasl.oauthbearer.expected.issuer", "oidc.issuer"},
      {"sasl.oauthbearer.expected.audience", "oidc.audience"},
      {"sasl.oauthbearer.jwks.endpoint.url", "oidc.keys_url"},
      {"sasl.oauthbearer.sub.claim.name", "oidc.user_claim"}};
  using Provider = std::array<std::string, std::size(kParts)>;
  std::set<Provider> providers;
  bool has_plugin = false;
  std::vector<std::pair<std::string, size_t>> used;  // Kafka's key, and its place in kParts
  for (const PropertiesListener& listener : listeners) {
    if (listener.is_of_controller || !listener.has_sasl) continue;
    const std::vector<std::string> mechanisms = CommonMechanisms(listener, draft);
    if (std::count(mechanisms.begin(), mechanisms.end(), "oauthbearer") == 0) continue;
    if (HasTokenPlugin(listener, draft)) has_plugin = true;
    Provider provider;
    for (size_t i = 0; i < provider.size(); ++i) {
      used.emplace_back(KeyFor(listener, kParts[i].first, *draft, "oauthbearer"), i);
      provider[i] =
          absl::StrJoin(draft->List(used.back().first).value_or(std::vector<std::string>()), ",");
    }
    providers.insert(provider);
  }
  if (providers.empty()) return;
  const Provider& provider = *providers.begin();
  // A URL with a user or a query can have a secret.
  if (has_plugin || providers.size() > 1 || provider[0].empty() || provider[1].empty() ||
      !provider[2].starts_with("https://") ||
      (provider[0] + provider[2]).find_first_of("@?") != std::string::npos) {
    for (const auto& [key, i] : used) draft->Say(key, KeyFate::kNoEqual, "Set [oidc] yourself.");
    return draft->Note(
        "No provider's tokens are accepted until you set the keys of [oidc]. A translation needs "
        "the same issuer, audience and https URL of keys, without a user or query, on all "
        "listeners, and no plugin that checks tokens.");
  }
  for (const auto& [key, i] : used) {
    if (!provider[i].empty()) draft->SetKey(std::string(kParts[i].second), provider[i], key);
  }
}

// gRPC, /metrics and the ports for brokers would otherwise be ways around Kafka's listeners.
void CloseOwnPorts(TranslationDraft* draft) {
  draft->SetKey("tls.certificate", Cat(kSecretsFolder, "broker.pem"));
  draft->SetKey("tls.key", Cat(kSecretsFolder, "broker.key"));
  draft->SetKey("tls.ca", Cat(kSecretsFolder, "ca.pem"));
  draft->SetKey("tls.brokers", "required");
  draft->SetKey("tls.client", "required");
  draft->SetKey("tls.http", "optional");
  draft->SetKey("security.login", "required");
  // Required logins would otherwise turn ACLs on, and there are none.
  if (!HasAuthorizer(draft)) draft->SetKey("security.permissions", "off");
  draft->SetKey("security.mechanisms", "plain");
  draft->SetKey("security.metrics_login", "true");
  // Kafka often has a user "admin", whom the default name would hide.
  draft->SetKey("security.admin_user", "catamaran-admin");
  draft->SetKey("security.admin_password_file", Cat(kSecretsFolder, "admin.password"));
  draft->Note(Cat(
      "Since Kafka has TLS, logins or ACLs, brokers need certificates for each other, and gRPC "
      "and /metrics need a password. Put broker.pem, broker.key, ca.pem and admin.password, for "
      "the user catamaran-admin, into ",
      kSecretsFolder, ". The certificate also needs the name broker.catamaran.internal."));
}

}  // namespace

bool TranslateLogin(const PropertiesListener& listener, const std::string& section,
                    TranslationDraft* draft) {
  for (const std::string& key :
       {KeyFor(listener, "max.connections", *draft), std::string("max.connections")}) {
    if (draft->Number(key) != 0) continue;
    draft->Refuse(
        key,
        "With 0, Kafka admits no client. Remove the listener, or leave the key out with --ignore.");
  }
  const std::string auth_key = KeyFor(listener, "ssl.client.auth", *draft);
  if (listener.has_sasl) {
    // With SASL, Kafka reads only the listener's own ssl.client.auth (KIP-684).
    if (listener.has_tls && auth_key != "ssl.client.auth" &&
        LoginByCertificate(auth_key, draft) == "required") {
      draft->Say(auth_key, KeyFate::kNoEqual, "To accept SASL alone, leave it out with --ignore.");
      return LeaveListenerOut(listener, "a listener can't require both a certificate and SASL.",
                              draft);
    }
    const std::string mechanisms = absl::StrJoin(CommonMechanisms(listener, draft), ",");
    if (mechanisms.empty()) {
      return LeaveListenerOut(
          listener, "Catamaran has none of its mechanisms. Set sasl.enabled.mechanisms.", draft);
    }
    const std::string key = KeyFor(listener, "sasl.enabled.mechanisms", *draft);
    draft->SetKey(section + ".login", "required");
    draft->SetKey(section + ".mechanisms", mechanisms, key);
    if (!listener.has_tls && (mechanisms.find("plain") != std::string::npos ||
                              mechanisms.find("oauthbearer") != std::string::npos)) {
      draft->SetKey(section + ".cleartext_logins", "true", key);
    }
  } else if (listener.has_tls) {
    const std::string login = LoginByCertificate(auth_key, draft);
    draft->SetKey(section + ".login", login, auth_key);
    if (login != "off") {
      draft->SetKey(section + ".mechanisms", "certificate");
      CheckPrincipalNames(KeyFor(listener, "ssl.principal.mapping.rules", *draft), "DEFAULT",
                          draft);
    }
  } else {
    draft->SetKey(section + ".login", "off");
  }
  draft->SetKey(section + ".tls", listener.has_tls ? "required" : "off");
  CheckPrincipalNames(KeyFor(listener, "principal.builder.class", *draft),
                      "org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder",
                      draft);
  return true;
}

void TranslateSecurity(const std::vector<PropertiesListener>& listeners, TranslationDraft* draft) {
  TranslatePermissions(draft);
  TranslateTokenProvider(listeners, draft);
  const auto is_guarded = [](const auto& each) { return each.has_tls || each.has_sasl; };
  const auto has_sasl = [](const auto& each) { return each.has_sasl; };
  if (HasAuthorizer(draft) || std::any_of(listeners.begin(), listeners.end(), is_guarded) ||
      ControllersAreGuarded(draft)) {
    CloseOwnPorts(draft);
  }
  if (std::any_of(listeners.begin(), listeners.end(), has_sasl)) {
    draft->Note("Users and passwords aren't copied. Create them with 'catamaran user create'.");
  }
}

}  // namespace catamaran::broker
