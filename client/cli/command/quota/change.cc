#include <cmath>

#include "absl/strings/numbers.h"
#include "client/cli/command/command.h"
#include "client/cli/command/user/user_command.h"
#include "client/cli/report/security_report.h"

namespace catamaran::cli {

class QuotaChange : public AdminCommand {
 protected:
  // --user is the login, so these have other names.
  void DefineEntity(Flags& flags) {
    flags.Plain("--for-user", "NAME", &entity_.user,
                "The user. '*': each one without a quota of its own");
    flags.Plain("--for-client", "ID", &entity_.client_id,
                "The client id. '*': each one without a quota of its own");
  }

  absl::Status Validate() override {
    if (entity_.user.has_value() && entity_.user->starts_with("User:")) entity_.user->erase(0, 5);
    for (std::optional<std::string>* name : {&entity_.user, &entity_.client_id}) {
      if (*name == "*") *name = "";
    }
    if (entity_.user.has_value() || entity_.client_id.has_value()) return absl::OkStatus();
    return WrongUsage("Pass --for-user, --for-client, or both.");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const client::Quota quota,
                               admin_->AlterQuota(entity_, set_, remove_));
    if (!set_.empty()) WarnIfNotStored(*admin_, *console_, entity_.user.value_or(""));
    return Show(QuotasReport({{entity_, quota.limits}}));
  }

  static inline const std::vector<std::string> kLimits = {
      "producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"};

  client::QuotaEntity entity_;
  client::QuotaLimits set_;
  std::vector<std::string> remove_;
};

class QuotaSet : public QuotaChange {
  void Define(Flags& flags) override {
    flags.Help(
        Cat("Set limits for a user, a client id, or both together. Each broker applies them by "
            "itself. LIMIT is NAME=VALUE, with one of ",
            Join(kLimits, ", "), ". Rates are per second"),
        "  catamaran quota set --for-user sensors producer_byte_rate=1MB\n"
        "  catamaran quota set --for-user '*' consumer_byte_rate=50MiB request_percentage=200");
    flags.Argument("LIMIT", &words_).Completes(kLimits);
    DefineEntity(flags);
  }

  absl::Status Validate() override {
    for (const std::string& word : words_) {
      const std::string name = word.substr(0, word.find('='));
      const std::string value = word.substr(std::min(word.size(), name.size() + 1));
      double limit = 0;
      if (!absl::SimpleAtod(value, &limit)) {
        const bool is_size = name.ends_with("byte_rate");
        limit = is_size ? static_cast<double>(ParseByteSize(value).value_or(0)) : 0;
      }
      if (!IsIn(kLimits, name) || !std::isfinite(limit) || limit <= 0) {
        return WrongUsage(Cat("\"", word, "\" isn't a valid limit: use one of ",
                              Join(kLimits, ", "),
                              " with a value above 0, such as producer_byte_rate=1MB."));
      }
      set_[name] = limit;
    }
    return QuotaChange::Validate();
  }

  std::vector<std::string> words_;
};

class QuotaUnset : public QuotaChange {
  void Define(Flags& flags) override {
    flags.Help("Remove limits of a quota, or all of them if you name none",
               "  catamaran quota unset --for-user sensors producer_byte_rate");
    flags.Argument("LIMIT", &remove_).OneOf(kLimits).Required(false);
    DefineEntity(flags);
  }

  absl::Status Validate() override {
    if (remove_.empty()) remove_ = kLimits;
    return QuotaChange::Validate();
  }
};

template std::unique_ptr<Command> New<QuotaSet>();
template std::unique_ptr<Command> New<QuotaUnset>();

}  // namespace catamaran::cli
