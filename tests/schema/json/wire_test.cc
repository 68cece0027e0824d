#include "schema/wire.h"

#include <gtest/gtest.h>

namespace catamaran::schema {
namespace {

using namespace std::string_view_literals;

TEST(SchemaWire, APrefixHasTheId) {
  EXPECT_EQ(Frame(258, "car"), "\0\0\0\1\2car"sv);
  const Framed framed = Unframe("\0\0\0\1\2car"sv, std::nullopt).value();
  EXPECT_EQ(framed.id, 258);
  EXPECT_EQ(framed.guid, "");
  EXPECT_EQ(framed.payload.indexes, std::nullopt);
  EXPECT_EQ(framed.payload.bytes, "car");
  EXPECT_EQ(Unframe("\0\0\0\0\7"sv, std::nullopt).value().payload.bytes, "");
}

TEST(SchemaWire, AHeaderWinsOverAPrefix) {
  const Framed framed = Unframe("\0\0\0\0\7car"sv, "\1abcdefghijklmnop\2\4"sv).value();
  EXPECT_EQ(framed.guid, "abcdefghijklmnop");
  EXPECT_EQ(framed.payload.indexes, "\2\4"sv);
  EXPECT_EQ(framed.payload.bytes, "\0\0\0\0\7car"sv);
  EXPECT_EQ(Unframe("car", "\0\0\0\0\11"sv).value().id, 9);
}

TEST(SchemaWire, OtherDataNamesNoSchema) {
  for (std::string_view name :
       {""sv, "\0\0\0\0"sv, "\1abcdefghijklmno"sv, "\2abcdefghijklmnop"sv}) {
    EXPECT_FALSE(Unframe(name, std::nullopt));
    EXPECT_FALSE(Unframe("\0\0\0\0\7car"sv, name));
  }
}

TEST(SchemaWire, AGuidIsWrittenAsAUuid) {
  EXPECT_EQ(GuidText("abcdefghijklmnop"), "61626364-6566-6768-696a-6b6c6d6e6f70");
  EXPECT_EQ(GuidBytes("61626364-6566-6768-696A-6B6C6D6E6F70"), "abcdefghijklmnop");
  for (const char* text :
       {"", "6162636465666768696a6b6c6d6e6f70", "6162636-46566-6768-696a-6b6c6d6e6f70",
        "61626364-6566-6768-696a-6b6c6d6e6f7x"}) {
    EXPECT_EQ(GuidBytes(text), std::nullopt) << text;
  }
}

}  // namespace
}  // namespace catamaran::schema
