#include "broker/front/http_api/key_request.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/offset_point.h"
#include "base/percent_escapes.h"
#include "base/text.h"
#include "broker/front/web/url_text.h"
#include "broker/service/limits.h"

namespace catamaran::broker {
namespace {

absl::Status InvalidKeyPart(std::string_view name, std::string_view text, std::string_view advice) {
  const std::string shown = Shown(name.substr(0, 50));
  return MakeError(Reason::kInvalidArgument,
                   Cat("`", shown, "=", Shown(text.substr(0, 100)), "` isn't valid. ", advice, "."),
                   {{"field", shown}});
}

absl::Status RefusalOfKeyRequest(std::string_view why) {
  return MakeError(Reason::kInvalidArgument, why);
}

// The parameters of one request. Each getter returns its default after an error, and Finish
// returns the first one. Whatever no getter has asked for is an error too, so that a misspelled
// condition doesn't become an unconditional write.
class KeyParameters {
 public:
  explicit KeyParameters(std::string_view query) {
    auto parsed = ParseUrlQuery(query);
    status_ = parsed.status();
    if (parsed.ok()) left_ = *std::move(parsed);
  }

  std::optional<std::string> Text(const char* name) {
    known_.push_back(name);
    auto node = left_.extract(name);
    return node.empty() ? std::nullopt : std::optional(std::move(node.mapped()));
  }

  bool Switch(const char* name) {
    const std::string text = Text(name).value_or("false");
    if (text.empty() || text == "true" || text == "1") return true;
    if (text != "false" && text != "0") Reject(name, text, "Use true or false");
    return false;
  }

  template <class Number>
  std::optional<Number> Count(const char* name, Number min) {
    const std::optional<std::string> text = Text(name);
    if (!text.has_value()) return std::nullopt;
    const std::optional<Number> number = ParseNumber<Number>(*text);
    if (number.has_value() && *number >= min) return number;
    Reject(name, *text, Cat("Use a whole number of ", min, " or more"));
    return std::nullopt;
  }

  // 0 without the parameter. A unit is required, since the other calls count in milliseconds, and
  // the command line in seconds.
  int32_t Milliseconds(const char* name, int32_t max, std::string_view range) {
    const std::optional<std::string> text = Text(name);
    if (!text.has_value()) return 0;
    const std::optional<Duration> time = ParseDuration(*text);
    if (time.has_value() && absl::ascii_isalpha(static_cast<unsigned char>(text->back())) &&
        *time > Duration(0) && *time <= std::chrono::milliseconds(max)) {
      return static_cast<int32_t>(std::chrono::ceil<std::chrono::milliseconds>(*time).count());
    }
    Reject(name, *text, Cat("Use a number with a unit (ms, s or m), ", range));
    return 0;
  }

  // 16 bytes, or empty.
  std::string TopicId() {
    const std::optional<std::string> text = Text("topic_id");
    if (!text.has_value()) return "";
    if (const std::optional<Uuid> id = Uuid::FromString(*text)) return id->ToBytes();
    Reject("topic_id", *text, "Use the UUID that an earlier answer had");
    return "";
  }

  absl::Status Finish() {
    if (!left_.empty()) {
      Reject(left_.begin()->first, left_.begin()->second,
             Cat("This request has the parameters ", absl::StrJoin(known_, ", ")));
    }
    return status_;
  }

 private:
  void Reject(std::string_view name, std::string_view text, std::string_view advice) {
    status_.Update(InvalidKeyPart(name, text, advice));
  }

