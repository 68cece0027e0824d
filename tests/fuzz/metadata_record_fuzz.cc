// Metadata from a disk or a member: the first byte chooses between a snapshot, records that are
// replayed, and a message. Whatever they are, reading ends; what it accepts is an image that
// rebuilds from its own records, or a message that means the same when it's sent on.

#include <cstdint>
#include <memory>
#include <string_view>

#include "base/check.h"
#include "base/error.h"
#include "base/versions/protobuf.h"
#include "metadata/image/entry_codec.h"
#include "metadata/image/replay.h"
#include "metadata/service/call_codec.h"

namespace catamaran::metadata {
namespace {

void Load(std::string_view bytes) {
  const absl::StatusOr<ImageRef> image = DecodeSnapshot({Buffer::Copy(bytes)});
  if (!image.ok()) {
    const Reason reason = ReasonOf(image.status());
    CATAMARAN_CHECK(reason == Reason::kCorruptLog || reason == Reason::kUnsupportedVersion,
                    "every refusal is typed");
    return;
  }
  CATAMARAN_CHECK(**DecodeSnapshot(EncodeSnapshot(**image)) == **image, "a snapshot comes back");
}

void Hear(std::string_view bytes) {
  const auto message = DecodeMetadataMessage(Buffer::Copy(bytes));
  if (!message) return;
  if (message->has_reply()) (void)DecodeReply(message->reply());
  const absl::StatusOr<DecodedCall> call = DecodeCall(message->call());
  if (!call.ok()) return;
  const Buffer again = EncodeCall(1, call->command, call->options, raft::Term());
  const absl::StatusOr<DecodedCall> same = DecodeCall(DecodeMetadataMessage(again)->call());
  CATAMARAN_CHECK(same.ok(), "what was understood is understood again");
  CATAMARAN_CHECK(EncodeCall(1, same->command, same->options, raft::Term()).view() == again.view(),
                  "and is the same");
}

void Replay(std::string_view bytes) {
  internal::v1::MetadataSnapshotPart part;
  if (!part.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return;
  ImageBuilder builder(std::make_shared<MetadataImage>());
  for (const Record& record : part.records()) {
    absl::Status status = builder.Replay(record);
    if (status.ok()) continue;
    Reason reason = ReasonOf(status);
    CATAMARAN_CHECK(reason == Reason::kCorruptLog || reason == Reason::kUnsupportedVersion,
                    "every refusal is typed");
    return;
  }
  absl::StatusOr<ImageBuilder::Built> built = builder.Build();
  if (!built.ok()) return;
  absl::StatusOr<ImageRef> rebuilt =
      LoadSnapshot(SnapshotRecords(*built->image), built->image->revision());
  CATAMARAN_CHECK(rebuilt.ok(), "an image rebuilds from its own records");
  CATAMARAN_CHECK(**rebuilt == *built->image, "and is the same");
}

}  // namespace
}  // namespace catamaran::metadata

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  catamaran::versions::SilenceProtobuf();  // it tells of every invalid string
  std::string_view bytes(reinterpret_cast<const char*>(data) + 1, size - 1);
  switch (data[0] % 3) {
    case 0:
      catamaran::metadata::Load(bytes);
      break;
    case 1:
      catamaran::metadata::Replay(bytes);
      break;
    default:
      catamaran::metadata::Hear(bytes);
  }
  return 0;
}
