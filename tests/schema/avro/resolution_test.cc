#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/schema/avro/avro_rig.h"

namespace catamaran::schema {
namespace {

// "RULE at path", with commas between them.
std::string Reasons(const Schema& reader, const Schema& writer) {
  const std::vector<Incompatibility> all = reader.WhyCantRead(writer, {});
  return ListOf(static_cast<int>(all.size()),
                [&](int i) { return Cat(all[i].rule, " at ", all[i].path); });
}

std::string Reasons(const std::string& reader, const std::string& writer) {
  return Reasons(*Avro(reader), *Avro(writer));
}

TEST(AvroResolution, PromotesOnlyWhatTheSpecificationLists) {
  const std::string kinds[] = {"null",  "boolean", "int",   "long",
                               "float", "double",  "bytes", "string"};
  std::string promotions;
  for (const std::string& writer : kinds) {
    for (const std::string& reader : kinds) {
      if (reader == writer || !Reasons(Cat("'", reader, "'"), Cat("'", writer, "'")).empty())
        continue;
      promotions += Cat(writer, ">", reader, " ");
    }
  }
  EXPECT_EQ(promotions,
            "int>long int>float int>double long>float long>double float>double bytes>string "
            "string>bytes ");
}

TEST(AvroResolution, RefusesLogicalTypesThatAlterValues) {
  const auto logical = [](const char* kind, const char* name) {
    return Cat("{'type':'", kind, "','logicalType':'", name, "'}");
  };
  const auto decimal = [](int precision, int scale, const char* kind = "'bytes'") {
    return Cat("{'type':", kind, ",'logicalType':'decimal','precision':", precision,
               ",'scale':", scale, "}");
  };
  const char* const fixed = "'fixed','name':'F','size':8";
  const std::string millis = logical("long", "timestamp-millis");
  const std::string micros = logical("long", "timestamp-micros");
  struct Case {
    std::string reader, writer;
    bool is_refused;
  };
  const Case cases[] = {
      {decimal(9, 3), decimal(9, 2), true},
      {decimal(9, 3, fixed), decimal(9, 2, fixed), true},
      {decimal(8, 2), decimal(9, 2), true},
      {decimal(10, 2), decimal(9, 2), false},
      {decimal(9, 0), "'bytes'", true},
      {"'string'", decimal(9, 0), true},
      {micros, millis, true},
      {logical("long", "local-timestamp-millis"), millis, true},
      {millis, logical("int", "date"), true},
      {"['null','double'," + micros + "]", "['null'," + millis + "]", true},
      {"['null','double'," + millis + "]", millis, false},
      {millis, "'long'", false},
      {"'long'", millis, false},
      {logical("long", "unknown"), millis, false},
  };
  for (const auto& [reader, writer, is_refused] : cases) {
    EXPECT_EQ(Reasons(RecordOf("R", FieldOf("a", reader)), RecordOf("R", FieldOf("a", writer))),
              is_refused ? "LOGICAL_TYPE_MISMATCH at R.a" : "")
        << reader << " reads " << writer;
  }
}

TEST(AvroResolution, NamesTheRuleAndTheField) {
  const std::string a = FieldOf("a", "'int'");
  const std::string b = FieldOf("b", "'int'");
  const auto named = [](const std::string& kind, const std::string& name, const std::string& rest) {
    return Cat("{'type':'", kind, "','name':'", name, "',", rest, "}");
  };
  struct Case {
    std::string reader, writer, reasons;
  };
  const Case cases[] = {
      {RecordOf("R", a), RecordOf("other.R", b + "," + a), ""},
      {RecordOf("R", a), RecordOf("R", b), "READER_FIELD_MISSING_DEFAULT_VALUE at R.a"},
      {RecordOf("R", FieldOf("a", "'int'", "'default':0")), RecordOf("R", b), ""},
      {RecordOf("R", FieldOf("a", "'int'", "'aliases':['a','b']")), RecordOf("R", b), ""},
      {RecordOf("R", FieldOf("a", "'int'", "'aliases':['b']")), RecordOf("R", a + "," + b),
       "AMBIGUOUS_FIELD_ALIAS at R.a"},
      {RecordOf("R", a + "," + b),
       RecordOf("R", FieldOf("a", "'long'") + "," + FieldOf("b", "'long'")),
       "TYPE_MISMATCH at R.a,TYPE_MISMATCH at R.b"},
      {named("fixed", "n.G", "'size':1,'aliases':['F']"), named("fixed", "n.F", "'size':1"), ""},
      {named("fixed", "n.G", "'size':2,'aliases':['F']"), named("fixed", "m.F", "'size':1"),
       "NAME_MISMATCH at G,FIXED_SIZE_MISMATCH at G"},
      {named("enum", "E", "'symbols':['A']"), named("enum", "E", "'symbols':['B']"),
       "MISSING_ENUM_SYMBOLS at E"},
      {named("enum", "E", "'symbols':['A'],'default':'A'"), named("enum", "E", "'symbols':['B']"),
       ""},
      {"['null','double']", "['int','null']", ""},
      {"['null','int']", "'long'", "MISSING_UNION_BRANCH at union"},
      {"'int'", "['null','int']", "TYPE_MISMATCH at int"},
      {MapOf("'int'"), ArrayOf("'int'"), "TYPE_MISMATCH at map"},
      {Cat("[", RecordOf("m.R", a), ",", RecordOf("n.R", b), "]"), RecordOf("R", b), ""},
      {RecordOf("Car", FieldOf("owner", Cat("['null',", ArrayOf(RecordOf("R", a)), "]"))),
       RecordOf("Car", FieldOf("owner", ArrayOf(RecordOf("R", b)))),
       "READER_FIELD_MISSING_DEFAULT_VALUE at Car.owner.a"},
  };
  for (const auto& [reader, writer, reasons] : cases) {
    EXPECT_EQ(Reasons(reader, writer), reasons) << reader << " reads " << writer;
  }
}

TEST(AvroResolution, AdvisesAChangeOfTheNewerSchema) {
  const auto with = Avro(RecordOf("R", FieldOf("a", "'int'")));
  const auto without = Avro(RecordOf("R", ""));
  const Incompatibility added = with->WhyCantRead(*without, {.is_reader_newer = true}).at(0);
  EXPECT_THAT(added.problem, testing::StartsWith("The old schema doesn't write the field a"));
  EXPECT_THAT(added.advice, testing::StartsWith("Give the field a default."));
  const Incompatibility removed = with->WhyCantRead(*without, {.is_reader_newer = false}).at(0);
  EXPECT_THAT(removed.problem, testing::StartsWith("The new schema doesn't write the field a"));
  EXPECT_THAT(removed.advice, testing::StartsWith("Keep the field."));
}

TEST(AvroResolution, ACycleIsCompatibleUnlessSomethingInItIsNot) {
  const auto list = [](const std::string& type) {
    return RecordOf("L", FieldOf("next", "['null','L']") + "," + FieldOf("value", type));
  };
  EXPECT_EQ(Reasons(list("'long'"), list("'int'")), "");
  EXPECT_EQ(Reasons(list("'int'"), list("'long'")), "TYPE_MISMATCH at L.value");
}

// A search in depth would assume that m.A fits, remember that B fits, and then choose n.A.
TEST(AvroResolution, AFailedBranchLeavesNoWrongVerdict) {
  const std::string b = FieldOf("b", RecordOf("B", FieldOf("a", ArrayOf("'A'"))));
  const auto both = [](const std::string& first) {
    return RecordOf("R", FieldOf("first", first) + "," + FieldOf("second", "'m.B'"));
  };
  const std::string demanding = RecordOf("m.A", b + "," + FieldOf("x", "'int'"));
  EXPECT_EQ(
      Reasons(both(Cat("[", demanding, ",", RecordOf("n.A", ""), "]")), both(RecordOf("m.A", b))),
      "READER_FIELD_MISSING_DEFAULT_VALUE at R.second.a.x");
}

TEST(AvroResolution, ComparesASharedTypeOnce) {
  const auto narrow = Avro("'T60'", Doublings(60, FieldOf("x", "'int'")));
  const auto wide = Avro("'T60'", Doublings(60, FieldOf("x", "'long'")));
  EXPECT_EQ(Reasons(*wide, *narrow), "");
  EXPECT_EQ(narrow->WhyCantRead(*wide, {}).size(), 1u);
}

TEST(AvroResolution, ComparesHugeSchemas) {
  const auto events =
      Avro(Cat("[", ListOf(5000, [](int i) { return RecordOf(Cat("E", i), ""); }), "]"));
  EXPECT_EQ(Reasons(*events, *events), "");
  const auto wide =
      Avro(RecordOf("R", ListOf(8000, [](int i) { return FieldOf(Cat("f", i), "'int'"); })));
  EXPECT_EQ(Reasons(*wide, *wide), "");
  EXPECT_EQ(wide->WhyCantRead(*Avro(RecordOf("R", "")), {}).size(), kIncompatibilitiesMax);
}

TEST(AvroResolution, GivesUpOnMillionsOfPairs) {
  const std::string twins = ListOf(2000, [](int i) { return RecordOf(Cat("n", i, ".E"), ""); });
  EXPECT_EQ(Reasons(Cat("[", twins, "]"), Cat("[", twins, "]")), "TOO_COMPLEX at union");
}

}  // namespace
}  // namespace catamaran::schema
