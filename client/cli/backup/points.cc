#include "client/cli/backup/points.h"

#include <unistd.h>

#include <algorithm>
#include <set>

#include "client/cli/failure.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {
namespace {

absl::Status UnknownPoint(const std::string& which) {
  return MakeFailure(absl::StatusCode::kNotFound, "UNKNOWN_POINT",
                     Cat("The backup has no point ", which, "."),
                     "'catamaran backup verify' lists its points.");
}

}  // namespace

absl::StatusOr<Points> Points::Open(const Folder& folder) {
  CATAMARAN_ASSIGN_OR_RETURN(Manifest last, folder.LoadManifest());
  Points points(folder, std::move(last));
  std::set<int64_t> numbers = folder.ListPoints();
  numbers.erase(numbers.upper_bound(points.last_.run), numbers.end());
  numbers.erase(numbers.begin(), numbers.lower_bound(points.last_.pruned_before));
  for (int64_t run = points.last_.first_point; run <= points.last_.run; ++run) numbers.insert(run);
  points.numbers_.assign(numbers.begin(), numbers.end());
  return points;
}

absl::StatusOr<Manifest> Points::Load(int64_t number) const {
  if (number == last_.run) return last_;
  if (!std::binary_search(numbers_.begin(), numbers_.end(), number))
    return UnknownPoint(Cat(number));
  CATAMARAN_ASSIGN_OR_RETURN(Manifest point, folder_->LoadPoint(last_, number));
  point.fronts = last_.fronts;
  std::erase_if(point.copies, [&](const Copy& copy) {
    // A run of 0.5.0 doesn't keep the list of forgotten copies.
    const auto is_it = [&](const Copy& other) { return other.number == copy.number; };
    const bool is_gone = copy.ending != Ending::kNone &&
                         access(folder_->PathOf(copy).c_str(), F_OK) != 0 &&
                         std::none_of(last_.copies.begin(), last_.copies.end(), is_it);
    if (!is_gone && !IsIn(last_.forgotten, copy.number)) return false;
    point.forgotten.push_back(copy.number);
    if (copy.ending != Ending::kNone) return true;
    point.removed_topics.push_back(copy.topic);
    point.lacks.push_back(Cat("The folder of topic ", copy.topic, " was removed."));
    return true;
  });
  return point;
}

absl::StatusOr<size_t> Points::CountUpTo(TimestampMs time) const {
  absl::Status status;
  const auto after = std::partition_point(numbers_.begin(), numbers_.end(), [&](int64_t number) {
    const absl::StatusOr<Manifest> point = Load(number);
    status.Update(point.status());
    return point.ok() && point->saved_at <= time;
  });
  if (!status.ok()) return status;
  return static_cast<size_t>(after - numbers_.begin());
}

absl::StatusOr<Manifest> Points::LoadAt(TimestampMs time) const {
  CATAMARAN_ASSIGN_OR_RETURN(const size_t count, CountUpTo(time));
  if (count == 0) return UnknownPoint(Cat("from ", FormatTimestamp(time), " or earlier"));
  return Load(numbers_[count - 1]);
}

}  // namespace catamaran::cli::backup
