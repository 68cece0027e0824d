// The doctor's checks of the machine that it runs on, and what all checks make findings with.
#pragma once

#include "client/cli/doctor/doctor_checks.h"

namespace catamaran::cli {

using Findings = std::vector<Finding>;

inline Finding Ok(std::string subject, std::string found) {
  return {"", std::move(subject), Level::kOk, std::move(found), ""};
}
inline Finding Warning(std::string subject, std::string found, std::string advice) {
  return {"", std::move(subject), Level::kWarning, std::move(found), std::move(advice)};
}
inline Finding Failed(std::string subject, std::string found, std::string advice) {
  return {"", std::move(subject), Level::kFailure, std::move(found), std::move(advice)};
}

inline std::string Number(int64_t number) { return std::to_string(number); }

Findings JudgeOpenFiles(const DoctorFacts& facts);
Findings JudgePorts(const DoctorFacts& facts);
Findings JudgeDiskSpace(const DoctorFacts& facts);
Findings JudgeFileSystem(const DoctorFacts& facts);
Findings JudgeDiskSync(const DoctorFacts& facts);

}  // namespace catamaran::cli
