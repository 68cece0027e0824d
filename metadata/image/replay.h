// Replays records. Only this code changes metadata. The controller has decided the records, so they
// are applied without further checks of the decision, and all brokers that replay the same records
// have equal images. If a record doesn't fit the image, such as a change of an unknown topic, the
// error is kCorruptLog. This happens only with a damaged log or a bug, and the broker must not
// continue.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "catamaran/internal/v1/metadata_records.pb.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

using Record = internal::v1::MetadataRecord;

// Builds the next image from an image and records. Copies a part of the image at the first record
// that changes it and shares the rest. One owner, any thread.
class ImageBuilder {
 public:
  explicit ImageBuilder(ImageRef base);
  ~ImageBuilder();
  ImageBuilder(ImageBuilder&&) noexcept;
  ImageBuilder& operator=(ImageBuilder&&) noexcept;

  // Applies the record of the next revision. After an error, the builder can't be used anymore.
  absl::Status Replay(const Record& record);

  // Applies a record of a snapshot. The revision doesn't change, and topic versions are those in
  // the record.
  absl::Status LoadSnapshotRecord(const Record& record);
  void FinishSnapshot(MetadataRevision revision);

  // Returns the image after the records so far, and continues from it. kCorruptLog: a batch has
  // begun but not ended.
  struct Built {
    ImageRef image;
    std::shared_ptr<const MetadataDelta> delta;  // since the last Build()
    // A record had a different state hash than this image. So either this node's image is wrong, or
    // that of the leader that wrote the record (M1 in docs/invariants.md).
    bool state_differs = false;
  };
  absl::StatusOr<Built> Build();

  // Between the begin and the end of a batch.
  bool in_batch() const;
  MetadataRevision revision() const;  // of the last record

 private:
  struct State;
  std::unique_ptr<State> state_;
};

// The changes from `before` to `after`, for subscribers that get a whole image instead of the
// records.
std::shared_ptr<const MetadataDelta> DiffImages(const MetadataImage& before,
                                                const MetadataImage& after);

// Appends the records that create `topic`.
void AppendTopicRecords(const TopicState& topic, std::vector<Record>* records);
// The records that create `image` (with LoadSnapshotRecord), in a fixed order.
std::vector<Record> SnapshotRecords(const MetadataImage& image);
// Like SnapshotRecords, but one at a time: calls `visit` for each record, which is then in the
// caller's `scratch`.
void VisitSnapshotRecords(const MetadataImage& image, Record* scratch,
                          absl::FunctionRef<void()> visit);
// Returns the image that the records create. It equals the one that they were taken from.
absl::StatusOr<ImageRef> LoadSnapshot(const std::vector<Record>& records,
                                      MetadataRevision revision);

// The view of a subscriber that applies deltas itself. Has only the parts that are in deltas
// (topics with a name, brokers, settings).
struct TopicsAndBrokers {
  std::map<std::string, TopicRef> topics;
  std::map<BrokerId, BrokerInfo> brokers;
  DynamicConfigs configs;
  bool operator==(const TopicsAndBrokers& other) const;
};
TopicsAndBrokers ViewOf(const MetadataImage& image);
void ApplyDelta(const MetadataDelta& delta, TopicsAndBrokers& view);

}  // namespace catamaran::metadata
