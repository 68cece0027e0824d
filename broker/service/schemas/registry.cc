#include "broker/service/schemas/registry.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/security/budgets.h"
#include "broker/service/admin/audited.h"
#include "broker/service/schemas/schema_work.h"
#include "broker/service/schemas/subject_rights.h"

namespace catamaran::broker {
namespace {

using metadata::SchemaCode;
using metadata::SchemaError;

// How long a registration starts again while others change its subject.
constexpr Duration kRegistrationPatience = std::chrono::seconds(10);

absl::Status RegistryUnconfirmed() {
  return MakeError(Reason::kLeaderUnknown,
                   "This broker can't reach a controller, so its schemas might be out of date. "
                   "Retry after a pause, or on another broker.");
}

void WorkWhenCurrent(const ServiceContext& context, absl::AnyInvocable<void(bool current)> work) {
  context.RunOnPoolWhenCurrent([&context, work = std::move(work)](bool current) mutable {
    if (context.activity->stopping) return work(current);  // the pool might be gone
    context.schema_work->Run(context,
                             [current, then = std::move(work)]() mutable { then(current); });
  });
}

absl::Status AuthorizeChange(const ServiceContext& context, const Caller& caller,
                             Operation operation, const std::string& subject) {
  CATAMARAN_RETURN_IF_ERROR(metadata::CheckSubject(subject));
  return AuthorizeSubject(*context.authorizer, *context.metadata->image(), caller, operation,
                          subject);
}

// Its steps follow each other, on any threads.
class Registering : public std::enable_shared_from_this<Registering> {
 public:
  Registering(const ServiceContext& context, const CallContext& call, SchemaDraft draft,
              Reply<RegisteredSchema> reply)
      : context_(context),
        caller_(call.caller),
        deadline_(std::min(call.deadline, context.clock->Now() + kRegistrationPatience)),
        draft_(std::move(draft)),
        reply_(std::move(reply)) {}

  void Start() {
    WorkWhenCurrent(context_, [self = shared_from_this()](bool current) {
      if (absl::Status status = self->Attempt(current); !status.ok()) self->Finish(status);
    });
  }

 private:
  absl::Status Attempt(bool current) {
    const SchemaReader reader(context_, caller_);
    const metadata::SchemaState& state = reader.image().schemas();
    SchemaDraft command = draft_;
    const absl::StatusOr<ParsedDraft> fresh = reader.Complete(&command, /*with_deleted=*/false);
    const metadata::SubjectVersion* has =
        fresh.ok() ? FindDraft(context_, state, command, *fresh, {}) : nullptr;
    // Options that can't be read are left out of the text, which can make it equal to a version's.
    if (has != nullptr && !fresh->as_new.ok() &&
        draft_.schema.format == schema::Format::kProtobuf &&
        reader.SchemaOf(*has)->text != draft_.schema.text) {
      has = nullptr;
    }
    const bool replaces = command.replaces_text && current &&
                          CheckSchemaMode(state, command).ok() &&
                          FindRegistered(state, command, /*with_deleted=*/false) != nullptr;
    if (has != nullptr && !has->deleted && !replaces) {
      reply_(RegisteredSchema{*has, reader.SchemaOf(*has)});
      return absl::OkStatus();
    }
    if (!current) return RegistryUnconfirmed();
    CATAMARAN_RETURN_IF_ERROR(fresh.status());
    CATAMARAN_RETURN_IF_ERROR(fresh->as_new);
    CATAMARAN_RETURN_IF_ERROR(CheckSchemaMode(state, command));
    if (command.schema.id == 0 && has == nullptr) {
      CATAMARAN_RETURN_IF_ERROR(
          CheckForStrictTopic(context_, caller_, command.subject, *fresh->schema));
      CATAMARAN_ASSIGN_OR_RETURN(const SchemaVerdict verdict,
                                 JudgeSchema(context_, state, command.subject, *fresh->schema));
      CATAMARAN_RETURN_IF_ERROR(ErrorOfVerdict(command.subject, verdict));
    }
    command.schema.owner = OwnerOf(context_.security, caller_);
    command.registered_at_ms = context_.clock->WallNow().value();
    context_.metadata->Submit(
        std::move(command), {.caller_deadline = deadline_},
        [self = shared_from_this()](const auto& answer) { self->OnAnswer(answer); });
    return absl::OkStatus();
  }

