#include "broker/mirror/service/admin.h"

#include "base/text.h"
#include "broker/mirror/schemas/check.h"
#include "broker/mirror/sources.h"
#include "broker/service/access.h"
#include "metadata/controller/placement.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/mirror_records.h"
#include "metadata/image/safe_defaults.h"

namespace catamaran::broker::mirror {
namespace {

absl::Status SetSelectedNames(const SelectedNames& selected, metadata::Mirror* mirror) {
  CATAMARAN_RETURN_IF_ERROR(SelectionOf(selected).status());
  mirror->topics = selected.topics;
  mirror->groups = selected.groups;
  mirror->subjects = selected.subjects;
  mirror->copies_acls = selected.acls;
  return absl::OkStatus();
}

absl::Status SetRate(int64_t bytes_per_second, metadata::Mirror* mirror) {
  mirror->bytes_per_second = bytes_per_second;
  if (bytes_per_second == 0 || bytes_per_second >= 1'024) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   "Use a rate of 1,024 bytes per second or more, or 0 for no limit.");
}

// Its revision isn't 0 if the same mirror exists already.
absl::StatusOr<metadata::Mirror> CreatedState(const NewMirror& request,
                                              const metadata::MetadataImage& image) {
  const metadata::Mirror known = FindMirror(image, request.source).value_or(metadata::Mirror());
  metadata::Mirror state{request.source, known.revision, known.cluster_id};
  CATAMARAN_RETURN_IF_ERROR(SetSelectedNames(request.selection, &state));
  CATAMARAN_RETURN_IF_ERROR(SetRate(request.bytes_per_second, &state));
  if (request.from.has_value() && *request.from < TimestampMs(0))
    return MakeError(Reason::kInvalidArgument, "`from_ms` can't be negative.");
  state.from = request.from.value_or(kNoTimestamp);
  state.has_first_topics = known.has_first_topics;
  state.copies_safeguards = known.revision != 0
                                ? known.copies_safeguards
                                : image.feature_level() >= metadata::kFeatureLevelOfSafeDefaults;
  if (request.adopts)
    state.adopts_since = known.adopts_since > 0 ? known.adopts_since : image.revision().value();
  if (known.revision == 0 || state == known) return state;
  return MakeError(Reason::kInvalidArgument, Cat("The mirror '", state.name,
                                                 "' exists already. 'catamaran mirror describe' "
                                                 "shows it, and 'mirror alter' changes it."));
}

absl::StatusOr<metadata::Mirror> UpdatedState(const MirrorUpdate& request,
                                              const metadata::MetadataImage& image) {
  CATAMARAN_ASSIGN_OR_RETURN(metadata::Mirror state, FindMirror(image, request.source));
  if ((request.selection.has_value() || request.adopts == true) && state.is_promoted)
    return MakeError(Reason::kInvalidArgument,
                     "The mirror is promoted. To copy more, delete it and create it again.");
  if (request.selection.has_value())
    CATAMARAN_RETURN_IF_ERROR(SetSelectedNames(*request.selection, &state));
  if (request.bytes_per_second.has_value())
    CATAMARAN_RETURN_IF_ERROR(SetRate(*request.bytes_per_second, &state));
  state.is_paused = request.is_paused.value_or(state.is_paused);
  if (request.adopts.has_value() && *request.adopts != (state.adopts_since > 0))
    state.adopts_since = *request.adopts ? image.revision().value() : 0;
  return state;
}

absl::StatusOr<metadata::TopicRef> FindResumed(const ResumeRequest& request,
                                               const metadata::MetadataImage& image) {
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::Mirror mirror, FindMirror(image, request.source));
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::TopicRef topic,
                             FindMirrored(image, mirror, request.topic));
  if (topic->mirror->follows()) return topic;
  return MakeError(Reason::kInvalidArgument, Cat("Topic '", topic->name, "' is promoted."));
}

// The mirror exists, and has all these topics.
absl::Status CheckMirroredTopics(const metadata::MetadataImage& image, const std::string& source,
                                 const std::set<std::string>& topics) {
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::Mirror mirror, FindMirror(image, source));
  for (const std::string& name : topics)
    CATAMARAN_RETURN_IF_ERROR(FindMirrored(image, mirror, name).status());
  return absl::OkStatus();
}

void GatherReports(const ServiceContext& context, const std::string& source,
                   const std::string& topic, Reply<DescribedMirrors> reply) {
  DescribedMirrors asked{context.metadata->image()};
  if (!source.empty()) {
    const absl::Status found = CheckMirroredTopics(
        *asked.image, source, topic.empty() ? std::set<std::string>() : std::set{topic});
    if (!found.ok()) return reply(found);
  }
  for (const auto& [name, mirror] : asked.image->mirrors()) {
    if (source.empty() || name == source) asked.mirrors.push_back({mirror, {}});
  }
  const auto join = Join<DescribedMirrors>::Of(asked.mirrors.size(), asked, std::move(reply));
  for (size_t i = 0; i < asked.mirrors.size(); ++i) {
    context.mirrors->Gather(asked.mirrors[i].first.name, [join, i](MirrorReport report) {
      join->Add([&](DescribedMirrors& all) { all.mirrors[i].second = std::move(report); });
    });
  }
}

}  // namespace

