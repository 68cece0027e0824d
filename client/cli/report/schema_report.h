// The results of `catamaran schema`.
#pragma once

#include <string>
#include <vector>

#include "client/cli/report/report.h"
#include "client/schema_registry.h"

namespace catamaran::cli {

Report SubjectListReport(const std::vector<client::SubjectSummary>& subjects);
Report SubjectReport(const std::string& subject, const client::SubjectDescription& description);
Report SchemaReport(const client::SchemaDescription& description);
Report RegistrationReport(const client::Registration& registration);
Report VerdictReport(const std::string& subject, const client::SchemaVerdict& verdict);
// Both have a version. `backward` is set in the reasons why `after` can't read data of `before`.
Report ComparisonReport(const client::SchemaDescription& before,
                        const client::SchemaDescription& after,
                        const std::vector<client::SchemaIncompatibility>& incompatibilities);
// An empty `subject` means the registry.
Report SchemaSettingsReport(const std::string& subject,
                            const client::SchemaSettingsDescription& settings);

// "version 2 of cars-value", "versions 1, 2 of cars-value", "12 versions of cars-value".
std::string VersionsText(const std::string& subject, const std::vector<int32_t>& versions);

}  // namespace catamaran::cli
