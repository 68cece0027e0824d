// The connections of `cluster export` and `apply`, and how they make many calls.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "client/cli/cluster_file/model.h"
#include "client/cli/console.h"
#include "client/queue_admin.h"

namespace catamaran::cli::cluster_file {

inline constexpr size_t kCallsAtOnceMax = 32;
inline constexpr size_t kEntriesPerCallMax = 1'000;

struct Clients {
  static absl::StatusOr<Clients> Open(const client::ClientOptions& options, client::Admin* admin,
                                      Console* console);

  client::Admin* admin = nullptr;
  Console* console = nullptr;  // not for jobs
  std::unique_ptr<client::SchemaRegistry> registry;
  std::unique_ptr<client::QueueAdmin> queues;
};

// Runs job(0) to job(count - 1) on several threads, and shows the progress. No job begins after a
// failure or Ctrl-C, and such a job has no result.
using Job = std::function<absl::Status(size_t)>;
std::vector<std::optional<absl::Status>> RunJobs(Console* console, std::string_view doing,
                                                 size_t count, const Job& job);
// The same, with the first failure.
absl::Status RunAll(Console* console, std::string_view doing, size_t count, const Job& job);

// Calls for which Admin has no function.
absl::Status ListConfigured(client::Admin* admin, std::set<std::string>* groups,
                            std::set<std::string>* subjects);
absl::StatusOr<PasswordHashes> ExportHashes(client::Admin* admin);
// Returns the users whose hashes were different.
absl::StatusOr<std::vector<std::string>> ImportHashes(client::Admin* admin,
                                                      const PasswordHashes& hashes,
                                                      bool validate_only);

absl::StatusOr<std::map<std::string, Mirror>> ListMirrors(client::Admin* admin);
// Has all brokers check the source. It always fails for an invalid selection, and with `must_pass`
// also for what the check finds.
absl::Status CheckMirrorSource(client::Admin* admin, const std::string& source,
                               const MirrorSelection& selection, bool must_pass);
absl::Status CreateMirror(client::Admin* admin, const std::string& source, const Mirror& mirror);
absl::Status UpdateMirror(client::Admin* admin, const std::string& source, const Mirror& mirror);
absl::Status RemoveMirror(client::Admin* admin, const std::string& source);

// The highest id that the registry has given out or reserved. `id`: one that the caller can read.
absl::StatusOr<int32_t> LastSchemaId(client::Admin* admin, int32_t id);
// kGroupNotEmpty: the queue has workers.
absl::Status CheckNoWorkers(client::Admin* admin, const std::string& queue);
absl::Status ForgetTopics(client::Admin* admin, const std::string& queue,
                          const std::vector<std::string>& topics);

}  // namespace catamaran::cli::cluster_file
