// What a leader's write of one partition costs a queue's coordinator, without its log.
//   queue_keeper_bench
#include <cstdio>
#include <ctime>
#include <memory>
#include <utility>

#include "base/check.h"
#include "broker/coordinator/group/coordinator.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kWrites = 20'000;

// Returns the bytes of the keys and values that it stores.
size_t Decide(GroupCoordinator& coordinator, GroupCommand command) {
  coordinator.Handle(std::move(command), {});
  GroupCoordinator::Output output = coordinator.TakeOutput({});
  for (auto& answer : output.answers) answer(absl::OkStatus());
  size_t bytes = 0;
  for (const GroupLogRecord& record : output.records) {
    bytes += record.key.size() + (record.value.has_value() ? record.value->size() : 0);
  }
  return bytes;
}

void ExpectStored(const absl::StatusOr<StoreQueueAnswer>& answer) {
  CATAMARAN_CHECK(answer.ok() && (answer->written.empty() || answer->written[0].ok()), "stored");
}

// Each write changes all its pages. The time includes making the command.
void Measure(int64_t pages, int64_t runs) {
  const TopicPartitionId partition{TopicId{Uuid::FromRandom(1, 2)}, PartitionIndex(0)};
  GroupCoordinator coordinator;
  coordinator.FinishLoading(std::make_shared<metadata::MetadataImage>(), {});
  Decide(coordinator, CreateQueueCommand{"render", false, [](const absl::StatusOr<bool>&) {}});
  const QueueLoad load{partition, LeaderEpoch(1), 1, 1};
  Decide(coordinator, StoreQueueCommand{"render", BrokerId(1), {load}, {}, ExpectStored});
  size_t bytes = 0;
  const std::clock_t begun = std::clock();
  for (int64_t number = 1; number <= kWrites; ++number) {
    StoreQueueCommand command{"render", BrokerId(1), {}, {}, ExpectStored};
    command.writes.push_back({partition, load.session, number, Offset(1'000'000 + number)});
    for (int64_t index = 0; index < pages; ++index) {
      QueuePage& page = command.writes[0].pages.emplace_back(QueuePage{index});
      for (int64_t run = 0; run < runs; ++run) {
        const Offset first(index * kQueuePageOffsets + 8 * run + number % 2);
        page.runs.push_back({first, first + 3, Fate::kWaiting, 1});
      }
    }
    bytes += Decide(coordinator, std::move(command));
  }
  const double microseconds = 1e6 * static_cast<double>(std::clock() - begun) / CLOCKS_PER_SEC;
  std::printf("%5d %13d %9.1f %6zu\n", static_cast<int>(pages), static_cast<int>(runs),
              microseconds / kWrites, bytes / kWrites);
}

}  // namespace
}  // namespace catamaran::broker

int main() {
  std::printf("pages runs per page  us (CPU)  bytes\n");
  catamaran::broker::Measure(0, 0);
  for (const int runs : {4, 100}) {
    for (const int pages : {1, 10}) catamaran::broker::Measure(pages, runs);
  }
}
