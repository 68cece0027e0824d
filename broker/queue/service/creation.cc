#include "broker/queue/service/creation.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/queue/service/author.h"
#include "broker/security/budgets.h"
#include "broker/service/access.h"
#include "broker/service/admin/audited.h"
#include "broker/service/admin/changes.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/budgets.h"
#include "metadata/image/group_config.h"
#include "metadata/image/kafka_settings.h"
#include "metadata/image/queue_author.h"
#include "metadata/image/safe_defaults.h"

namespace catamaran::broker {
namespace {

constexpr char kTakesDeadLettersName[] = "errors.deadletterqueue.group.enable";
// More than the headers that a dead letter adds to its record.
constexpr int64_t kDeadLetterRoomBytes = 4 << 10;

struct QueuePlan {
  metadata::UpdateConfigCommand settings;
  std::optional<metadata::CreateTopicCommand> dead_letter_topic;  // absent: none is missing
};

absl::Status InvalidQueueSetting(const std::string& name, std::string message) {
  return MakeError(Reason::kInvalidConfig, std::move(message), {{"config", name}});
}

// The highest max.message.bytes of the queue's topics.
absl::StatusOr<int64_t> CheckSources(const ServiceContext& context, const Caller& caller,
                                     const NewQueue& queue) {
  int64_t bytes_max = 0;
  size_t partitions = 0;
  for (const std::string& name : queue.topics) {
    CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef source,
                               FindTopic(context, caller, Operation::kRead, name));
    bytes_max = std::max(bytes_max, source->config.max_message_bytes);
    partitions += source->topic->partitions.size();
  }
  if (partitions <= kPartitionsPerQueueMax) return bytes_max;
  return MakeError(Reason::kLimitExceeded,
                   Cat("The topics have ", partitions, " partitions, and a queue can read ",
                       kPartitionsPerQueueMax, ". Use several queues."),
                   {{"max", Cat(kPartitionsPerQueueMax)}});
}

// kUnknownTopic: it has to be created.
absl::Status CheckDeadLetterTopic(const ServiceContext& context, const Caller& caller,
                                  const std::string& name) {
  CATAMARAN_ASSIGN_OR_RETURN(const CatalogTopicRef topic,
                             FindTopic(context, caller, Operation::kWrite, name));
  if (topic->config.table == metadata::TableMode::kWrite) {
    return InvalidQueueSetting(
        metadata::kDeadLetterTopicName,
        Cat("Topic '", name,
            "' has table=write, so it can't take dead letters. Name another topic in ",
            metadata::kDeadLetterTopicName, "."));
  }
  if (topic->config.takes_dead_letters) return absl::OkStatus();
  return InvalidQueueSetting(
      metadata::kDeadLetterTopicName,
      Cat("Topic '", name, "' exists and doesn't take dead letters. Run 'catamaran topic alter ",
          name, " --set ", kTakesDeadLettersName, "=true', or name another topic in ",
          metadata::kDeadLetterTopicName, "."));
}

metadata::CreateTopicCommand NewDeadLetterTopic(const std::string& name, int64_t bytes_max) {
  // The cluster's defaults must not drop or refuse dead letters.
  return {.name = name,
          .partition_count = 1,
          .configs = metadata::WithoutSchemaChecks({{kTakesDeadLettersName, "true"},
                                                    {"cleanup.policy", "delete"},
                                                    {"retention.ms", "-1"},
                                                    {"retention.bytes", "-1"},
                                                    {"max.message.bytes", Cat(bytes_max)}})};
}

absl::StatusOr<QueuePlan> PlanQueue(const ServiceContext& context, const Caller& caller,
                                    const NewQueue& queue, const metadata::ScopedConfigs& before) {
  CATAMARAN_ASSIGN_OR_RETURN(const int64_t bytes_max, CheckSources(context, caller, queue));
  QueuePlan plan{.settings = {.expected_version = before.version, .group = queue.name}};
  CATAMARAN_ASSIGN_OR_RETURN(
      plan.settings.set,
      SettingsOfNewQueue(queue, before.values, context.metadata->image()->feature_level()));
  const metadata::QueueConfig config = metadata::EffectiveQueueConfig(plan.settings.set);
  const std::string& target = config.dead_letter_topic;
  if (target.empty()) return plan;
  if (std::find(queue.topics.begin(), queue.topics.end(), target) != queue.topics.end()) {
    return InvalidQueueSetting(
        metadata::kDeadLetterTopicName,
        Cat("The queue would read its own dead letters from topic '", target,
            "'. Name another topic in ", metadata::kDeadLetterTopicName, "."));
  }
  if (config.copies_dead_records) {  // before the topic is created, which would stay
    CATAMARAN_RETURN_IF_ERROR(
        CheckCopiesStayGuarded(*context.metadata->image(), queue.topics, target));
  }
  const absl::Status usable = CheckDeadLetterTopic(context, caller, target);
  if (ReasonOf(usable) == Reason::kUnknownTopic) {
    const int64_t limit = metadata::BatchLimitOf(context.metadata->image()->configs());
    plan.dead_letter_topic =
        NewDeadLetterTopic(target, std::min(bytes_max + kDeadLetterRoomBytes, limit));
  } else if (!usable.ok()) {
    return usable;
  }
  return plan;
}

// For the controller's answer to a change of a new queue's settings.
Reply<metadata::Answer> WithStoredSettings(Reply<metadata::ConfigValues> reply) {
  return [reply = std::move(reply)](const absl::StatusOr<metadata::Answer>& answer) mutable {
    // Often by the client's own earlier attempt. It has named no version to correct.
    if (ReasonOf(answer.status()) == Reason::kVersionMismatch) {
      return reply(MakeError(Reason::kOverloaded,
                             "The queue wasn't created, since another request has just changed its "
                             "settings. Retry after a short pause."));
    }
    if (!answer.ok()) return reply(answer.status());
    auto values = std::get<metadata::ConfigAnswer>(*answer).configs.values;
    values.erase(metadata::kDeadLetterAuthorName);
    reply(std::move(values));
  };
}

void StoreQueueSettings(const ServiceContext& context, const Caller& caller,
                        metadata::UpdateConfigCommand settings, metadata::CommandOptions options,
                        Reply<metadata::ConfigValues> reply) {
  SubmitChange(context, caller, std::move(settings), std::move(options),
               WithStoredSettings(std::move(reply)));
}

}  // namespace

