#include <cstdlib>

#include "client/cli/command/schema/schema_command.h"
#include "client/cli/registry/importer.h"
#include "client/cli/registry/source_connection.h"

namespace catamaran::cli {

class SchemaImport : public SchemaCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Copy the schemas of a registry that has Confluent's API, with their ids, versions and "
        "settings. First reserves all ids that the source has used, so that no new schema gets "
        "one. The settings of subjects without versions aren't copied, since that API can't "
        "list them. Repeat the command to resume, or to copy what is new. Exit code 8 if a version "
        "is left out, or if such an id stays free",
        "  catamaran schema import http://registry:8081 --dry-run\n"
        "  catamaran schema import https://registry:8081 --source-ca ca.pem --source-user ada");
    flags.Argument("URL", &source_.url);
    Flag user = flags.Plain("--source-user", "NAME", &source_.user,
                            "Log in to the source as this user, or with this API key");
    const Flag password =
        flags
            .Plain(
                "--source-password-file", "FILE", &password_file_,
                "File with that user's password. Default: CATAMARAN_SOURCE_PASSWORD, or a prompt")
            .Path();
    flags
        .Plain("--source-token-file", "FILE", &token_file_,
               "File with a bearer token for the source. Default: CATAMARAN_SOURCE_TOKEN")
        .Path()
        .Excludes({user, password});
    flags
        .Plain("--source-ca", "FILE", &source_.ca_file,
               "PEM file with the CA of the source's certificate. Default: those of the system")
        .Path();
    flags.DryRun(&dry_run_);
  }

  absl::Status Validate() override {
    if (!password_file_.empty() && source_.user.empty()) {
      return WrongUsage("--source-password-file needs --source-user.");
    }
    return CheckSourceUrl(source_.url);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(SourceContent content, Read());
    Importer importer(registry_.get(), console_, dry_run_);
    CATAMARAN_RETURN_IF_ERROR(importer.Plan(std::move(content)));
    SetInterruptMode(InterruptMode::kFinish);
    const absl::Status status = importer.Run();
    bool is_partial = false;
    for (const LeftOut& each : importer.left_out()) {
      console_->Warn(Cat("Left out: ", each.what, ". ", each.why));
      is_partial |= each.kind == LeftOut::Kind::kSubject || each.kind == LeftOut::Kind::kVersion;
    }
    if (!status.ok() && !importer.has_copied()) return status;
    Report report = importer.MakeReport();
    if (!status.ok() || Interrupted()) report.next = "repeat the command to copy the rest";
    Show(report);
    if (!status.ok()) console_->ShowFailure(status);
    if (Interrupted()) return ExitCode::kInterrupted;
    return is_partial || !status.ok() ? ExitCode::kPartial : ExitCode::kOk;
  }

  static absl::StatusOr<std::string> SecretOf(const std::string& file, const char* variable) {
    if (!file.empty()) return ReadSecret(file);
    const char* value = std::getenv(variable);
    return std::string(value == nullptr ? "" : value);
  }

  absl::Status ReadLogin() {
    if (source_.user.empty()) {
      CATAMARAN_ASSIGN_OR_RETURN(source_.token, SecretOf(token_file_, "CATAMARAN_SOURCE_TOKEN"));
      return absl::OkStatus();
    }
    CATAMARAN_ASSIGN_OR_RETURN(source_.password,
                               SecretOf(password_file_, "CATAMARAN_SOURCE_PASSWORD"));
    if (!source_.password.empty()) return absl::OkStatus();
    CATAMARAN_ASSIGN_OR_RETURN(
        source_.password,
        AskSecret(Cat("Password of ", source_.user, " at the source"),
                  "Pass --source-password-file, or set CATAMARAN_SOURCE_PASSWORD."));
    return absl::OkStatus();
  }

  absl::StatusOr<SourceContent> Read() {
    CATAMARAN_RETURN_IF_ERROR(ReadLogin());
    if (source_.url.starts_with("http://") && !(source_.user.empty() && source_.token.empty())) {
      console_->Warn("The login goes to the source without encryption. https:// would protect it.");
    }
    source_.timeout = global_.timeout;
    source_.connect_timeout = global_.connect_timeout;
    CATAMARAN_ASSIGN_OR_RETURN(const auto connection, SourceConnection::Open(source_));
    return ReadSource([&](const std::string& path) {
      console_->Progress(Cat("Reading ", PrintableCut(path, 70)));
      return connection->Get(path);
    });
  }

  SourceOptions source_;
  std::string password_file_;
  std::string token_file_;
};

template std::unique_ptr<Command> New<SchemaImport>();

}  // namespace catamaran::cli
