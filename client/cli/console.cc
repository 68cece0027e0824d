#include "client/cli/console.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>

#include "base/error.h"
#include "base/secret_file.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr size_t kOutBufferBytes = 64u << 10;
constexpr size_t kReadBytes = 256u << 10;
constexpr size_t kSecretBytesMax = 64u << 10;
constexpr Duration kProgressInterval = std::chrono::milliseconds(100);

}  // namespace

Console::Console(const ConsoleOptions& options)
    : options_(options),
      error_is_terminal_(options.captured == nullptr && isatty(STDERR_FILENO) == 1),
      output_(STDOUT_FILENO) {}

Console::~Console() {
  EndProgress();
  FlushOut();
}

void Console::WriteOut(std::string_view text) {
  out_.append(text);
  if (out_.size() >= kOutBufferBytes) FlushOut();
}

bool Console::FlushOut() {
  if (options_.captured != nullptr) options_.captured->out += std::exchange(out_, {});
  if (out_.empty()) return !out_broken_;
  const int error = out_broken_ ? EPIPE : output_.Write(out_);
  out_.clear();
  if (error == 0) return true;
  out_broken_ = true;
  if (error == EPIPE || error == EINTR) return false;
  out_status_ =
      MakeFailure(absl::StatusCode::kInternal, "OUTPUT_FAILED",
                  Cat("Writing to standard output failed: ", std::strerror(error), "."),
                  "Free disk space where the output goes, or redirect it to another place.");
  return false;
}

// If the reader has closed its end, writing shows it. While nothing is written, this function does.
bool Console::out_broken() {
  out_broken_ = out_broken_ || output_.reader_gone();
  return out_broken_;
}

void Console::WriteError(std::string_view text) {
  if (options_.captured != nullptr) return void(options_.captured->error += text);
  while (!text.empty()) {
    const ssize_t written = write(STDERR_FILENO, text.data(), text.size());
    if (written >= 0) {
      text.remove_prefix(static_cast<size_t>(written));
    } else if (errno == EAGAIN || errno == EINTR) {
      if (!WaitWritable(STDERR_FILENO)) return;
    } else {
      return;
    }
  }
}

void Console::Show(const Report& report) {
  WriteOut(RenderReport(report, options_.format));
  FlushOut();
  if (IsForPeople(options_.format) && !report.next.empty()) {
    Note(Cat("Next: ", report.next));
  }
}

void Console::Note(std::string_view text) {
  if (options_.quiet) return;
  EndProgress();
  WriteError(Cat(text, "\n"));
}

void Console::Warn(std::string_view text) {
  EndProgress();
  WriteError(Cat("warning: ", text, "\n"));
}

void Console::ShowFailure(const absl::Status& status) {
  EndProgress();
  FlushOut();
  WriteError(RenderFailure(status, options_.format, options_.colour && error_is_terminal_));
}

void Console::Progress(std::string_view text) {
  if (options_.quiet || !error_is_terminal_) return;
  MonotonicTime now = SystemClock().Now();
  if (now < progress_next_) return;
  progress_next_ = now + kProgressInterval;
  progress_shown_ = true;
  WriteError(Cat("\r\x1b[K", text));
}

void Console::EndProgress() {
  if (progress_shown_) WriteError("\r\x1b[K");
  progress_shown_ = false;
}

bool Console::can_ask() const { return isatty(STDIN_FILENO) == 1 && error_is_terminal_; }

absl::StatusOr<bool> Console::Confirm(std::string_view question) {
  if (!can_ask()) {
    const std::string one_line = Join(Split(question, '\n'), " ");
    return MakeFailure(
        absl::StatusCode::kInvalidArgument, "CONFIRMATION_NEEDED",
        Cat(one_line, " This needs a confirmation, and standard input isn't a terminal."),
        "Pass --yes to confirm.");
  }
  EndProgress();
  WriteError(Cat(question, " [y/N] "));
  std::string answer;
  char c = 0;
  while (read(STDIN_FILENO, &c, 1) == 1 && c != '\n') answer.push_back(c);
  return answer == "y" || answer == "Y" || answer == "yes";
}

