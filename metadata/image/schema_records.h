// The schema registry as records: written, read, replayed and hashed.
#pragma once

#include <memory>

#include "catamaran/internal/v1/metadata_records.pb.h"
#include "metadata/image/hash.h"
#include "metadata/image/schemas.h"

namespace catamaran::metadata {

// Reading checks nothing: schema_rules.h does.
void WriteSchema(const StoredSchema& stored, internal::v1::SchemaRecord* record);
StoredSchema ReadSchema(const internal::v1::SchemaRecord& record);
void WriteSchemaVersion(const SubjectVersion& version, internal::v1::SchemaVersionRecord* record);
void WriteSchemaSettings(const SchemaSettings& settings,
                         internal::v1::SchemaSettingsRecord* record);
SchemaSettings ReadSchemaSettings(const internal::v1::SchemaSettingsRecord& record);

// Replays the records for one next image.
class SchemaEdit {
 public:
  // Replaces `*state` by a copy, which shares all that no record changes.
  explicit SchemaEdit(std::shared_ptr<const SchemaState>* state);

  // False: the record isn't valid, or doesn't fit.
  bool Replay(const internal::v1::MetadataRecord& record);

 private:
  template <class Order>
  using Editor = typename TopicIndex<Order>::Editor;

  bool ReplaySchema(const internal::v1::SchemaRecord& record);
  bool ReplayVersion(const internal::v1::SchemaVersionRecord& record);
  bool ReplaySettings(const internal::v1::SchemaSettingsRecord& record);
  void Count(const std::string& owner, BudgetKind kind, int64_t change);

  const std::shared_ptr<SchemaState> state_;
  Editor<SchemaState::ById> schemas_{&state_->schemas};
  Editor<SchemaState::BySubject> versions_{&state_->versions};
  Editor<SchemaState::ByScope> settings_{&state_->settings};
  Editor<SchemaState::ByGuid> by_guid_{&state_->by_guid};
  Editor<SchemaState::ByFingerprint> by_fingerprint_{&state_->by_fingerprint};
  Editor<SchemaState::ByUse> uses_{&state_->uses};
  Editor<SchemaState::ByTarget> referrers_{&state_->referrers};
};

// Adds nothing for an empty state, so that brokers of lower feature levels compute the same hash.
void HashSchemas(const SchemaState& state, StableHash& hash);
void HashSchemaSettings(const SchemaSettings& settings, StableHash& hash);

}  // namespace catamaran::metadata
