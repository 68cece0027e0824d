#include "base/batch/old_formats.h"

#include <gtest/gtest.h>

#include "absl/strings/escaping.h"
#include "base/batch/filter.h"
#include "base/text.h"
#include "base/versions/abseil.h"
#include "tests/base/batch/old_entries.h"

namespace catamaran {
namespace {

// "gzip[7@1000 k=v 9@1001 k=null] ", and "rest" for bytes that aren't a batch. Of a value, it
// has the first letter.
std::string ConvertedText(std::string_view log, size_t plain_bytes_max = kBatchBytesLimit) {
  const std::string converted = ConvertOldFormats(log, plain_bytes_max).value_or(std::string(log));
  std::string text;
  for (std::string_view rest = converted; !rest.empty();) {
    const auto header = ParseBatchHeader(rest);
    if (!header.ok()) return text + "rest";
    const std::string_view batch = rest.substr(0, header->size_bytes());
    rest.remove_prefix(batch.size());
    const BatchRecords opened = BatchRecords::Open(batch, 1 << 20).value();
    const std::vector<Record> records = opened.ReadAll().value();
    EXPECT_TRUE(BatchCrcMatches(batch) && header->last_offset() == records.back().offset);
    text += Cat(CodecName(header->codec()),
                header->timestamp_type() == TimestampType::kLogAppendTime ? " appended[" : "[");
    for (const Record& each : records)
      text +=
          Cat(&each == records.data() ? "" : " ", each.offset.value(), "@", each.timestamp.value(),
              " ", each.key.value_or("null"), "=", each.value ? each.value->substr(0, 1) : "null");
    text += "] ";
  }
  return text;
}

TEST(OldFormatsTest, RecordsKeepTheirOffsetsTimestampsAndNulls) {
  BatchBuilder current({.base_offset = Offset(8)});
  current.Add(TimestampMs(5), "new", "");
  const std::string batch = current.Build().value();
  EXPECT_EQ(ConvertOldFormats(batch + batch.substr(0, 65)), std::nullopt);
  EXPECT_EQ(ConvertedText(OldRecord{.magic = 0, .offset = 3, .key = {}, .value = ""}.Encode() +
                          batch + OldRecord{.offset = 9, .value = {}}.Encode()),
            "none[3@-1 null=] none[8@5 new=] none[9@1000 k=null] ");
}

TEST(OldFormatsTest, ACompactedWrapperKeepsItsHoles) {
  const std::string relative = OldRecord{.offset = 2, .timestamp = 9}.Encode() +
                               OldRecord{.offset = 5, .timestamp = 4}.Encode();
  EXPECT_EQ(ConvertedText(OldRecord{.offset = 105}.Around(relative)),
            "snappy[102@9 k=v 105@4 k=v] ");
  EXPECT_EQ(ConvertedText(OldRecord{.offset = 105, .attributes = 8}.Around(relative, Codec::kGzip)),
            "gzip appended[102@1000 k=v 105@1000 k=v] ");
  const std::string absolute = OldRecord{0, 102}.Encode() + OldRecord{0, 105}.Encode();
  EXPECT_EQ(ConvertedText(OldRecord{0, 105}.Around(absolute, Codec::kLz4)),
            "lz4[102@-1 k=v 105@-1 k=v] ");
}

TEST(OldFormatsTest, ReadsWhatKafkaHasWritten) {
  // The segments of Kafka 2.8.2 with message.format.version 0.9.0 and 0.10.2.
  const std::pair<const char*, const char*> kSegments[] = {
      {"none[0@-1 a=x] none[1@-1 b=null] ",
       "00000000000000000000004b6ac20ad2000000000001610000003c7878787878787878787878787878787878"
       "7878787878787878787878787878787878787878787878787878787878787878787878787878787878787800"
       "000000000000010000000f9d92668700000000000162ffffffff"},
      {"gzip[0@-1 a=x 1@-1 b=null] gzip[2@-1 c=x 3@-1 d=x] ",
       "000000000000000100000043cfb7bdf10001ffffffff000000351f8b08000000000000ff63608003efac435c"
       "97c02cc6442061534101801ac908c4fc7327a5b5437849ff8100009c130ca872000000000000000000000300"
       "00004671d0bd120001ffffffff000000381f8b08000000000000ff636000032620f6de90be321ecc634c0612"
       "3615140088a90ccc20635b8424f321c6a6506a2c008cfb8e72ae000000"},
      {"lz4[0@-1 a=x 1@-1 b=null] lz4[2@-1 c=x 3@-1 d=x] ",
       "00000000000000010000004f1587fe5c0003ffffffff0000004104224d1860401a3200000016000100514b6a"
       "c20ad20f007f01610000003c78010028014700f0070000010000000f9d92668700000000000162ffffffff00"
       "00000000000000000000030000005557e27ed50003ffffffff0000004704224d1860401a3800000012000100"
       "91020000004bb067a95f0f007f01630000003c78010028014700300000035700408412196f0d003f00016457"
       "002850787878787800000000"},
      {"snappy[0@1000 a=x 1@1001 b=null] snappy[2@1002 c=x 3@1003 d=x] ",
       "0000000000000001000000655ecbb0e6010200000000000003e9ffffffff0000004f82534e41505059000000"
       "0001000000010000003b8201000019011453c5cc653b010d102c03e800000001610000003c78ea01000d4e01"
       "561017a9eadee60109380000000003e90000000162ffffffff000000000000000300000061c6c55f7a010200"
       "000000000003ebffffffff0000004b82534e4150505900000000010000000100000037be01000019011453ad"
       "a5b660010d102c03ea00000001630000003c78ea01000d4e01561053c0b63e3b010901010403eb015f0064fe"
       "5f00"},
      {"lz4[0@1000 a=x 1@1001 b=null] lz4[2@1002 c=x 3@1003 d=x] ",
       "00000000000000010000005f712779e3010300000000000003e9ffffffff0000004904224d186040823a0000"
       "00160001006353c5cc653b011000cf03e800000001610000003c78010028034e000056005017a9eadee60900"
       "000200b003e90000000162ffffffff00000000000000000000000300000063c121ad68010300000000000003"
       "ebffffffff0000004d04224d186040823e000000160001006353ada5b660011000cf03ea0000000163000000"
       "3c78010028034e000056005053c0b63e3b09000002002003eb5f001f645f002850787878787800000000"},
  };
  for (const auto& [text, hex] : kSegments)
    EXPECT_EQ(ConvertedText(versions::BytesOfHex(hex)), text);
}

TEST(OldFormatsTest, StopsAtWhatItCannotProve) {
  const std::string good = OldRecord().Encode();
  const std::string second = OldRecord{.offset = 1}.Encode();
  std::string damaged = second;
  damaged.back() ^= 1;
  const OldRecord wrapper{.offset = 5};
  for (const std::string& bad :
       {damaged, second.substr(0, 30), wrapper.Around(damaged), wrapper.Around(""),
        wrapper.Around(second + good), wrapper.Around(second + "x"),
        wrapper.Around(wrapper.Around(good)), wrapper.Around(good, Codec::kZstd),
        wrapper.Around(OldRecord{.offset = 6}.Encode()),
        OldRecord{0, 5}.Around(OldRecord{0, 4}.Encode()), OldRecord{.offset = -1}.Encode(),
        OldRecord{.value = {}, .attributes = 1}.Encode()})
    EXPECT_EQ(ConvertedText(good + bad), "none[0@1000 k=v] rest") << absl::BytesToHexString(bad);
  EXPECT_EQ(ConvertedText(good + second, /*plain_bytes_max=*/1), "none[0@1000 k=v] ");
}

}  // namespace
}  // namespace catamaran
