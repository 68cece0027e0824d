// The sources of one broker, and its checks of them.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "base/ids.h"
#include "broker/mirror/source/source.h"
#include "broker/mirror/verdict.h"

namespace catamaran::broker {

inline constexpr Duration kSourceCheckTime = std::chrono::seconds(20);
inline constexpr size_t kSourceChecksMax = 4;
inline constexpr char kHasNoSources[] =
    "The broker has no sources. Start it with mirror.sources, the folder of their files.";

// kInvalidArgument unless it can only name a file in the folder itself.
absl::Status CheckSourceName(std::string_view name);

// Reads the files of sources for mirrors, and runs the checks of sources, at most kSourceChecksMax
// at a time. Each check ends once, within kSourceCheckTime, even if the folder hangs. The broker
// owns it for its whole life.
//
// Thread-safe. Stop it, and end both executors, before the destructor.
class Sources {
 public:
  struct Seams {
    // Reads the source's files, on `reader` and for each check. So a change needs no restart.
    std::function<absl::StatusOr<mirror::Source>(const std::string& name)> open;
    Clock* clock = nullptr;
    Executor* reader = nullptr;  // it can block
    Executor* executor = nullptr;
  };
  using Checked = absl::AnyInvocable<void(mirror::Verdict)>;

  explicit Sources(Seams seams);
  ~Sources();

  // `done` runs on the executor within kSourceCheckTime. `name` has passed CheckSourceName.
  void Check(std::string name, mirror::Selection selection, ClusterId own, int64_t batch_limit,
             Checked done);
  // Checks, also later ones, fail at once. `done` runs when they have ended.
  void Stop(Task done);

  Executor* executor() const { return seams_.executor; }
  // These three are for the executor. `done` runs there, too.
  bool is_stopped() const { return is_stopped_; }
  void Open(const std::string& name,
            std::function<void(absl::StatusOr<mirror::SourceContext>)> done);
  // For the check of a registry. Stop() runs `stop` if it still exists. False: the sources have
  // stopped, or kSourceChecksMax exist.
  bool Admit(std::weak_ptr<Task> stop);

 private:
  struct Run;

  void Begin(std::unique_ptr<Run> run);
  void OpenNext();
  void OnOpened(uint64_t id, absl::StatusOr<mirror::Source> source);
  void End(uint64_t id, std::string_view problem = "");

  const Seams seams_;
  // On the executor.
  std::map<uint64_t, std::unique_ptr<Run>> runs_;
  std::vector<std::weak_ptr<Task>> admitted_;
  uint64_t last_id_ = 0;
  bool is_opening_ = false;  // one at a time, so nothing piles up behind a folder that hangs
  int overdue_opens_ = 0;
  bool is_stopped_ = false;
};

}  // namespace catamaran::broker
