#include "storage/segment/read_places.h"

#include <algorithm>
#include <memory>
#include <utility>

namespace catamaran::storage {

IndexEntry ReadPlaces::Floor(Offset offset, const IndexEntry& known) {
  const auto ring = slot_.Get<Ring>();
  if (ring == nullptr) return known;
  IndexEntry floor = known;
  MutexLock lock(&ring->mu);
  for (const IndexEntry& place : ring->places) {
    if (place.offset > floor.offset && place.offset <= offset) floor = place;
  }
  return floor;
}

void ReadPlaces::Add(const IndexEntry& place, bool was_missing) {
  constexpr size_t kPlacesPerReader = 4;
  std::shared_ptr<Ring> ring = slot_.Get<Ring>();
  if (ring == nullptr) ring = std::make_shared<Ring>();
  size_t grown_to = 0;
  {
    MutexLock lock(&ring->mu);
    if ((was_missing || ring->capacity == 0) && ring->capacity < kPlacesMax) {
      grown_to = ring->capacity += kPlacesPerReader;
      ring->places.reserve(grown_to);
    }
    std::erase(ring->places, place);
    if (ring->places.size() == ring->capacity) ring->places.erase(ring->places.begin());
    ring->places.push_back(place);
  }
  if (grown_to > 0) slot_.Put(std::move(ring), sizeof(Ring) + grown_to * sizeof(IndexEntry));
}

}  // namespace catamaran::storage
