// PartitionLog: passes its knowledge of idempotent producers to another replica's log, and takes
// over that of another one.
#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_impl.h"

namespace catamaran::storage {
namespace {

// In addition to the leader's producers, a follower might have some that the leader has forgotten.
constexpr size_t kProducersKnownMax = 2 * kProducersPerPartitionMax;

}  // namespace

bool PartitionLog::lacks_producers() const { return impl_->state.lacks_producers; }
void PartitionLog::TrustProducers() { impl_->state.lacks_producers = false; }

ProducerPage PartitionLog::ProducersPast(ProducerId after, Offset end) const {
  const ProducerMap& producers = impl_->state.producers;
  std::vector<ProducerId> ids;
  for (const auto& [id, entry] : producers) {
    if (id > after) ids.push_back(id);
  }
  ProducerPage page;
  if (ids.size() > kProducersPerPage) {
    const auto last = ids.begin() + kProducersPerPage - 1;
    std::nth_element(ids.begin(), last, ids.end());
    page.next = *last;
    ids.resize(kProducersPerPage);
  }
  ProducerMap told;
  for (ProducerId id : ids) {
    const ProducerEntry below = EntryBelow(producers.at(id), end);
    if (below.batch_count > 0 || below.has_marker()) told.emplace(id, below);
  }
  EncodeProducers(told, &page.producers);
  return page;
}

absl::Status PartitionLog::LearnProducers(std::string_view producers) {
  ByteReader reader(producers);
  CATAMARAN_ASSIGN_OR_RETURN(const ProducerMap told, DecodeProducers(&reader));
  ProducerMap& known = impl_->state.producers;
  if (reader.remaining() != 0 || told.size() > kProducersPerPage) {
    return MakeError(Reason::kCorruptLog, "The producer state from another replica is malformed.");
  }
  if (known.size() + told.size() > kProducersKnownMax) {
    return MakeError(Reason::kLimitExceeded,
                     Cat("The producer state from another replica has more than ",
                         kProducersKnownMax, " producers."),
                     {{"limit", Cat(kProducersKnownMax)}});
  }
  for (const auto& [id, entry] : told) LearnProducer(id, entry, &known);
  impl_->undated = true;
  return absl::OkStatus();
}

MaintenanceJob PartitionLog::KeepProducers() {
  Impl& impl = *impl_;
  CATAMARAN_CHECK(!impl.maintenance_in_flight, "producers are kept while it's busy");
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kCheckpoint);
  job.state_->keeps_producers = true;
  impl.FillCheckpoint(job.state_.get());
  return job;
}

}  // namespace catamaran::storage
