#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {

class MirrorCreate : public MirrorCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Check a source, and begin to copy its topics, group offsets and schemas. The topics keep "
        "their "
        "offsets, and are read-only until they are promoted. With --acls, it shows them and asks "
        "for confirmation. The exit code is 10 if the check "
        "fails",
        "  catamaran mirror create old --acls\n"
        "  catamaran mirror create old --topics 'orders*' --from 2026-12-01 --rate 20MiB");
    flags.Argument("SOURCE", &source_);
    DefineSelection(flags);
    DefineRate(flags);
    DefineAdoption(flags);
    const auto parse = [now = flags.now(), rule = flags.AnyTime()](std::string_view word) {
      return ParseTimeOrAgo(word, now, rule());
    };
    flags.Parsed("--from", "TIME", &from_, parse,
                 "Leave out the records before this time, such as 2026-12-01 or -24h. Compacted "
                 "topics, and topics that the mirror adds later, are copied whole");
    flags.Yes(&yes_);
  }

  Outcome Run() override {
    v1::CreateMirrorRequest request;
    request.set_source(source_);
    Select(request.mutable_selection());
    // A broker that isn't upgraded yet would take no list for no groups.
    if (request.selection().groups().empty() && !request.selection().no_groups() &&
        !Describe().ok())
      request.mutable_selection()->add_groups("*");
    CATAMARAN_RETURN_IF_ERROR(ConfirmAcls(request.selection()));
    request.set_bytes_per_second(rate_.value_or(0));
    request.set_adopt(adopts_);
    if (from_.has_value()) request.set_from_ms(from_->value());
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::CreateMirrorResponse>(request));
    const bool existed = !response.has_check();
    Report report =
        Changed(response.created() && !existed,
                !response.created()
                    ? "The check has failed, so no mirror was created."
                    : Cat("Mirror ", source_, existed ? " exists already." : " is created."));
    if (!response.created() || !response.check().problems().empty()) {
      const Report check = CheckReport(response.check());
      report.document.Add("check", check.document);
      report.Append(check);
    }
    if (response.created()) report.next = "catamaran mirror describe " + source_;
    return Show(report, response.created() ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  std::optional<TimestampMs> from_;
};

template std::unique_ptr<Command> New<MirrorCreate>();

}  // namespace catamaran::cli