  std::map<std::string, std::string> left_;
  std::vector<std::string> known_;
  absl::Status status_;
};

// Unlike in a query, '+' stands for itself.
absl::StatusOr<std::string> KeyOfPath(std::string_view encoded) {
  if (encoded.empty()) return RefusalOfKeyRequest("The path has no key after keys/.");
  const auto is_hex = [encoded](size_t at) {
    return at < encoded.size() && absl::ascii_isxdigit(static_cast<unsigned char>(encoded[at]));
  };
  for (size_t at = 0; at < encoded.size(); ++at) {
    if (encoded[at] == '%' && !(is_hex(at + 1) && is_hex(at + 2)))
      return RefusalOfKeyRequest("The key has a '%' without two hex digits. Write it as %25.");
  }
  return PercentDecoded(encoded);
}

// The quotes are optional, since shells remove them. So is W/, which a proxy adds if it compresses
// the answer: the tag still names one version.
std::optional<KeyTag> ReadKeyTag(std::string_view text) {
  text = StripSpaces(text);
  if (text.starts_with("W/")) text.remove_prefix(2);
  if (text.size() >= 2 && text.front() == '"' && text.back() == '"')
    text = text.substr(1, text.size() - 2);
  const size_t at = text.find('@');
  KeyTag tag = {ParseNumber<int64_t>(text.substr(0, at)).value_or(-1)};
  if (tag.version < 0) return std::nullopt;
  if (at == std::string_view::npos) return tag;
  const std::optional<Uuid> id = Uuid::FromString(text.substr(at + 1));
  if (!id.has_value()) return std::nullopt;
  tag.topic_id = id->ToBytes();
  return tag;
}

// An empty header is an error, and not the lack of a condition.
absl::StatusOr<std::optional<KeyTags>> ReadKeyTags(const HttpRequest& request, const char* name) {
  const auto found = request.headers.find(absl::AsciiStrToLower(name));
  if (found == request.headers.end()) return std::optional<KeyTags>();
  KeyTags all = {.is_any = found->second == "*"};
  if (all.is_any) return std::optional(all);
  for (const std::string_view part : Split(found->second, ',')) {
    const std::optional<KeyTag> tag = ReadKeyTag(part);
    if (!tag.has_value())
      return InvalidKeyPart(name, found->second, "Use the key's ETag, its version, or *");
    all.tags.push_back(*tag);
  }
  return std::optional(all);
}

absl::Status AddHeaderConditions(const HttpRequest& request, const std::string& key,
                                 v1::WriteKeysRequest* call) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto if_match, ReadKeyTags(request, "If-Match"));
  CATAMARAN_ASSIGN_OR_RETURN(const auto if_none_match, ReadKeyTags(request, "If-None-Match"));
  const auto add = [&] {
    v1::KeyCondition* const condition = call->add_conditions();
    condition->set_key(key);
    return condition;
  };
  if (if_none_match.has_value()) {
    if (!if_none_match->is_any || request.method != "PUT")
      return RefusalOfKeyRequest("In a write, If-None-Match can only be *, and only with PUT.");
    add()->set_exists(false);
  }
  if (!if_match.has_value()) return absl::OkStatus();
  if (if_match->is_any) {
    add()->set_exists(true);
    return absl::OkStatus();
  }
  if (if_match->tags.size() > 1) return RefusalOfKeyRequest("In a write, If-Match has one ETag.");
  const KeyTag& tag = if_match->tags.front();
  add()->set_version(tag.version);
  if (call->topic_id().empty()) call->set_topic_id(tag.topic_id);
  if (tag.topic_id.empty() || tag.topic_id == call->topic_id()) return absl::OkStatus();
  return RefusalOfKeyRequest("If-Match and `topic_id` name different topics. Leave one out.");
}

}  // namespace

std::string KeyTag::ToHeader() const {
  const std::optional<Uuid> id = Uuid::FromBytes(topic_id);
  return Cat("\"", version, id.has_value() ? "@" + id->ToString() : "", "\"");
}

bool KeyTags::Match(const KeyTag* present) const {
  if (present == nullptr) return false;
  return is_any || std::any_of(tags.begin(), tags.end(), [present](const KeyTag& tag) {
           return tag.version == present->version &&
                  (tag.topic_id.empty() || tag.topic_id == present->topic_id);
         });
}

