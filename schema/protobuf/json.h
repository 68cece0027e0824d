// The proto3 JSON mapping, between JSON text and encoded messages. Pure.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "schema/protobuf/checker.h"
#include "schema/protobuf/well_known.h"

namespace catamaran::schema::protobuf {

absl::StatusOr<std::string> MessageToJson(const Checker& checker, const pb::Descriptor& type,
                                          std::string_view bytes);
absl::StatusOr<std::string> MessageFromJson(const Checker& checker, const pb::Descriptor& type,
                                            std::string_view json);

inline constexpr int64_t kTimestampSecondsMin = -62'135'596'800;  // the year 1
inline constexpr int64_t kTimestampSecondsMax = 253'402'300'799;  // the year 9999
inline constexpr int64_t kDurationSecondsMax = 315'576'000'000;

// The field numbers of google.protobuf.Value.
enum ValueKind : int { kNullKind = 1, kNumberKind, kStringKind, kBoolKind, kStructKind, kListKind };

// Which form of its own a type has in JSON. A user's type of the same name has none.
inline pb::Descriptor::WellKnownType JsonFormOf(const pb::Descriptor& type) {
  return type.well_known_type() && WellKnownFile(type.file()->name())
             ? type.well_known_type()
             : pb::Descriptor::WELLKNOWNTYPE_UNSPECIFIED;
}

inline bool IsNullValue(const Field& field) {
  return field.enum_type() && field.enum_type()->full_name() == "google.protobuf.NullValue";
}

// The type that an Any names, if the schema has it.
inline const pb::Descriptor* TypeOfUrl(const pb::Descriptor& any, std::string_view url) {
  return any.file()->pool()->FindMessageTypeByName(std::string(url.substr(url.rfind('/') + 1)));
}

}  // namespace catamaran::schema::protobuf
