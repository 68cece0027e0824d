#include "base/text_file.h"

#include "base/error.h"
#include "base/percent_escapes.h"
#include "base/utf8.h"
#include "gmock/gmock.h"

namespace catamaran {
namespace {

using namespace std::string_view_literals;

TEST(TextFile, IsUtf8WithAnOptionalMark) {
  EXPECT_EQ(DecodeTextFile("").value(), "");
  EXPECT_EQ(DecodeTextFile("K\u00f6ln\r\n").value(), "K\u00f6ln\r\n");
  EXPECT_EQ(DecodeTextFile("\uFEFFK\u00f6ln\r\n").value(), "K\u00f6ln\r\n");
}

TEST(TextFile, AnythingElseIsRefusedWithItsLine) {
  for (const auto& [bytes, line] : {std::pair{"\xFF\xFEz\0\n\0"sv, 1},
                                    {"z\0\n\0"sv, 1},
                                    {"s3cret\n\nK\xF6ln"sv, 3},
                                    {"z\nhalf \xC3"sv, 2}}) {
    const absl::Status status = DecodeTextFile(bytes).status();
    EXPECT_EQ(NumberIn(status, "line"), line) << bytes;
    EXPECT_THAT(std::string(status.message()), testing::EndsWith("Save it as UTF-8."));
  }
}

TEST(TextFile, Latin1HasOneCharacterForEachByte) {
  EXPECT_EQ(DecodeLatin1File("K\xF6ln").value(), "K\u00f6ln");
  EXPECT_EQ(DecodeLatin1File("\xC3\xB6").value(), "\u00c3\u00b6");
  EXPECT_EQ(NumberIn(DecodeLatin1File("a\nb\0"sv).status(), "line"), 2);
}

TEST(Utf8, HasNoOverlongFormsSurrogatesOrLargerNumbers) {
  for (const char* invalid :
       {"\xC0\x80", "\xE0\x9F\xBF", "\xED\xA0\x80", "\xF4\x90\x80\x80", "\x80"})
    EXPECT_EQ(ValidUtf8Bytes(std::string("ab") + invalid), 2u) << invalid;
  EXPECT_EQ(DecodeUtf8("\U0010FFFFz").value().code_point, U'\U0010FFFF');
  EXPECT_EQ(DecodeUtf8("\u20ACz").value().length, 3u);
}

TEST(PercentEscapes, WhatIsNoEscapeStays) {
  EXPECT_EQ(PercentDecoded("a%2Fb+%7e"), "a/b+~");
  EXPECT_EQ(PercentDecoded("%zz %-1 %4"), "%zz %-1 %4");
}

}  // namespace
}  // namespace catamaran
