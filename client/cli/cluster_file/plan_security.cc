// The plan for users, ACLs and quotas. Rights are given first, and taken last.
#include <algorithm>

#include "client/cli/cluster_file/ownership.h"
#include "client/cli/cluster_file/plan.h"
#include "client/cli/cluster_file/refusal.h"
#include "client/cli/cluster_file/write.h"
#include "client/cli/open_names.h"
#include "client/cli/report/setting_units.h"

namespace catamaran::cli::cluster_file {
namespace {

class SecurityPlanner {
 public:
  SecurityPlanner(const Model& file, const Snapshot& now, Plan* plan)
      : file_(file), now_(now), plan_(plan) {}

  void PlanUsers() {
    for (const auto& [name, wanted] : *file_.users) {
      const User* const user = Lookup(*now_.model.users, name);
      const bool had_password = user != nullptr && user->has_password == true;
      if (had_password && wanted.has_password == false) {
        plan_->refusals.push_back(Impossible(
            wanted.line, Cat("User ", Printable(name), " has a password, which can't be removed."),
            "Delete the user first, or leave has_password out."));
      } else if (wanted.groups.empty() && !had_password && wanted.has_password != true) {
        plan_->refusals.push_back(Impossible(
            wanted.line, Cat("User ", Printable(name), " needs a group, or has_password: true.")));
      }
      bool is_new = user == nullptr;
      if (now_.other_hashes.contains(name)) {
        AddUserStep(name, Stage::kPasswords, PasswordHashes{{name, wanted.hashes}},
                    "password: the file's", &is_new);
      } else if (wanted.has_password == true && !had_password) {
        // Without one, a certificate or a provider's token could take the name.
        AddUserStep(name, Stage::kPasswords, SetUser{{.name = name}, /*gets_random_password=*/true},
                    "password: a random one", &is_new);
        ++random_passwords_;
      }
      PlanGroupsOf(name, user ? user->groups : std::set<std::string>(), wanted.groups, &is_new);
    }
    if (random_passwords_ == 0) return;
    plan_->warnings.push_back(
        Cat("The password of ", Plural(random_passwords_, "user"),
            " will be random, and isn't shown. 'catamaran user alter' sets another one."));
  }

  void PlanAcls() {
    std::map<Stage, std::vector<client::Acl>> added;
    std::map<Stage, std::vector<client::Acl>> removed;
    for (const client::AclEffect effect : {client::AclEffect::kDeny, client::AclEffect::kAllow}) {
      for (const client::Acl& acl : *file_.acls) {
        if (acl.effect != effect || now_.model.acls->contains(acl)) continue;
        const bool restricts = effect == client::AclEffect::kDeny && ConcernsCaller(acl);
        added[restricts ? StageOfRestriction(acl) : Stage::kAcls].push_back(acl);
      }
    }
    for (const client::Acl& acl : *now_.model.acls) {
      if (!IsRemoved(acl)) continue;
      const bool restricts = acl.effect == client::AclEffect::kAllow && ConcernsCaller(acl);
      removed[restricts ? StageOfRestriction(acl) : Stage::kTakeRights].push_back(acl);
    }
    for (const auto& [stage, acls] : added) AddAclSteps(stage, acls, /*removes=*/false);
    for (const auto& [stage, acls] : removed) AddAclSteps(stage, acls, /*removes=*/true);
  }

  // After PlanAcls, so that the ACLs which the file removes leave no placeholders.
  void PlanDeletionsOfUsers() {
    std::set<std::string> with_rights;
    if (file_.acls && plan_->deletes) {
      for (const client::Acl& acl : *file_.acls) {
        if (acl.effect == client::AclEffect::kAllow) with_rights.insert(acl.principal);
      }
    }
    for (const auto& [name, user] : *now_.model.users) {
      if (file_.users->contains(name) || !Owns(file_, "users", name)) continue;
      if (with_rights.contains(Cat("User:", name))) {
        plan_->refusals.push_back(Impossible({},
                                             Cat("Deleting user ", Printable(name),
                                                 " deletes its rights, which the file still has."),
                                             "Remove its ACLs from the file, or keep the user."));
      }
      plan_->AddDeletion({IsCaller(name) ? Stage::kLockOut : Stage::kTakeRights,
                          DeleteUser{name},
                          {{Change::Verb::kDelete, "user", name, {"with all its rights"}}}});
    }
  }

