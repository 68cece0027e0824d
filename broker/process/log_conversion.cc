#include "broker/process/log_conversion.h"

#include <chrono>
#include <utility>

#include "base/text.h"
#include "broker/replica/driver/topic_catalog.h"
#include "metadata/image/broker_list.h"
#include "migrate/conversion.h"

namespace catamaran::broker {
namespace {

std::map<std::string, migrate::LogOwner> OwnersOfLogs(const metadata::MetadataImage& image,
                                                      BrokerId self) {
  std::map<std::string, migrate::LogOwner> owners;
  for (const metadata::TopicRef& topic : image.stored_topics()) {
    int32_t number = 0;
    for (const metadata::PartitionState& state : topic->partitions) {
      const PartitionIndex index(number++);
      if (!metadata::Holds(state.replicas, self)) continue;
      owners[PartitionDirectory(*topic, index)] = {{topic->id, index},
                                                   !topic->was_async && state.replicas.size() > 1};
    }
  }
  return owners;
}

int64_t WholeSeconds(Duration time) {
  return std::chrono::ceil<std::chrono::seconds>(time).count();
}

}  // namespace

LogConversion::LogConversion(const BrokerSeams& seams, const metadata::MetadataImage& image,
                             int threads)
    : seams_(seams) {
  const auto on_set_aside = [log = seams.log](const std::string& directory) {
    log(LogLevel::kWarning, "data_plane",
        Cat("Batches of ", directory,
            " were copied aside: they contradict the rest of the log. 'catamaran cluster health' "
            "says what to do."),
        {{"directory", directory}});
  };
  conversion_ = std::make_unique<migrate::Conversion>(migrate::ConversionOptions{
      .fs = seams.fs,
      .pool = seams.pool,
      .executor = seams.steps,
      .threads = threads,
      .salt = seams.directory->salt(),
      .owners = OwnersOfLogs(image, seams.directory->identity().node),
      .on_begin = [this](size_t logs, uint64_t bytes) { OnBegin(logs, bytes); },
      .on_set_aside = on_set_aside});
}

LogConversion::~LogConversion() = default;

void LogConversion::Start(absl::AnyInvocable<void(absl::Status)> done) {
  conversion_->Start([this, done = std::move(done)](absl::Status status) mutable {
    if (status.ok() && began_ != kNever) {
      const int64_t ms = (seams_.clock->Now() - began_) / std::chrono::milliseconds(1);
      seams_.log(LogLevel::kInfo, "conversion_ended", Cat("Converted the logs in ", ms, " ms."),
                 {});
    }
    seams_.state->converted_percent = -1;
    done(std::move(status));
  });
}

void LogConversion::OnBegin(size_t logs, uint64_t bytes) {
  began_ = seams_.clock->Now();
  seams_.state->converted_percent = 0;
  seams_.log(LogLevel::kInfo, "conversion_begun",
             Cat("Converting ", logs, logs == 1 ? " log" : " logs", " with ", bytes >> 20,
                 " MiB to this version's format. That takes about as long as a copy. If the broker "
                 "stops meanwhile, its next start continues."),
             {});
}

void LogConversion::LogProgress() const {
  if (began_ == kNever) return;
  const double done = conversion_->progress();
  const int percent = seams_.state->converted_percent = static_cast<int>(100 * done);
  const auto seconds = static_cast<double>(WholeSeconds(seams_.clock->Now() - began_));
  const std::string left =
      done > 0
          ? Cat(", and about ", static_cast<int64_t>(seconds * (1 - done) / done), " s are left")
          : "";
  seams_.log(LogLevel::kInfo, "conversion_progress",
             Cat("Converting logs: ", percent, " % is done", left, "."), {});
}

}  // namespace catamaran::broker
