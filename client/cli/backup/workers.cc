#include "client/cli/backup/workers.h"

#include "base/mutex.h"
#include "base/thread_executor.h"
#include "client/cli/text.h"

namespace catamaran::cli::backup {

void RunWork(Console* console, Activity* activity, const Work& work) {
  std::atomic<size_t> next = 0;
  std::atomic<int64_t> done = 0;
  Mutex mutex;
  CondVar ended;
  size_t working = std::min(work.partitions, work.at_once);  // guarded by `mutex`
  std::vector<std::unique_ptr<Executor>> threads(working);
  for (std::unique_ptr<Executor>& thread : threads) {
    thread = MakeThreadExecutor("backup", SystemClock());
    thread->Post([&] {
      for (size_t i = next++; i < work.partitions && !activity->stops; i = next++) {
        work.job(i);
        ++done;
      }
      MutexLock lock(&mutex);
      if (--working == 0) ended.Signal();
    });
  }
  const auto size = [](int64_t bytes) { return FormatBytes(static_cast<double>(bytes)); };
  const auto is_over = [&] {
    MutexLock lock(&mutex);
    if (working > 0) ended.WaitFor(&mutex, kTick);
    return working == 0;
  };
  do {
    if (Interrupted()) activity->stops = true;
    console->Progress(Cat(work.doing, ": ", size(activity->bytes),
                          work.bytes > 0 ? Cat(" of ", size(work.bytes)) : "", ", ",
                          FormatCount(done), " of ",
                          Plural(static_cast<int64_t>(work.partitions), "partition")));
    work.tick();
  } while (!is_over());
  console->EndProgress();
}

}  // namespace catamaran::cli::backup