absl::StatusOr<KeyRead> ParseKeyRead(const HttpRequest& request, const std::string& topic,
                                     std::string_view encoded_key) {
  KeyRead read;
  v1::GetKeyRequest& call = read.call;
  call.set_topic(topic);
  CATAMARAN_ASSIGN_OR_RETURN(*call.mutable_key(), KeyOfPath(encoded_key));
  KeyParameters parameters(request.query);
  call.set_max_wait_ms(parameters.Milliseconds("wait", kFetchWaitMsMax, "at most 60s"));
  call.set_stale(parameters.Switch("stale"));
  if (const auto partition = parameters.Count<int32_t>("partition", 0))
    call.add_partitions(*partition);
  call.set_topic_id(parameters.TopicId());
  CATAMARAN_RETURN_IF_ERROR(parameters.Finish());
  CATAMARAN_ASSIGN_OR_RETURN(read.if_match, ReadKeyTags(request, "If-Match"));
  CATAMARAN_ASSIGN_OR_RETURN(read.if_none_match, ReadKeyTags(request, "If-None-Match"));
  if (call.max_wait_ms() == 0) return read;
  call.set_after_version(-1);
  if (!read.if_none_match.has_value()) return read;
  if (read.if_none_match->tags.size() != 1)
    return RefusalOfKeyRequest("With `wait`, If-None-Match must have one ETag or version.");
  const KeyTag& tag = read.if_none_match->tags.front();
  call.set_after_version(tag.version);
  if (tag.topic_id.empty() || tag.topic_id == call.topic_id()) return read;
  read.waits_in_tagged_topic = call.topic_id().empty();
  if (read.waits_in_tagged_topic) {
    call.set_topic_id(tag.topic_id);
  } else {
    call.set_max_wait_ms(0);  // the tag can't match in the topic that `topic_id` names
  }
  return read;
}

absl::StatusOr<v1::WriteKeysRequest> ParseKeyWrite(HttpRequest request, const std::string& topic,
                                                   std::string_view encoded_key) {
  constexpr int32_t kTtlMsMax = 600'000;
  v1::WriteKeysRequest call;
  call.set_topic(topic);
  CATAMARAN_ASSIGN_OR_RETURN(const std::string key, KeyOfPath(encoded_key));
  v1::KeyChange* const change = call.add_changes();
  change->set_key(key);
  KeyParameters parameters(request.query);
  if (request.method == "PUT") {
    change->set_value(std::move(request.body));
    change->set_ttl_ms(parameters.Milliseconds("ttl", kTtlMsMax, "from 1s to 10m"));
  }
  if (const auto token = parameters.Count<int64_t>("if_token", 0)) {
    v1::KeyCondition* const condition = call.add_conditions();
    condition->set_key(key);
    condition->set_token(*token);
  }
  call.set_topic_id(parameters.TopicId());
  CATAMARAN_RETURN_IF_ERROR(parameters.Finish());
  CATAMARAN_RETURN_IF_ERROR(AddHeaderConditions(request, key, &call));
  if (request.headers.contains("content-range"))
    return RefusalOfKeyRequest("A PUT replaces the whole value. Send it without Content-Range.");
  const std::string_view id = request.header("idempotency-key");
  if (Shown(id) != id) return InvalidKeyPart("Idempotency-Key", id, "Use printable ASCII");
  call.set_request_id(std::string(id));
  return call;
}

absl::StatusOr<KeyListing> ParseKeyListing(const HttpRequest& request, const std::string& topic) {
  KeyListing listing;
  v1::ListKeysRequest& call = listing.call;
  call.set_topic(topic);
  KeyParameters parameters(request.query);
  call.set_prefix(parameters.Text("prefix").value_or(""));
  call.set_page_size(parameters.Count<int32_t>("page_size", 1).value_or(0));
  call.set_page_token(Shown(parameters.Text("page_token").value_or("")));
  call.set_keys_only(parameters.Switch("keys_only"));
  listing.cut = parameters.Count<size_t>("cut", 1).value_or(SIZE_MAX);
  call.set_stale(parameters.Switch("stale"));
  call.set_topic_id(parameters.TopicId());
  CATAMARAN_RETURN_IF_ERROR(parameters.Finish());
  return listing;
}

}  // namespace catamaran::broker