absl::StatusOr<std::string> ReadWholeFile(const std::string& path, size_t bytes_max) {
  auto unreadable = [&path](int error) {
    return MakeFailure(
        absl::StatusCode::kInvalidArgument, "FILE_NOT_READABLE",
        Cat("Reading the file \"", Printable(path), "\" failed: ", std::strerror(error), "."));
  };
  int fd = path == "-" ? dup(STDIN_FILENO) : open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return unreadable(errno);
  std::string bytes;
  absl::Status status;
  while (true) {
    size_t size = bytes.size();
    bytes.resize(size + kReadBytes);
    ssize_t count = read(fd, bytes.data() + size, kReadBytes);
    bytes.resize(size + static_cast<size_t>(std::max<ssize_t>(count, 0)));
    if (count == 0) break;
    if (count < 0 && errno == EINTR) continue;
    if (count < 0) {
      status = unreadable(errno);
      break;
    }
    if (bytes.size() > bytes_max) {
      status = MakeError(Reason::kRecordTooLarge,
                         Cat("\"", Printable(path), "\" has more than ", std::to_string(bytes_max),
                             " bytes, which is the limit for one record. Nothing was stored."),
                         {{"bytes_max", std::to_string(bytes_max)}});
      break;
    }
  }
  close(fd);
  if (!status.ok()) return status;
  return bytes;
}

absl::StatusOr<std::string> ReadSmallFile(const std::string& path, size_t bytes_max) {
  absl::StatusOr<std::string> text = ReadWholeFile(path, bytes_max);
  if (ReasonOf(text.status()) != Reason::kRecordTooLarge) return text;
  return MakeFailure(absl::StatusCode::kInvalidArgument, "FILE_NOT_READABLE",
                     Cat("The file \"", path, "\" has more than ", bytes_max, " bytes."));
}

absl::StatusOr<std::string> ReadSecret(const std::string& path) {
  CATAMARAN_ASSIGN_OR_RETURN(std::string secret, ReadSmallFile(path, kSecretBytesMax));
  secret = SecretIn(secret);
  if (!secret.empty()) return secret;
  return MakeFailure(absl::StatusCode::kInvalidArgument, "FILE_NOT_READABLE",
                     Cat("The file \"", path, "\" is empty."));
}

absl::StatusOr<std::string> AskSecret(const std::string& prompt, std::string_view hint) {
  // getpass uses /dev/tty, so standard input can have records. It reads Ctrl-C as a character.
  const bool has_terminal =
      isatty(STDERR_FILENO) == 1 && (isatty(STDIN_FILENO) == 1 || tcgetpgrp(STDERR_FILENO) > 0);
  const char* answer = has_terminal ? getpass(Cat(Printable(prompt), ": ").c_str()) : nullptr;
  if (answer != nullptr && *answer != '\0' && std::strchr(answer, '\x03') == nullptr)
    return std::string(answer);
  return MakeFailure(
      absl::StatusCode::kInvalidArgument, "PASSWORD_NEEDED",
      Cat(prompt, has_terminal ? ": none was entered." : ": there is no terminal to ask for it."),
      hint);
}

absl::Status WritePrivateFile(const std::string& path, std::string_view text) {
  std::error_code error;
  // A symbolic link stays one.
  const std::filesystem::path target =
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  std::filesystem::create_directories(target.parent_path(), error);
  std::string fresh = target.string() + ".XXXXXX";
  const int fd = mkostemp(fresh.data(), O_CLOEXEC);
  // After a short write, only the next one names the cause.
  for (ssize_t count = 0; fd >= 0 && !text.empty() && count >= 0;) {
    count = write(fd, text.data(), text.size());
    if (count > 0) text.remove_prefix(static_cast<size_t>(count));
  }
  const bool done =
      fd >= 0 && text.empty() && fsync(fd) == 0 && std::rename(fresh.c_str(), target.c_str()) == 0;
  const std::string why = std::strerror(errno);
  if (fd >= 0) close(fd);
  if (done) return absl::OkStatus();
  if (fd >= 0) unlink(fresh.c_str());
  return MakeFailure(absl::StatusCode::kInternal, "FILE_NOT_WRITABLE",
                     Cat("Writing the file \"", path, "\" failed: ", why, "."));
}

}  // namespace catamaran::cli
