#include "broker/config/kafka/properties.h"

#include <string>

#include "base/text.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

using ::testing::HasSubstr;

// "LINE[KEY][VALUE]" for each property, or the error.
std::string PropertiesOf(std::string_view text) {
  const absl::StatusOr<std::vector<Property>> properties = ReadProperties(text);
  if (!properties.ok()) return std::string(properties.status().message());
  std::string out;
  for (const Property& each : *properties)
    out += Cat(each.line, "[", each.key, "][", each.value, "]");
  return out;
}

TEST(Properties, HaveThreeSeparators) {
  EXPECT_EQ(PropertiesOf("a=1\nb:2\nc 3\n \td\f = \t4 \ne\nf==5\ng := 6\n=7"),
            "1[a][1]2[b][2]3[c][3]4[d][4 ]5[e][]6[f][=5]7[g][= 6]8[][7]");
}

TEST(Properties, EndTheirLinesInThreeWays) {
  EXPECT_EQ(PropertiesOf("a=1\r\nb=2\rc=3\n\r\nd=4\\\r\n 5"), "1[a][1]2[b][2]3[c][3]5[d][45]");
}

TEST(Properties, ContinueAfterAnOddNumberOfBackslashes) {
  EXPECT_EQ(PropertiesOf("a=1,\\\n   2\nb=\\\\\nc=\\\\\\\n#3\nd=\\\n\ne=5\\"),
            "1[a][1,2]3[b][\\]4[c][\\#3]6[d][]8[e][5]");
  EXPECT_EQ(PropertiesOf("lo\\\n  ng=1\nb=\\ \nc=3"), "1[long][1]3[b][ ]4[c][3]");
}

TEST(Properties, HaveCommentsOnlyOnLinesOfTheirOwn) {
  EXPECT_EQ(PropertiesOf("# a=1 \\\nb=2 # two\n  ! c=3 \\u\n\\\n#d=4"), "2[b][2 # two]");
}

TEST(Properties, HaveEscapes) {
  EXPECT_EQ(PropertiesOf(R"(a\=b\:c\ d=\t\n\r\f\q\\u)"), "1[a=b:c d][\t\n\r\fq\\u]");
  EXPECT_EQ(PropertiesOf(R"(a=\u0041\u00e4\u20AC\ud83d\ude00\ud83d)"),
            "1[a][A\xC3\xA4\xE2\x82\xAC\xF0\x9F\x98\x80\xEF\xBF\xBD]");
  for (const char* text : {"\na=C:\\users", "\na=\\u12", "\na=\\u+123", "\n\\u00g0=1"}) {
    EXPECT_THAT(PropertiesOf(text), HasSubstr("Line 2 has a \\u without")) << text;
  }
}

TEST(Properties, AreLatin1AsInKafka) {
  const std::vector<Property> latin = *ReadProperties("a=\xE4");
  const std::vector<Property> marked = *ReadProperties("\xEF\xBB\xBFz=1\na=\xC3\xA4");
  EXPECT_EQ(latin[0].value, "\xC3\xA4");
  EXPECT_EQ(marked[0].key, "z");
  EXPECT_THAT(marked[0].remark, HasSubstr("Kafka ignores this line"));
  EXPECT_EQ(marked[1].value, "\xC3\x83\xC2\xA4");
  EXPECT_THAT(marked[1].remark, HasSubstr("Latin-1"));
  EXPECT_THAT(PropertiesOf(std::string("\xFF\xFEz\0=\0", 6)), HasSubstr("UTF-16"));
}

TEST(Properties, AreBounded) {
  EXPECT_EQ(PropertiesOf(std::string(kPropertiesBytesMax, ' ')), "");
  EXPECT_THAT(PropertiesOf(std::string(kPropertiesBytesMax + 1, ' ')), HasSubstr("larger than"));
  std::string text;
  for (size_t i = 0; i < kPropertiesMax; ++i) text += "a\n";
  EXPECT_EQ(ReadProperties(text)->size(), kPropertiesMax);
  EXPECT_THAT(PropertiesOf(text + "a"), HasSubstr("more than 10000 keys"));
}

TEST(Properties, NamePlaceholdersWithoutTheirDefaults) {
  EXPECT_EQ(FindPlaceholder("a-${file:/etc/id:id}:1"), "${file:/etc/id:id}");
  EXPECT_EQ(FindPlaceholder("${ID:-hidden}"), "${ID}");
  EXPECT_EQ(FindPlaceholder("{{ id | default('hidden') }}"), "{{ id }}");
  EXPECT_EQ(FindPlaceholder("<%= @id %>"), "<%= @id %>");
  EXPECT_EQ(FindPlaceholder("$HOST_IP:9092"), "$HOST_IP");
  EXPECT_NE(FindPlaceholder("A://advertised-address-placeholder:1"), "");
  EXPECT_EQ(FindPlaceholder("RULE:^CN=(.*)$/$1/"), "");
}

}  // namespace
}  // namespace catamaran::broker