  // Of what the plan opens to everybody: by the cluster's setting, or by removing last ACLs.
  void WarnOfOpenNames() {
    const auto opens = [](const Settings& cluster) {
      const std::string* const value = Lookup(cluster, kOpenNamesSetting);
      return value != nullptr && *value == "true";
    };
    const Settings& after = now_.effective_after.empty() ? now_.effective : now_.effective_after;
    if (opens(after) && !opens(now_.effective)) {
      plan_->warnings.push_back(
          Cat("With ", kOpenNamesSetting, ", everybody can use and delete what no ACL covers."));
    }
    const bool is_known = !after.empty();
    if (!file_.acls || !plan_->deletes || (is_known && !opens(after))) return;
    CoveredNames left;
    left.AddAll(*file_.acls);
    std::vector<client::Acl> removed;
    for (const client::Acl& acl : *now_.model.acls)
      IsRemoved(acl) ? removed.push_back(acl) : left.Add(acl);
    const std::string warning = WarningOfLastAcls(removed, left, is_known);
    if (!warning.empty()) plan_->warnings.push_back(warning);
  }

  void PlanQuotas() {
    for (const auto& [key, wanted] : *file_.quotas) {
      const client::QuotaLimits* const limits = Lookup(*now_.model.quotas, key);
      if (limits != nullptr && *limits == wanted) continue;
      if (key.first == "*" || key.second == "*") {
        plan_->warnings.push_back("In a quota, \"*\" is a name. For the default, write \"\".");
      }
      plan_->steps.push_back(QuotaStep(limits ? Change::Verb::kChange : Change::Verb::kCreate, key,
                                       limits ? *limits : client::QuotaLimits(), wanted));
    }
    for (const auto& [key, limits] : *now_.model.quotas) {
      if (file_.quotas->contains(key) || !Owns(file_, key)) continue;
      plan_->AddDeletion(QuotaStep(Change::Verb::kDelete, key, limits, {}));
    }
  }

  void CheckLockOut() {
    std::vector<std::string> last;
    for (const Step& step : plan_->steps) {
      if (step.stage == Stage::kLockOut) last.push_back(step.changes[0].What());
    }
    if (last.size() == 1) {
      plan_->warnings.push_back(Cat("The last change might end your own access: ", last[0], "."));
    } else if (last.size() > 1) {
      plan_->refusals.push_back(
          Impossible({},
                     Cat("Several changes might end your own access, and the first would prevent "
                         "the others: ",
                         Join(last, "; "), "."),
                     "Apply the file as another administrator."));
    }
  }

 private:
  bool IsCaller(const std::string& user) const { return now_.caller == Cat("User:", user); }

  bool IsRemoved(const client::Acl& acl) const {
    return !file_.acls->contains(acl) && Owns(file_, acl);
  }

  // Also by a group that the file gives the caller.
  bool ConcernsCaller(const client::Acl& acl) const {
    if (now_.is_unrestricted) return false;
    const User* const own = file_.users ? Lookup(*file_.users, now_.caller.substr(5)) : nullptr;
    return IsAboutCaller(acl, now_) || (own != nullptr && acl.principal.starts_with("Group:") &&
                                        own->groups.contains(acl.principal.substr(6)));
  }

  static Stage StageOfRestriction(const client::Acl& acl) {
    const bool alters = acl.operation == client::AclOperation::kAlter ||
                        acl.operation == client::AclOperation::kAll;
    return alters && acl.resource == client::AclResource::kCluster ? Stage::kLockOut
                                                                   : Stage::kTakeRights;
  }