SelectedNames WithDefaults(SelectedNames selected, const std::string& source,
                           const metadata::MetadataImage& image) {
  const absl::StatusOr<metadata::Mirror> known = FindMirror(image, source);
  const std::vector<std::string> all = {"*"};
  if (selected.groups.empty() && !selected.no_groups)
    selected.groups = known.ok() ? known->groups : all;
  if (selected.subjects.empty() && !selected.no_subjects) {
    selected.subjects = known.ok() ? known->subjects : all;
    selected.subjects_are_default = !known.ok();
  }
  return selected;
}

absl::StatusOr<Selection> SelectionOf(const SelectedNames& selected) {
  using enum SourceResource;
  if (selected.topics.empty())
    return MakeError(Reason::kInvalidArgument, "Select topics, or all of them with \"*\".");
  Selection selection{.acls = selected.acls, .subjects_are_default = selected.subjects_are_default};
  CATAMARAN_ASSIGN_OR_RETURN(selection.topics, NameChoice::Of(kTopic, selected.topics));
  CATAMARAN_ASSIGN_OR_RETURN(selection.groups, NameChoice::Of(kGroup, selected.groups));
  CATAMARAN_ASSIGN_OR_RETURN(selection.subjects, NameChoice::Of(kSubject, selected.subjects));
  return selection;
}

// ---- MirrorInspection ----

absl::StatusOr<MirrorInspection> MirrorInspection::Begin(const ServiceContext* context,
                                                         const CallContext& call) {
  CATAMARAN_RETURN_IF_ERROR(ImageFor(*context, call.caller, Operation::kAlter).status());
  return MirrorInspection(context, call);
}

// Without a controller, it describes what this broker knows.
void MirrorInspection::Describe(std::string source, std::string topic,
                                Reply<DescribedMirrors> reply) const {
  context_->RunOnPoolWhenCurrent([context = context_, source = std::move(source),
                                  topic = std::move(topic),
                                  reply = std::move(reply)](bool) mutable {
    GatherReports(*context, source, topic, std::move(reply));
  });
}

std::vector<BrokerId> MirrorInspection::OtherCheckers() const {
  std::vector<BrokerId> others;
  const metadata::ImageRef image = context_->metadata->image();
  for (const auto& [broker, info] : image->brokers()) {
    if (!call_.forwarded && context_->router.IsRemote(broker)) others.push_back(broker);
  }
  return others;
}

RoomForCopy MirrorInspection::RoomFor(const std::string& source) const {
  constexpr char kFactorName[] = "cluster.default_replication_factor";
  const metadata::ImageRef image = context_->metadata->image();
  const auto own = context_->own_config.find(kFactorName);
  int64_t factor =
      own == context_->own_config.end() ? 0 : ParseNumber<int64_t>(own->second).value_or(0);
  factor = metadata::DynamicNumber(image->configs(), kNoBroker, kFactorName).value_or(factor);
  if (factor == 0)
    factor =
        std::min<int64_t>(std::ssize(image->brokers()), metadata::kDefaultReplicationFactorMax);
  RoomForCopy room{.replication_factor = static_cast<int32_t>(factor),
                   .has_mirror = image->mirrors().contains(source)};
  if (const FreeSpace space = context_->replicas->free_space(); space.total_bytes > 0)
    room.free_bytes = static_cast<int64_t>(space.free_bytes);
  return room;
}

void MirrorInspection::CheckHere(const std::string& source, const Selection& selection,
                                 std::function<void(Verdict)> done) const {
  if (context_->sources != nullptr)
    return CheckWithRegistry(context_, source, selection, std::move(done));
  Verdict verdict;
  verdict.Fail(kHasNoSources);
  done(std::move(verdict));
}

void MirrorInspection::PreviewAcls(const std::string& source, SelectedNames selection,
                                   Reply<AclPlan> reply) const {
  const metadata::ImageRef image = context_->metadata->image();
  metadata::Mirror planned = FindMirror(*image, source).value_or(metadata::Mirror{source});
  selection = WithDefaults(std::move(selection), source, *image);
  selection.acls = true;
  absl::Status valid = CheckSourceName(source);
  valid.Update(SetSelectedNames(selection, &planned));
  if (!valid.ok()) return reply(valid);
  context_->mirrors->PreviewAcls(std::move(planned), std::move(reply));
}

absl::StatusOr<BrokerId> MirrorInspection::FindVerifier(const std::string& source,
                                                        const std::string& topic,
                                                        PartitionIndex partition,
                                                        VerifyRequest* request) const {
  const metadata::ImageRef image = context_->metadata->image();
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::Mirror mirror, FindMirror(*image, source));
  if (topic.empty()) return context_->router.FindController(call_, image->controller());
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::TopicRef copy, FindMirrored(*image, mirror, topic));
  CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef known,
                             FindTopic(*context_, BrokerItself(), Operation::kDescribe, copy->id));
  request->partition = {copy->id, partition};
  return context_->router.FindLeader(call_, *known, partition);
}

