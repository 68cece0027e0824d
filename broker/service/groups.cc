#include "broker/service/groups.h"

#include <re2/re2.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/group/consumer_protocol.h"
#include "broker/security/budgets.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "broker/service/group_members.h"
#include "broker/service/invalid_field.h"
#include "broker/service/rights.h"

namespace catamaran::broker {
namespace {

constexpr size_t kTopicPatternBytesMax = 1'000;
// The memory limit of a compiled pattern.
constexpr int64_t kPatternMemoryBytes = 1 << 20;

// The commands that are administrative changes.
std::vector<AuditedChange> ChangesOfGroup(const AlterOffsetsCommand& command,
                                          const metadata::MetadataImage& image) {
  if (command.validate_only) return {};
  std::vector<std::string> parts;
  if (command.fence_members) parts.push_back("fence members");
  for (const auto& [id, stored] : command.offsets) {
    parts.push_back(Cat(AuditedPartition(id, image), "=", stored.offset.value()));
  }
  for (const auto& id : command.removals)
    parts.push_back(Cat("remove ", AuditedPartition(id, image)));
  return {{"alter_offsets", "group", command.group, absl::StrJoin(parts, ", ")}};
}
std::vector<AuditedChange> ChangesOfGroup(const DeleteOffsetsCommand& command,
                                          const metadata::MetadataImage& image) {
  std::vector<std::string> parts;
  for (const auto& id : command.partitions) parts.push_back(AuditedPartition(id, image));
  return {{"delete_offsets", "group", command.group, absl::StrJoin(parts, ", ")}};
}
std::vector<AuditedChange> ChangesOfGroup(const DeleteGroupCommand& command,
                                          const metadata::MetadataImage&) {
  if (command.validate_only) return {};
  return {{"delete_group", "group", command.group}};
}

}  // namespace

absl::Status CheckGroupName(const std::string& name) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  };
  if (!name.empty() && name.size() <= kGroupNameBytesMax &&
      std::all_of(name.begin(), name.end(), allowed)) {
    return absl::OkStatus();
  }
  return InvalidField("group", Cat("isn't a valid group name. Use 1 to ", kGroupNameBytesMax,
                                   " letters, digits, '.', '_' and '-'."));
}

absl::Status CheckTopicPattern(const std::string& pattern) {
  const auto invalid = [](const std::string& what) {
    return MakeError(Reason::kInvalidArgument, Cat("`topic_pattern` ", what),
                     {{"field", "topic_pattern"}});
  };
  if (pattern.size() > kTopicPatternBytesMax) {
    return invalid(Cat("is longer than ", kTopicPatternBytesMax, " bytes. Use a shorter pattern."));
  }
  re2::RE2::Options options(re2::RE2::Quiet);
  options.set_max_mem(kPatternMemoryBytes);
  const re2::RE2 matcher(pattern, options);
  if (matcher.ok()) return absl::OkStatus();
  return invalid(Cat("isn't a valid regular expression (RE2): ", matcher.error(), "."));
}

absl::Status Groups::Authorize(const CallContext& call, Operation operation,
                               const std::string& group) const {
  return context_->authorizer->Authorize(call.caller, operation, GroupNamed(group));
}

void Groups::HideTopics(const Caller& caller, GroupDescription* group) const {
  const metadata::ImageRef image = context_->metadata->image();
  const auto is_hidden = [&](const TopicPartitionId& partition) {
    return !MayDescribe(*context_, *image, caller, partition.topic);
  };
  std::erase_if(group->offsets, [&](const auto& offset) { return is_hidden(offset.first); });
  for (MemberDescription& member : group->members) {
    std::erase_if(member.target, is_hidden);
    const size_t hidden =
        std::erase_if(member.owned, is_hidden) +
        std::erase_if(member.subscription.topics, [&](const std::string& name) {
          return !context_->authorizer->May(caller, Operation::kDescribe, TopicNamed(name));
        });
    if (hidden == 0 || member.classic_metadata.empty()) continue;
    member.classic_metadata = EncodeConsumerTopics(member.subscription.topics);
    member.classic_assignment = EncodeConsumerAssignment(member.owned, *image);
  }
}

template <class Command>
void Groups::Submit(const CallContext& call, Operation operation, Command command) {
  std::string group = command.group;
  absl::Status allowed = Authorize(call, operation, group);
  if constexpr (std::is_same_v<Command, HeartbeatCommand>) {
    if (command.subscription) {
      allowed.Update(AuthorizeSubscription(*context_, call.caller, command.subscription->topics));
    }
  } else if constexpr (std::is_same_v<Command, AlterOffsetsCommand>) {
    allowed.Update(AuthorizeTopics(*context_, call.caller, Operation::kRead, command.removals));
  }
  if (!allowed.ok()) return command.reply(allowed);
  if constexpr (requires { command.owner; })
    command.owner = OwnerOf(context_->security, call.caller);
  if constexpr (requires { ChangesOfGroup(command, *context_->metadata->image()); }) {
    command.reply =
        Audited(context_->security.audit, call.caller,
                ChangesOfGroup(command, *context_->metadata->image()), std::move(command.reply));
  }
  coordinators_->Submit(std::move(group), std::move(command));
}

void Groups::Locate(const CallContext& call, Operation operation, const std::string& group,
                    bool create, Reply<BrokerId> found) {
  if (absl::Status allowed = Authorize(call, operation, group); !allowed.ok())
    return found(allowed);
  coordinators_->Locate(
      group, create, call.deadline,
      [found = std::move(found)](const absl::StatusOr<GroupCoordinators::Place>& place) mutable {
        if (!place.ok()) return found(place.status());
        found(place->leader);
      });
}

