// Log lines: an event id, a sentence, and keys with values. Text or JSON, one line each, on stderr.
// The rate is limited, so that a flood of errors neither fills a disk nor slows the broker. Cores
// don't log.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>
#include <utility>

namespace catamaran::broker {

enum class LogLevel : uint8_t { kDebug, kInfo, kWarning, kError };
enum class LogFormat : uint8_t { kText, kJson };

// Maximum of lines per second, errors included. A line reports how many were left out.
inline constexpr int kLogLinesPerSecondMax = 200;

// Call it once, before the first line and before other threads start. `node` appears in each line.
void InitLogging(LogLevel level, LogFormat format, int32_t node);

// Any thread, at any time.
void SetLogLevel(LogLevel level);
// For "debug", "info", "warning" and "error"; kInfo for anything else.
LogLevel LogLevelOf(std::string_view name);

using LogFields = std::initializer_list<std::pair<std::string_view, std::string>>;

// `event` is a stable name in lower_snake_case, e.g. "broker_started". `message` is a sentence; for
// warnings and errors it ends with what to do next. Thread-safe. Does nothing below the log level.
void Log(LogLevel level, std::string_view event, std::string_view message, LogFields fields = {});

// Like Log, but exempt from the rate limit: for events whose number is limited otherwise. Might
// wait for the reader of stderr, so don't call it on a shard.
void LogEach(LogLevel level, std::string_view event, std::string_view message,
             LogFields fields = {});

// Flushes. Later lines go to stderr unbuffered.
void StopLogging();

// "2026-01-02T03:04:05.678Z"
std::string LogTimeText(int64_t wall_ms);

// Returns the line as written, without its newline (for tests).
std::string FormatLogLine(LogFormat format, int64_t wall_ms, LogLevel level, int32_t node,
                          std::string_view event, std::string_view message,
                          const std::pair<std::string_view, std::string>* fields,
                          size_t field_count);

}  // namespace catamaran::broker
