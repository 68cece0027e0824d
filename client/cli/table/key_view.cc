#include "client/cli/table/key_view.h"

#include <functional>
#include <utility>

namespace catamaran::cli {

KeyView::Seen KeyView::SeenOf(const KeyEvent& put) {
  return {*put.version, put.timestamp_ms, std::hash<std::string>()(*put.value)};
}

std::vector<KeyEvent> KeyView::Replace(std::vector<KeyEvent> listed) {
  const std::map<Place, Seen> before = std::exchange(keys_, {});
  for (const KeyEvent& put : listed) keys_[{put.partition, put.key}] = SeenOf(put);
  std::vector<KeyEvent> events;
  for (const auto& [place, seen] : before) {
    if (!keys_.contains(place)) events.push_back({place.second, std::nullopt, place.first});
  }
  for (KeyEvent& put : listed) {
    const auto known = before.find({put.partition, put.key});
    if (known == before.end() || known->second != SeenOf(put)) events.push_back(std::move(put));
  }
  return events;
}

bool KeyView::Apply(const KeyEvent& record) {
  const Place place{record.partition, record.key};
  const auto known = keys_.find(place);
  if (known != keys_.end() && *record.version <= known->second.version) return false;
  if (!record.value.has_value()) return keys_.erase(place) > 0;
  keys_[place] = SeenOf(record);
  return true;
}

std::vector<KeyEvent> KeyView::DropBelow(int32_t partition, int64_t offset) {
  std::vector<KeyEvent> events;
  auto it = keys_.lower_bound({partition, ""});
  while (it != keys_.end() && it->first.first == partition) {
    if (it->second.version >= offset) {
      ++it;
      continue;
    }
    events.push_back({it->first.second, std::nullopt, partition});
    it = keys_.erase(it);
  }
  return events;
}

}  // namespace catamaran::cli