  void OnAnswer(const absl::StatusOr<metadata::Answer>& answer) {
    if (!answer.ok()) {
      const bool is_outdated = ReasonOf(answer.status()) == Reason::kVersionMismatch;
      return is_outdated && context_.clock->Now() < deadline_ ? Start() : Finish(answer.status());
    }
    const auto& done = std::get<metadata::SchemaAnswer>(*answer);
    const metadata::ImageRef image = context_.metadata->image();
    const metadata::SchemaRef stored = image->schemas().schemas.Get(done.id);
    if (stored == nullptr) {
      return Finish(MakeError(Reason::kOutcomeUnknown,
                              "This broker lags behind the controller. Send the schema again."));
    }
    metadata::SubjectVersion version = {draft_.subject, done.version, done.id};
    if (const auto has = image->schemas().versions.Get({draft_.subject, done.version})) {
      version.registered_at_ms = has->registered_at_ms;
    }
    Finish(RegisteredSchema{std::move(version), stored, done.created});
  }

  void Finish(absl::StatusOr<RegisteredSchema> result) {
    const std::string detail =
        result.ok() ? Cat("version ", result->version.version, ", id ", result->version.id) : "";
    Audited(context_.security.audit, caller_,
            {{"register_schema", "subject", draft_.subject, detail}},
            std::move(reply_))(std::move(result));
  }

