// Every message in every version against the bytes of Kafka's own client (Golden.java).
#include "broker/kafka_wire/codec.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <functional>
#include <map>

#include "absl/strings/escaping.h"
#include "base/text.h"
#include "base/transport.h"
#include "base/versions/abseil.h"
#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/discovery.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "broker/kafka_wire/refused.h"
#include "broker/kafka_wire/shares.h"
#include "broker/kafka_wire/transactions.h"

namespace catamaran::broker::kafka {
namespace {

constexpr uint32_t kOwnTag = 51834;  // of FinishedJobs, which Kafka's client doesn't know

// Gives each of Kafka's fields a value that follows from its name.
class Filler final : public Wire {
 public:
  Filler(int16_t version, bool full) : Wire(version, true), full_(full) {}

 private:
  int64_t Hash() const {
    uint32_t hash = 0;
    for (char letter : std::string_view(field_)) hash = 31 * hash + static_cast<uint32_t>(letter);
    return static_cast<int32_t>(hash | 1);
  }
  std::string Text() const { return Cat(Hash() & 0x3ff); }

  void EndStruct(std::initializer_list<Tag> tags) override {
    for (const Tag& tag : tags) {
      if (full_ && tag.exists && tag.number != kOwnTag) tag.transfer();
    }
  }
  bool IsNull(Prefix, bool) override { return !full_; }
  int64_t Number(int64_t, size_t) override { return Hash(); }
  size_t Count(size_t, size_t) override { return 1; }
  void Value(std::string& value) override { value = Text(); }
  void Value(Bytes& value) override { value.value = Text(); }
  void Value(Records& value) override { value.parts = {Buffer::Copy(Text())}; }
  void Value(Uuid& value) override {
    std::string bytes;
    for (int64_t half : {Hash(), int64_t{1}}) AppendBigEndian(&bytes, half);
    value = *Uuid::FromBytes(bytes);
  }

  const bool full_;
};

template <class Message>
void Pass(Wire& from, Wire& to) {
  Message message;
  message.Transfer(from);
  message.Transfer(to);
}

Buffer FromHex(const std::string& hex) { return Buffer::FromString(versions::BytesOfHex(hex)); }

class GoldenTest : public ::testing::Test {
 protected:
  GoldenTest() {
    std::ifstream in("tests/broker/front/kafka/golden.txt");
    for (std::string name, full, nulls; in >> name >> full >> nulls;) {
      golden_[{name, true}] = full.substr(1);
      golden_[{name, false}] = nulls.substr(1);
    }
  }

  template <class... Requests>
  void CheckAll(std::tuple<Requests...>*) {
    (Check(Requests::kApi, "Request", Pass<Requests>), ...);
    (Check(Requests::kApi, "Response", Pass<typename Requests::Response>), ...);
  }

  void Check(const Api& api, const char* kind, void (*pass)(Wire&, Wire&)) {
    for (int16_t version = api.version_min; version <= api.version_max; ++version) {
      const std::string name = Cat(api.name, kind, ".", version);
      const bool flexible = version >= api.flexible_from;
      const auto written = [&](Wire& from) {
        WireWriter writer(version, flexible);
        pass(from, writer);
        return absl::BytesToHexString(ToAbsl(JoinParts(writer.Finish()).view()));
      };
      for (const bool full : {true, false}) {
        const auto golden = golden_.extract({name, full});
        ASSERT_TRUE(golden) << name << " has no golden bytes";
        Filler filler(version, full);
        EXPECT_EQ(written(filler), golden.mapped()) << name;
        const Buffer bytes = FromHex(golden.mapped());
        WireReader reader(bytes, version, flexible);
        EXPECT_EQ(written(reader), golden.mapped()) << name;
        EXPECT_TRUE(reader.status().ok() && reader.rest().empty()) << name;
        for (size_t size = 0; size < bytes.size(); ++size) {
          WireReader cut(bytes.Sub(0, size), version, flexible);
          written(cut);
          EXPECT_FALSE(cut.status().ok()) << name << " cut to " << size;
        }
      }
    }
  }

  std::map<std::pair<std::string, bool>, std::string> golden_;
};

TEST_F(GoldenTest, EveryMessageIsWrittenAndReadAsKafkaDoes) {
  CheckAll(static_cast<AdminRequests*>(nullptr));
  CheckAll(static_cast<DiscoveryRequests*>(nullptr));
  CheckAll(static_cast<GroupsRequests*>(nullptr));
  CheckAll(static_cast<RecordsRequests*>(nullptr));
  CheckAll(static_cast<RefusedRequests*>(nullptr));
  CheckAll(static_cast<SharesRequests*>(nullptr));
  CheckAll(static_cast<TransactionsRequests*>(nullptr));
  EXPECT_THAT(golden_, ::testing::IsEmpty());
}

TEST(WireReaderTest, SkipsUnknownTags) {
  WireReader reader(FromHex("02610262016302abcd"), 3, true);
  ApiVersionsRequest request;
  request.Transfer(reader);
  EXPECT_TRUE(reader.status().ok() && reader.rest().empty());
  EXPECT_EQ(request.client_software_version, "b");
}

TEST(WireReaderTest, AListTakesNoMemoryPastItsLimits) {
  for (const int32_t count : {-2, INT32_MAX, static_cast<int32_t>(kEntriesMax) + 1}) {
    std::string bytes;
    AppendBigEndian(&bytes, count);
    bytes.resize(3 * kEntriesMax);
    WireReader reader(Buffer::FromString(bytes), 0, false);
    MetadataRequest().Transfer(reader);
    EXPECT_FALSE(reader.status().ok());
    EXPECT_EQ(reader.decoded_bytes(), 0u);
  }
}

}  // namespace
}  // namespace catamaran::broker::kafka
