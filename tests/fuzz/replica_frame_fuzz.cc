// A frame between two brokers' replicas. Whatever can be read is written back and read alike.
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/transport.h"
#include "broker/peer/frames.h"

namespace catamaran::broker {
namespace {

std::string Write(const std::vector<LinkMessage>& messages) {
  OutgoingFrame frame;
  for (const LinkMessage& message : messages) AppendMessage(message, &frame);
  return std::string(JoinParts(frame.Take()).view());
}

void RunOne(std::string_view bytes) {
  const auto messages = ParseFrame(Buffer::Copy(bytes));
  if (!messages.ok()) return;
  // A flag may be any number but 0 the first time.
  const std::string frame = Write(*messages);
  const auto again = ParseFrame(Buffer::Copy(frame));
  CATAMARAN_CHECK(again.ok() && Write(*again) == frame, "what we write comes back");
}

}  // namespace
}  // namespace catamaran::broker

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::broker::RunOne({reinterpret_cast<const char*>(data), size});
  return 0;
}
