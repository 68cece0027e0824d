#include "tests/cluster/table_clients.h"

#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "tests/cluster/kept_records.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster {
namespace {

std::string ShellWord(const std::string& text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", R"('\'')"}}), "'");
}

std::string CommandLineBeside(const std::string& catamarand) {
  const std::filesystem::path folder = std::filesystem::absolute(catamarand).parent_path();
  const std::filesystem::path beside = folder / "catamaran";
  return std::filesystem::is_regular_file(beside) ? beside : folder / "../client/cli/catamaran";
}

}  // namespace

bool TableClients::Build() {
  const absl::Status built = RunCommand({SOURCE_ROOT "/tests/cluster/tables/build.sh"});
  if (!built.ok()) Problem(built.ToString());
  return built.ok();
}

std::vector<client::NewTopic> TableClients::Topics(int32_t segment_bytes) {
  const auto table = [&](const char* name, int32_t partitions, const char* compaction_lag) {
    return client::NewTopic{.name = name,
                            .partition_count = partitions,
                            .replication_factor = kReplicas,
                            .configs = {{"table", "write"},
                                        {"cleanup.policy", "compact"},
                                        {"min.compaction.lag.ms", compaction_lag},
                                        {"segment.bytes", absl::StrCat(segment_bytes)}}};
  };
  // The contest's check needs every record, so its table is compacted only after a year.
  return {table("keys", kPartitions, "120000"), table("locks", 1, "31536000000")};
}

TableClients::TableClients(const std::string& catamarand, const std::vector<std::string>& brokers) {
  const std::string command =
      absl::StrCat("exec ", ShellWord(SOURCE_ROOT "/build/tools/table_clients"),
                   " -brokers=", absl::StrJoin(brokers, ","),
                   " -catamaran=", ShellWord(CommandLineBeside(catamarand)));
  input_ = ::popen(command.c_str(), "we");
  if (input_ == nullptr) Problem("the clients of tables can't be started");
}

void TableClients::Finish() {
  if (input_ != nullptr && ::pclose(std::exchange(input_, nullptr)) != 0)
    Problem("the clients of tables have failed: see their lines above");
}

}  // namespace catamaran::cluster
