#include "broker/front/api/group/consume_answer.h"

#include "broker/front/api/batch/fetch_answer.h"

namespace catamaran::broker {

// Protobuf allows fields in any order, so the records follow all others.
std::string ConsumeAnswer::Head() const {
  if (records.empty()) return message.SerializeAsString();
  const size_t bytes = records_bytes();
  std::string fields = message.records().SerializeAsString();
  if (is_batches) fields += FieldPrefix(v1::ConsumeResponse::Records::kBatchesFieldNumber, bytes);
  return FieldPrefix(v1::ConsumeResponse::kRecordsFieldNumber, fields.size() + bytes) + fields;
}

std::string ConsumeAnswer::SerializeAsString() const {
  std::string bytes = Head();
  for (const Buffer& piece : records) bytes += piece.view();
  return bytes;
}

size_t ConsumeAnswer::records_bytes() const {
  size_t bytes = 0;
  for (const Buffer& piece : records) bytes += piece.size();
  return bytes;
}

}  // namespace catamaran::broker
