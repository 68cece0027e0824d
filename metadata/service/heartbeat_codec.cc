// A broker's heartbeat on the wire (call_codec.h).
#include <algorithm>

#include "metadata/service/call_codec.h"

namespace catamaran::metadata {

Buffer EncodeHeartbeat(const BrokerHeartbeat& heartbeat) {
  internal::v1::MetadataMessage message;
  auto* out = message.mutable_heartbeat();
  out->set_broker_id(heartbeat.broker.value());
  out->set_broker_epoch(heartbeat.epoch);
  out->set_revision(heartbeat.revision.value());
  out->set_disk_pace(static_cast<internal::v1::DiskPace>(heartbeat.disk.pace));
  out->set_disk_slow_ms(heartbeat.disk.slow_for / std::chrono::milliseconds(1));
  out->set_disk_is_filling(heartbeat.disk.is_filling);
  out->set_disk_sync_us(heartbeat.disk.usual_sync / std::chrono::microseconds(1));
  out->set_disk_drags(heartbeat.disk.drags);
  out->set_log_bytes(heartbeat.disk.log_bytes);
  if (const auto full_for = heartbeat.disk.full_for) {
    out->set_disk_full_ms(*full_for / std::chrono::milliseconds(1));
  }
  return Buffer::FromString(message.SerializeAsString());
}

BrokerHeartbeat DecodeHeartbeat(const internal::v1::BrokerHeartbeat& in) {
  BrokerHeartbeat heartbeat{BrokerId(in.broker_id()), in.broker_epoch(),
                            MetadataRevision(in.revision())};
  if (internal::v1::DiskPace_IsValid(in.disk_pace())) {
    heartbeat.disk.pace = static_cast<DiskPace>(in.disk_pace());
  }
  heartbeat.disk.slow_for = std::chrono::milliseconds(in.disk_slow_ms());
  if (in.has_disk_full_ms()) heartbeat.disk.full_for = std::chrono::milliseconds(in.disk_full_ms());
  heartbeat.disk.is_filling = in.disk_is_filling();
  constexpr int64_t kDayUs = int64_t{86'400} * 1'000'000;
  heartbeat.disk.usual_sync =
      std::chrono::microseconds(std::clamp<int64_t>(in.disk_sync_us(), 0, kDayUs));
  heartbeat.disk.drags = in.disk_drags();
  heartbeat.disk.log_bytes = std::clamp<int64_t>(in.log_bytes(), 0, kStoredBytesMax);
  return heartbeat;
}

}  // namespace catamaran::metadata
