// One run of `backup create`.
#pragma once

#include "base/batch/batch.h"
#include "client/cli/backup/folder.h"
#include "client/cli/cluster_file/calls.h"

namespace catamaran::cli::backup {

struct SaveOptions {
  client::ClientOptions client;
  Codec codec = Codec::kZstd;  // for batches that their producers haven't compressed
  bool saves_hashes = false;
  std::vector<std::string> excluded;  // names of topics, in which "*" matches any text
};

struct Saved {
  Manifest manifest;
  std::map<int64_t, int64_t> added;  // records, by copy
  // What the run couldn't save, besides what the manifest lacks. Sentences.
  std::vector<std::string> lost;
  std::vector<std::string> vanished;  // since the previous point: see vanished.h
  bool is_interrupted = false;        // the manifest isn't stored
};

// Blocks, and prints warnings and progress. After an error, the last finished run is unchanged.
absl::StatusOr<Saved> Save(const cluster_file::Clients& clients, const Folder& folder,
                           const SaveOptions& options);

}  // namespace catamaran::cli::backup
