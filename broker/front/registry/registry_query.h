// The parameters of one request to the registry's REST API. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "catamaran/v1/schema_service.pb.h"

namespace catamaran::broker {

// A JSON array, which leaves out what is outside `offset` and `limit`.
class RegistryList {
 public:
  RegistryList() = default;
  RegistryList(int64_t offset, int64_t limit)
      : skips_(offset), room_(limit <= 0 ? INT64_MAX : limit) {}

  void Add(std::string_view element) {
    if (skips_-- > 0 || room_-- <= 0) return;
    json_.append(json_.size() > 1 ? "," : "").append(element);
  }
  bool is_full() const { return room_ <= 0; }
  size_t bytes() const { return json_.size(); }
  std::string Take() { return std::move(json_ += ']'); }

 private:
  int64_t skips_ = 0;
  int64_t room_ = INT64_MAX;
  std::string json_ = "[";
};

// Knows which parameters no route has read, so that the answer can name them. They can't be
// refused: franz-go sends a client's default parameters to every route.
class RegistryQuery {
 public:
  // Fails with kInvalidArgument if a parameter that isn't a list is repeated.
  static absl::StatusOr<RegistryQuery> Parse(std::string_view query);

  bool contains(const std::string& name) const { return values_.contains(name); }

  // These read a parameter. A flag that is neither true nor false is false, and stays unread.
  std::vector<std::string> List(const std::string& name);
  std::string Text(const std::string& name);
  bool Flag(const std::string& name);
  // Returns a subject or a prefix without the default context, or the wildcard for all contexts.
  std::string Subject(const std::string& name);
  // Returns an empty list for `offset` and `limit`.
  absl::StatusOr<RegistryList> Page();
  absl::Status ReadFormat();
  const std::string& format() const { return format_; }  // after ReadFormat

  // Refuses a `format` or `findTags` that isn't supported for this schema. Call ReadFormat first.
  absl::Status CheckCanShow(const v1::Schema& schema);

  // Counts a parameter, or a member of the body, as unread.
  void Ignore(const std::string& name);
  // Returns the value of HTTP's header Warning, or "" if everything was read.
  std::string Warning() const;

 private:
  std::map<std::string, std::vector<std::string>> values_;
  std::set<std::string> unread_;
  std::string format_;
};

}  // namespace catamaran::broker
