// Any bytes as the body or the range of a store's reply, and as a file with keys: a result fits its
// request, and an error is printable.
#include <cstdint>

#include "base/check.h"
#include "base/text.h"
#include "broker/tier/store/access_keys.h"

namespace catamaran::broker {
namespace {

void CheckPrintable(const absl::Status& status) {
  const StoreTrouble trouble = StoreTroubleOf(status);
  const std::string text = trouble.problem + trouble.provider_code + trouble.advice;
  CATAMARAN_CHECK(Shown(text) == text, "an error is printable");
}

void Read(const std::string& bytes) {
  CheckPrintable(ParseKeysFile(bytes).status());
  for (const int status : {200, 301}) {
    const HttpReply reply = {
        status, {{"etag", "1"}, {"content-range", bytes}, {"x-amz-bucket-region", bytes}}, bytes};
    CheckPrintable(ReadStsReply(reply).status());
    const auto read = ReadS3Reply({.key = "a", .range = {{1, 13}}}, "p/", reply);
    CATAMARAN_CHECK(!read.ok() || read->bytes.size() == 13, "a range is whole");
    const auto listed = ReadS3Reply({.verb = StoreRequest::Verb::kList, .key = "t/"}, "p/", reply);
    CheckPrintable(listed.status());
    if (!listed.ok()) continue;
    for (const ListedObject& object : listed->page.objects) {
      CATAMARAN_CHECK(object.key.starts_with("t/"), "a listing stays in its folder");
    }
  }
}

}  // namespace
}  // namespace catamaran::broker

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  catamaran::broker::Read(std::string(data, data + size));
  return 0;
}
