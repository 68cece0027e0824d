#include "client/cli/doctor/machine_checks.h"

#include "client/cli/text.h"

namespace catamaran::cli {

Findings JudgeOpenFiles(const DoctorFacts& facts) {
  if (!facts.machine.has_value()) return {};
  const int64_t hard = facts.machine->open_files.hard;
  const std::string found = Cat("limit of ", FormatCount(hard), " open files");
  if (hard >= kOpenFilesWanted) return {Ok("", found)};
  const std::string advice =
      Cat("Raise the hard limit to ", FormatCount(kOpenFilesWanted),
          " or more for the broker: LimitNOFILE in systemd, ulimit -Hn in a shell.");
  return {hard >= kOpenFilesMin ? Warning("", found, advice) : Failed("", found, advice)};
}

Findings JudgePorts(const DoctorFacts& facts) {
  Findings findings;
  if (!facts.machine.has_value()) return findings;
  for (const PortFacts& port : facts.machine->ports) {
    const std::string subject = Cat("port ", Number(port.port));
    if (port.free) {
      findings.push_back(Ok(subject, "free"));
      continue;
    }
    const std::string found = port.listener.has_value()
                                  ? Cat("used by ", ListenerText(*port.listener))
                                  : "in use, or this user isn't allowed to listen on it";
    if (port.listener.has_value() && port.listener->program == "catamarand") {
      findings.push_back(Ok(subject, found));
    } else {
      findings.push_back(Failed(
          subject, found, "Stop that process, or set another port for the broker in listen.*."));
    }
  }
  return findings;
}

static const DiskFacts* DiskOf(const DoctorFacts& facts) {
  const bool known = facts.machine.has_value() && facts.machine->disk.has_value();
  return known ? &*facts.machine->disk : nullptr;
}

Findings JudgeDiskSpace(const DoctorFacts& facts) {
  const DiskFacts* disk = DiskOf(facts);
  if (disk == nullptr) return {};
  if (!disk->trouble.empty()) {
    return {Failed(disk->directory, disk->trouble, "Pass a directory that the broker can use.")};
  }
  const double free = static_cast<double>(disk->free_bytes);
  const double total = static_cast<double>(disk->total_bytes);
  const double share = total > 0 ? free / total : 0;
  const std::string found = Cat(FormatBytes(free), " of ", FormatBytes(total), " free (",
                                FormatFixed(share * 100, 0), " %)");
  const std::string advice =
      "Use a larger disk, or remove other programs' files. Before you delete records for room, "
      "read the page 'Disk full' of the manual.";
  if (disk->free_bytes < kFreeBytesMin) return {Failed(disk->directory, found, advice)};
  if (share < kFreeShareWanted) return {Warning(disk->directory, found, advice)};
  return {Ok(disk->directory, found)};
}

Findings JudgeFileSystem(const DoctorFacts& facts) {
  const DiskFacts* disk = DiskOf(facts);
  if (disk == nullptr || !disk->trouble.empty()) return {};
  if (disk->file_system == "tmpfs") {
    return {Warning(disk->directory,
                    "tmpfs: this is memory, so all data is lost when the machine restarts",
                    "Put the broker's data directory on a disk.")};
  }
  if (disk->file_system == "nfs") {
    return {Warning(disk->directory, "nfs: locks and syncs depend on another machine",
                    "Put the broker's data directory on a local disk.")};
  }
  if (disk->file_system == "fuse") {
    return {Warning(disk->directory,
                    "fuse: whether a sync makes data durable depends on the program that "
                    "implements this file system",
                    "Put the broker's data directory on ext4 or xfs.")};
  }
  return {};
}

Findings JudgeDiskSync(const DoctorFacts& facts) {
  const DiskFacts* disk = DiskOf(facts);
  if (disk == nullptr || !disk->trouble.empty()) return {};
  if (!disk->sync_trouble.empty()) {
    return {Failed(disk->directory, disk->sync_trouble,
                   "Create the directory, and make the user that runs the broker its owner.")};
  }
  const std::string found = Cat("fdatasync: median ", FormatDuration(disk->sync_median),
                                ", 99th percentile ", FormatDuration(disk->sync_p99), ", maximum ",
                                FormatDuration(disk->sync_longest), " of ", Number(disk->syncs));
  const std::string advice =
      "Every acknowledgment of a durability=sync topic, and every change of the metadata, waits "
      "for a sync. Use a faster disk, or one without other load.";
  if (disk->sync_p99 > kSyncP99Max) return {Failed(disk->directory, found, advice)};
  if (disk->sync_p99 > kSyncP99Wanted) return {Warning(disk->directory, found, advice)};
  return {Ok(disk->directory, found)};
}

}  // namespace catamaran::cli
