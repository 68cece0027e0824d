#include "broker/mirror/schemas/check.h"

#include "broker/mirror/rules/acls.h"
#include "broker/mirror/schemas/pass.h"
#include "broker/mirror/sources.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/open_names.h"
#include "metadata/image/safe_defaults.h"

namespace catamaran::broker::mirror {
namespace {

// Checks the registry after the rest of a source's check, and adds what it finds to that verdict.
// It runs on the executor of the sources. The timer of its deadline owns it, so it outlives its
// answer.
struct RegistryCheck {
  void Begin(const ServiceContext* context, const std::string& name, const NameChoice& subjects) {
    stop = std::make_shared<Task>([this] { Refuse(); });
    if (!context->sources->Admit(stop)) return Refuse();
    pass.emplace(context, SchemaPass::Purpose::kCheck, metadata::Mirror{name}, subjects,
                 PassMemory(), life, life.Bind(std::bind_front(&RegistryCheck::End, this)));
  }

  void Refuse() {
    End({.problems = {"The broker is stopping or checks other registries. Repeat the check."}});
  }

  void End(const SchemaOutcome& outcome) {
    life.Cut();
    pass.reset();
    stop.reset();
    for (const std::string& problem : outcome.problems) verdict.Fail(problem);
    for (const std::string& note : outcome.notes) verdict.Warn(note);
    std::exchange(done, nullptr)(std::move(verdict));
  }

  Lifeline life;
  Verdict verdict;
  std::function<void(Verdict)> done;
  std::shared_ptr<Task> stop;
  std::optional<SchemaPass> pass;
};

// The topics themselves, and with --acls their groups, get ACLs by other rules.
void WarnOfOpenedNames(const metadata::MetadataImage& image, const Selection& selection,
                       Verdict* verdict) {
  if (!HasOpenNames(image)) return;
  const bool closes =
      selection.acls && image.feature_level() >= metadata::kFeatureLevelOfSafeDefaults;
  const std::string warning =
      Cat("ACLs guard these names at the source, and they are open to everybody here (",
          metadata::kOpenNamesName, "). ",
          closes ? "No ACL on a prefix or a transactional id is copied, so the mirror closes them "
                   "to everybody."
                 : "A clean promotion waits until they have ACLs here.",
          " Give their applications rights with 'catamaran acl allow'.");
  for (const metadata::Acl& acl :
       LackingPlaceholders(verdict->acls, selection, *image.security()->acls)) {
    const bool is_name =
        acl.pattern == metadata::AclPattern::kLiteral && acl.name != metadata::kWildcard;
    if (is_name && (acl.resource == metadata::AclResource::kTopic ||
                    (acl.resource == metadata::AclResource::kGroup && closes)))
      continue;
    verdict->Warn(warning, NamesUnder(acl));
  }
}

}  // namespace

void CheckWithRegistry(const ServiceContext* context, const std::string& name,
                       const Selection& selection, std::function<void(Verdict)> done) {
  const MonotonicTime deadline = context->clock->Now() + kSourceCheckTime;
  auto then = [=, sources = context->sources](Verdict verdict) {
    WarnOfOpenedNames(*context->metadata->image(), selection, &verdict);
    const NameChoice& subjects = selection.subjects;
    if (subjects.empty() || (selection.subjects_are_default && !verdict.has_registry) ||
        sources->is_stopped())
      return done(std::move(verdict));
    const std::shared_ptr<RegistryCheck> check(
        new RegistryCheck{{sources->executor(), context->clock}, std::move(verdict), done});
    check->life.After(std::max<Duration>(deadline - context->clock->Now(), Duration(0)), [check] {
      check->End({.notes = {"The source's registry wasn't read in time, so its schemas aren't "
                            "checked. 'catamaran mirror describe' will show their problems."}});
    });
    check->Begin(context, name, subjects);
  };
  const metadata::ImageRef image = context->metadata->image();
  context->sources->Check(name, selection, image->cluster_id(),
                          metadata::BatchLimitOf(image->configs()), std::move(then));
}

}  // namespace catamaran::broker::mirror