  void AddUserStep(const std::string& name, Stage stage, Action action, const std::string& detail,
                   bool* is_new) {
    const Change::Verb verb =
        std::exchange(*is_new, false) ? Change::Verb::kCreate : Change::Verb::kChange;
    plan_->steps.push_back({IsCaller(name) && stage != Stage::kUserGroups ? Stage::kLockOut : stage,
                            std::move(action),
                            {{verb, "user", name, {detail}}},
                            {file_.users->at(name).line}});
  }

  void PlanGroupsOf(const std::string& name, const std::set<std::string>& before,
                    const std::set<std::string>& wanted, bool* is_new) {
    std::vector<std::string> joined;
    std::vector<std::string> left;
    std::set_difference(wanted.begin(), wanted.end(), before.begin(), before.end(),
                        std::back_inserter(joined));
    std::set_difference(before.begin(), before.end(), wanted.begin(), wanted.end(),
                        std::back_inserter(left));
    if (!joined.empty()) {
      AddUserStep(name, Stage::kUserGroups, SetUser{{.name = name, .add_groups = joined}},
                  Cat("joins ", Join(joined, ", ")), is_new);
    }
    if (!left.empty()) {
      AddUserStep(name, Stage::kTakeRights, SetUser{{.name = name, .remove_groups = left}},
                  Cat("leaves ", Join(left, ", ")), is_new);
    }
  }

  void AddAclSteps(Stage stage, const std::vector<client::Acl>& acls, bool removes) {
    for (size_t first = 0; first < acls.size(); first += kEntriesPerCallMax) {
      SetAcls action{.removes = removes};
      std::vector<Change> changes;
      for (size_t i = first; i < std::min(acls.size(), first + kEntriesPerCallMax); ++i) {
        action.acls.push_back(acls[i]);
        changes.push_back({removes ? Change::Verb::kDelete : Change::Verb::kCreate, "ACL",
                           YamlLine(AclDocument(acls[i]))});
      }
      Step step{stage, std::move(action), std::move(changes), {}, ++acl_rounds_};
      removes ? plan_->AddDeletion(std::move(step)) : plan_->steps.push_back(std::move(step));
    }
  }

  static std::string LimitsLine(const client::QuotaLimits& limits) {
    Value line = QuotaDocument({}, limits);
    for (auto& [name, limit] : *line.object()) {
      if (!name.ends_with("byte_rate") || limit.integer() == nullptr) continue;
      const std::string exact = WithUnit("bytes", Cat(*limit.integer()));
      if (!exact.empty() && !exact.starts_with('~')) limit = Value(exact);
    }
    return YamlLine(line);
  }

  static Step QuotaStep(Change::Verb verb, const QuotaKey& key, const client::QuotaLimits& before,
                        const client::QuotaLimits& wanted) {
    SetQuota action{{key.first, key.second}, wanted};
    for (const auto& [name, limit] : before) {
      if (!wanted.contains(name)) action.remove.push_back(name);
    }
    const std::string detail = Cat(LimitsLine(before), " -> ", LimitsLine(wanted));
    return {Stage::kQuotas,
            std::move(action),
            {{verb, "quota", YamlLine(QuotaDocument(key, {})), {detail}}}};
  }

  const Model& file_;
  const Snapshot& now_;
  Plan* const plan_;
  int64_t random_passwords_ = 0;
  int64_t acl_rounds_ = 0;
};

}  // namespace

bool IsAboutCaller(const client::Acl& acl, const Snapshot& now) {
  return acl.principal == now.caller || acl.principal == "User:*" ||
         now.caller_groups.contains(acl.principal);
}

void PlanSecurity(const Model& file, const Snapshot& now, Plan* plan) {
  SecurityPlanner planner(file, now, plan);
  if (file.users) planner.PlanUsers();
  if (file.acls) planner.PlanAcls();
  if (file.users) planner.PlanDeletionsOfUsers();
  if (file.quotas) planner.PlanQuotas();
  planner.WarnOfOpenNames();
  planner.CheckLockOut();
}

}  // namespace catamaran::cli::cluster_file