std::set<BrokerId> Groups::Coordinators() const {
  std::set<BrokerId> leaders;
  if (const metadata::TopicRef topic = context_->metadata->image()->FindTopic(kOffsetsTopic)) {
    for (const metadata::PartitionState& partition : topic->partitions)
      leaders.insert(partition.leader);
  }
  return leaders;
}

static TopicFilter TopicFilterOf(const ServiceContext& context, Caller member) {
  member.expires = TimestampMs(0);  // it's asked until the next request, which has a newer login
  return [authorizer = context.authorizer, member = std::move(member)](std::string_view topic) {
    return authorizer->May(member, Operation::kDescribe, TopicNamed(topic));
  };
}

void Groups::Heartbeat(const CallContext& call, HeartbeatCommand command) {
  command.client_host = MemberHostOf(call.caller);
  command.may_describe = TopicFilterOf(*context_, call.caller);
  command.reply = WithAuthorizedAssignment(*context_, call.caller, std::move(command.reply));
  Submit(call, Operation::kRead, std::move(command));
}

void Groups::Commit(const CallContext& call, CommitCommand command) {
  command.reply =
      [context = context_, start = context_->clock->Now(),
       reply = std::move(command.reply)](absl::StatusOr<std::vector<absl::Status>> stored) mutable {
        context->counters->Observe(Histogram::kGroupCommit, context->clock->Now() - start);
        reply(std::move(stored));
      };
  Submit(call, Operation::kRead, std::move(command));
}

void Groups::FetchOffsets(const CallContext& call, FetchOffsetsCommand command) {
  const absl::Status allowed = Authorize(call, Operation::kDescribe, command.group);
  if (!allowed.ok()) return command.reply(allowed);
  context_->metadata->Refresh([this, command = std::move(command)](bool current) mutable {
    const absl::StatusOr<GroupCoordinators::Place> place = coordinators_->Find(command.group);
    if (!current) {
      command.reply(CoordinatorMoves("this broker can't reach the controller"));
    } else if (place.ok() && place->leader != context_->catalog->self()) {
      command.reply(CoordinatorMoves("another broker is now the coordinator"));
    } else {
      std::string group = command.group;
      coordinators_->Submit(std::move(group), std::move(command));
    }
  });
}

void Groups::AlterOffsets(const CallContext& call, AlterOffsetsCommand command) {
  Submit(call, Operation::kRead, std::move(command));
}

void Groups::DeleteOffsets(const CallContext& call, DeleteOffsetsCommand command) {
  Submit(call, Operation::kDelete, std::move(command));
}

void Groups::Describe(const CallContext& call, DescribeGroupCommand command) {
  command.reply = [this, caller = call.caller, reply = std::move(command.reply)](
                      absl::StatusOr<GroupDescription> group) mutable {
    if (group.ok()) HideTopics(caller, &*group);
    if (absl::Status admitted = CheckAdmitted(*context_->authorizer, caller); !admitted.ok()) {
      group = std::move(admitted);
    }
    reply(std::move(group));
  };
  Submit(call, Operation::kDescribe, std::move(command));
}

void Groups::Delete(const CallContext& call, DeleteGroupCommand command) {
  Submit(call, Operation::kDelete, std::move(command));
}

void Groups::Join(const CallContext& call, ClassicJoinCommand command) {
  command.profile.client_host = MemberHostOf(call.caller);
  command.may_describe = TopicFilterOf(*context_, call.caller);
  Submit(call, Operation::kRead, std::move(command));
}

void Groups::Sync(const CallContext& call, ClassicSyncCommand command) {
  Submit(call, Operation::kRead, std::move(command));
}

void Groups::Heartbeat(const CallContext& call, ClassicHeartbeatCommand command) {
  Submit(call, Operation::kRead, std::move(command));
}

void Groups::Leave(const CallContext& call, ClassicLeaveCommand command) {
  Submit(call, Operation::kRead, std::move(command));
}

static bool GroupReads(const Group& group, const metadata::TopicState& topic) {
  const auto first = group.offsets.lower_bound({topic.id, PartitionIndex(0)});
  if (first != group.offsets.end() && first->first.topic == topic.id) return true;
  const auto subscribed = std::visit([](const auto& kind) { return kind.Topics(); }, group.kind);
  return subscribed.has_value() && subscribed->contains(topic.name);
}

void Groups::List(const CallContext& call, std::string after, size_t count_max,
                  absl::AnyInvocable<void(GroupListing)> reply, const std::string& topic) {
  if (!CheckAdmitted(*context_->authorizer, call.caller).ok()) return reply({.is_whole = false});
  const metadata::TopicRef read = context_->metadata->image()->FindTopic(topic);
  if (!topic.empty() &&
      (read == nullptr ||
       !context_->authorizer->May(call.caller, Operation::kDescribe, TopicNamed(topic)))) {
    return reply({.is_whole = true});
  }
  const auto groups = std::make_shared<std::vector<GroupSummary>>();
  coordinators_->Visit(
      [groups, count_max, read, is_listed = ListedGroupsOf(*context_, call.caller),
       after = std::move(after)](const GroupCoordinator& core) {
        size_t count = 0;
        for (auto it = core.groups().upper_bound(after);
             it != core.groups().end() && count < count_max; ++it) {
          if (!is_listed(it->first) || (read != nullptr && !GroupReads(it->second, *read)))
            continue;
          groups->push_back(SummaryOf(it->second));
          ++count;
        }
      },
      [groups, reply = std::move(reply)](bool all) mutable {
        reply({std::move(*groups), all});
      });
}

}  // namespace catamaran::broker
