#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/schema/avro/avro_rig.h"

namespace catamaran::schema {
namespace {

using testing::HasSubstr;

std::string Refusal(const std::string& text, const std::vector<std::string>& dependencies = {}) {
  const absl::Status status = ParseAvro(AvroSource(text, dependencies)).status();
  EXPECT_EQ(ReasonOf(status), Reason::kInvalidSchema) << text;
  return std::string(status.message());
}

auto ParseAs(Grammar grammar, const std::string& text) {
  return ParseAvro({.text = Quotes(text), .grammar = grammar});
}

std::string WithDefault(const std::string& type, const std::string& value) {
  return RecordOf("R", FieldOf("f", type, "'default':" + value));
}

TEST(AvroParser, SpellingDoesNotCount) {
  const std::pair<std::string, std::string> cases[] = {
      {" { 'type' : 'string' } ", "'string'"},
      {"{'items':{'type':'int'},'type':'array'}", ArrayOf("'int'")},
      {"{'logicalType':'date','type':'int'}", "{'type':'int','logicalType':'date'}"},
      {"{'size':1,'name':'a.b.F','namespace':'ignored','type':'fixed','aliases':['a.b.G','G','c.G']"
       "}",
       "{'type':'fixed','name':'F','namespace':'a.b','size':1,'aliases':['G','c.G']}"},
      {RecordOf("a.R", FieldOf("f", RecordOf("a.S", FieldOf("r", "['null',{'type':'a.R'}]")),
                               "'order':'ASCENDING'")),
       Cat("{'type':'record','name':'R','namespace':'a','fields':[",
           FieldOf("f", RecordOf("S", FieldOf("r", "['null','R']"))), "]}")},
      {WithDefault("'double'", "'1.5'"), WithDefault("'double'", "1.5")},
  };
  for (const auto& [text, printed] : cases) {
    EXPECT_EQ(Avro(text)->Text(), Quotes(printed));
    EXPECT_EQ(Avro(printed)->Text(), Quotes(printed));
  }
}

TEST(AvroParser, KeepsAllThatHasMeaning) {
  const std::string text =
      "{'type':'error','name':'R','namespace':'a','doc':'Two\\nlines','fields':["
      "{'name':'e','type':{'type':'enum','name':'E','namespace':'','symbols':['X'],'default':'X',"
      "'aliases':['b.Old']},'doc':'','default':'X','order':'ignore','aliases':['y','x'],'z':1},"
      "{'name':'n','type':['E','long'],'default':9223372036854775807}],"
      "'z':[{'b':1,'a':null}],'y':true,'aliases':['.Bare']}";
  EXPECT_EQ(Avro(text)->Text(), Quotes(text));
  const std::string normalized = Quotes(
      "{'type':'error','name':'a.R','doc':'Two\\nlines','fields':["
      "{'name':'e','type':{'type':'enum','name':'E','namespace':'','symbols':['X'],'default':'X',"
      "'aliases':['b.Old']},'doc':'','default':'X','order':'ignore','aliases':['x','y'],'z':1},"
      "{'name':'n','type':['E','long'],'default':9223372036854775807}],"
      "'y':true,'z':[{'a':null,'b':1}],'aliases':['.Bare']}");
  EXPECT_EQ(Avro(text)->NormalizedText(), normalized);
  EXPECT_EQ(Avro(normalized)->NormalizedText(), normalized);
}

TEST(AvroParser, PrintsTypesOfDependenciesAsNames) {
  const std::string owner = RecordOf("a.Owner", "");
  const std::vector<std::string> all = {owner, owner, RecordOf("a.Car", FieldOf("o", "'Owner'"))};
  EXPECT_EQ(Avro("'a.Car'", all)->Text(), Quotes("'a.Car'"));
  EXPECT_EQ(Avro("['a.Car', 'a.Owner']", all)->Text(), Quotes("['a.Car','a.Owner']"));
  const auto trip = Avro(RecordOf("a.Trip", FieldOf("c", "'Car'")), all);
  EXPECT_THAT(trip->Text(), HasSubstr(Quotes(FieldOf("c", "'Car'"))));
  EXPECT_EQ(trip->NormalizedText(), Quotes(RecordOf("a.Trip", FieldOf("c", "'a.Car'"))));
  EXPECT_EQ(trip->ResolvedText(false),
            Avro(RecordOf("a.Trip", FieldOf("c", RecordOf("Car", FieldOf("o", owner)))))->Text());
  EXPECT_EQ(Avro(owner, all)->Text(), Quotes("'a.Owner'"));
  EXPECT_THAT(Refusal(RecordOf("a.Car", ""), all), HasSubstr("defined twice"));
  EXPECT_THAT(Refusal("'int'", {"'Car'"}), HasSubstr("The reference \"d\" can't be used."));
}

TEST(AvroParser, SaysWhereAndWhy) {
  const std::pair<std::string, std::string> cases[] = {
      {"{", "can't be read as JSON"},
      {"{'type':'integer'}", "is unknown. Write \"int\" or \"long\"."},
      {"{'type':'object'}", "Write a \"record\""},
      {"'date'", "\"logicalType\": \"date\""},
      {"'String'", "add a reference to its schema. For Avro's own type, write \"string\"."},
      {"'Car'", "add a reference to its schema."},
      {"7", "7 isn't a type"},
      {"{'type':{'type':'int'}}", "needs a \"type\" that is a string"},
      {"{'type':'map'}", "needs \"values\""},
      {"{'type':'record','name':'R'}", "at R: a record needs \"fields\""},
      {"{'type':'fixed','size':1}", "needs a \"name\""},
      {"{'type':'fixed','name':'F','size':-1}", "needs a \"size\""},
      {"{'type':'fixed','name':'F','size':1.5}", "needs a \"size\""},
      {"{'type':'enum','name':'E','symbols':['A','A']}", "the symbol \"A\" twice"},
      {"{'type':'enum','name':'E','symbols':['A-B']}", "isn't a valid name"},
      {"{'type':'enum','name':'E','symbols':[1]}", "an array of strings"},
      {"{'type':'enum','name':'E','symbols':['A'],'default':'B'}", "\"B\" isn't a symbol"},
      {"['int',{'type':'int','logicalType':'date'}]", "the branch \"int\" twice"},
      {"['int',['null']]", "a union can't be a branch"},
      {RecordOf("1st", ""), "isn't a valid name"},
      {RecordOf("a..R", ""), "isn't a valid name"},
      {RecordOf("int", ""), "name of a primitive type"},
      {RecordOf(std::string(513, 'n'), ""), "more than 512 bytes"},
      {RecordOf("R", "7"), "each field needs a \"name\""},
      {RecordOf("R", "{'name':'f'}"), "at R.f: the field needs a \"type\""},
      {RecordOf("R", FieldOf("a.b", "'int'")), "isn't a valid name"},
      {RecordOf("a.R", FieldOf("f", "'S'")), "at a.R.f: the type \"a.S\" is unknown"},
      {RecordOf("R", FieldOf("f", "'array'", "'items':'int'")), "needs an object of its own"},
      {RecordOf("R", FieldOf("f", "'int'", "'order':'up'")), "\"order\" must be"},
      {RecordOf("R", FieldOf("f", "'int'") + "," + FieldOf("f", "'int'")), "field \"f\" twice"},
  };
  for (const auto& [text, why] : cases) EXPECT_THAT(Refusal(text), HasSubstr(why)) << text;
}

TEST(AvroParser, ChecksDefaults) {
  struct Case {
    std::string type, valid, invalid;
  };
  const Case cases[] = {
      {"'int'", "-2147483648", "2147483648"},
      {"'long'", "1", "1.5"},
      {"'float'", "'NaN'", "'one'"},
      {"'string'", "''", "null"},
      {"'bytes'", "'\\u00ff'", "1"},
      {"{'type':'fixed','name':'F','size':2}", "'ab'", "null"},
      {"{'type':'enum','name':'E','symbols':['A']}", "'A'", "0"},
      {"['null','int']", "1", "{'int':1}"},
      {MapOf(ArrayOf("'boolean'")), "{'k':[true]}", "{'k':[1]}"},
      {RecordOf("S", FieldOf("a", "'int'")), "{'a':1,'unknown':2}", "{}"},
      {"['null','R']", "{'f':null}", "{}"},  // the latter would contain itself
  };
  for (const auto& [type, valid, invalid] : cases) {
    EXPECT_TRUE(Avro(WithDefault(type, valid))->FromJson("{}", "").ok()) << type;
    EXPECT_THAT(Refusal(WithDefault(type, invalid)), HasSubstr("The default of R.f isn't valid."));
  }
}

TEST(AvroParser, TakesWhatJavaTakes) {
  const std::string money = RecordOf("Money", FieldOf("cents", "['null','long','Money']"));
  const auto pair = [](const std::string& a, const std::string& b) {
    return RecordOf("R", Cat(FieldOf("a", a), ",", FieldOf("b", b)));
  };
  const std::pair<std::string, std::string> cases[] = {
      {"\xef\xbb\xbf// one\r/* two */ 'int' // three", "'int'"},
      {"{'type':'int','x':1,'type':'long'}", "{'type':'long','x':1}"},
      {pair(money, money), pair(money, "'Money'")},
      {pair("'Money'", ArrayOf(money)), pair(money, ArrayOf("'Money'"))},
      {pair("'B'", RecordOf("C", FieldOf("b", RecordOf("B", FieldOf("c", "['null','C']"))))),
       pair(RecordOf("B", FieldOf("c", Cat("['null',", RecordOf("C", FieldOf("b", "'B'")), "]"))),
            "'C'")},
  };
  for (const auto& [text, printed] : cases) {
    EXPECT_EQ(Avro(text)->Text(), Quotes(printed));
    EXPECT_FALSE(ParseAs(Grammar::kOriginal, text).ok()) << text;
  }
  const std::vector<std::string> events = {RecordOf("Paid", FieldOf("sum", money)),
                                           RecordOf("Refunded", FieldOf("sum", money))};
  EXPECT_EQ(Avro("['Paid','Refunded']", events)->Text(), Quotes("['Paid','Refunded']"));
  for (const std::string& other : {RecordOf("Money", FieldOf("cents", "['null','int','Money']")),
                                   RecordOf("Money", ""), RecordOf("R", "")}) {
    EXPECT_THAT(Refusal(pair(money, other)), HasSubstr("defined twice")) << other;
  }
  EXPECT_THAT(Refusal("// nothing"), HasSubstr("can't be read as JSON"));
}

TEST(AvroParser, NoReaderReliesOnAnInvalidDefault) {
  const std::tuple<const char*, const char*, bool> cases[] = {
      {"'bytes'", "'\\u0100'", true},
      {"{'type':'fixed','name':'F','size':2}", "'a'", true},
      {"{'type':'enum','name':'E','symbols':['A']}", "'B'", true},
      {"'string'", "null", false},
      {"['null','int']", "'null'", false}};
  for (const auto& [type, value, java_takes_it] : cases) {
    const std::string text = WithDefault(type, value);
    EXPECT_FALSE(ParseAs(Grammar::kOriginal, text).ok()) << text;
    EXPECT_EQ(ParseAs(Grammar::kNew, text).ok(), java_takes_it) << text;
    const auto stored = ParseAs(Grammar::kStored, text).value();
    EXPECT_THAT(stored->Text(), HasSubstr("default"));
    EXPECT_FALSE(stored->FromJson("{}", "").ok());
    EXPECT_THAT(stored->WhyCantRead(*Avro(RecordOf("R", "")), {}).at(0).problem,
                HasSubstr("no valid default"));
  }
}

TEST(AvroParser, AStoredSchemaCanHaveInvalidNames) {
  const std::string text =
      RecordOf("shop-eu.1st",
               FieldOf("a b", "{'type':'enum','name':'E','symbols':['A-B'],'default':'none'}"));
  EXPECT_THAT(Refusal(text), HasSubstr("isn't a valid name"));
  EXPECT_EQ(ParseAs(Grammar::kStored, text).value()->ToJson({std::nullopt, Longs({0})}).value(),
            R"({"a b":"A-B"})");
  EXPECT_EQ(Avro(ArrayOf("'shop-eu.1st'"), {text})->Text(), Quotes(ArrayOf("'shop-eu.1st'")));
  EXPECT_FALSE(ParseAs(Grammar::kStored, RecordOf("R", FieldOf("a\\'", "'int'"))).ok());
}

TEST(AvroParser, LimitsChainsOfNamesBeforeTheirDefinitions) {
  const auto chain = [](int count) {
    const auto link = [](int i) {
      return RecordOf(Cat("T", i), FieldOf("f", Cat("'T", i + 1, "'")));
    };
    return Cat("[", ListOf(count, link), ",", RecordOf(Cat("T", count), ""), "]");
  };
  EXPECT_EQ(Avro(Avro(chain(15))->Text())->Text(), Avro(chain(15))->Text());
  for (const int count : {30, 3000}) {
    EXPECT_THAT(Refusal(chain(count)), HasSubstr("nested more than 64 times"));
  }
}

TEST(AvroParser, LimitsDepth) {
  std::string text = "'int'";
  for (size_t i = 0; i < kDepthMax; ++i) text = ArrayOf(text);
  EXPECT_EQ(Avro(text)->Text(), Quotes(text));
  EXPECT_THAT(Refusal(ArrayOf(text)), HasSubstr("nested more than 64 times"));
  EXPECT_THAT(Refusal(std::string(kTextBytesMax, '[')), HasSubstr("nested more than 64 times"));
  EXPECT_EQ(Avro("'T63'", Doublings(63, ""))->NameOf({}), "T63");
  EXPECT_THAT(Refusal("'T64'", Doublings(64, "")), HasSubstr("nested more than 64 times"));
}

TEST(AvroParser, RefusesDefaultsThatDoubleAtEachLevel) {
  EXPECT_THAT(Refusal("'T60'", Doublings(60, "", "'default':{}")), HasSubstr("too much work"));
}

}  // namespace
}  // namespace catamaran::schema
