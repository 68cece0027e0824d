// EncodeHistory. No key or value needs an escape.
#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "tests/sim/tables/checker.h"

namespace catamaran::sim::tables {
namespace {

std::string JsonHead(const char* op, int client, MonotonicTime call, MonotonicTime answer) {
  return absl::StrCat(R"({"op":")", op, R"(","client":)", client, R"(,"call":)",
                      call.since_start.count(), R"(,"return":)", answer.since_start.count());
}

std::string JsonKey(const std::string& key) { return absl::StrCat(R"({"key":")", key, "\""); }

std::string JsonValue(const std::string& value) {
  return absl::StrCat(R"(,"value":")", ShortValue(value), "\"");
}

std::string JsonNumbers(int64_t version, int64_t token) {
  return absl::StrCat(R"("version":)", version, R"(,"token":)", token);
}

// `encode` returns an object without its closing brace.
template <class Elements, class Encode>
std::string JsonList(const char* name, const Elements& elements, Encode encode) {
  const auto append = [&](std::string* out, const auto& each) { *out += encode(each) + "}"; };
  return absl::StrCat(",\"", name, "\":[", absl::StrJoin(elements, ",", append), "]");
}

std::string JsonRead(const Sight& sight) {
  const auto entry = [](const Shown& shown) {
    if (shown.kind != Shown::Kind::kValue) return JsonKey(shown.key);
    return absl::StrCat(JsonKey(shown.key), shown.value ? JsonValue(*shown.value) : "", ",",
                        JsonNumbers(shown.version, shown.token));
  };
  return absl::StrCat(JsonHead("read", sight.client, sight.call.time, sight.answer.time),
                      JsonList("entries", sight.keys, entry), "}\n");
}

std::string JsonOutcome(const Attempt& attempt) {
  if (attempt.result == Attempt::Result::kMismatch) {
    return absl::StrCat(R"("mismatch","failed":{"condition":)", attempt.failed_condition, ",",
                        JsonNumbers(attempt.failed_key.version, attempt.failed_key.token), "}");
  }
  return R"("ok")" + JsonList("results", attempt.response.results(), [](const auto& result) {
           return "{" + JsonNumbers(result.version(), result.token());
         });
}

std::string JsonWrite(const TablePlan& plan, const Write& write, const Attempt& attempt) {
  const auto condition = [](const v1::KeyCondition& each) {
    if (each.has_version())
      return absl::StrCat(JsonKey(each.key()), R"(,"version":)", each.version());
    if (each.has_token()) return absl::StrCat(JsonKey(each.key()), R"(,"token":)", each.token());
    return absl::StrCat(JsonKey(each.key()), R"(,"exists":)", each.exists() ? "true" : "false");
  };
  const auto change = [&plan](const v1::KeyChange& each) {
    std::string text = JsonKey(each.key()) + (each.has_value() ? JsonValue(each.value()) : "");
    if (each.ttl_ms() == 0) return text;
    return absl::StrCat(text, R"(,"ttl_ms":)",
                        plan.Shortest(each.ttl_ms()) / std::chrono::milliseconds(1));
  };
  return absl::StrCat(JsonHead("write", write.client, attempt.call, attempt.answer.time),
                      R"(,"id":")", write.request.request_id(), "\"",
                      JsonList("conditions", write.request.conditions(), condition),
                      JsonList("changes", write.request.changes(), change), R"(,"outcome":)",
                      JsonOutcome(attempt), "}\n");
}

// The answer that the write would have got at `time`, if the log has it. A request without an id
// begins with a put of its own value.
std::optional<Attempt> AnswerInLog(const Write& write, Attempt attempt, MonotonicTime time) {
  const v1::WriteKeysRequest& request = write.request;
  const broker::WriteId id = IdInLog(request);
  const auto first = absl::c_find_if(write.partition->log, [&](const Committed& record) {
    return request.request_id().empty() ? record.value == request.changes(0).value()
                                        : record.id == id;
  });
  if (first == write.partition->log.end()) return std::nullopt;
  attempt.result = Attempt::Result::kStored;
  attempt.answer.time = time;
  int64_t version = first->offset;
  for (const v1::KeyChange& change : request.changes()) {
    int64_t token = version;
    for (const v1::KeyCondition& each : request.conditions())
      if (each.has_token() && each.key() == change.key()) token = each.token();
    v1::WriteKeysResponse::Result* const result = attempt.response.add_results();
    result->set_version(version++);
    result->set_token(change.has_value() ? token : -1);
  }
  return attempt;
}

}  // namespace

// The combinations of so many unknown outcomes would make the search endless. So the log settles
// them: such an attempt is left out, or succeeds at the end of the run. That can't hide a
// violation, since an unknown outcome allows both.
std::string EncodeHistory(const Chronicle& chronicle) {
  std::string text;
  for (const Write& write : chronicle.writes) {
    for (const Attempt& attempt : write.attempts) {
      const std::optional<Attempt> settled = attempt.result == Attempt::Result::kUnknown
                                                 ? AnswerInLog(write, attempt, chronicle.Now())
                                                 : attempt;
      if (settled.has_value() && settled->result != Attempt::Result::kRejected)
        text += JsonWrite(chronicle.plan, write, *settled);
    }
  }
  for (const Sight& sight : chronicle.sights) {
    if (sight.partition->table->takes_writes && !sight.is_stale && sight.refused == nullptr)
      text += JsonRead(sight);
  }
  return text;
}

}  // namespace catamaran::sim::tables
