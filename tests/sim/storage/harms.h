// The harms that a replica's files can get, aimed at fields and boundaries.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/sim/sim_file_system.h"
#include "tests/sim/storage/history.h"

namespace catamaran::storage_sim {

using Files = std::map<std::string, std::string>;  // by path

// Those of a partition's directory and of the root. A file with a bad sector is left out.
Files ReadFiles(FileSystem& disk, const std::string& directory);
bool IsSegment(std::string_view path);
bool IsJournal(std::string_view path);

// The bytes of a batch in a segment, or of what compaction has left of it.
struct Span {
  const Batch* batch = nullptr;
  size_t from = 0;
  size_t to = 0;
};
// Finds batches by their offsets and epochs, also behind damage. It reads no checksum.
std::vector<Span> FindSpans(std::string_view segment, const History& history);

// A replica's files, and those that can replace them.
struct Target {
  std::string directory;
  const History& history;
  Files files;
  const Files& older;
  const Files& foreign;
};

struct Harm {
  HarmKind kind = HarmKind::kWrongBit;
  std::string path;  // of a file, or of the partition's directory
  const char* aim = "";
  size_t from = 0;
  size_t to = 0;  // of zeros
  int bit = 0;

  // Any harm of the journal counts as kJournal.
  HarmKind group() const { return IsJournal(path) ? HarmKind::kJournal : kind; }
  std::string Sort() const;  // without numbers
  std::string Describe() const;
};

// By file, and within a file by batch.
std::vector<Harm> ListHarms(const Target& target);
// The files after the harm. A bad sector has zeros.
Files Preview(const Target& target, const Harm& harm);
// Makes the harmed file durable, but no other.
void Inflict(const Target& target, const Harm& harm, const Files& after, sim::SimFileSystem& disk);

}  // namespace catamaran::storage_sim
