// The schema registry: what clients ask of it, and V1 to V4. A schema is one digit here, and two
// schemas are compatible if they are at most 2 apart.
#include <cstdlib>

#include "base/text.h"
#include "metadata/image/schema_rules.h"
#include "tests/metadata/sim/cluster.h"

namespace catamaran::metasim {
namespace {

using metadata::Compatibility;
using metadata::SchemaState;
using metadata::StoredSchema;

bool FitsSubject(const SchemaState& state, const std::string& subject, const std::string& text) {
  const metadata::VersionList live = VersionsOf(state, subject, /*with_deleted=*/false);
  return live.empty() || EffectiveSettings(state, subject).compatibility == Compatibility::kNone ||
         std::abs(SchemaWithId(state, live.back()->id)->text[0] - text[0]) <= 2;
}

// All of the content, so that equal fingerprints are equal schemas.
std::string ContentOf(const StoredSchema& stored) {
  std::string content = stored.text;
  for (const auto& each : stored.references)
    content += Cat(each.subject, each.version, "=", each.id);
  content.resize(metadata::kSchemaFingerprintBytes);
  return content;
}

}  // namespace

// Like a broker, a client checks a schema against its node's image, which can be old.
void Cluster::AskAboutSchemas(Node& node) {
  const metadata::ImageRef image = node.service()->image();
  const SchemaState& state = image->schemas();
  const std::string subject = random_.OneIn(4) ? "shared" : "cars";
  const metadata::VersionList versions = VersionsOf(state, subject, /*with_deleted=*/true);
  Operation operation;
  if (random_.OneIn(12)) {
    operation.command = metadata::UpdateSchemaSettingsCommand{
        {subject, random_.OneIn(3) ? Compatibility::kNone : Compatibility::kBackward}};
  } else if (random_.OneIn(3) && !versions.empty()) {
    const metadata::SubjectVersion& any = *versions[random_.Below(versions.size())];
    operation.command = metadata::DeleteSchemasCommand{subject, {any.version}, any.deleted};
  } else {
    StoredSchema stored = {.guid = std::string(16, 'g'), .text = Cat(random_.Below(7))};
    if (!FitsSubject(state, subject, stored.text)) return;
    const metadata::VersionList shared = VersionsOf(state, "shared", /*with_deleted=*/false);
    if (!shared.empty() && random_.OneIn(3)) {
      stored.references.push_back({"r", "shared", shared.back()->version, shared.back()->id});
    }
    stored.fingerprint = stored.normalized_fingerprint = ContentOf(stored);
    operation.command = metadata::RegisterSchemaCommand{
        .subject = subject, .schema = stored, .basis = BasisOf(state, subject)};
  }
  Ask(node, std::move(operation));
}

void Checker::CheckSchemas(const Step& step) {
  const SchemaState& after = step.after->schemas();
  if (&after == &step.before->schemas()) return;
  std::set<std::string> contents;
  for (const auto& [stored, ref] : after.schemas) {
    if (stored.text.empty()) {
      Saw("schema removed");
      continue;
    }
    if (schema_ids_.emplace(stored.id, ContentOf(stored)).first->second != ContentOf(stored)) {
      Fail(Cat("the id ", stored.id, " was given to another schema", Where(step)));
    }
    for (const metadata::SchemaReference& reference : stored.references) {
      if (SchemaWithId(after, reference.id) != nullptr) continue;
      Fail(Cat("schema ", stored.id, " refers to one that is gone", Where(step)));
    }
  }
  for (const auto& [id, content] : schema_ids_) {
    if (!contents.insert(content).second) Fail(Cat("a schema has a second id, ", id, Where(step)));
  }
  for (const auto& [version, ref] : after.versions) {
    const metadata::SchemaRef stored = SchemaWithId(after, version.id);
    if (stored == nullptr) return Fail("a version has lost its schema" + Where(step));
    if (step.before->schemas().versions.count({version.subject, version.version}) > 0) continue;
    schema_versions_.emplace(version.subject, version.version, version.id);
    if (FitsSubject(step.before->schemas(), version.subject, stored->text)) continue;
    Fail(Cat("version ", version.version, " doesn't fit the one before it", Where(step)));
  }
}

void Checker::CheckRegistered(const metadata::RegisterSchemaCommand& command,
                              const metadata::SchemaAnswer& answer) {
  if (!schema_versions_.contains({command.subject, answer.version, answer.id}) ||
      schema_ids_[answer.id] != ContentOf(command.schema)) {
    Fail(Cat("the id ", answer.id, " was answered, and isn't committed for that schema"));
  }
}

}  // namespace catamaran::metasim
