#include "broker/mirror/schemas/pass.h"

#include "base/check.h"
#include "base/text.h"
#include "broker/mirror/sources.h"
#include "broker/service/schemas/drafts.h"
#include "broker/service/schemas/schema_work.h"
#include "metadata/image/schema_rules.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kSchemaStepsMax = 32;

// The mirror as it is now. It has no name and no subjects if it's deleted or promoted.
metadata::Mirror FollowingMirror(const ServiceContext& context, const std::string& name) {
  const metadata::ImageRef image = context.metadata->image();
  const auto now = image->mirrors().find(name);
  return now == image->mirrors().end() || now->second.is_promoted ? metadata::Mirror()
                                                                  : now->second;
}

// A change of the mirror releases the subjects that have the mode IMPORT at that moment. If this
// pass has stored that mode for `subject` just afterwards, the pass must release the subject
// itself.
void ReleaseIfLate(const ServiceContext& context, const metadata::Mirror& before,
                   const std::string& subject) {
  const metadata::Mirror now = FollowingMirror(context, before.name);
  if (now.subjects != before.subjects && !SubjectsOf(now).Matches(subject))
    context.metadata->Submit(ReleaseOf(subject), {}, [](const auto&) {});
}

std::vector<SchemaStep> CompleteDrafts(std::vector<SchemaStep> steps,
                                       const metadata::MetadataImage& image) {
  for (SchemaStep& step : steps) {
    step.status = absl::OkStatus();
    if (auto* draft = std::get_if<SchemaDraft>(&step.command)) {
      const absl::StatusOr<ParsedDraft> parsed = CompleteDraft(image, /*with_deleted=*/true, draft);
      step.status = parsed.ok() ? parsed->as_new : parsed.status();
    }
  }
  return steps;
}

}  // namespace

template <class Work, class Result>
void SchemaPass::OnPool(Work work, void (SchemaPass::*then)(Result)) {
  if (context_.activity->stopping) return Abandon("The broker is stopping.");
  Task job = [work = std::move(work), image = context_.metadata->image(), alive = life_.token(),
              done = life_.Bind(std::bind_front(then, this))] {
    if (!alive.expired()) done(work(*image));
  };
  context_.RunOnPool([context = &context_, job = std::move(job)]() mutable {
    if (!context->activity->stopping) context->schema_work->Run(*context, std::move(job));
  });
}

SchemaPass::SchemaPass(const ServiceContext* context, Purpose purpose, metadata::Mirror mirror,
                       NameChoice choice, PassMemory memory, const Lifeline& life,
                       SchemaCopier::Done done)
    : context_(*context),
      purpose_(purpose),
      mirror_(std::move(mirror)),
      choice_(std::move(choice)),
      memory_(std::move(memory)),
      life_(life.Branch()),
      done_(std::move(done)) {
  if (purpose == Purpose::kRelease) {
    OnPool(std::bind_front(PlanPromoted, mirror_), &SchemaPass::OnPlanned);
  } else {
    Read();
  }
}

void SchemaPass::CheckInvariants() const {
  CATAMARAN_CHECK(awaited_ <= kSchemaStepsMax, "too many steps at once");
  CATAMARAN_CHECK(awaited_ == 0 || (purpose_ != Purpose::kCheck && purpose_ != Purpose::kCompare),
                  "a pass that only reads has submitted a change");
}

void SchemaPass::Read() {
  if (context_.sources == nullptr) return Abandon(kHasNoSources);
  if (!memory_.source.has_value()) {
    return context_.sources->Open(
        mirror_.name, life_.Bind([this](const absl::StatusOr<SourceContext>& source_context) {
          if (!source_context.ok()) return Abandon(source_context.status().message());
          memory_.source = source_context->source;
          Read();
        }));
  }
  if (memory_.source->http == nullptr)
    return Abandon(Cat(mirror_.name, ".toml: To copy subjects, it needs registry = \"URL\"."));
  reader_.emplace(*memory_.source, choice_, memory_.settled, purpose_ == Purpose::kFollow, life_,
                  life_.Bind(std::bind_front(&SchemaPass::OnRead, this)));
}

void SchemaPass::OnRead(const absl::StatusOr<std::shared_ptr<const SourceRegistry>>& content) {
  if (!content.ok()) return Abandon(content.status().message());
  content_ = *content;
  OnPool([source = content_](const auto& image) { return PlanCopy(*source, image); },
         &SchemaPass::OnPlanned);
}