absl::StatusOr<metadata::ConfigValues> SettingsOfNewQueue(const NewQueue& queue,
                                                          const metadata::ConfigValues& before,
                                                          int32_t feature_level) {
  metadata::ConfigValues values = queue.configs;
  for (const auto& [name, value] : values) {
    CATAMARAN_RETURN_IF_ERROR(metadata::FindGroupConfigDefinition(name).status());
    if (name == metadata::kQueueTopicsName) {
      return InvalidQueueSetting(
          name, Cat("The topics of a new queue become its setting ", name, ". Leave it out."));
    }
    if (!metadata::IsQueueSetting(name)) {
      return InvalidQueueSetting(
          name, Cat(name, " is a setting of consumer groups, not of queues. Leave it out."));
    }
  }
  values[metadata::kQueueTopicsName] = absl::StrJoin(queue.topics, ",");
  // An insertion replaces nothing.
  values.insert(before.begin(), before.end());
  values.merge(metadata::DefaultsOfNewQueue(feature_level));
  values.insert({{metadata::kDeadLetterTopicName, Cat("dlq.", queue.name)},
                 {"errors.deadletterqueue.copy.record.enable", "true"}});
  CATAMARAN_RETURN_IF_ERROR(metadata::ValidateGroupConfigs(values));
  if (feature_level >= metadata::kFeatureLevelOfSafeDefaults) return values;
  // The controller would refuse it, too, but only after the topic for dead letters is created.
  if (metadata::EffectiveQueueConfig(values).keeps_dead_records) {
    return MakeError(
        Reason::kUnsupportedVersion,
        Cat("The setting ", metadata::kDeadRecordsName, " needs feature level ",
            metadata::kFeatureLevelOfSafeDefaults, ", and the cluster has level ", feature_level,
            ". Upgrade all brokers, then run 'catamaran cluster finalize-upgrade'."));
  }
  values.erase(metadata::kDeadRecordsName);  // it only names what such a cluster does anyway
  return values;
}

void PrepareQueue(const ServiceContext& context, const CallContext& call, const NewQueue& queue,
                  const metadata::ScopedConfigs& before, Reply<metadata::ConfigValues> reply) {
  const absl::StatusOr<QueuePlan> plan = PlanQueue(context, call.caller, queue, before);
  if (!plan.ok()) return reply(plan.status());
  // Before the topic is created, which would stay.
  const absl::Status room =
      metadata::CheckBudget(*context.metadata->image(), OwnerOf(context.security, call.caller),
                            BudgetKind::kGroupSettings, before.values.empty());
  if (!room.ok()) return reply(room);
  const metadata::CommandOptions options{.validate_only = queue.validate_only,
                                         .caller_deadline = call.deadline};
  if (!plan->dead_letter_topic.has_value()) {
    return StoreQueueSettings(context, call.caller, plan->settings, options, std::move(reply));
  }
  SubmitChange(
      context, call.caller, *plan->dead_letter_topic, options,
      [&context, call, queue, before, options, settings = plan->settings,
       reply = std::move(reply)](const absl::StatusOr<metadata::Answer>& created) mutable {
        if (created.ok()) {
          return StoreQueueSettings(context, call.caller, settings, options, std::move(reply));
        }
        if (ReasonOf(created.status()) != Reason::kTopicExists) return reply(created.status());
        // Another queue with the same topic for dead letters was faster.
        context.metadata->Refresh([&context, call, queue, before, exists = created.status(),
                                   then = std::move(reply)](bool is_current) mutable {
          if (!is_current) return then(exists);
          PrepareQueue(context, call, queue, before, std::move(then));
        });
      });
}

void StoreQueueDefaults(const ServiceContext& context, const CallContext& call,
                        const std::string& queue, Reply<metadata::ConfigValues> reply) {
  const metadata::ImageRef image = context.metadata->image();
  const metadata::ScopedConfigs before = image->configs().OfGroup(queue);
  metadata::UpdateConfigCommand command{.expected_version = before.version, .group = queue};
  command.owner = OwnerOf(context.security, call.caller);
  command.set = metadata::DefaultsOfNewQueue(image->feature_level());
  std::erase_if(command.set, [&](const auto& each) { return before.values.contains(each.first); });
  if (command.set.empty()) return reply(before.values);
  const AuditedChange change{"update_config", "group", queue,
                             absl::StrJoin(command.set, ", ", absl::PairFormatter("="))};
  context.metadata->Submit(
      std::move(command), {.caller_deadline = call.deadline},
      Audited(context.security.audit, call.caller, {change}, WithStoredSettings(std::move(reply))));
}

}  // namespace catamaran::broker
