#include "broker/mirror/sources.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/mirror/check.h"

namespace catamaran::broker {
namespace {

constexpr size_t kSourceNameBytesMax = 100;
constexpr char kFolderHangs[] =
    "The source's files weren't read in time. Check the mount of mirror.sources.";
constexpr char kStopsChecking[] = "The broker is stopping. Repeat the check when it runs.";

}  // namespace

absl::Status CheckSourceName(std::string_view name) {
  const auto is_valid = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_';
  };
  if (!name.empty() && name.size() <= kSourceNameBytesMax && absl::c_all_of(name, is_valid))
    return absl::OkStatus();
  return MakeError(
      Reason::kInvalidArgument,
      Cat("A source's name is that of its file in mirror.sources, without .toml. Use 1 to ",
          kSourceNameBytesMax, " letters, digits, '-' and '_'."));
}

struct Sources::Run {
  std::string name;
  mirror::Selection selection;
  ClusterId own;
  int64_t batch_limit = 0;
  Checked done;
  TimerId deadline = kNoTimer;
  std::optional<mirror::Check> check;  // once the files are read
};

Sources::Sources(Seams seams) : seams_(std::move(seams)) {}
Sources::~Sources() = default;

void Sources::Check(std::string name, mirror::Selection selection, ClusterId own,
                    int64_t batch_limit, Checked done) {
  std::unique_ptr<Run> run(
      new Run{std::move(name), std::move(selection), own, batch_limit, std::move(done)});
  seams_.executor->Post([this, run = std::move(run)]() mutable { Begin(std::move(run)); });
}

void Sources::Stop(Task done) {
  seams_.executor->Post([this, done = std::move(done)]() mutable {
    is_stopped_ = true;
    while (!runs_.empty()) End(runs_.begin()->first, kStopsChecking);
    for (const auto& each : admitted_) {
      if (const auto stop = each.lock()) (*stop)();
    }
    done();
  });
}

bool Sources::Admit(std::weak_ptr<Task> stop) {
  std::erase_if(admitted_, [](const auto& each) { return each.expired(); });
  if (is_stopped_ || admitted_.size() == kSourceChecksMax) return false;
  admitted_.push_back(std::move(stop));
  return true;
}

void Sources::Open(const std::string& name,
                   std::function<void(absl::StatusOr<mirror::SourceContext>)> done) {
  if (is_stopped_) return done(absl::UnavailableError("The broker is stopping."));
  if (overdue_opens_ > 0) return done(absl::UnavailableError(kFolderHangs));
  const auto is_overdue = std::make_shared<bool>();
  const TimerId limit = seams_.executor->PostAt(seams_.clock->Now() + kSourceCheckTime, [=, this] {
    *is_overdue = true;
    ++overdue_opens_;
    done(absl::UnavailableError(kFolderHangs));
  });
  seams_.reader->Post([=, this] {
    seams_.executor->Post([=, this, source = seams_.open(name)] {
      overdue_opens_ -= *is_overdue;
      if (*is_overdue) return;
      seams_.executor->Cancel(limit);
      if (!source.ok())
        return done(absl::UnavailableError(Shown(FromAbsl(source.status().message()))));
      done(mirror::SourceContext{*source, seams_.clock, seams_.executor});
    });
  });
}

void Sources::Begin(std::unique_ptr<Run> run) {
  const uint64_t id = ++last_id_;
  run->deadline = seams_.executor->PostAt(seams_.clock->Now() + kSourceCheckTime, [this, id] {
    End(id, runs_.at(id)->check ? "" : kFolderHangs);
  });
  runs_[id] = std::move(run);
  if (is_stopped_) return End(id, kStopsChecking);
  if (runs_.size() > kSourceChecksMax)
    return End(id,
               Cat("The broker runs ", kSourceChecksMax, " other checks. Repeat this one later."));
  OpenNext();
}

void Sources::OpenNext() {
  const auto next = absl::c_find_if(runs_, [](const auto& run) { return !run.second->check; });
  if (next == runs_.end() || std::exchange(is_opening_, true)) return;
  seams_.reader->Post([this, id = next->first, name = next->second->name] {
    seams_.executor->Post([this, id, source = seams_.open(name)]() mutable {
      is_opening_ = false;
      if (runs_.contains(id)) OnOpened(id, std::move(source));
      OpenNext();
    });
  });
}

void Sources::OnOpened(uint64_t id, absl::StatusOr<mirror::Source> source) {
  if (!source.ok()) return End(id, Shown(FromAbsl(source.status().message())));
  Run& run = *runs_.at(id);
  run.check.emplace(
      mirror::SourceContext{*std::move(source), seams_.clock, seams_.executor, run.batch_limit},
      std::move(run.selection), absl::WebSafeBase64Escape(ToAbsl(run.own.uuid.ToBytes())),
      [this, id] { seams_.executor->Post([this, id] { End(id); }); });
}

void Sources::End(uint64_t id, std::string_view problem) {
  const auto ended = runs_.extract(id);
  if (ended.empty()) return;
  Run& run = *ended.mapped();
  seams_.executor->Cancel(run.deadline);
  if (problem.empty()) return run.done(run.check->TakeVerdict());
  mirror::Verdict verdict;
  verdict.Fail(std::string(problem));
  run.done(std::move(verdict));
}

}  // namespace catamaran::broker