void MirrorInspection::Verify(std::string source, VerifyRequest request,
                              Reply<VerifyResult> reply) const {
  context_->mirrors->Verify(std::move(source), std::move(request), std::move(reply));
}

// ---- MirrorChange ----

absl::Status MirrorChange::Authorize(const ServiceContext& context, const CallContext& call) {
  return ImageFor(context, call.caller, Operation::kAlter).status();
}

void MirrorChange::WhenCurrent(const ServiceContext* context, const CallContext& call,
                               Reply<MirrorChange> then) {
  context->RunOnPoolWhenCurrent([context, caller = call.caller,
                                 then = std::move(then)](bool is_current) mutable {
    if (!is_current)
      return then(MakeError(Reason::kLeaderUnknown,
                            "This broker can't reach the controller. Retry after a short pause."));
    then(MirrorChange(context, caller, context->metadata->image()));
  });
}

template <class Value>
void MirrorChange::Submit(Commands commands, Value value, Reply<Value> reply) const {
  SubmitChanges(*context_, caller_, std::move(commands),
                [value, reply = std::move(reply)](const absl::Status& status) mutable {
                  status.ok() ? reply(value) : reply(status);
                });
}

void MirrorChange::Create(NewMirror request, CheckEverywhere check, Reply<bool> reply) const {
  request.selection = WithDefaults(request.selection, request.source, *image_);
  const absl::StatusOr<metadata::Mirror> planned = CreatedState(request, *image_);
  if (!planned.ok()) return reply(planned.status());
  if (planned->revision != 0) return reply(true);
  check([change = *this, state = *planned, by_registry = request.selection.subjects_are_default,
         reply = std::move(reply)](
            const absl::StatusOr<std::optional<std::string>>& cluster_id) mutable {
    if (!cluster_id.ok()) return reply(cluster_id.status());
    if (!cluster_id->has_value()) return reply(false);
    state.cluster_id = **cluster_id;
    if (by_registry) return change.CreateByRegistry(std::move(state), std::move(reply));
    change.Submit({metadata::UpdateMirrorCommand{state}}, true, std::move(reply));
  });
}

// The check has passed, so this broker has sources.
void MirrorChange::CreateByRegistry(metadata::Mirror state, Reply<bool> reply) const {
  const auto opened = [change = *this, state,
                       reply = std::make_shared<Reply<bool>>(std::move(reply))](
                          const absl::StatusOr<SourceContext>& file) {
    if (!file.ok())
      return (*reply)(MakeError(Reason::kInvalidConfig,
                                Cat(file.status().message(), " No mirror was created.")));
    metadata::UpdateMirrorCommand command{state};
    if (file->source.http == nullptr) command.state.subjects.clear();
    change.Submit({command}, true, std::move(*reply));
  };
  Sources* const sources = context_->sources;
  sources->executor()->Post([sources, name = state.name, opened] { sources->Open(name, opened); });
}

void MirrorChange::Update(const MirrorUpdate& request, Reply<bool> reply) const {
  const absl::StatusOr<metadata::Mirror> state = UpdatedState(request, *image_);
  if (!state.ok()) return reply(state.status());
  Submit(PlanUpdate({*state}, *image_), *state != image_->mirrors().at(state->name),
         std::move(reply));
}

void MirrorChange::Delete(const std::string& source, Reply<bool> reply) const {
  const absl::StatusOr<metadata::Mirror> state = FindMirror(*image_, source);
  if (!state.ok()) return reply(false);
  Submit(PlanUpdate({{state->name, state->revision}, /*removes=*/true}, *image_), true,
         std::move(reply));
}

void MirrorChange::Resume(const ResumeRequest& request, Reply<size_t> reply) const {
  const absl::StatusOr<metadata::TopicRef> topic = FindResumed(request, *image_);
  if (!topic.ok()) return reply(topic.status());
  const Resumption plan = PlanResumption(**topic, request.consent, request.follows_deletions);
  Submit(plan.commands, plan.partitions, std::move(reply));
}

void MirrorChange::Promote(const std::string& source, PromotionRequest request,
                           Reply<PromotionResult> reply) const {
  const absl::Status valid = CheckMirroredTopics(*image_, source, request.topics);
  if (!valid.ok()) return reply(valid);
  context_->mirrors->Promote(source, std::move(request), std::move(reply));
}

void MirrorChange::Return(const std::string& source, ReturnRequest request,
                          Reply<ReturnResult> reply) const {
  if (request.groups.empty()) request.groups = {"*"};
  absl::Status valid = CheckMirroredTopics(*image_, source, request.topics);
  valid.Update(NameChoice::Of(SourceResource::kGroup, request.groups).status());
  if (!valid.ok()) return reply(valid);
  context_->mirrors->Return(source, std::move(request), std::move(reply));
}

}  // namespace catamaran::broker::mirror
