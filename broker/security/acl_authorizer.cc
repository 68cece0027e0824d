#include "broker/security/acl_authorizer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/security/acl_index.h"
#include "broker/service/rights.h"
#include "metadata/image/open_names.h"

namespace catamaran::broker {
namespace {

constexpr size_t kExplainedAclsMax = 100;

struct KnownUser {
  int64_t password_version = 0;
  std::vector<std::string> groups;  // as principals
};
using KnownUsers = absl::flat_hash_map<std::string, KnownUser>;  // by principal

std::shared_ptr<const KnownUsers> IndexUsers(const metadata::SecurityState::Users& users) {
  auto known = std::make_shared<KnownUsers>(users.size());
  for (const auto& [name, user] : users) {
    KnownUser& entry = (*known)[Cat(metadata::kUserPrefix, name)];
    entry.password_version = user.password_version.value();
    for (const std::string& group : user.groups) {
      entry.groups.push_back(Cat(metadata::kGroupPrefix, group));
    }
  }
  return known;
}

// `stored`: null if the caller isn't a stored user, or that must not count.
AclSubject SubjectOf(const Caller& caller, const KnownUser* stored) {
  AclSubject subject{{caller.principal}, caller.address};
  for (const std::string& group : caller.groups) {
    // A token's claim must not pass for a user. A subject's other spelling has an attribute.
    const bool is_subject =
        group.starts_with(metadata::kUserPrefix) && group.find('=') != std::string::npos;
    if (is_subject || group.starts_with(metadata::kGroupPrefix))
      subject.principals.push_back(group);
  }
  if (stored != nullptr) {
    subject.principals.insert(subject.principals.end(), stored->groups.begin(),
                              stored->groups.end());
  }
  return subject;
}

bool IsAmong(const AclSubject& subject, const std::vector<std::string>& principals) {
  return std::find_first_of(subject.principals.begin(), subject.principals.end(),
                            principals.begin(), principals.end()) != subject.principals.end();
}

uint64_t NextViewId() {
  static std::atomic<uint64_t> last{0};
  return ++last;
}

}  // namespace

// What one SecurityState says, with or without open names. Immutable.
struct AclAuthorizer::View {
  const KnownUser* Find(const Caller& caller) const {
    const auto found = users->find(caller.principal);
    return found == users->end() ? nullptr : &found->second;
  }

