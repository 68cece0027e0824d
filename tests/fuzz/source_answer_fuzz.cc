// Any bytes in a source's answer: the check keeps the rules of SimSource. The first three bytes
// choose the answer, the place in it, and whether the rest overwrites or ends it. The rest is also
// a challenge of SCRAM.
#include <cstdint>

#include "base/check.h"
#include "tests/broker/mirror/sim_source.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace catamaran::broker::mirror;
  if (size < 3) return 0;
  const std::string bytes(data + 3, data + size);
  SimSource source;
  if (data[2] & 2) source.versions_max = {{"Fetch", 10}, {"ListGroups", 2}, {"Metadata", 7}};
  source.tamper = [&, left = data[0] % 48](std::string_view, std::string& frame) mutable {
    if (left-- == 0)
      frame.replace(data[1] % frame.size(), data[2] & 1 ? frame.npos : bytes.size(), bytes);
  };
  source.Check({"*", "a"}, {"*", "g"});

  const SourceLogin login = {"SCRAM-SHA-256", "ada", "s3cret"};
  SaslClient client(&login, "a");
  CATAMARAN_CHECK(!client.Next(bytes).ok() || !client.Next(bytes).ok(),
                  "F3: no login without a proof");
  return 0;
}
