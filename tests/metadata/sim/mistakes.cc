// The trash, protected topics and the settings that brokers must agree on: what clients ask for,
// and what must hold (invariants.md E3 to E8).
#include <algorithm>
#include <chrono>

#include "base/text.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/topic_places.h"
#include "tests/metadata/sim/cluster.h"

namespace catamaran::metasim {
namespace {

constexpr int64_t kTrashMsMin = 4'000;
constexpr int64_t kTrashMsMax = 12'000;

std::string AgreedValue(const metadata::MetadataImage& image) {
  const metadata::ConfigValues& values = image.configs().agreed.values;
  return values.contains(kAgreedConfig) ? values.at(kAgreedConfig) : "-1";
}

// The higher, the more a topic keeps.
std::pair<uint64_t, uint64_t> LimitsOf(const metadata::TopicState& topic,
                                       const metadata::MetadataImage& image) {
  const metadata::TopicConfig config =
      metadata::EffectiveTopicConfig(topic.configs, WithClusterDefaults(image.configs(), {}));
  return {static_cast<uint64_t>(config.retention_ms),
          static_cast<uint64_t>(config.retention_bytes)};
}

}  // namespace

void Cluster::AskAboutTrash(Node& node) {
  Operation operation;
  operation.repeated = random_.OneIn(4);
  operation.options =
      SomeOptions(operation.repeated || random_.OneIn(3) ? Cat("r", ++last_request_) : "");
  const std::vector<metadata::TopicRef> trash = TrashByAge(*node.service()->image());
  const auto pick = random_.Below(10);
  if (pick == 0) {
    operation.command = metadata::UpdateConfigCommand{
        .set = {{metadata::kTrashRetentionName, Cat(random_.Between(kTrashMsMin, kTrashMsMax))}}};
  } else if (pick < 7 || trash.empty()) {
    const metadata::TopicRef topic = AnyTopic(node);
    if (topic == nullptr) return;
    operation.command = metadata::UpdateTopicConfigCommand{
        topic->name, {{metadata::kProtectedName, random_.OneIn(4) ? "true" : "false"}}};
  } else {
    const metadata::TopicState& topic = *trash[random_.Below(trash.size())];
    // Both at once, so that they race.
    if (pick < 9) {
      Operation purge{
          .command = metadata::PurgeTopicCommand{topic.name, topic.id, topic.deletion->revision}};
      checker_->OnPurgeAsked(topic.id, topic.deletion->revision);
      After(Duration(0), std::chrono::seconds(pick == 7 ? 0 : 3), "purge", [this, purge] {
        if (Node* other = AnyUp(); other != nullptr && turmoil_) Ask(*other, purge);
      });
    }
    metadata::UndeleteTopicCommand command{.name = topic.name, .swap = random_.OneIn(2)};
    if (random_.OneIn(2)) command.id = topic.id;
    if (random_.OneIn(4))
      command.new_name = Cat("t", random_.Below(static_cast<uint64_t>(plan_.topics_max)));
    operation.command = command;
  }
  Ask(node, std::move(operation));
}

void Checker::CheckTrash(const Step& step) {
  std::set<std::string> directories;
  for (const metadata::TopicRef& topic : step.after->stored_topics()) {
    if (!directories.insert(topic->directory()).second)
      Fail(Cat("E3: two topics have the directory ", topic->directory(), Where(step)));
  }
  for (const metadata::TopicRef& old : step.before->stored_topics()) {
    const metadata::TopicRef topic = step.after->FindTopic(old->id);
    if (metadata::IsProtected(old->configs) && !old->deletion &&
        (topic == nullptr || topic->deletion)) {
      Fail(Cat("E6: the protected topic ", old->name, " was deleted", Where(step)));
    }
    if (topic == nullptr) {
      CheckErasure(*old, step);
      continue;
    }
    if (topic->directory() != old->directory())
      Fail(Cat("E3: topic ", old->name, " has got another directory", Where(step)));
    if (topic->deletion && (!old->deletion || old->deletion->revision != topic->deletion->revision))
      trashed_[topic->id] = step.origin.at;
    if (old->deletion && !topic->deletion) Saw("topic undeleted");
    if (!metadata::IsProtected(old->configs) || !metadata::IsProtected(topic->configs)) continue;
    const auto [old_age, old_size] = LimitsOf(*old, *step.before);
    const auto [age, size] = LimitsOf(*topic, *step.after);
    if (age < old_age || size < old_size)
      Fail(Cat("E6: the protected topic ", old->name, " keeps fewer records", Where(step)));
  }
}

// E4 and E5. The nodes' clocks drift.
void Checker::CheckErasure(const metadata::TopicState& topic, const Step& step) {
  if (!topic.deletion) {
    if (purges_asked_.contains({topic.id, std::nullopt})) return;
    return Fail(Cat("E5: topic ", topic.name, " was erased, and nobody wanted it", Where(step)));
  }
  if (purges_asked_.contains({topic.id, topic.deletion->revision})) return;
  Saw("topic purged by its age");
  if (step.origin.at - trashed_.at(topic.id) <
      std::chrono::milliseconds(topic.deletion->kept_ms * 3 / 4)) {
    Fail(Cat("E5: topic ", topic.name, " was purged early", Where(step)));
  }
}

void Checker::CheckAgreement(const Step& step) {
  const std::string value = AgreedValue(*step.after);
  const bool is_new = value != AgreedValue(*step.before) && value != "-1";
  if (is_new) Saw("brokers agreed on a setting");
  bool has_changed = !step.before->configs().agreed.is_complete;
  for (const auto& [id, broker] : step.after->brokers()) {
    const std::string reported = broker.settings ? broker.settings->at(kAgreedConfig) : "";
    if (is_new && broker.settings && reported != value)
      Fail(Cat("E7: ", value, " counts, but broker ", id.value(), " has ", reported, Where(step)));
    const auto before = step.before->brokers().find(id);
    has_changed |= before != step.before->brokers().end() && before->second.settings &&
                   before->second.settings != broker.settings;
    if (!broker.fenced && reported != lives_.at(broker.incarnation.uuid)->setting)
      Fail(
          Cat("E8: broker ", id.value(), " serves, and hasn't reported its settings", Where(step)));
  }
  if (is_new && !has_changed)
    Fail(Cat("E7: ", value, " counts, though no broker has changed its value", Where(step)));
}

}  // namespace catamaran::metasim
