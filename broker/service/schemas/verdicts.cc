#include "broker/service/schemas/verdicts.h"

#include "base/error.h"
#include "base/text.h"
#include "broker/service/access.h"
#include "metadata/image/schema_rules.h"

namespace catamaran::broker {
namespace {

using metadata::Compatibility;
using metadata::SchemaCode;
using metadata::SchemaError;

// For all versions that one schema is compared with.
constexpr Duration kJudgingTimeMax = std::chrono::seconds(5);

void CompareSchemas(const schema::Schema& fresh, const schema::Schema& old, bool is_lenient,
                    SchemaVerdict* verdict) {
  const bool is_full = verdict->rule >= Compatibility::kFull;
  const bool is_backward = is_full || verdict->rule <= Compatibility::kBackwardTransitive;
  if (fresh.format() != old.format()) {
    (is_backward ? verdict->backward : verdict->forward)
        .push_back({"", "SCHEMA_TYPE_CHANGED", "The two schemas have different formats.",
                    "Keep the format, or use a new subject."});
    return;
  }
  if (is_backward) verdict->backward = fresh.WhyCantRead(old, {true, is_lenient});
  if (is_full || !is_backward) verdict->forward = old.WhyCantRead(fresh, {false, is_lenient});
}

}  // namespace

absl::Status CheckForStrictTopic(const ServiceContext& context, const Caller& caller,
                                 std::string_view subject, const schema::Schema& fresh) {
  const bool is_key = subject.ends_with("-key");
  if (!is_key && !subject.ends_with("-value")) return absl::OkStatus();
  const auto topic =
      FindTopic(context, caller, Operation::kDescribe, subject.substr(0, subject.rfind('-')));
  if (!topic.ok()) return absl::OkStatus();
  const auto& demand = is_key ? (*topic)->config.key_schema : (*topic)->config.value_schema;
  if (demand.validation != metadata::SchemaDemand::Validation::kStrict ||
      demand.strategy != metadata::SchemaDemand::Strategy::kTopic || fresh.CanValidate().ok()) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kInvalidSchema,
                   Cat("Topic '", (*topic)->topic->name, "' has schema.validation.",
                       is_key ? "key" : "value", "=strict. ", fresh.CanValidate().message()));
}

absl::StatusOr<SchemaVerdict> JudgeSchema(const ServiceContext& context,
                                          const metadata::SchemaState& state,
                                          const std::string& subject, const schema::Schema& fresh,
                                          int32_t version, Compatibility rule) {
  CATAMARAN_RETURN_IF_ERROR(metadata::CheckSchemaSettings({.compatibility = rule}));
  const metadata::SchemaSettings settings = EffectiveSettings(state, subject);
  SchemaVerdict verdict = {rule == Compatibility::kUnset ? settings.compatibility : rule};
  metadata::VersionList versions = VersionsOf(state, subject, /*with_deleted=*/false);
  const bool is_transitive = verdict.rule == Compatibility::kBackwardTransitive ||
                             verdict.rule == Compatibility::kForwardTransitive ||
                             verdict.rule == Compatibility::kFullTransitive;
  // As at Confluent, a subject without versions has no latest one to conflict with.
  if (versions.empty() && (version == 0 || version == metadata::kLatestVersion)) return verdict;
  if (version != 0 || !is_transitive) {
    CATAMARAN_ASSIGN_OR_RETURN(
        const metadata::SubjectVersion* only,
        FindVersion(state, subject, version == 0 ? metadata::kLatestVersion : version,
                    /*with_deleted=*/false));
    versions = {only};
  }
  if (verdict.rule == Compatibility::kNone) return verdict;
  const MonotonicTime deadline = context.clock->Now() + kJudgingTimeMax;
  for (; !versions.empty() && verdict.version == 0; versions.pop_back()) {
    if (context.clock->Now() > deadline) {
      return MakeError(Reason::kLimitExceeded,
                       Cat("Comparing with all versions of ", metadata::SubjectInWords(subject),
                           " takes too long. Delete versions that no record has any more."));
    }
    const metadata::SchemaRef stored = SchemaWithId(state, versions.back()->id);
    CATAMARAN_ASSIGN_OR_RETURN(const ParsedSchema old, context.schemas->Get(state, *stored));
    CompareSchemas(fresh, *old, *settings.lenient, &verdict);
    if (verdict.backward.size() + verdict.forward.size() > 0) {
      verdict.version = versions.back()->version;
    }
  }
  return verdict;
}

absl::Status ErrorOfVerdict(const std::string& subject, const SchemaVerdict& verdict) {
  if (verdict.version == 0) return absl::OkStatus();
  const bool is_backward = !verdict.backward.empty();
  const schema::Incompatibility& first = (is_backward ? verdict.backward : verdict.forward).front();
  const size_t more = verdict.backward.size() + verdict.forward.size() - 1;
  return SchemaError(
      SchemaCode::kIncompatible,
      Cat("The schema is incompatible with version ", verdict.version, " of ",
          metadata::SubjectInWords(subject), ", whose rule is ",
          metadata::kCompatibilityNames[static_cast<size_t>(verdict.rule)], ". ", first.rule,
          first.path.empty() ? "" : " at ", first.path, ": ", first.problem, " ", first.advice,
          more == 0 ? "" : Cat(" 'catamaran schema check' lists ", more, " more.")));
}

}  // namespace catamaran::broker
