#include "broker/replica/core/hidden_batches.h"

namespace catamaran::broker {

bool HiddenBatches::Hides(const BatchHeader& batch) {
  for (; !ahead_.empty() && ahead_[0].first_offset <= batch.last_offset();
       ahead_ = ahead_.subspan(1)) {
    aborting_.insert(ahead_[0].producer.value());
  }
  if (!batch.is_transactional()) return batch.is_control();
  if (!batch.is_control()) return aborting_.contains(batch.producer_id.value());
  aborting_.erase(batch.producer_id.value());
  return true;
}

}  // namespace catamaran::broker
