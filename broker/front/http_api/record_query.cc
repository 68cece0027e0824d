#include "broker/front/http_api/record_query.h"

#include <re2/re2.h>

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/offset_point.h"
#include "base/text.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/web/url_text.h"
#include "broker/service/limits.h"
#include "schema/json_text.h"

namespace catamaran::broker {
namespace {

// Bounds the time for each byte that a pattern looks at.
constexpr int kPatternProgramSizeMax = 5'000;
constexpr size_t kWherePathPartsMax = 32;

bool ReadQueryCount(std::string_view text, int64_t* count) {
  *count = ParseNumber<int64_t>(text).value_or(0);
  return *count > 0;
}

bool ReadQuerySwitch(std::string_view text, bool* on) {
  *on = text.empty() || text == "true" || text == "1";
  return *on || text == "false" || text == "0";
}

bool ReadQueryPartitions(std::string_view text, std::vector<int32_t>* partitions) {
  std::set<int32_t> chosen;
  for (const std::string_view range : Split(text, ',')) {
    const std::vector<std::string_view> ends = Split(range, '-');
    const int64_t first = ParseNumber<int32_t>(ends.front()).value_or(-1);
    const int64_t last = ParseNumber<int32_t>(ends.back()).value_or(-1);
    if (ends.size() > 2 || first < 0 || last < first) return false;
    for (int64_t partition = first; partition <= last; ++partition) {
      if (!chosen.insert(static_cast<int32_t>(partition)).second) return false;
      if (std::ssize(chosen) > kPartitionsPerRequestMax) return false;
      partitions->push_back(static_cast<int32_t>(partition));
    }
  }
  return true;
}

bool ReadQueryPoint(std::string text, TimestampMs now, QueryPoint* point) {
  using enum QueryPoint::Kind;
  if (text.find(',') != text.npos) {
    *point = {kOffsets};
    for (const std::string_view offset : Split(text, ',')) {
      point->values.push_back(ParseNumber<int64_t>(offset).value_or(-1));
    }
    return *std::min_element(point->values.begin(), point->values.end()) >= 0;
  }
  std::optional<OffsetPoint> one = ReadOffsetPoint(text, now);
  if (const size_t space = text.rfind(' '); !one.has_value() && space != text.npos) {
    text[space] = '+';  // of a time zone, if it wasn't encoded
    one = ReadOffsetPoint(text, now);
  }
  if (!one.has_value()) return false;
  switch (one->kind) {
    case OffsetPoint::Kind::kStart:
      *point = {kStart};
      break;
    case OffsetPoint::Kind::kEnd:
      *point = {kEnd};
      break;
    case OffsetPoint::Kind::kOffset:
      *point = {kOffset, {one->value}};
      break;
    case OffsetPoint::Kind::kLast:
      *point = {kLast, {one->value}};
      break;
    case OffsetPoint::Kind::kTime:
      *point = {kTime, {one->value}};
      break;
  }
  return true;
}

// Such a time is still used as it is, since a topic can have records of 1970.
void DoubtQueryTime(std::string_view name, std::string_view text, RecordQuery* query) {
  const std::string doubt = text.starts_with('@') ? DoubtOfTime(text.substr(1)) : "";
  if (doubt.empty()) return;
  query->warning +=
      Cat(query->warning.empty() ? "" : " ", "`", name, "` isn't a plausible time: ", doubt);
}

bool ReadQueryFormat(std::string_view text, RecordQuery::Format* format) {
  constexpr std::string_view kNames[] = {"json", "value", "raw", "events"};
  const auto* const found = std::find(std::begin(kNames), std::end(kNames), text);
  *format = static_cast<RecordQuery::Format>(found - kNames);
  return found != std::end(kNames);
}

bool ReadQueryPlaces(std::string_view text, RecordFilter* filter) {
  const std::vector<std::string_view> places = Split(text, ',');
  const auto has = [&](const char* place) {
    return std::count(places.begin(), places.end(), place) > 0;
  };
  filter->in_key = has("key");
  filter->in_value = has("value");
  filter->in_headers = has("headers");
  return filter->in_key + filter->in_value + filter->in_headers == std::ssize(places);
}

bool ReadQueryWhere(std::string_view text, RecordFilter* filter) {
  const size_t equals = text.find('=');
  if (equals == std::string_view::npos) return false;
  // Other comparisons and JSONPath would find nothing.
  if (text.find_first_of("<>!~[") < equals || text.substr(equals).starts_with("==") ||
      text.starts_with("$.")) {
    return false;
  }
  for (const std::string_view part : Split(StripSpaces(text.substr(0, equals)), '.')) {
    if (part.empty()) return false;
    filter->path.emplace_back(part);
  }
  const std::string_view wanted = StripSpaces(text.substr(equals + 1));
  filter->wanted = JsonStringOf(wanted).value_or(std::string(wanted));
  return filter->path.size() <= kWherePathPartsMax;
}

// Returns what a valid value looks like. Empty: this one is valid.
std::string ReadQueryParameter(const std::string& name, const std::string& text, TimestampMs now,
                               RecordQuery* query) {
  const auto unless = [](bool is_valid, const char* form) { return is_valid ? "" : form; };
  constexpr char kCount[] = "Use a whole number of 1 or more";
  constexpr char kSwitch[] = "Use true or false";
  constexpr char kPoint[] =
      "Use start, end, an offset, one offset for each partition such as 120,55,0, -10 for the last "
      "ten, or a time such as @-1h or @2026-11-21T13:00:00Z";
  RecordFilter& filter = query->filter;
  if (name == "from") return unless(ReadQueryPoint(text, now, &query->from), kPoint);
  if (name == "until") return unless(ReadQueryPoint(text, now, &query->until), kPoint);
  if (name == "follow") return unless(ReadQuerySwitch(text, &query->follow), kSwitch);
  if (name == "uncommitted") return unless(ReadQuerySwitch(text, &query->uncommitted), kSwitch);
  if (name == "download") return unless(ReadQuerySwitch(text, &query->download), kSwitch);
  if (name == "decode") {
    query->decode_all = text == "all";
    return unless(query->decode_all || ReadQuerySwitch(text, &query->decode),
                  "Use true, false or all");
  }
  if (name == "limit") return unless(ReadQueryCount(text, &query->limit), kCount);
  if (name == "scan_bytes") return unless(ReadQueryCount(text, &query->scan_bytes), kCount);
  if (name == "cut") return unless(ReadQueryCount(text, &query->cut), kCount);
  if (name == "newest") return unless(ReadQueryCount(text, &query->newest), kCount);
  if (name == "partition") {
    return unless(ReadQueryPartitions(text, &query->partitions),
                  "Name at most 1,000 partitions, each once, such as 0,2,5-9");
  }
  if (name == "format") {
    return unless(ReadQueryFormat(text, &query->format), "Use json, value, raw or events");
  }
  if (name == "in") return unless(ReadQueryPlaces(text, &filter), "Use some of key,value,headers");
  if (name == "where") {
    return unless(ReadQueryWhere(text, &filter),
                  "Use PATH=VALUE, such as order.items.0.id=17. There is no other comparison");
  }
  if (name == "watch") {
    query->watch = Uuid::FromString(text);
    return unless(query->watch.has_value(), "Use the topic_id of a list of keys");
  }
  if (name == "key") {
    filter.key = text;
  } else if (name == "header") {
    filter.headers = {text};
  } else if (name == "filter") {
    filter.text = text;
  } else if (name == "regex") {
    const auto pattern = CompileRecordPattern(text);
    if (!pattern.ok())
      return Cat("RE2 says: ", Shown(FromAbsl(pattern.status().message()).substr(0, 200)));
    filter.pattern = *pattern;
    return unless(filter.pattern->ProgramSize() <= kPatternProgramSizeMax, "Use a simpler pattern");
  } else {
    return "Use the parameters partition, from, until, follow, limit, filter, regex, in, key, "
           "header, where, format, decode, uncommitted, scan_bytes, cut, newest, watch and "
           "download";
  }
  return "";
}

}  // namespace

absl::StatusOr<RecordQuery> ParseRecordQuery(const HttpRequest& request, TimestampMs now) {
  CATAMARAN_ASSIGN_OR_RETURN(auto parameters, ParseUrlQuery(request.query));
  if (request.header("accept").starts_with(kEventStreamType))
    parameters.emplace("format", "events");
  if (const std::string_view id = request.header("last-event-id"); !id.empty()) {
    parameters["from"] = id;
  }
  RecordQuery query;
  for (const auto& [name, text] : parameters) {
    const std::string advice = ReadQueryParameter(name, text, now, &query);
    if (advice.empty() && (name == "from" || name == "until")) DoubtQueryTime(name, text, &query);
    if (advice.empty()) continue;
    const std::string shown = Shown(name.substr(0, 50));
    return MakeError(
        Reason::kInvalidArgument,
        Cat("`", shown, "=", Shown(text.substr(0, 100)), "` isn't valid. ", advice, "."),
        {{"field", shown}});
  }
  if (!request.header("last-event-id").empty() && query.from.kind == QueryPoint::Kind::kOffset) {
    query.from.kind = QueryPoint::Kind::kOffsets;  // the topic might have more partitions by now
  }
  const auto refuse = [](const char* why) { return MakeError(Reason::kInvalidArgument, why); };
  const bool has_events = query.format == RecordQuery::Format::kEvents;
  if (query.follow && parameters.contains("until"))
    return refuse("Use `follow` or `until`, not both.");
  if (!has_events && (parameters.contains("newest") || parameters.contains("scan_bytes"))) {
    return refuse("`newest` and `scan_bytes` need format=events, which says what was left out.");
  }
  if (!has_events && query.format != RecordQuery::Format::kJson && parameters.contains("cut")) {
    return refuse("`cut` needs format=json or format=events, which say what was left out.");
  }
  return query;
}

}  // namespace catamaran::broker
