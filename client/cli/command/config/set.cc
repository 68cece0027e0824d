#include "catamaran/v1/queue_service.pb.h"
#include "client/cli/command/queue/queue_command.h"
#include "client/cli/command/settings.h"

namespace catamaran::cli {

class ConfigSet : public ConfigCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Change settings. They take effect immediately and survive restarts. If one value is "
        "invalid, nothing changes. Times and sizes can have a unit, such as 7d or 1GB. If topics "
        "would keep fewer records, says which, and asks for confirmation",
        "  catamaran config set cluster topic.retention.ms=1d limits.partitions=200000\n"
        "  catamaran config set group/billing consumer.session.timeout.ms=20s\n"
        "  catamaran config set topic/cars retention.bytes=10GB --dry-run");
    DefineScope(flags);
    flags.Argument("NAME=VALUE", &words_);
    DefineChange(flags);
  }

  absl::Status Validate() override { return ParseSettings(words_, &change_.set); }
  Outcome Run() override {
    if (!scope_.group.empty() && change_.set.contains(kQueueDelaySetting))
      CATAMARAN_RETURN_IF_ERROR(CheckDelayFitsRetention(admin_.get(), QueueTopics(), change_.set));
    return Change();
  }

  // The topics of the group's queue after the change. Empty if it isn't a queue, or is hidden.
  std::vector<std::string> QueueTopics() const {
    if (change_.set.contains(kQueueTopicsSetting))
      return Split(change_.set.at(kQueueTopicsSetting), ',');
    v1::DescribeQueueRequest request;
    request.set_queue(scope_.group);
    const auto found = admin_->Call<v1::DescribeQueueResponse>(request);
    if (!found.ok()) return {};
    return {found->queue().topics().begin(), found->queue().topics().end()};
  }

  std::vector<std::string> words_;
};

template std::unique_ptr<Command> New<ConfigSet>();

}  // namespace catamaran::cli
