// What the brokers found when they tried their bucket.
#pragma once

#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/report/report.h"

namespace catamaran::cli {

using BucketChecks = google::protobuf::RepeatedPtrField<v1::BucketCheck>;

// Null: all have passed.
const v1::BucketCheck* FirstFailed(const BucketChecks& checks);
// An object with the member "brokers". For people, each problem follows the table once.
Report BucketReport(const BucketChecks& checks);

}  // namespace catamaran::cli
