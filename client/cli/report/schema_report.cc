#include "client/cli/report/schema_report.h"

#include "client/cli/registry/schema_text.h"
#include "client/cli/report/table.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using Incompatibilities = std::vector<client::SchemaIncompatibility>;

constexpr size_t kListedVersionsMax = 10;

Value TextOrNull(const std::string& text) { return text.empty() ? Value() : Value(text); }

Row SchemaSettingsRow(const client::SchemaSettings& settings, bool is_registry = false) {
  Row row = {Column("Compatibility", "compatibility", TextOrNull(WordOf(settings.compatibility))),
             Column("Mode", "mode", TextOrNull(WordOf(settings.mode))),
             Column("Normalize", "normalize", settings.normalize),
             Column("Lenient", "lenient", settings.lenient),
             Column("Validate new", "validate_new", settings.validate_new)};
  const Value reserved = settings.last_reserved_id > 0 ? settings.last_reserved_id : Value();
  if (is_registry) row.push_back(Column("Reserved ids", "last_reserved_id", reserved));
  return row;
}

Value IncompatibilitiesValue(const Incompatibilities& incompatibilities) {
  Value::Array values;
  for (const client::SchemaIncompatibility& each : incompatibilities) {
    values.push_back(Members({{"version", each.version},
                              {"backward", each.backward},
                              {"path", each.path},
                              {"rule", each.rule},
                              {"problem", each.problem},
                              {"advice", each.advice}}));
  }
  return values;
}

// The reasons of one direction, each after an empty line. Empty: there is none.
std::string ReasonsText(const Incompatibilities& incompatibilities, bool backward) {
  std::string text;
  for (const client::SchemaIncompatibility& each : incompatibilities) {
    if (each.backward != backward) continue;
    text += Cat("\n", RenderFields({{"  Field", each.path},
                                    {"  Rule", each.rule},
                                    {"  Problem", each.problem},
                                    {"  Advice", each.advice}}));
  }
  return text;
}

// Two versions can differ only in their references.
std::string ComparedText(const client::Schema& schema) {
  std::string text = ReadableText(schema);
  for (const client::SchemaReference& reference : schema.references) {
    text += Cat("(reference ", ReferenceText(reference), ")\n");
  }
  return text;
}

}  // namespace

Report SubjectListReport(const std::vector<client::SubjectSummary>& subjects) {
  const auto row_of = [](const client::SubjectSummary& subject) {
    const client::SchemaVersion& latest = subject.latest;
    return Row{Column("SUBJECT", "subject", latest.subject),
               Column("FORMAT", "format", WordOf(subject.format)),
               Column("VERSIONS", "version_count", subject.version_count),
               Column("LATEST", "latest_version", latest.version)
                   .As(latest.deleted ? "deleted" : TextOf(latest.version)),
               Column("ID", "id", latest.id),
               Column("COMPATIBILITY", "compatibility", WordOf(subject.compatibility)),
               Field("deleted", latest.deleted)};
  };
  return Within("subjects", Tabulate(subjects, row_of));
}

Report SubjectReport(const std::string& subject, const client::SubjectDescription& description) {
  Row row = SchemaSettingsRow(description.settings);
  const Value settings = DocumentOf(row);
  row.insert(row.begin(), Column("Subject", subject));
  Report report = Itemize(row);
  const Report versions = Tabulate(description.versions, [](const client::SchemaVersion& version) {
    return Row{Column("VERSION", "version", version.version), Column("ID", "id", version.id),
               Column("DELETED", "deleted", version.deleted)};
  });
  report.Append(versions);
  report.document =
      Members({{"subject", subject}, {"settings", settings}, {"versions", versions.document}});
  return report;
}

Report SchemaReport(const client::SchemaDescription& description) {
  const client::Schema& schema = description.schema;
  const client::SchemaVersion version = description.version.value_or(client::SchemaVersion());
  const bool has_version = description.version.has_value();
  Value::Array references;
  std::vector<std::string> texts;
  for (const client::SchemaReference& each : schema.references) {
    references.push_back(
        Members({{"name", each.name}, {"subject", each.subject}, {"version", each.version}}));
    texts.push_back(ReferenceText(each));
  }
  Report report =
      Itemize({Column("Id", "id", schema.id), Column("GUID", "guid", schema.guid),
               Column("Subject", "subject", version.subject).If(has_version),
               Column("Version", "version", version.version).If(has_version),
               Column("Deleted", "deleted", version.deleted).If(has_version),
               Column("Format", "format", WordOf(schema.format)), Field("text", schema.text),
               Column("References", "references", Value(references)).As(Join(texts, ", ")),
               Column("Metadata", "metadata_json", schema.metadata_json),
               Column("Rule set", "rule_set_json", schema.rule_set_json)});
  report.table = ReadableText(schema);
  report.wide += Cat("\n", report.table);
  return report;
}

