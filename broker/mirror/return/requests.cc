#include "broker/mirror/return/requests.h"

#include "absl/strings/str_replace.h"
#include "base/crc32c.h"
#include "base/text.h"
#include "base/varint.h"
#include "broker/mirror/grants.h"
#include "broker/mirror/return/answers.h"
#include "broker/mirror/return/review.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker::mirror {
namespace {

// Kafka checks the right before it looks for the partition.
constexpr int32_t kAbsentPartition = INT32_MAX;

// A batch without records. Before version 2.8, Kafka closes the connection of a Produce that has no
// batch, and asks for IdempotentWrite if the batch has a producer.
Buffer BatchWithoutRecords(bool has_producer) {
  std::string checked;
  AppendBigEndian<int16_t>(&checked, 0);  // attributes
  AppendBigEndian<int32_t>(&checked, 0);  // last offset delta
  for (int times = 0; times < 2; ++times) AppendBigEndian<int64_t>(&checked, kNoTimestamp.value());
  const int8_t none_or_first = has_producer ? 0 : -1;
  AppendBigEndian<int64_t>(&checked, none_or_first);  // producer id
  AppendBigEndian<int16_t>(&checked, none_or_first);  // its epoch
  AppendBigEndian<int32_t>(&checked, none_or_first);  // sequence
  AppendBigEndian<int32_t>(&checked, 0);              // record count
  std::string batch;
  AppendBigEndian<int64_t>(&batch, 0);  // base offset
  AppendBigEndian<int32_t>(&batch, kBatchHeaderBytes - kBatchLengthPrefixBytes);
  AppendBigEndian<int32_t>(&batch, kNoLeaderEpoch.value());
  batch += kBatchMagic;
  AppendBigEndian<uint32_t>(&batch, Crc32c(checked));
  return Buffer::FromString(batch + checked);
}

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
  for (const auto& [name, topic] : source.topics) {
    const bool is_catamaran = topic.settings.contains(metadata::kWritesName);
    request.topic_data.push_back(
        {name, {{kAbsentPartition, kafka::Records{{BatchWithoutRecords(!is_catamaran)}}}}});
  }
  client.Call(AnyBroker(), request, life.Bind([this, done](const auto& response) {
    if (!response.ok()) obstacles.Add(Cat(response.status().message()));
    const kafka::ProduceResponse answer = response.value_or(kafka::ProduceResponse());
    std::vector<std::string> denied;
    for (const auto& topic : answer.responses) {
      if (!source.topics.contains(topic.name) || topic.partition_responses.empty()) continue;
      const kafka::ErrorCode code = topic.partition_responses.front().error_code;
      if (code == kafka::ErrorCode::kTopicAuthorizationFailed) denied.push_back(topic.name);
      if (code == kafka::ErrorCode::kClusterAuthorizationFailed)
        obstacles.Add(
            Cat("The mirror's user can't use an idempotent producer at the source. Run there:",
                AllowCommand(), " --operation IdempotentWrite --cluster"));
    }
    const std::string right = Cat(" --operation Write --topic ", SomeOf(denied, " --topic "));
    if (!denied.empty())
      obstacles.Add(Cat(
          "The mirror's user can't write at the source. Keep its clients stopped, and run the "
          "first command there. If that isn't enough, also run the second one:\n  kafka-acls.sh "
          "... --remove --force --deny-principal 'User:*'",
          right, AllowCommand(), right));
    done();
  }));
}

// If the user can't read the ACLs, there is no note.
void ReturnRequests::NoteLockouts(const LocalGroups& groups, Remarks* notes, TurnEnd done) const {
  client.Call(AnyBroker(), AllAcls(), life.Bind([this, &groups, notes, done](const auto& response) {
    const Grants grants(response.value_or(kafka::DescribeAclsResponse()), client.user());
    const auto note = [&](SourceResource resource, const auto& by_name) {
      std::vector<std::string> names;
      for (const auto& entry : by_name) {
        if (grants.ToMirror(resource, entry.first) && !grants.ToApplications(resource, entry.first))
          names.push_back(entry.first);
      }
      if (!names.empty())
        notes->Add(
            Cat("At the source, only the mirror's user has ACLs that allow anything on these ",
                NameOf(resource), "s: ", SomeOf(names),
                ". That locks out applications that rely on allow.everyone.if.no.acl.found. "
                "After the return, remove those ACLs or add some for the applications."));
    };
    note(SourceResource::kTopic, source.topics);
    note(SourceResource::kGroup, groups);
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
