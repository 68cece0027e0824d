#include "metadata/image/descent.h"

#include "absl/strings/escaping.h"
#include "base/text.h"

namespace catamaran::metadata {
namespace {

std::string DescentId(TopicId id) { return absl::BytesToHexString(id.uuid.ToBytes()); }

// The transactions that the promotion has aborted can have committed at the source.
Offset CopiedEnd(const FeedState& state) {
  Offset end = state.seal.stable;
  // Keys that differ are a fault of the copy. The source's log is right.
  if (state.stop.cut_to >= Offset(0) && state.stop.reason != FeedStop::kKeysDiffer)
    return std::min(end, state.stop.cut_to);
  if (state.join.step == Joining::kCutting) end = std::min(end, state.join.parted.end);
  return state.join.step == Joining::kComparing ? Offset(0) : end;
}

// "TIME END EPOCH START EPOCH START ..."
std::optional<FeedState> ParseDescent(std::string_view text) {
  constexpr size_t kBytesMax = 512;
  constexpr int64_t kNumberMax = int64_t{1} << 53;
  if (text.size() > kBytesMax) return std::nullopt;
  std::vector<int64_t> numbers;
  for (const std::string_view word : Split(text, ' ')) {
    numbers.push_back(ParseNumber<int64_t>(word).value_or(INT64_MAX));
    if (numbers.back() < -1 || numbers.back() > kNumberMax) return std::nullopt;
  }
  if (numbers.size() < 2 || numbers.size() % 2 != 0 || numbers[1] < 0 ||
      numbers.size() > 2 + 2 * kSourceEpochsKept)
    return std::nullopt;
  FeedState state{.complete_at = TimestampMs(numbers[0]),
                  .copied = {.origin = Offset(0)},
                  .join = {Joining::kComparing, {.end = Offset(numbers[1])}}};
  for (size_t i = 2; i < numbers.size(); i += 2)
    state.copied.epochs.push_back(
        {LeaderEpoch(static_cast<int32_t>(numbers[i])), Offset(numbers[i + 1])});
  return state;
}

}  // namespace

ConfigValues DescribeDescent(const TopicState& topic) {
  if (!topic.mirror || topic.mirror->is_restore()) return {};
  ConfigValues all = {{kDescentName, DescentId(topic.mirror->source_id)}};
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const auto& feed = topic.partitions[i].feed;
    if (topic.partitions[i].is_fed()) return {};
    std::string& text = all[Cat(kDescentName, ".", i)];
    text = Cat(topic.mirror->promoted_at.value(), " ", feed ? CopiedEnd(*feed).value() : 0);
    if (!feed || feed->join.step == Joining::kComparing) continue;
    for (const auto& [epoch, start] : feed->copied.epochs)
      text += Cat(" ", epoch.value(), " ", start.value());
  }
  return all;
}

absl::StatusOr<std::vector<FeedState>> ReadDescent(const TopicState& ours,
                                                   const ConfigValues& theirs) {
  if (theirs.empty()) return absl::UnavailableError("The source doesn't show its settings.");
  if (!theirs.contains(kDescentName) || theirs.at(kDescentName) != DescentId(ours.id))
    return absl::AlreadyExistsError(
        "It can't be adopted, since the source's topic isn't a promoted copy of this one. Promote "
        "it there, or leave it out with '!NAME' in --topics. Or delete it here, if 'catamaran "
        "topic delete TOPIC --dry-run' shows no records that you need.");
  std::vector<FeedState> feeds;
  for (size_t i = 0; i < ours.partitions.size(); ++i) {
    const auto text = theirs.find(Cat(kDescentName, ".", i));
    if (text == theirs.end())
      return absl::FailedPreconditionError(Cat("To adopt it, give the source's topic ",
                                               ours.partitions.size(),
                                               " partitions, as it has here."));
    const std::optional<FeedState> state = ParseDescent(text->second);
    if (!state) return absl::UnavailableError(Cat("The source gives no valid ", text->first, "."));
    feeds.push_back(*state);
  }
  return feeds;
}

}  // namespace catamaran::metadata
