#include "broker/security/audit_file.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/error.h"
#include "base/mutex.h"
#include "base/net/descriptor.h"
#include "base/text.h"
#include "base/thread_executor.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {
namespace {

bool IsAuditRefusal(const absl::Status& outcome) {
  return absl::IsPermissionDenied(outcome) || absl::IsUnauthenticated(outcome);
}

std::string AuditLine(TimestampMs time, int32_t node, const Caller& caller,
                      const AuditEvent& event) {
  nlohmann::ordered_json line = {{"time", LogTimeText(time.value())}, {"node", node}};
  const auto add = [&line](const char* key, std::string_view text) {
    if (!text.empty()) line[key] = std::string(text.substr(0, kAuditTextBytesMax));
  };
  add("principal", caller.principal);
  if (!caller.address.empty()) add("host", HostOfCaller(caller.address));
  add("listener", caller.listener);
  add("client_id", caller.client_id);
  add("action", event.action);
  add("resource", event.resource);
  add("name", event.name);
  add("detail", event.detail);
  add("outcome", event.outcome.ok()                               ? "ok"
                 : !event.enforced                                ? "would_deny"
                 : IsAuditRefusal(event.outcome)                  ? "denied"
                 : OutcomeOf(event.outcome) == Outcome::kRejected ? "failed"
                                                                  : "unknown");
  if (!event.outcome.ok()) add("reason", ReasonName(ReasonOf(event.outcome)));
  // As ASCII, so that no name can control a terminal.
  return line.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace) + "\n";
}

// Use it on one thread at a time.
class RotatedFile {
 public:
  explicit RotatedFile(AuditOptions options) : options_(std::move(options)) {}

  // False: errno says why.
  bool Open() {
    file_ =
        Descriptor(options_.path == "-" ? fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)
                                        : open(options_.path.c_str(),
                                               O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600));
    return file_.get() >= 0;
  }

  bool Append(std::string_view lines) {
    struct stat present = {};
    // It's opened each time, so that another program can move it away.
    if (!Open() || fstat(file_.get(), &present) != 0) return false;
    const bool rotates = options_.path != "-" && S_ISREG(present.st_mode);
    if (rotates && present.st_size > 0 &&
        present.st_size + static_cast<int64_t>(lines.size()) > options_.file_bytes) {
      return Rotate() && Append(lines);
    }
    while (!lines.empty()) {
      const ssize_t written = write(file_.get(), lines.data(), lines.size());
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) {
        const int error = errno;
        [[maybe_unused]] const bool whole = rotates && ftruncate(file_.get(), present.st_size) == 0;
        errno = error;
        return false;
      }
      lines.remove_prefix(static_cast<size_t>(written));
    }
    return !rotates || fdatasync(file_.get()) == 0;
  }

 private:
  bool Rotate() {
    const auto name = [this](int64_t age) {
      return age == 0 ? options_.path : Cat(options_.path, ".", age);
    };
    for (int64_t age = options_.files - 1; age > 0; --age) {
      if (std::rename(name(age - 1).c_str(), name(age).c_str()) != 0 && errno != ENOENT) {
        return false;
      }
    }
    return true;
  }

  const AuditOptions options_;
  Descriptor file_;
};

class AuditFile final : public Audit {
 public:
  AuditFile(const AuditOptions& options, Clock* clock, Counters* counters)
      : file_(options), node_(options.node), clock_(clock), counters_(counters) {}
  ~AuditFile() override {
    writer_.reset();
    Write(true);
  }

  // Before the first event.
  bool Open() { return file_.Open(); }

  void Record(const Caller& caller, const AuditEvent& event) override {
    const bool is_attempt = event.action == "login" || IsAuditRefusal(event.outcome);
    std::string line;
    if (!is_attempt || TakeAttempt(event.outcome.ok())) {
      line = AuditLine(clock_->WallNow(), node_, caller, event);
    }
    MutexLock lock(&mu_);
    if (line.empty() || queue_.size() >= kAuditQueueBytesMax / (is_attempt ? 2 : 1)) {
      counters_->Add(Counter::kAuditDropped);
      if (dropped_++ == 0) {
        writer_->PostAt(SystemClock().Now() + std::chrono::seconds(1), [this] { Write(true); });
      }
      return;
    }
    if (queue_.empty()) writer_->Post([this] { Write(false); });
    queue_ += line;
  }

 private:
  bool TakeAttempt(bool succeeded) {
    const MonotonicTime now = clock_->Now();
    MutexLock lock(&mu_);
    if (now >= attempts_until_) {
      attempts_until_ = now + std::chrono::seconds(1);
      attempts_ = {};
    }
    return ++attempts_[succeeded] <= kAuditAttemptsPerSecondMax;
  }

  // Events that the file didn't take are told of with the next ones that it takes.
  void Write(bool tells_of_dropped) {
    std::string lines;
    {
      MutexLock lock(&mu_);
      lines.swap(queue_);
      if (tells_of_dropped) untold_ += std::exchange(dropped_, 0);
    }
    const int64_t events = std::count(lines.begin(), lines.end(), '\n');
    if (untold_ > 0) {
      lines += AuditLine(clock_->WallNow(), node_, {.principal = ""},
                         {.action = "drop_events", .detail = Cat(untold_)});
    }
    if (lines.empty() || file_.Append(lines)) {
      untold_ = 0;
      return;
    }
    if (untold_ == 0) {
      Log(LogLevel::kError, "audit_failed",
          "The audit log can't be written, so events are lost. Check audit.file and its disk.",
          {{"error", std::strerror(errno)}});
    }
    untold_ += events;
    counters_->Add(Counter::kAuditDropped, events);
  }

  RotatedFile file_;    // on the writer
  int64_t untold_ = 0;  // on the writer
  const int32_t node_;
  Clock* const clock_;
  Counters* const counters_;
  Mutex mu_;
  std::string queue_ ABSL_GUARDED_BY(mu_);
  int64_t dropped_ ABSL_GUARDED_BY(mu_) = 0;
  MonotonicTime attempts_until_ ABSL_GUARDED_BY(mu_);
  std::array<int, 2> attempts_ ABSL_GUARDED_BY(mu_) = {};  // failed ones, and the others
  std::unique_ptr<Executor> writer_ = MakeThreadExecutor("audit", SystemClock());
};

}  // namespace

absl::StatusOr<std::unique_ptr<Audit>> OpenAuditFile(AuditOptions options, Clock* clock,
                                                     Counters* counters) {
  auto audit = std::make_unique<AuditFile>(options, clock, counters);
  if (!audit->Open()) {
    return MakeError(Reason::kInvalidConfig, Cat("'audit.file' (", options.path,
                                                 ") can't be opened: ", std::strerror(errno),
                                                 ". Check its directory and permissions."));
  }
  return audit;
}

}  // namespace catamaran::broker
