#include "broker/mirror/return/requests.h"

#include "absl/strings/str_replace.h"
#include "base/text.h"
#include "broker/mirror/return/answers.h"
#include "broker/mirror/return/review.h"

namespace catamaran::broker::mirror {
namespace {

// Kafka checks the right before it looks for the partition.
constexpr int32_t kAbsentPartition = INT32_MAX;

std::vector<const LocalGroups::value_type*> WithOffsets(const LocalGroups& groups) {
  std::vector<const LocalGroups::value_type*> found;
  for (const auto& group : groups) {
    if (!group.second.offsets.empty()) found.push_back(&group);
  }
  return found;
}

// Clients choose the names of groups, and an administrator pastes the command.
std::string ShellWord(const std::string& text) {
  return Cat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

}  // namespace

std::string ReturnRequests::AllowCommand() const {
  return Cat("\n  kafka-acls.sh ... --add --allow-principal ",
             ShellWord(Cat("User:", client.user().empty() ? "NAME" : Shown(client.user()))));
}

void ReturnRequests::TryRights(const LocalGroups& groups, TurnEnd done) const {
  const auto denied = std::make_shared<std::vector<std::string>>();
  const auto try_one = [this, denied](Group group, const TurnEnd& end) {
    kafka::OffsetCommitRequest request{group->first};
    request.topics.push_back({group->second.offsets.begin()->first, {{kAbsentPartition}}});
    client.Call(AnyBroker(), request, life.Bind([=, this](const auto& response) {
      if (!response.ok()) {
        obstacles.Add(Cat(response.status().message()));
      } else if (absl::IsPermissionDenied(CheckCommitted(*response, 1))) {
        denied->push_back(ShellWord(group->first));
      }
      end();
    }));
  };
  InTurns(life, kReturnedAtOnce, WithOffsets(groups), try_one, [=, this] {
    if (!denied->empty())
      obstacles.Add(
          Cat("The mirror's user can't commit offsets at the source. Run there:", AllowCommand(),
              " --operation Read --group ", SomeOf(*denied, " --group ")));
    TryWrites(done);
  });
}

void ReturnRequests::TryWrites(TurnEnd done) const {
  kafka::ProduceRequest request{.acks = -1, .timeout_ms = 1'000};
  for (const auto& [name, topic] : source.topics)
    request.topic_data.push_back({name, {{kAbsentPartition, kafka::Records{{Buffer()}}}}});
  client.Call(AnyBroker(), request, life.Bind([this, done](const auto& response) {
    if (!response.ok()) obstacles.Add(Cat(response.status().message()));
    const kafka::ProduceResponse answer = response.value_or(kafka::ProduceResponse());
    std::vector<std::string> denied;
    for (const auto& topic : answer.responses) {
      if (source.topics.contains(topic.name) &&
          absl::IsPermissionDenied(CheckProduced({.responses = {topic}}, Offset(0))))
        denied.push_back(topic.name);
    }
    const std::string right = Cat(" --operation Write --topic ", SomeOf(denied, " --topic "));
    if (!denied.empty())
      obstacles.Add(
          Cat("The mirror's user can't write at the source. Keep its clients stopped, and run "
              "there:\n  kafka-acls.sh ... --remove --force --deny-principal 'User:*'",
              right, AllowCommand(), right));
    done();
  }));
}

void ReturnRequests::Commit(const LocalGroups& groups, TurnEnd done) const {
  InTurns(life, kReturnedAtOnce, WithOffsets(groups),
          std::bind_front(&ReturnRequests::CommitGroup, this, Retries()), std::move(done));
}

void ReturnRequests::CommitGroup(Retries retries, Group group, TurnEnd done) const {
  if (!obstacles.empty()) return done();
  const auto ended = [=, this](const absl::Status& status) {
    Retries later = retries;
    if (const auto pause = later.Next(clock.Now()); pause && absl::IsUnavailable(status))
      return life.After(*pause, [=, this] { CommitGroup(later, group, done); });
    if (!status.ok())
      obstacles.Add(Cat("The source hasn't taken the offsets of '", group->first, "'. ",
                        status.message(), " --groups '*,!NAME' leaves a group out."));
    done();
  };
  const auto located = [=, this](const absl::StatusOr<kafka::FindCoordinatorResponse>& found) {
    if (!found.ok()) return ended(found.status());
    const absl::Status status = SourceError(kafka::FindCoordinatorRequest::kApi, found->error_code);
    status.ok() ? CommitAt(found->node_id, group, ended) : ended(status);
  };
  client.Call(AnyBroker(), kafka::FindCoordinatorRequest{group->first}, life.Bind(located));
}

void ReturnRequests::CommitAt(int32_t coordinator, Group group,
                              std::function<void(absl::Status)> done) const {
  kafka::OffsetCommitRequest commit{group->first};
  kafka::AlterShareGroupOffsetsRequest starts{group->first};
  size_t count = 0;
  for (const auto& [topic, offsets] : group->second.offsets) {
    commit.topics.push_back({topic});
    starts.topics.push_back({topic});
    for (const auto& [partition, offset] : offsets) {
      commit.topics.back().partitions.push_back(
          {partition, offset.first.value(), kNoLeaderEpoch.value(), offset.second});
      starts.topics.back().partitions.push_back({partition, offset.first.value()});
    }
    count += offsets.size();
  }
  const auto answered = life.Bind([count, done](const auto& response) {
    done(response.ok() ? CheckCommitted(*response, count) : response.status());
  });
  group->second.is_queue ? client.Call(coordinator, starts, answered)
                         : client.Call(coordinator, commit, answered);
}

}  // namespace catamaran::broker::mirror
