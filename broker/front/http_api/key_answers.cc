#include "broker/front/http_api/key_answers.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/http_api/answers.h"
#include "broker/front/http_api/record_lines.h"
#include "catamaran/v1/common.pb.h"
#include "schema/json_text.h"

namespace catamaran::broker {
namespace {

constexpr std::string_view kPreconditionFailed = "412 Precondition Failed";
constexpr int kHoldsInHeaderMax = 20;

std::string TextOfTopicId(const std::string& id) {
  return Uuid::FromBytes(id).value_or(Uuid()).ToString();
}

void AddKeyIdentity(const KeyTag& tag, int64_t token, HttpResponse* response) {
  response->headers.emplace_back("ETag", tag.ToHeader());
  response->headers.emplace_back("Catamaran-Version", Cat(tag.version));
  response->headers.emplace_back("Catamaran-Token", Cat(token));
}

// To TableService, a missing key is no error. So only this route has the reason.
HttpResponse AnswerWithoutKey(const v1::GetKeyRequest& call) {
  v1::Error error;
  error.set_code(static_cast<int32_t>(absl::StatusCode::kNotFound));
  error.set_reason("UNKNOWN_KEY");
  error.set_message(
      Cat("Table '", call.topic(), "' has no key '", Shown(call.key().substr(0, 100)), "'."));
  HttpResponse response = JsonResponse(JsonOf(error));
  response.status = "404 Not Found";
  return response;
}

// `tag` is null without a key.
HttpResponse BodyOfKeyRead(const KeyRead& read, const KeyTag* tag, v1::GetKeyResponse* answer) {
  if (tag == nullptr) return AnswerWithoutKey(read.call);
  if (read.if_match.has_value() && !read.if_match->Match(tag)) {
    return ErrorResponse(
        MakeError(Reason::kVersionMismatch,
                  Cat("The key has the ETag ", tag->ToHeader(), ", which If-Match doesn't name."),
                  {{"version", Cat(tag->version)}}),
        kPreconditionFailed);
  }
  if (read.if_none_match.has_value() && read.if_none_match->Match(tag))
    return {.status = "304 Not Modified", .headers = {{"Cache-Control", "no-store"}}};
  return {.body = std::move(*answer->mutable_entry()->mutable_value()),
          .content_type = "application/octet-stream",
          .headers = {{"Cache-Control", "no-store"}, {"Content-Disposition", "attachment"}}};
}

void AddKeyWarnings(const v1::GetKeyResponse& answer, HttpResponse* response) {
  if (answer.misplaced()) response->headers.emplace_back("Catamaran-Misplaced", "true");
  std::string holds;
  for (int i = 0; i < std::min(answer.holds_size(), kHoldsInHeaderMax); ++i)
    holds +=
        Cat(i == 0 ? "" : ",", answer.holds(i).partition(), "@", answer.holds(i).first_offset());
  if (!holds.empty()) response->headers.emplace_back("Catamaran-Open-Transactions", holds);
}

void AppendKeyEntry(std::string* out, const v1::TableEntry& entry, const KeyListing& listing) {
  AppendBytesField(&out->append("{"), "key", entry.key(), SIZE_MAX);
  if (!listing.call.keys_only())
    AppendBytesField(&out->append(","), "value", entry.value(), listing.cut);
  absl::StrAppend(out, ",\"version\":", entry.version(), ",\"token\":", entry.token(),
                  ",\"ttl_ms\":", entry.ttl_ms(), ",\"timestamp_ms\":", entry.timestamp_ms(), "}");
}

}  // namespace

HttpResponse AnswerOfKeyRead(const KeyRead& read, absl::StatusOr<v1::GetKeyResponse> answer) {
  if (!answer.ok()) {
    const bool is_ambiguous = ReasonOf(answer.status()) == Reason::kKeyAmbiguous;
    return ErrorResponse(answer.status(), is_ambiguous ? "409 Conflict" : "");
  }
  const KeyTag tag = {answer->entry().version(), answer->topic_id()};
  HttpResponse response = BodyOfKeyRead(read, answer->has_entry() ? &tag : nullptr, &*answer);
  response.headers.emplace_back("Catamaran-Topic-Id", TextOfTopicId(answer->topic_id()));
  AddKeyWarnings(*answer, &response);
  if (!answer->has_entry()) return response;
  const v1::TableEntry& entry = answer->entry();
  AddKeyIdentity(tag, entry.token(), &response);
  response.headers.emplace_back("Catamaran-Partition", Cat(entry.partition()));
  response.headers.emplace_back("Catamaran-Timestamp-Ms", Cat(entry.timestamp_ms()));
  if (entry.ttl_ms() > 0) response.headers.emplace_back("Catamaran-Ttl-Ms", Cat(entry.ttl_ms()));
  return response;
}

HttpResponse AnswerOfKeyWrite(const v1::WriteKeysResponse& answer) {
  const v1::WriteKeysResponse::Result& result = answer.results(0);
  const bool is_put = result.token() >= 0;
  HttpResponse response =
      JsonResponse(Cat("{\"partition\":", answer.partition(), ",\"version\":", result.version(),
                       is_put ? Cat(",\"token\":", result.token()) : "",
                       ",\"duplicate\":", answer.duplicate() ? "true" : "false", "}"));
  response.headers.emplace_back("Catamaran-Topic-Id", TextOfTopicId(answer.topic_id()));
  if (is_put) AddKeyIdentity({result.version(), answer.topic_id()}, result.token(), &response);
  return response;
}

HttpResponse AnswerOfFailedCondition(const absl::Status& error, const std::string& topic_id) {
  HttpResponse response = ErrorResponse(error, kPreconditionFailed);
  if (const int64_t version = NumberIn(error, "version"); version >= 0)
    AddKeyIdentity({version, topic_id}, NumberIn(error, "token"), &response);
  return response;
}

HttpResponse AnswerOfKeyListing(const KeyListing& listing, const v1::ListKeysResponse& page) {
  std::string json = "{\"entries\":[";
  for (int i = 0; i < page.entries_size(); ++i)
    AppendKeyEntry(&json.append(i == 0 ? "" : ","), page.entries(i), listing);
  AppendJsonString(&json.append("],\"next_page_token\":"), page.next_page_token());
  absl::StrAppend(&json, ",\"partition\":", page.partition(), ",\"offset\":", page.offset(),
                  ",\"topic_id\":\"", TextOfTopicId(page.topic_id()),
                  "\",\"partition_keys\":", page.partition_keys(),
                  ",\"partition_bytes\":", page.partition_bytes(),
                  ",\"misplaced_keys\":", page.misplaced_keys());
  if (page.has_hold()) {
    absl::StrAppend(&json, ",\"open_transaction\":{\"producer_id\":\"", page.hold().producer_id(),
                    "\",\"first_offset\":", page.hold().first_offset(), "}");
  }
  return JsonResponse(std::move(json += "}"));
}

}  // namespace catamaran::broker