  uint64_t id =
      NextViewId();  // unique in the process, since threads cache views of all authorizers
  std::shared_ptr<const metadata::SecurityState> source;
  std::shared_ptr<const KnownUsers> users;
  std::shared_ptr<const AclIndex> acls;
};

AclAuthorizer::AclAuthorizer(const SecurityOptions& options, const Clock* clock, Counters* counters,
                             Audit* audit)
    : mode_(options.permissions),
      admins_(options.admins),
      stale_after_(options.stale_after),
      clock_(clock),
      counters_(counters),
      audit_(audit) {
  OnImage(metadata::MetadataImage());
}

AclAuthorizer::~AclAuthorizer() = default;

void AclAuthorizer::OnImage(const metadata::MetadataImage& image) {
  std::shared_ptr<const View> old;
  {
    MutexLock lock(&mu_);
    old = view_;
  }
  const std::shared_ptr<const metadata::SecurityState>& now = image.security();
  const bool opens = metadata::HasOpenNames(image);
  const bool has_same_acls =
      old && old->source->acls == now->acls && old->acls->has_open_names() == opens;
  if (!has_same_acls || old->source != now) {
    auto view = std::make_shared<View>();
    view->source = now;
    view->users = old && old->source->users == now->users ? old->users : IndexUsers(*now->users);
    view->acls = has_same_acls ? old->acls : std::make_shared<const AclIndex>(now->acls, opens);
    MutexLock lock(&mu_);
    view_ = view;
    view_id_ = view->id;
  }
  revision_ = image.revision().value();
}

void AclAuthorizer::Confirm(MonotonicTime at) { confirmed_until_ = at + stale_after_; }

const AclAuthorizer::View& AclAuthorizer::CurrentView() const {
  thread_local std::shared_ptr<const View> cached;
  if (cached == nullptr || cached->id != view_id_) {
    std::shared_ptr<const View> old = std::move(cached);  // freed without the lock
    MutexLock lock(&mu_);
    cached = view_;
  }
  return *cached;
}

AclAuthorizer::Verdict AclAuthorizer::Judge(const Caller& caller, Operation operation,
                                            const NamedResource& resource) const {
  if (caller.expires != TimestampMs(0) && clock_->WallNow() >= caller.expires) {
    return Verdict::kLoginEnded;
  }
  if (mode_ == PermissionMode::kOff && caller.password_version == 0) return Verdict::kAllowed;
  // Both are read before the view, which is then at least as new.
  const int64_t revision = revision_;
  const bool is_confirmed =
      mode_ != PermissionMode::kEnforce || clock_->Now() < confirmed_until_.load();
  const View& view = CurrentView();
  const KnownUser* const stored = view.Find(caller);
  if (caller.password_version > 0 &&
      (stored == nullptr || stored->password_version != caller.password_version)) {
    // Another broker can know a password that this one doesn't know yet.
    return caller.password_version > revision ? Verdict::kUnconfirmed : Verdict::kLoginEnded;
  }
  if (mode_ == PermissionMode::kOff) return Verdict::kAllowed;
  const AclSubject subject = SubjectOf(caller, is_confirmed ? stored : nullptr);
  if (IsAmong(subject, admins_)) return Verdict::kAllowed;
  if (!is_confirmed) return Verdict::kUnconfirmed;
  return view.acls->Allows(subject, operation, resource) ? Verdict::kAllowed : Verdict::kDenied;
}

bool AclAuthorizer::Allows(const Caller& caller, Operation operation,
                           const NamedResource& resource) const {
  const Verdict verdict = Judge(caller, operation, resource);
  return verdict == Verdict::kAllowed ||
         (verdict == Verdict::kDenied && mode_ != PermissionMode::kEnforce);
}

absl::Status AclAuthorizer::Decide(const Caller& caller, Operation operation,
                                   const NamedResource& resource) const {
  switch (Judge(caller, operation, resource)) {
    case Verdict::kAllowed:
      return absl::OkStatus();
    case Verdict::kLoginEnded:
      return MakeError(Reason::kLoginExpired,
                       "The login has expired, or its password was changed or removed. The request "
                       "was rejected. Log in again.");
    case Verdict::kUnconfirmed:
      return MakeError(Reason::kLeaderUnknown,
                       "This broker can't tell whether its users and ACLs are current, since it "
                       "isn't in contact with the controller. The request was rejected. Retry "
                       "after a short pause, or at another broker.");
    case Verdict::kDenied:
      break;
  }
  if (resource.kind == kNoResource.kind && !resource.name) return absl::OkStatus();
  const bool enforced = mode_ == PermissionMode::kEnforce;
  const absl::Status denial = Denial(caller, operation, resource);
  counters_->Add(Counter::kDenials);
  if (audit_ != nullptr) {
    audit_->Record(caller, {.action = NameOf(operation),
                            .resource = NameOf(resource.kind),
                            .name = resource.name.value_or(""),
                            .outcome = denial,
                            .enforced = enforced});
  }
  return enforced ? denial : absl::OkStatus();
}

AccessExplanation AclAuthorizer::Explain(const Caller& caller, Operation operation,
                                         const NamedResource& resource) const {
  const View& view = CurrentView();
  const AclSubject subject = SubjectOf(caller, view.Find(caller));
  AccessExplanation explanation{.enforced = mode_ == PermissionMode::kEnforce};
  const std::string who = Shown(caller.principal);
  if (IsAmong(subject, admins_)) {
    explanation.text = Cat(who, " is an administrator, and can do everything.");
    explanation.is_administrator = true;
    return explanation;
  }
  std::vector<const metadata::Acl*> deciding;
  explanation.allowed = view.acls->Allows(subject, operation, resource, &deciding);
  std::set<metadata::Acl> sorted;  // a group can be in a token and in the stored user
  for (size_t i = 0; i < deciding.size() && sorted.size() < kExplainedAclsMax; ++i) {
    sorted.insert(*deciding[i]);
  }
  explanation.acls.assign(sorted.begin(), sorted.end());
  const std::string what = Cat(who, " to ", Wording(operation, resource));
  if (explanation.allowed && deciding.empty()) {
    explanation.text = Cat(metadata::kOpenNamesName, " allows ", what, ", since no ACL covers ",
                           resource.name ? "that name." : "some names.");
    return explanation;
  }
  explanation.text = explanation.allowed ? Cat("An ACL allows ", what, ", and none denies it.")
                     : deciding.empty()  ? Cat("No ACL allows ", what, ".")
                                         : Cat("An ACL forbids ", what, ". A denial always wins.");
  return explanation;
}

}  // namespace catamaran::broker
