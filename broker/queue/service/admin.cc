#include "broker/queue/service/admin.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/group_coordinators.h"
#include "broker/queue/keeper/keeper.h"
#include "broker/queue/service/creation.h"
#include "broker/queue/service/inspection.h"
#include "broker/queue/service/queues.h"
#include "broker/security/budgets.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "broker/service/admin/changes.h"
#include "broker/service/group_members.h"
#include "broker/service/rights.h"
#include "metadata/image/group_config.h"
#include "metadata/image/safe_defaults.h"

namespace catamaran::broker {
namespace {

absl::Status QueueIsChanging(const std::string& name) {
  return MakeError(Reason::kOverloaded,
                   Cat("Another request is creating or deleting queue '", name,
                       "'. This request was rejected. Retry after a short pause."));
}

// For a client that has asked the coordinator, and knows nothing of the controller.
absl::Status WhyNotCreated(const std::string& name, const absl::Status& settings_error) {
  const Reason reason = ReasonOf(settings_error);
  const bool can_pass = IsRetriable(reason) || OutcomeOf(settings_error) == Outcome::kUnknown;
  return MakeError(can_pass ? Reason::kOverloaded : reason,
                   Cat("Queue '", name, "' wasn't created, since its settings can't be stored. ",
                       settings_error.message()));
}

void HideQueueTopics(const ServiceContext& context, const Caller& caller, QueueOutline* queue) {
  const metadata::ImageRef image = context.metadata->image();
  const auto is_hidden = [&](TopicId id) { return !MayDescribe(context, *image, caller, id); };
  std::erase_if(queue->topics, is_hidden);
  std::erase_if(queue->state_epochs, [&](const auto& one) { return is_hidden(one.first.topic); });
}

void HideQueueTopics(const ServiceContext& context, const Caller& caller, QueueDescription* queue) {
  HideQueueTopics(context, caller, &queue->outline);
  const metadata::ImageRef image = context.metadata->image();
  for (QueueMember& member : queue->members) {
    std::erase_if(member.assignment, [&](const TopicPartitionId& partition) {
      return !MayDescribe(context, *image, caller, partition.topic);
    });
    std::erase_if(member.topics, [&](const std::string& name) {
      return !context.authorizer->May(caller, Operation::kDescribe, TopicNamed(name));
    });
  }
}

template <class Value>
Reply<Value> WithoutHiddenTopics(const ServiceContext& context, const Caller& caller,
                                 Reply<Value> reply) {
  return [&context, caller, reply = std::move(reply)](absl::StatusOr<Value> queue) mutable {
    if (queue.ok()) HideQueueTopics(context, caller, &*queue);
    reply(std::move(queue));
  };
}

template <class Value>
Reply<Value> AuditedQueueChange(const ServiceContext& context, const Caller& caller,
                                std::string_view action, const std::string& queue,
                                bool validate_only, std::string detail, Reply<Value> reply) {
  if (validate_only) return reply;
  return Audited(context.security.audit, caller, {{action, "group", queue, std::move(detail)}},
                 std::move(reply));
}

std::string DetailOfReset(const ResetQueueCommand& command, const metadata::MetadataImage& image) {
  std::vector<std::string> parts;
  for (const auto& [id, start] : command.starts) {
    parts.push_back(Cat(AuditedPartition(id, image), "=", start.value()));
  }
  for (const TopicId& id : command.forgotten) {
    const metadata::TopicRef topic = image.FindTopic(id);
    parts.push_back(Cat("remove ", topic ? topic->name : id.uuid.ToString()));
  }
  return absl::StrJoin(parts, ", ");
}

std::string DetailOfRedrive(const RedriveRequest& request) {
  if (!request.partition.has_value()) return request.topic;
  return Cat(PartitionName(request.topic, *request.partition),
             request.offset ? Cat(", offset ", request.offset->value()) : "");
}

PartitionSet ForgottenBy(const ResetQueueCommand& command, const metadata::MetadataImage& image) {
  PartitionSet partitions;
  for (const TopicId& id : command.forgotten) {
    const metadata::TopicRef topic = image.FindTopic(id);
    for (int32_t i = 0; topic != nullptr && i < std::ssize(topic->partitions); ++i) {
      partitions.push_back({id, PartitionIndex(i)});
    }
  }
  return partitions;
}

// The partitions that the request chooses, if the caller can read them.
absl::StatusOr<std::vector<InspectedPartition>> ChooseToRedrive(const ServiceContext& context,
                                                                const Caller& caller,
                                                                const RedriveRequest& request,
                                                                const QueueOutline& queue) {
  if (!request.topic.empty()) {
    CATAMARAN_RETURN_IF_ERROR(
        context.authorizer->Authorize(caller, Operation::kRead, TopicNamed(request.topic)));
  }
  std::vector<InspectedPartition> chosen = PartitionsToInspect(context, BrokerItself(), queue);
  std::erase_if(chosen, [&](const InspectedPartition& one) {
    return (!request.topic.empty() && one.topic != request.topic) ||
           request.partition.value_or(one.id.partition) != one.id.partition;
  });
  if (chosen.empty() && !request.topic.empty()) {
    const std::string topic = Shown(request.topic.substr(0, metadata::kTopicNameBytesMax));
    return MakeError(request.partition ? Reason::kUnknownPartition : Reason::kUnknownTopic,
                     Cat("Queue '", queue.name, "' doesn't read ",
                         request.partition ? PartitionName(topic, *request.partition)
                                           : Cat("topic '", topic, "'"),
                         ". Describe the queue to see its partitions."),
                     {{"topic", topic}});
  }
  PartitionSet ids;
  for (const InspectedPartition& one : chosen) ids.push_back(one.id);
  CATAMARAN_RETURN_IF_ERROR(AuthorizeTopics(context, caller, Operation::kRead, ids));
  return chosen;
}

// The right to delete the queue covers this, and its line in the audit log.
void RemoveQueueSettings(const ServiceContext& context, const std::string& queue,
                         bool validate_only, absl::StatusOr<QueueOutline> deleted,
                         Reply<QueueOutline> reply) {
  metadata::UpdateConfigCommand command{.group = queue};
  const metadata::ScopedConfigs settings = context.metadata->image()->configs().OfGroup(queue);
  for (const auto& [name, value] : settings.values) {
    if (metadata::IsQueueSetting(name)) command.remove.push_back(name);
  }
  const bool is_gone = deleted.ok() || ReasonOf(deleted.status()) == Reason::kUnknownQueue;
  if (!is_gone || command.remove.empty()) return reply(std::move(deleted));
  // If it's being set just now, it would otherwise stay without its topics, and so apply to all.
  if (!settings.values.contains(metadata::kDeadLetterTopicName)) {
    command.remove.push_back(metadata::kDeadLetterTopicName);
  }
  SubmitChange(context, BrokerItself(), std::move(command), {.validate_only = validate_only},
               [outline = std::move(deleted).value_or(QueueOutline{.name = queue}),
                reply = std::move(reply)](const absl::StatusOr<metadata::Answer>& answer) mutable {
                 if (!answer.ok()) return reply(answer.status());
                 reply(std::move(outline));
               });
}

}  // namespace

absl::Status QueueAdmin::Admit(const Caller& caller, Operation operation,
                               const std::string& queue) const {
  return context_->authorizer->Authorize(caller, operation, GroupNamed(queue));
}

template <class Command>
void QueueAdmin::Submit(Command command, bool creates) {
  std::string queue = command.group;
  if (!creates) {
    // No group was ever used, so there is no coordinator.
    if (ReasonOf(coordinators_->Find(queue).status()) == Reason::kUnknownTopic) {
      return command.reply(UnknownQueue(queue));
    }
    return coordinators_->Submit(std::move(queue), std::move(command));
  }
  {
    MutexLock lock(&mu_);  // so that the command precedes those of a later ChangeAlone
    if (!changing_.contains(queue)) return coordinators_->Submit(queue, std::move(command));
  }
  command.reply(QueueIsChanging(queue));
}

template <class Value>
void QueueAdmin::ChangeAlone(const std::string& queue, Reply<Value> reply,
                             absl::AnyInvocable<void(Reply<Value>)> change) {
  bool is_alone = false;
  {
    MutexLock lock(&mu_);
    is_alone = changing_.insert(queue).second;
  }
  if (!is_alone) return reply(QueueIsChanging(queue));
  Reply<Value> finish = [this, queue, reply = std::move(reply)](absl::StatusOr<Value> end) mutable {
    {
      MutexLock lock(&mu_);
      changing_.erase(queue);
    }
    reply(std::move(end));
  };
  context_->metadata->Refresh(
      [change = std::move(change), finish = std::move(finish)](bool is_current) mutable {
        if (!is_current) return finish(CoordinatorMoves("this broker can't reach the controller"));
        change(std::move(finish));
      });
}

// An existing queue keeps its settings, and needs no controller.
template <class Command>
void QueueAdmin::SubmitCreating(const CallContext& call, Command command) {
  if (context_->metadata->image()->feature_level() < metadata::kFeatureLevelOfSafeDefaults)
    return Submit(std::move(command), /*creates=*/true);
  const std::string queue = command.group;
  CreateQueueCommand check{.group = queue, .validate_only = true, .owner = command.owner};
  check.reply = [this, call, queue,
                 asked = std::move(command)](const absl::StatusOr<bool>& is_free) mutable {
    if (is_free.ok()) return CreateWithDefaults(call, std::move(asked));
    if (ReasonOf(is_free.status()) != Reason::kQueueExists) return asked.reply(is_free.status());
    asked.creates = false;  // if it's deleted meanwhile, it would return without its defaults
    coordinators_->Submit(queue, std::move(asked));
  };
  coordinators_->Submit(queue, std::move(check));
}

// The queue itself comes last, since workers can use it at once.
template <class Command>
void QueueAdmin::CreateWithDefaults(const CallContext& call, Command command) {
  const std::string queue = command.group;
  auto reply = std::exchange(command.reply, nullptr);
  using Done = decltype(reply);
  absl::AnyInvocable<void(Done)> create = [this, call, queue,
                                           asked = std::move(command)](Done done) mutable {
    asked.reply = std::move(done);
    StoreQueueDefaults(*context_, call, queue,
                       [this, queue, last = std::move(asked)](
                           const absl::StatusOr<metadata::ConfigValues>& stored) mutable {
                         if (!stored.ok()) return last.reply(WhyNotCreated(queue, stored.status()));
                         coordinators_->Submit(queue, std::move(last));
                       });
  };
  ChangeAlone(queue, std::move(reply), std::move(create));
}

void QueueAdmin::Locate(const CallContext& call, Operation operation, const std::string& queue,
                        bool create, Reply<BrokerId> found) {
  if (absl::Status status = Admit(call.caller, operation, queue); !status.ok())
    return found(status);
  coordinators_->Locate(
      queue, create, call.deadline,
      [self = context_->self, create, found = std::move(found)](const auto& place) mutable {
        if (place.ok()) return found(place->leader);
        const bool is_unused = !create && ReasonOf(place.status()) == Reason::kUnknownTopic;
        is_unused ? found(self) : found(place.status());
      });
}

void QueueAdmin::Heartbeat(const CallContext& call, QueueHeartbeatCommand command) {
  absl::Status allowed = Admit(call.caller, Operation::kRead, command.group);
  if (allowed.ok() && command.topics.has_value()) {
    allowed = AuthorizeSubscription(*context_, call.caller, *command.topics);
  }
  if (!allowed.ok()) return command.reply(allowed);
  command.client_host = MemberHostOf(call.caller);
  command.owner = OwnerOf(context_->security, call.caller);
  command.reply = WithAuthorizedAssignment(*context_, call.caller, std::move(command.reply));
  if (command.member_epoch == 0) return SubmitCreating(call, std::move(command));
  std::string queue = command.group;
  coordinators_->Submit(std::move(queue), std::move(command));
}

// ---- looking ----

void QueueAdmin::Describe(const CallContext& call, DescribeQueueCommand command) {
  const absl::Status allowed = Admit(call.caller, Operation::kDescribe, command.group);
  if (!allowed.ok()) return command.reply(allowed);
  command.reply = [this, caller = call.caller, reply = std::move(command.reply)](
                      absl::StatusOr<QueueDescription> queue) mutable {
    if (queue.ok()) HideQueueTopics(*context_, caller, &*queue);
    // A login that has ended meanwhile sees no topic. That mustn't look like an empty queue.
    const absl::Status admitted = CheckAdmitted(*context_->authorizer, caller);
    if (!admitted.ok()) return reply(admitted);
    reply(std::move(queue));
  };
  Submit(std::move(command));
}

void QueueAdmin::Inspect(const CallContext& call, std::string queue, Reply<InspectedQueue> reply) {
  DescribeQueueCommand command{.group = std::move(queue)};
  command.reply = [this, caller = call.caller,
                   reply = std::move(reply)](absl::StatusOr<QueueDescription> found) mutable {
    if (!found.ok()) return reply(found.status());
    std::vector<InspectedQueue> one(1);
    one[0].partitions = PartitionsToInspect(*context_, caller, found->outline);
    one[0].description = *std::move(found);
    AskLeaders(*context_, std::move(one), {},
               [then = std::move(reply)](std::vector<InspectedQueue> inspected) mutable {
                 then(std::move(inspected[0]));
               });
  };
  Describe(call, std::move(command));
}

void QueueAdmin::List(const CallContext& call, std::string after, size_t count_max, bool inspects,
                      absl::AnyInvocable<void(QueueListing)> reply) {
  if (!CheckAdmitted(*context_->authorizer, call.caller).ok()) return reply({.is_whole = false});
  const auto outlines = std::make_shared<std::map<std::string, QueueOutline>>();
  // One more than fits shows that others follow.
  const auto visit =
      [outlines, after = std::move(after), count = std::max(count_max, count_max + 1),
       is_listed = ListedGroupsOf(*context_, call.caller)](const GroupCoordinator& core) {
        for (QueueOutline& outline : core.ListQueues(after, count, is_listed)) {
          outlines->emplace(std::string(outline.name), std::move(outline));
        }
      };
  coordinators_->Visit(visit, [this, outlines, count_max, inspects, caller = call.caller,
                               reply = std::move(reply)](bool is_whole) mutable {
    std::vector<InspectedQueue> queues;
    size_t partitions = 0;
    for (auto& [name, outline] : *outlines) {
      if (queues.size() == count_max || partitions >= kListedPartitionsMax) break;
      HideQueueTopics(*context_, caller, &outline);
      InspectedQueue& queue = queues.emplace_back();
      if (inspects) queue.partitions = PartitionsToInspect(*context_, caller, outline);
      partitions += queue.partitions.size();
      queue.description.outline = std::move(outline);
    }
    const bool has_more = queues.size() < outlines->size();
    AskLeaders(*context_, std::move(queues), {},
               [is_whole, has_more, then = std::move(reply)](auto inspected) mutable {
                 then({std::move(inspected), is_whole, has_more});
               });
  });
}

// ---- changing ----

// The queue itself comes last, since workers can use it at once.
void QueueAdmin::Create(const CallContext& call, NewQueue queue,
                        Reply<metadata::ConfigValues> reply) {
  using Settings = metadata::ConfigValues;
  absl::Status allowed = Admit(call.caller, Operation::kAlterConfigs, queue.name);
  if (allowed.ok()) allowed = Admit(call.caller, Operation::kRead, queue.name);
  if (!allowed.ok()) return reply(allowed);
  reply =
      AuditedQueueChange(*context_, call.caller, "create_queue", queue.name, queue.validate_only,
                         absl::StrJoin(queue.topics, ", "), std::move(reply));
  ChangeAlone<Settings>(queue.name, std::move(reply), [this, call, queue](Reply<Settings> done) {
    const std::string& owner = OwnerOf(context_->security, call.caller);
    if (!queue.validate_only) done = ThenCreate(queue.name, owner, std::move(done));
    CreateQueueCommand check{.group = queue.name, .validate_only = true, .owner = owner};
    check.reply = [this, call, queue, then = std::move(done),
                   before = context_->metadata->image()->configs().OfGroup(queue.name)](
                      const absl::StatusOr<bool>& is_free) mutable {
      if (!is_free.ok() && ReasonOf(is_free.status()) != Reason::kUnknownQueue) {
        return then(is_free.status());
      }
      PrepareQueue(*context_, call, queue, before, std::move(then));
    };
    Submit(std::move(check));
  });
}

Reply<metadata::ConfigValues> QueueAdmin::ThenCreate(const std::string& queue,
                                                     const std::string& owner,
                                                     Reply<metadata::ConfigValues> reply) {
  return [this, queue, owner,
          reply = std::move(reply)](absl::StatusOr<metadata::ConfigValues> settings) mutable {
    if (!settings.ok()) return reply(settings.status());
    CreateQueueCommand command{.group = queue, .owner = owner};
    command.reply = [this, queue, values = *std::move(settings),
                     then = std::move(reply)](const absl::StatusOr<bool>& created) mutable {
      if (!created.ok()) return then(created.status());
      // This fixes the start offsets. A leader that misses it gets them from QueueWatch.
      Inspect({.caller = BrokerItself()}, queue,
              [values, last = std::move(then)](const auto&) mutable { last(std::move(values)); });
    };
    coordinators_->Submit(queue, std::move(command));
  };
}

void QueueAdmin::Reset(const CallContext& call, ResetQueueCommand command) {
  const metadata::ImageRef image = context_->metadata->image();
  PartitionSet started;
  for (const auto& [partition, start] : command.starts) started.push_back(partition);
  absl::Status allowed;
  if (!command.forgotten.empty()) allowed = Admit(call.caller, Operation::kDelete, command.group);
  if (allowed.ok() && (command.forgotten.empty() || !started.empty())) {
    allowed = Admit(call.caller, Operation::kRead, command.group);
  }
  PartitionSet changed = started;
  for (const TopicId& topic : command.forgotten) changed.push_back({topic, PartitionIndex(0)});
  if (allowed.ok()) allowed = AuthorizeTopics(*context_, call.caller, Operation::kRead, changed);
  if (!allowed.ok()) return command.reply(allowed);
  command.reply =
      AuditedQueueChange(*context_, call.caller, "reset_queue", command.group,
                         command.validate_only, DetailOfReset(command, *image),
                         WithoutHiddenTopics(*context_, call.caller, std::move(command.reply)));
  if (!command.validate_only) {
    command.reply = [this, started, removed = ForgottenBy(command, *image),
                     reply = std::move(command.reply)](absl::StatusOr<QueueOutline> queue) mutable {
      if (!queue.ok()) return reply(queue.status());
      TellLeaders(*context_, *std::move(queue), started, removed, std::move(reply));
    };
  }
  const bool creates = command.creates;
  command.owner = OwnerOf(context_->security, call.caller);
  if (creates && !command.validate_only) return SubmitCreating(call, std::move(command));
  Submit(std::move(command), creates);
}

void QueueAdmin::Delete(const CallContext& call, DeleteQueueCommand command) {
  // Or queues with throwaway names would use up the limit of groups with settings.
  const metadata::ImageRef image = context_->metadata->image();
  if (image->configs().OfGroup(command.group).values ==
      metadata::DefaultsOfNewQueue(metadata::kFeatureLevelOfSafeDefaults)) {
    return DeleteWithSettings(call, std::move(command));
  }
  if (AdmitDeletion(call.caller, &command)) DeleteAdmitted(std::move(command));
}

void QueueAdmin::DeleteWithSettings(const CallContext& call, DeleteQueueCommand command) {
  if (!AdmitDeletion(call.caller, &command)) return;
  ChangeAlone<QueueOutline>(
      command.group, std::move(command.reply),
      [this, queue = command.group,
       validate_only = command.validate_only](Reply<QueueOutline> done) {
        DeleteAdmitted({queue, validate_only,
                        [this, queue, validate_only,
                         then = std::move(done)](absl::StatusOr<QueueOutline> deleted) mutable {
                          RemoveQueueSettings(*context_, queue, validate_only, std::move(deleted),
                                              std::move(then));
                        }});
      });
}

bool QueueAdmin::AdmitDeletion(const Caller& caller, DeleteQueueCommand* command) const {
  if (absl::Status allowed = Admit(caller, Operation::kDelete, command->group); !allowed.ok()) {
    command->reply(allowed);
    return false;
  }
  command->reply =
      AuditedQueueChange(*context_, caller, "delete_queue", command->group, command->validate_only,
                         "", WithoutHiddenTopics(*context_, caller, std::move(command->reply)));
  return true;
}

void QueueAdmin::DeleteAdmitted(DeleteQueueCommand command) {
  if (command.validate_only) return Submit(std::move(command));
  command.reply = [this,
                   reply = std::move(command.reply)](absl::StatusOr<QueueOutline> queue) mutable {
    if (!queue.ok()) return reply(queue.status());
    PartitionSet removed;
    for (const auto& [partition, epoch] : queue->state_epochs) removed.push_back(partition);
    TellLeaders(*context_, *std::move(queue), {}, removed, std::move(reply));
  };
  Submit(std::move(command));
}

void QueueAdmin::Redrive(const CallContext& call, RedriveRequest request,
                         Reply<std::vector<InspectedPartition>> reply) {
  const absl::Status allowed = Admit(call.caller, Operation::kRead, request.queue);
  if (!allowed.ok()) return reply(allowed);
  reply = AuditedQueueChange(
      *context_, call.caller, request.discards ? "discard_dead_records" : "redrive_queue",
      request.queue, request.validate_only, DetailOfRedrive(request), std::move(reply));
  DescribeQueueCommand command{.group = request.queue};
  command.reply = [this, caller = call.caller, request = std::move(request),
                   reply = std::move(reply)](absl::StatusOr<QueueDescription> found) mutable {
    if (!found.ok()) return reply(found.status());
    auto chosen = ChooseToRedrive(*context_, caller, request, found->outline);
    if (!chosen.ok()) return reply(chosen.status());
    const QueueInspection model{
        .redrive_first = request.offset.value_or(Offset(0)),
        .redrive_end = Offset(request.offset ? request.offset->value() + 1 : INT64_MAX),
        .validate_only = request.validate_only,
        .discards = request.discards};
    AskLeaders(*context_, {{*std::move(found), *std::move(chosen)}}, model,
               [then = std::move(reply)](std::vector<InspectedQueue> redriven) mutable {
                 then(std::move(redriven[0].partitions));
               });
  };
  Submit(std::move(command));
}

}  // namespace catamaran::broker
