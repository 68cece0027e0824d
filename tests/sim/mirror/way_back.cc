#include "tests/sim/mirror/way_back.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "tests/sim/mirror/checker.h"

namespace catamaran::sim {

absl::Status WayBack::Prepare(Offset purged_before) {
  const metadata::ImageRef image = both_.target.image();
  for (const auto& [name, copy] : image->topics()) {
    if (copy->internal) continue;
    CATAMARAN_RETURN_IF_ERROR(
        both_.source.Change(metadata::UpdateTopicConfigCommand{name, {{"writes", "off"}}}));
    const auto count = static_cast<int>(both_.source.image()->FindTopic(name)->partitions.size());
    if (count > std::ssize(copy->partitions))
      CATAMARAN_RETURN_IF_ERROR(
          both_.target.Change(metadata::CreatePartitionsCommand{name, count}));
    for (int i = 0; i < count; ++i) {
      Past& past = pasts_[{name, i}];
      CATAMARAN_ASSIGN_OR_RETURN(past.log, both_.source.Read(name, i));
      if (name == "purged") past.log.visible = Within(past.log.visible, purged_before.value());
      const metadata::PartitionState* state = image->FindPartition({copy->id, PartitionIndex(i)});
      if (state != nullptr && state->feed) past.copied_end = state->feed->seal.stable.value();
    }
  }
  if (!pasts_.contains({"in", 0})) return absl::OkStatus();
  v1::CommitOffsetsRequest request;
  request.set_group(kMirroredJob);
  request.add_offsets()->set_topic("in");
  return both_.target.Call(&broker::GroupApi::CommitOffsets, request).status();
}

absl::Status WayBack::Tend() {
  v1::CreateMirrorRequest request;
  request.set_adopt(true);
  if (both_.source.image()->mirrors().empty()) return both_.Create(request);
  CATAMARAN_ASSIGN_OR_RETURN(const auto described, both_.Describe());
  absl::Status status;
  for (const v1::MirroredTopic& topic : described.mirrors(0).topics()) {
    if (topic.progress().state() == v1::MIRROR_STATE_STOPPED)
      status.Update(TendTopic(topic.topic()));
  }
  return status;
}

absl::Status WayBack::TendTopic(const std::string& name) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto described, both_.Describe(name));
  for (const v1::MirroredPartition& each : described.mirrors(0).topics(0).partitions()) {
    if (each.progress().state() != v1::MIRROR_STATE_STOPPED) continue;
    Past& past = pasts_.at({name, each.partition()});
    const bool has_reason = each.has_rewind()
                                ? name == "unsynced" || name == "purged" ||
                                      each.rewind().differing_offset() >= past.copied_end
                                : each.can_skip() && (name == "latest" || name == "purged");
    if (!has_reason)
      violate_(Cat(name, " has stopped without a reason: ", each.ShortDebugString()));
    if (!each.has_rewind()) continue;
    past.named.push_back(each.rewind());
    ++coverage_["mirror: rewound"];
  }
  v1::ResumeMirrorRequest request;
  request.set_source(kMirrorName);
  request.set_topic(name);
  request.set_rewind_revision(described.revision());
  request.set_accept_loss_revision(described.revision());
  return both_.source.Call(&broker::MirrorApi::ResumeMirror, request).status();
}

absl::Status WayBack::Promote() {
  CATAMARAN_RETURN_IF_ERROR(Tend());
  for (const auto& [side, writes] :
       {std::pair(&both_.target, "off"), std::pair(&both_.source, "on")})
    CATAMARAN_RETURN_IF_ERROR(
        side->Change(metadata::UpdateConfigCommand{.set = {{"topic.writes", writes}}}));
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, both_.Promote());
  const std::string obstacles = absl::StrJoin(response.obstacles(), " ");
  return obstacles.empty() ? absl::OkStatus() : absl::UnavailableError(obstacles);
}

absl::Status WayBack::Compare() {
  for (const auto& [key, past] : pasts_) {
    CATAMARAN_ASSIGN_OR_RETURN(const LogContent theirs, both_.target.Read(key.first, key.second));
    CATAMARAN_ASSIGN_OR_RETURN(const LogContent ours, both_.source.Read(key.first, key.second));
    if (ours.view.high_watermark < ours.view.log_end ||
        theirs.view.high_watermark < theirs.view.log_end)
      return absl::UnavailableError("a side isn't at rest");
    for (const std::string& wrong : {OfCopy(key, theirs, ours), OfPast(key, ours)}) {
      if (!wrong.empty())
        violate_(Cat(key.first, "-", key.second, ", back from ", past.copied_end, ": ", wrong));
    }
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string offsets, both_.source.OffsetsOf(kMirroredJob));
  if (pasts_.contains({"in", 0}) && offsets != "in-0:0")
    violate_(Cat("N3: the job is back at ", offsets));
  return absl::OkStatus();
}

// Of "purged", each side can have old records that the other one lacks.
std::string WayBack::OfCopy(const PartitionKey& key, const LogContent& theirs,
                            const LogContent& ours) {
  if (ours.view.last_stable != theirs.view.high_watermark)
    return Cat("N3: it ends at ", ours.view.last_stable.value(), " of ",
               theirs.view.high_watermark.value());
  if (key.first == "latest")
    return LastValues(ours.visible) == LastValues(theirs.visible) ? ""
                                                                  : "N1: its last values differ";
  const int64_t from = key.first == "purged" ? pasts_.at(key).copied_end : 0;
  const bool is_same = Within(ours.batches, from) == Within(theirs.batches, from) &&
                       Within(ours.visible, from) == Within(theirs.visible, from);
  return is_same ? "" : "N1: its batches differ";
}

std::string WayBack::OfPast(const PartitionKey& key, const LogContent& ours) {
  const Past& past = pasts_.at(key);
  const auto aside = both_.source.ReadAside(key.first, key.second);
  Texts written = past.log.visible;  // and what was in flight at the fence
  written.insert(aside.lower_bound(past.log.view.high_watermark.value()), aside.end());
  const auto last_values = LastValues(written);
  for (const auto& one : past.log.visible) {
    const auto& [offset, record] = one;
    if (ours.visible.contains(offset) && ours.visible.at(offset) == record) continue;
    const bool is_replaced =
        last_values.at(record.substr(0, record.find('='))) != record || record.ends_with('=');
    if (key.first == "unsynced" || (key.first == "latest" && is_replaced)) continue;
    const auto names = [&one](const v1::MirrorRewind& cut) {
      return cut.first_offset() <= one.first && one.first <= cut.last_offset();
    };
    if (absl::c_none_of(past.named, names))
      return Cat("N9: nothing has named ", record, " at ", offset);
    if (!absl::c_linear_search(aside, one))
      return Cat("N9: ", record, " at ", offset, " isn't set aside");
    ++coverage_["mirror: a record set aside"];
  }
  return "";
}

}  // namespace catamaran::sim
