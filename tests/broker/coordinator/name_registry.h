// A small coordinator core that has nothing to do with consumer groups: a set of names, each of
// which can be claimed once.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/coordinator/core.h"

namespace catamaran::broker {

class NameRegistry {
 public:
  struct Command {
    std::string name;
    absl::AnyInvocable<void(absl::StatusOr<bool>)> reply;  // false: it was claimed before
  };
  struct Record {
    std::string key;
    std::optional<std::string> value;
  };
  struct Output {
    std::vector<Record> records;
    std::vector<absl::AnyInvocable<void(const absl::Status&)>> answers;
  };

  absl::Status Replay(std::string_view key, std::optional<std::string_view> value) {
    if (value.has_value()) names_.emplace(key);
    return absl::OkStatus();
  }
  void FinishLoading(const metadata::ImageRef&, const Times&) {}
  void SetTopics(const metadata::ImageRef& image, const std::vector<TopicId>&) {
    if (on_image) on_image(image);
  }
  void Tick(const Times&) {}
  Duration tick_interval() const { return std::chrono::seconds(1); }

  void Handle(Command command, const Times&) {
    const bool is_new = names_.insert(command.name).second;
    // A mark makes sure that this broker still leads the partition, as in a core whose readers must
    // not get outdated answers.
    output_.records.push_back(is_new ? Record{command.name, "claimed"} : Mark());
    output_.answers.push_back(
        [reply = std::move(command.reply), is_new](const absl::Status& status) mutable {
          if (status.ok()) {
            reply(is_new);
          } else {
            reply(status);
          }
        });
  }
  static void Reject(Command command, const absl::Status& status) { command.reply(status); }
  static Record Mark() { return {"", std::nullopt}; }

  size_t pending_records() const { return output_.records.size(); }
  Output TakeOutput(const Times&) { return std::exchange(output_, {}); }
  void Close(const absl::Status& reason) {
    for (auto& answer : output_.answers) answer(reason);
    output_ = {};
  }

  const std::set<std::string>& names() const { return names_; }

  std::function<void(const metadata::ImageRef&)> on_image;  // sees what SetTopics gets

 private:
  std::set<std::string> names_;
  Output output_;
};
static_assert(CoordinatorCore<NameRegistry>);

}  // namespace catamaran::broker