Report RegistrationReport(const client::Registration& registration) {
  const client::SchemaVersion& version = registration.stored.version;
  const std::string place = VersionsText(version.subject, {version.version});
  return {.document = Members({{"subject", version.subject},
                               {"version", version.version},
                               {"id", version.id},
                               {"guid", registration.stored.schema.guid},
                               {"created", registration.created}}),
          .names = {TextOf(version.id)},
          .table = Cat(registration.created ? "Registered " : "The schema is already ", place,
                       ", with id ", version.id, ".\n")};
}

Report VerdictReport(const std::string& subject, const client::SchemaVerdict& verdict) {
  const Incompatibilities& reasons = verdict.incompatibilities;
  Report report{Members({{"subject", subject},
                         {"compatible", reasons.empty()},
                         {"compatibility", WordOf(verdict.compatibility)},
                         {"incompatibilities", IncompatibilitiesValue(reasons)}})};
  for (const client::SchemaIncompatibility& each : reasons) report.names.push_back(each.path);
  report.table = Cat("The schema ", reasons.empty() ? "is" : "isn't", " compatible with ",
                     Printable(subject), " (", WordOf(verdict.compatibility), ").\n");
  if (const std::string text = ReasonsText(reasons, /*backward=*/true); !text.empty()) {
    report.table += Cat("\nIt can't read all data of version ", reasons[0].version, ":\n", text);
  }
  if (const std::string text = ReasonsText(reasons, /*backward=*/false); !text.empty()) {
    report.table += Cat("\nVersion ", reasons[0].version, " can't read all of its data:\n", text);
  }
  return report;
}

Report ComparisonReport(const client::SchemaDescription& before,
                        const client::SchemaDescription& after,
                        const Incompatibilities& incompatibilities) {
  const std::string& subject = after.version->subject;
  const int32_t old_version = before.version->version, new_version = after.version->version;
  const std::string diff = DiffLines(ComparedText(before.schema), ComparedText(after.schema));
  const std::string backward = ReasonsText(incompatibilities, /*backward=*/true);
  const std::string forward = ReasonsText(incompatibilities, /*backward=*/false);
  const auto sentence = [](int32_t reader, int32_t writer, const std::string& reasons) {
    return Cat("version ", reader, reasons.empty() ? " reads" : " can't read",
               " all data of version ", writer, ".\n", reasons);
  };
  const std::string texts = diff.empty()
                                ? "The texts are equal.\n"
                                : Cat("--- ", VersionsText(subject, {old_version}), "\n+++ ",
                                      VersionsText(subject, {new_version}), "\n", diff);
  return {.document = Members({{"subject", subject},
                               {"old_version", old_version},
                               {"new_version", new_version},
                               {"diff", diff},
                               {"backward_compatible", backward.empty()},
                               {"forward_compatible", forward.empty()},
                               {"incompatibilities", IncompatibilitiesValue(incompatibilities)}}),
          .names = {subject},
          .table = Cat(texts, "\nBackward: ", sentence(new_version, old_version, backward),
                       backward.empty() ? "" : "\n",
                       "Forward: ", sentence(old_version, new_version, forward))};
}

Report SchemaSettingsReport(const std::string& subject,
                            const client::SchemaSettingsDescription& settings) {
  const Row own = SchemaSettingsRow(settings.own, subject.empty());
  const Row effective = SchemaSettingsRow(settings.effective, subject.empty());
  std::vector<Row> rows;
  for (size_t i = 0; i < own.size(); ++i) {
    const bool is_own = !own[i].text.empty() && own[i].value == effective[i].value;
    const char* origin =
        subject.empty() ? (is_own ? "registry" : "default") : (is_own ? "subject" : "registry");
    rows.push_back({Column("SETTING", own[i].field), Column("VALUE", effective[i].text),
                    Column("FROM", origin)});
  }
  Report report = TabulateRows(rows.front(), rows);
  report.document = Members({{"subject", TextOrNull(subject)},
                             {"own", DocumentOf(own)},
                             {"effective", DocumentOf(effective)}});
  return report;
}

std::string VersionsText(const std::string& subject, const std::vector<int32_t>& versions) {
  std::vector<std::string> numbers;
  for (int32_t version : versions) numbers.push_back(Cat(version));
  return Cat(versions.size() > kListedVersionsMax
                 ? Plural(std::ssize(versions), "version")
                 : Cat(versions.size() == 1 ? "version " : "versions ", Join(numbers, ", ")),
             " of ", PrintableCut(subject, 255));
}

}  // namespace catamaran::cli
