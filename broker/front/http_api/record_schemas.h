// Records over HTTP and the schema registry: JSON from their bytes, and bytes from JSON. All of
// this can parse schemas, so no shard runs it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker/front/http_api/record_lines.h"
#include "broker/service/schemas/schema_reader.h"

namespace catamaran::broker {

// Decodes the records of one fetch. A key or value that the caller can't decode stays as it is.
class RecordDecoder {
 public:
  // `decodes_all`: also what schema::IsWrittenWith rejects.
  RecordDecoder(const ServiceContext& context, const Caller& caller, std::string topic,
                bool decodes_all)
      : reader_(context, caller), topic_(std::move(topic)), decodes_all_(decodes_all) {}

  DecodedRecord operator()(const Record& record);

 private:
  std::optional<DecodedPart> Decode(std::optional<std::string_view> data, std::string_view header,
                                    const char* side, const Record& record);

  const SchemaReader reader_;
  const std::string topic_;
  const bool decodes_all_;
  bool needed_schema_ = false;              // for the current record
  std::map<int32_t, ParsedSchema> parsed_;  // null: the caller can't use it
};

// `parameters` are those of the POST: value_subject, key_schema_id, value_message and the like.
absl::Status EncodePostedRecords(const SchemaReader& reader,
                                 const std::map<std::string, std::string>& parameters,
                                 std::vector<PostedRecord>* records);

}  // namespace catamaran::broker
