// What `backup create` and `verify` show of a backup.
#pragma once

#include "client/cli/backup/manifest.h"
#include "client/cli/report/report.h"

namespace catamaran::cli {

// A row for each copy, and `sentence`. `added` has the new records by copy, or is null. The backup
// is complete if there are no `problems`. `more` is the last member of its document.
Report BackupReport(const backup::Manifest& manifest, const std::map<int64_t, int64_t>* added,
                    const std::vector<std::string>& problems, const std::string& sentence,
                    std::pair<std::string, Value> more);

// What the last run couldn't save, as sentences.
std::vector<std::string> LacksOf(const backup::Manifest& manifest);

// "4 records in 2 topics", of the current copies.
std::string ContentOf(const backup::Manifest& manifest);

}  // namespace catamaran::cli
