// Any bytes in a source's answer: the check keeps the rules of SimSource. The first three bytes
// choose the answer, the place in it, and whether the rest overwrites or ends it. The rest is also
// a challenge of SCRAM, and each answer to a return.
#include <cstdint>

#include "base/check.h"
#include "broker/mirror/return/answers.h"
#include "tests/broker/mirror/sim_source.h"

namespace catamaran::broker::mirror {
namespace {

template <class Request>
typename Request::Response AnswerTo(int16_t version, const std::string& body) {
  typename Request::Response response;  // a part of it is as good a test
  kafka::ReadResponseFrame({Request::kApi, version},
                           Buffer::FromString(std::string(4, '\0') + body), 1 << 20,
                           [&](kafka::Wire& in) { response.Transfer(in); })
      .IgnoreError();
  return response;
}

void AnswerReturn(bool is_old, const std::string& body) {
  const auto produced = AnswerTo<kafka::ProduceRequest>(is_old ? 3 : 9, body);
  CATAMARAN_CHECK(
      !CheckProduced(produced, Offset(0)).ok() || !CheckProduced(produced, Offset(1)).ok(),
      "N10: a batch has one place");
  CheckOwnEnd(AnswerTo<kafka::FetchRequest>(is_old ? 10 : 13, body), ProducerId(0), Offset(0),
              Offset(1))
      .IgnoreError();
  CheckProducer(AnswerTo<kafka::InitProducerIdRequest>(is_old ? 0 : 4, body)).IgnoreError();
  CheckCommitted(AnswerTo<kafka::OffsetCommitRequest>(is_old ? 2 : 8, body), 1).IgnoreError();
  CheckCommitted(AnswerTo<kafka::AlterShareGroupOffsetsRequest>(0, body), 1).IgnoreError();
}

}  // namespace
}  // namespace catamaran::broker::mirror

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace catamaran::broker::mirror;
  if (size < 3) return 0;
  const std::string bytes(data + 3, data + size);
  AnswerReturn(data[2] & 2, bytes);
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
