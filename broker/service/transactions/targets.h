// Which topics a transaction can write to.
#pragma once

#include "base/text.h"
#include "broker/replica/core/not_leading.h"
#include "metadata/image/table_rules.h"

namespace catamaran::broker {

// kPermissionDenied for a `write` table. Its replica would refuse the records, too. But by then the
// partition would be part of the transaction, and the abort's marker would fail one of its rounds.
inline absl::Status CheckTakesTransactions(const metadata::TopicState& topic) {
  if (!metadata::IsWriteTable(topic)) return absl::OkStatus();
  return WriteTableError(Cat("Topic '", topic.name, "'"));
}

}  // namespace catamaran::broker