  const ServiceContext& context_;
  const Caller caller_;
  const MonotonicTime deadline_;
  const SchemaDraft draft_;
  Reply<RegisteredSchema> reply_;
};

absl::StatusOr<std::vector<int32_t>> VersionsToDelete(const metadata::SchemaState& state,
                                                      const std::string& subject, int32_t version,
                                                      bool permanent) {
  CATAMARAN_ASSIGN_OR_RETURN(metadata::VersionList all, FindVersions(state, subject, true));
  const std::string name = metadata::SubjectInWords(subject);
  if (version != 0) {
    const bool with_deleted = permanent || version != metadata::kLatestVersion;
    CATAMARAN_ASSIGN_OR_RETURN(const auto* only,
                               FindVersion(state, subject, version, with_deleted));
    if (permanent || !only->deleted) return std::vector{only->version};
    return SchemaError(SchemaCode::kVersionDeleted,
                       Cat("Version ", version, " of ", name,
                           " is already deleted. To remove it, delete it permanently."));
  }
  std::vector<int32_t> versions;
  for (const metadata::SubjectVersion* each : all) {
    if (each->deleted == permanent) versions.push_back(each->version);
  }
  if (permanent && versions.size() < all.size()) {
    return SchemaError(SchemaCode::kSubjectNotDeleted,
                       Cat("Delete ", name, " before you delete it permanently."));
  }
  if (!versions.empty()) return versions;
  return SchemaError(SchemaCode::kSubjectDeleted,
                     Cat("All versions of ", name,
                         " are already deleted. To remove them, delete them permanently."));
}

std::string SchemaSettingsInWords(const metadata::UpdateSchemaSettingsCommand& command) {
  const metadata::SchemaSettings& set = command.set;
  std::vector<std::string> parts;
  const auto add = [&parts](bool is_set, const char* name, std::string_view value = "") {
    if (is_set) parts.push_back(Cat(name, value));
  };
  add(command.reset_compatibility, "reset compatibility");
  add(command.reset_mode, "reset mode");
  add(set.compatibility != metadata::Compatibility::kUnset,
      "compatibility=", metadata::kCompatibilityNames[static_cast<size_t>(set.compatibility)]);
  add(set.mode != metadata::SchemaMode::kUnset,
      "mode=", metadata::kSchemaModeNames[static_cast<size_t>(set.mode)]);
  add(set.normalize.has_value(), "normalize=", set.normalize == true ? "true" : "false");
  add(set.lenient.has_value(), "lenient=", set.lenient == true ? "true" : "false");
  add(set.validate_new.has_value(), "validate_new=", set.validate_new == true ? "true" : "false");
  add(set.last_reserved_id != 0, "last_reserved_id=", Cat(set.last_reserved_id));
  return absl::StrJoin(parts, ", ");
}

}  // namespace

void ReadSchemas(const ServiceContext& context, const Caller& caller, bool is_immutable,
                 SchemaRead read, absl::AnyInvocable<void(absl::Status)> done) {
  if (is_immutable) {
    return context.RunOnPool(
        [&context, caller, read = std::move(read), done = std::move(done)]() mutable {
          const absl::Status status = read(SchemaReader(context, caller, /*is_trial=*/true));
          if (!absl::IsNotFound(status)) return done(status);
          ReadSchemas(context, caller, false, std::move(read), std::move(done));
        });
  }
  WorkWhenCurrent(context, [&context, caller, read = std::move(read),
                            done = std::move(done)](bool current) mutable {
    const absl::Status status = read(SchemaReader(context, caller));
    done(absl::IsNotFound(status) && !current ? RegistryUnconfirmed() : status);
  });
}

void RegisterSchema(const ServiceContext& context, const CallContext& call, SchemaDraft draft,
                    Reply<RegisteredSchema> reply) {
  absl::Status allowed = AuthorizeChange(context, call.caller, Operation::kWrite, draft.subject);
  // Ids belong to all subjects, and the highest one ends the supply.
  if (allowed.ok() && draft.schema.id != 0) {
    allowed = context.authorizer->Authorize(call.caller, Operation::kAlter, kTheCluster);
  }
  if (!allowed.ok()) return reply(allowed);
  std::make_shared<Registering>(context, call, std::move(draft), std::move(reply))->Start();
}

void DeleteSchemas(const ServiceContext& context, const CallContext& call, std::string subject,
                   int32_t version, bool permanent, Reply<std::vector<int32_t>> reply) {
  const absl::Status allowed = AuthorizeChange(context, call.caller, Operation::kAlter, subject);
  if (!allowed.ok()) return reply(allowed);
  const std::string detail = Cat(version == 0 ? "all versions" : Cat("version ", version),
                                 permanent ? ", permanently" : "");
  reply = Audited(context.security.audit, call.caller,
                  {{"delete_schemas", "subject", subject, detail}}, std::move(reply));
  WorkWhenCurrent(context, [&context, deadline = call.deadline, subject = std::move(subject),
                            version, permanent, reply = std::move(reply)](bool current) mutable {
    if (!current) return reply(RegistryUnconfirmed());
    const absl::StatusOr<std::vector<int32_t>> versions =
        VersionsToDelete(context.metadata->image()->schemas(), subject, version, permanent);
    if (!versions.ok()) return reply(versions.status());
    context.metadata->Submit(metadata::DeleteSchemasCommand{subject, *versions, permanent},
                             {.caller_deadline = deadline},
                             [versions, done = std::move(reply)](
                                 const absl::StatusOr<metadata::Answer>& answer) mutable {
                               done(answer.ok() ? versions : answer.status());
                             });
  });
}

void UpdateSchemaSettings(
    const ServiceContext& context, const CallContext& call,
    metadata::UpdateSchemaSettingsCommand command,
    Reply<std::pair<metadata::SchemaSettings, metadata::SchemaSettings>> reply) {
  const std::string subject = command.set.subject;
  absl::Status status = CheckSchemaSettings(command.set);
  if (status.ok()) {
    status = AuthorizeSubject(*context.authorizer, *context.metadata->image(), call.caller,
                              Operation::kAlter, subject);
  }
  if (!status.ok()) return reply(status);
  reply = Audited(context.security.audit, call.caller,
                  {{"update_schema_settings", "subject", subject, SchemaSettingsInWords(command)}},
                  std::move(reply));
  command.set.owner = OwnerOf(context.security, call.caller);
  context.metadata->Submit(std::move(command), {.caller_deadline = call.deadline},
                           [&context, subject, reply = std::move(reply)](
                               const absl::StatusOr<metadata::Answer>& answer) mutable {
                             if (!answer.ok()) return reply(answer.status());
                             const metadata::ImageRef image = context.metadata->image();
                             reply(std::pair(OwnSettings(image->schemas(), subject),
                                             EffectiveSettings(image->schemas(), subject)));
                           });
}

}  // namespace catamaran::broker
