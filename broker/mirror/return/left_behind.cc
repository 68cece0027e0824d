#include "broker/mirror/return/left_behind.h"

#include "base/text.h"
#include "broker/coordinator/group_coordinators.h"
#include "broker/mirror/return/review.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker::mirror {
namespace {

constexpr Duration kLeftBehindInterval = std::chrono::seconds(30);

}  // namespace

GroupsLeftBehind::GroupsLeftBehind(ControllerContext* controller, const Lifeline& life)
    : controller_(*controller), life_(life.Branch()) {
  End({});
}

void GroupsLeftBehind::Look() {
  const metadata::Mirror& mirror = controller_.mirror;
  const metadata::ImageRef image = controller_.context.metadata->image();
  SurveyScope scope;
  for (const metadata::TopicRef& topic : TopicsOf(mirror, *image)) {
    if (!topic->mirror->follows() && !HasWritesOff(*topic)) scope.promoted.insert(topic->name);
  }
  scope.selection.topics.names = scope.promoted;
  scope.selection.groups =
      NameChoice::Of(SourceResource::kGroup, mirror.groups).value_or(NameChoice());
  if (mirror.is_paused || scope.promoted.empty() || scope.selection.groups.empty() ||
      image->FindTopic(kOffsetsTopic) == nullptr)
    return End({});
  survey_.emplace(&controller_.client, life_, scope,
                  life_.Bind(std::bind_front(&GroupsLeftBehind::OnSnapshot, this)));
}

void GroupsLeftBehind::OnSnapshot(const SourceSnapshot& source) {
  const metadata::ImageRef image = controller_.context.metadata->image();
  OffsetCopies question{.only_compares = true};
  for (const auto& [name, group] : source.groups) {
    if (group.is_queue || !IsPrintableName(name)) continue;
    for (const auto& [topic, offsets] : group.offsets) {
      const metadata::TopicRef ours = image->FindTopic(topic);
      if (ours == nullptr || !ours->mirror || ours->mirror->follows()) continue;
      for (const auto& [index, offset] : offsets) {
        if (index < 0 || index >= std::ssize(ours->partitions)) continue;
        // Later offsets are other records on each side.
        const Offset shared = std::min(offset.first, FeedOf(*ours, index).seal.end);
        if (shared > Offset(0))
          question.offsets.push_back({name, {ours->id, PartitionIndex(index)}, shared});
      }
    }
  }
  if (question.offsets.empty()) return End({});
  controller_.CopyOffsets(std::move(question), life_, [this](const CopiedGroups& compared) {
    const std::set<std::string> names(compared.kept.begin(), compared.kept.end());
    End({names.begin(), names.end()});
  });
}

void GroupsLeftBehind::End(const std::vector<std::string>& groups) {
  problems_.clear();
  if (!groups.empty())
    problems_.push_back(Cat(
        "These groups have read promoted topics further at the source than here: ", SomeOf(groups),
        ". Their offsets are no longer copied, so they would get those records again here. "
        "Move their clients."));
  life_.After(kLeftBehindInterval, [this] { Look(); });
}

}  // namespace catamaran::broker::mirror
