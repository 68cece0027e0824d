#include "tests/cluster/flaky_bucket.h"

#include <cstdio>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "base/thread_executor.h"
#include "catamaran/v1/tier_service.pb.h"
#include "tests/cluster/transfers.h"

namespace catamaran::cluster {
namespace {

// Without partitions if the call fails.
v1::TieredTopic TierOf(client::Admin& admin, const char* topic) {
  v1::DescribeTierRequest request;
  request.set_topic(topic);
  const auto tier = admin.Call<v1::DescribeTierResponse>(request);
  if (!tier.ok() || tier->topics().empty()) return {};
  if (tier->contested()) Problem("the bucket is contested");
  return tier->topics(0);
}

}  // namespace

FlakyBucket::FlakyBucket(const BrokerGroup& group, client::Admin* admin, int32_t partitions,
                         int seed)
    : group_(group),
      admin_(admin),
      partitions_(partitions),
      random_(static_cast<uint64_t>(seed)),
      executor_(MakeThreadExecutor("bucket", SystemClock())) {
  std::filesystem::create_directory(FolderOf(group));
  const bool is_enabled = Await([admin] {
    const auto answer = admin->Call<v1::EnableTieringResponse>(v1::EnableTieringRequest());
    return answer.ok() && answer->enabled();
  });
  if (!is_enabled) Problem("tiering can't be enabled");
  executor_->Post([this] {
    while (!stopping_ && problems == 0) GoAndCome();
  });
}

void FlakyBucket::Last(int seconds_max) {
  Await([this] { return stopping_.load(); },
        std::chrono::milliseconds(random_.Between(100, seconds_max * 1'000)));
}

void FlakyBucket::GoAndCome() {
  const v1::TieredTopic before = TierOf(*admin_, kTopic);
  const std::string folder = FolderOf(group_);
  LiveReader reader(group_.addresses(), kTopic, partitions_);
  std::filesystem::rename(folder, folder + ".away");
  ++outages_;
  Last(10);
  std::filesystem::rename(folder + ".away", folder);
  Last(20);
  for (const auto& [place, value] : reader.Finish()) {
    cold_records_ += place.partition < before.partitions_size() &&
                     place.offset < before.partitions(place.partition).local_start_offset();
    if (read_.try_emplace(place, value).first->second == value) continue;
    return Problem(absl::StrCat("two records were read at partition ", place.partition, " offset ",
                                place.offset));
  }
}

std::string FlakyBucket::Trouble() const {
  for (const char* topic : {kTopic, kAccounts}) {
    const v1::TieredTopic tier = TierOf(*admin_, topic);
    const v1::TierUsage& usage = tier.usage();
    if (!usage.problem().empty() || usage.bucket_bytes() == 0)
      return absl::StrCat(topic, " isn't tiered: ", tier.ShortDebugString());
  }
  for (int node = 1; node <= group_.size(); ++node) {
    for (int32_t partition = 0; partition < partitions_; ++partition) {
      const std::string first = absl::StrCat(group_.directory(), "/", node, "/", kTopic, "-",
                                             partition, "/", std::string(20, '0'), ".log");
      if (std::filesystem::exists(first)) return absl::StrCat(first, " wasn't released");
    }
  }
  return "";
}

Records FlakyBucket::Finish() {
  stopping_ = true;
  executor_.reset();
  if (!Await([this] { return problems > 0 || Trouble().empty(); })) Problem(Trouble());
  if (cold_records_ == 0) Problem("nothing was read from the bucket, so the run shows too little");
  std::printf("the bucket was away %d times, and %zu records were read from it meanwhile\n",
              outages_, cold_records_);
  for (const char* topic : {kTopic, kAccounts}) {
    std::printf("%s: %s\n", topic, TierOf(*admin_, topic).usage().ShortDebugString().c_str());
  }
  return std::move(read_);
}

}  // namespace catamaran::cluster