void SchemaPass::OnPlanned(SchemaPlan plan) {
  plan_ = std::move(plan);
  for (const auto& [name, subject] : content_->subjects)
    plan_.outcome.has_conflict |=
        memory_.has_conflict && !subject.problem.empty() && metadata::CheckSubject(name).ok();
  memory_.has_conflict = plan_.outcome.has_conflict;
  if (purpose_ == Purpose::kCatchUp || purpose_ == Purpose::kCompare) FindUnlisted();
  for (const std::string& name : choice_.names) {
    if (purpose_ != Purpose::kRelease && !content_->subjects.contains(name) &&
        !memory_.settled.contains(name))
      plan_.Note(name, "The source's registry doesn't list the subject.");
  }
  if (purpose_ == Purpose::kCheck) return Finish();
  if (purpose_ != Purpose::kCompare) return PrepareSteps();
  // A subject gets one sentence, and its versions say more than its settings.
  for (auto step = plan_.steps.rbegin(); step != plan_.steps.rend(); ++step) {
    if (!step->difference.empty()) plan_.Fail(step->subject, step->difference);
  }
  Finish();
}

// A registry hides the subjects that its user can't read.
void SchemaPass::FindUnlisted() {
  const metadata::ImageRef image = context_.metadata->image();
  for (const auto& [here, ref] : image->schemas().settings) {
    if (here.mode == metadata::SchemaMode::kImport && !here.subject.empty() &&
        choice_.Matches(here.subject) && !content_->subjects.contains(here.subject))
      plan_.Fail(
          here.subject,
          "The source's registry no longer lists the subject. Let the mirror's user read it. If "
          "it's deleted there, or from another source, leave it out with '!NAME' in --subjects.");
  }
}

void SchemaPass::PrepareSteps() {
  if (plan_.steps.empty() && std::exchange(has_progress_, false)) plan_.steps.swap(refused_);
  if (plan_.steps.empty()) return Finish();
  std::vector<SchemaStep> steps;
  for (; steps.size() < kSchemaStepsMax && !plan_.steps.empty(); plan_.steps.pop_front())
    steps.push_back(std::move(plan_.steps.front()));
  OnPool(std::bind_front(CompleteDrafts, std::move(steps)), &SchemaPass::SubmitSteps);
}

void SchemaPass::SubmitSteps(std::vector<SchemaStep> steps) {
  const metadata::Mirror now = FollowingMirror(context_, mirror_.name);
  if (purpose_ != Purpose::kRelease && (now.subjects != mirror_.subjects || now.is_paused))
    return Abandon("The mirror has changed while its schemas were copied.");
  CATAMARAN_CHECK(awaited_ == 0, "earlier steps are still unanswered");
  awaited_ = steps.size();
  CheckInvariants();
  const auto before = std::make_shared<const metadata::Mirror>(mirror_);
  for (SchemaStep& step : steps) {
    const auto done = life_.Bind(std::bind_front(&SchemaPass::OnStep, this, step));
    if (!step.status.ok()) {
      done(step.status);
      continue;
    }
    const auto* settings = std::get_if<metadata::UpdateSchemaSettingsCommand>(&step.command);
    const bool holds = settings != nullptr && settings->set.mode == metadata::SchemaMode::kImport;
    context_.metadata->Submit(
        std::move(step.command), {},
        [context = &context_, before, holds, subject = step.subject, done](const auto& answer) {
          if (holds && answer.ok()) ReleaseIfLate(*context, *before, subject);
          done(answer.status());
        });
  }
}

void SchemaPass::OnStep(SchemaStep step, absl::Status status) {
  has_progress_ |= status.ok();
  step.status = std::move(status);
  if (!step.status.ok()) refused_.push_back(std::move(step));
  if (--awaited_ == 0) PrepareSteps();
}

void SchemaPass::Finish() {
  for (const SchemaStep& step : refused_) {
    const std::string why = Cat(step.difference, " ", step.status.message());
    const bool deletes = std::holds_alternative<metadata::DeleteSchemasCommand>(step.command);
    deletes ? plan_.Note(step.subject, why) : plan_.Fail(step.subject, StripSpaces(why));
  }
  for (const auto& [name, subject] : content_->subjects)
    memory_.settled[name] = plan_.failed.contains(name) ? RegistryItems() : subject.listed;
  if (!plan_.failed.empty()) memory_.source.reset();
  done_(std::move(plan_.outcome));
}

void SchemaPass::Abandon(absl::string_view why) {
  memory_.source.reset();
  done_({.problems = {std::string(why)}, .has_conflict = memory_.has_conflict});
}

}  // namespace catamaran::broker::mirror
