#include "tests/sim/tables/watcher.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"

namespace catamaran::sim::tables {

Watcher::Watcher(Chronicle* chronicle, int number, const Table* table)
    : TableClient(chronicle, "watcher", number), table_(*table) {
  executor_->Post([this] { Restart(); });
}

bool Watcher::has_all() const {
  return !copies_.empty() && absl::c_all_of(table_.partitions, [this](const Partition& partition) {
    return copies_[static_cast<size_t>(partition.index)].shown_at == partition.now.end;
  });
}

void Watcher::Restart() {
  copies_.clear();
  const auto again = [this] { AfterPause([this] { Restart(); }); };
  if (!table_.is_ready) return After(chronicle_.plan.pause_max, again);
  const auto listed = std::make_shared<std::vector<Copy>>(table_.partitions.size());
  v1::ListKeysRequest request;
  if (random_.OneIn(2)) request.set_page_size(static_cast<int32_t>(random_.Between(1, 3)));
  const auto on_page = [listed](const v1::ListKeysResponse* page) {
    Copy& copy = (*listed)[static_cast<size_t>(page->partition())];
    if (copy.position < 0) copy.position = page->offset();
    copy.whole_at = page->offset();
    for (const v1::TableEntry& entry : page->entries()) {
      copy.keys[entry.key()] = ToShown(entry, /*has_value=*/true);
    }
  };
  List(table_, request, on_page, [this, listed, again](bool is_whole) {
    if (!is_whole) return After(chronicle_.plan.pause_max, again);
    copies_ = *listed;
    FetchNext();
  });
}

void Watcher::FetchNext() {
  const Partition& partition = table_.partitions[++turn_ % copies_.size()];
  const int64_t offset = copies_[static_cast<size_t>(partition.index)].position;
  v1::FetchRequest request;
  request.set_topic(table_.topic->name);
  request.set_partition(partition.index);
  request.set_offset(offset);
  if (!chronicle_.is_calm && random_.OneIn(4)) request.set_max_records(2);
  carrier_->Call<v1::FetchResponse>(
      ChooseBroker(), Method::kFetch, request, ChooseTimeout(),
      [this, &partition, offset](const absl::StatusOr<v1::FetchResponse>& response) {
        const bool is_behind = response.ok()
                                   ? response->tombstones_from() > offset
                                   : ReasonOf(response.status()) == Reason::kOffsetOutOfRange;
        if (is_behind) {
          chronicle_.Count("watch told to list again");
          return Restart();
        }
        response.ok() ? Apply(partition, *response)
                      : chronicle_.OnError("Fetch", table_, response.status());
        const bool naps = !chronicle_.is_calm && random_.OneIn(10);
        After(naps ? std::chrono::seconds(10) : chronicle_.plan.pause_max,
              [this] { AfterPause([this] { FetchNext(); }); });
      });
}

void Watcher::Apply(const Partition& partition, const v1::FetchResponse& response) {
  Copy& copy = copies_[static_cast<size_t>(partition.index)];
  for (const v1::StoredRecord& record : response.records()) {
    Shown& shown = copy.keys[record.key()];
    if (record.offset() <= shown.version) continue;
    shown = {.key = record.key(), .version = record.offset()};
    if (!record.has_value()) continue;
    shown.kind = Shown::Kind::kValue;
    shown.value = record.value();
  }
  copy.position = response.next_offset();
  copy.whole_at = std::max(copy.whole_at, response.last_stable_offset());
  if (response.last_stable_offset() < 0 || copy.position < copy.whole_at ||
      std::exchange(copy.shown_at, copy.position) == copy.position)
    return;
  chronicle_.Count("watch at the end");
  const Moment now = chronicle_.MomentOf(partition);
  Sight sight{Sight::Kind::kWatch, number_, &partition, now, now, /*is_stale=*/true};
  sight.position = copy.position;
  for (const std::string& key : table_.keys)
    sight.keys.push_back(copy.keys.contains(key) ? copy.keys[key] : Shown{key});
  chronicle_.sights.push_back(std::move(sight));
}

}  // namespace catamaran::sim::tables
