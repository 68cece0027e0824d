#include "storage/log/log_producers.h"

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

bool LogProducers::KnowsProducer(ProducerId id) const {
  return impl_->state.producers.contains(id);
}

std::string LogProducers::EncodeProducerState() const {
  ProducerMap timeless = impl_->state.producers;
  for (auto& [id, entry] : timeless) entry.last_seen = TimestampMs(0);
  std::string out;
  EncodeProducers(timeless, &out);
  return out;
}

bool LogProducers::has_open_transactions() const {
  return !impl_->state.transactions.open().empty();
}

bool LogProducers::HasOpenTransaction(ProducerId id) const {
  const auto it = impl_->state.producers.find(id);
  return it != impl_->state.producers.end() && it->second.is_open();
}

std::vector<OpenTransaction> LogProducers::OpenTransactions() const {
  std::vector<OpenTransaction> open;
  for (const auto& [first_offset, id] : impl_->state.transactions.open()) {
    open.push_back({{id, impl_->state.producers.at(id).epoch}, first_offset});
  }
  return open;
}

std::vector<ProducerDescription> LogProducers::DescribeProducers() const {
  std::vector<ProducerDescription> described;
  for (const auto& [id, entry] : impl_->state.producers) {
    ProducerDescription& producer = described.emplace_back();
    producer.producer = {id, entry.epoch};
    if (entry.batch_count > 0) producer.last_sequence = entry.last_batch()->last_sequence;
    producer.last_seen = entry.last_seen == kUndated ? kNoTimestamp : entry.last_seen;
    if (entry.is_open()) producer.open_from = entry.open_from;
  }
  std::sort(described.begin(), described.end(),
            [](const auto& a, const auto& b) { return a.producer < b.producer; });
  return described;
}

// ---- handing over ----

bool LogProducers::lacks_producers() const { return impl_->state.lacks_producers; }
void LogProducers::TrustProducers() { impl_->state.lacks_producers = false; }

ProducerPage LogProducers::ProducersPast(ProducerId after, Offset end) const {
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

absl::Status LogProducers::LearnProducers(std::string_view producers) {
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

MaintenanceJob LogProducers::KeepProducers() {
  LogImpl& impl = *impl_;
  CATAMARAN_CHECK(!impl.maintenance_in_flight, "producers are kept while it's busy");
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kCheckpoint);
  job.state_->keeps_producers = true;
  impl.FillCheckpoint(job.state_.get());
  return job;
}

}  // namespace catamaran::storage
