// ChunkedList and TopicIndex beside std::vector and std::map: the same contents after random
// changes, while every earlier copy stays what it was.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/random.h"
#include "gtest/gtest.h"
#include "metadata/image/broker_list.h"
#include "metadata/image/chunked_list.h"
#include "metadata/image/list_changes.h"
#include "metadata/image/topic_index.h"

namespace catamaran::metadata {
namespace {

TEST(BrokerList, GoesForAVector) {
  const BrokerList few{BrokerId(1), BrokerId(2)};
  const std::vector<BrokerId> vector = few;
  EXPECT_EQ(vector, (std::vector<BrokerId>{BrokerId(1), BrokerId(2)}));
  EXPECT_EQ(few, vector);
  EXPECT_NE(few, BrokerList());
  BrokerList many;
  for (int32_t i = 0; i < 9; ++i) many.push_back(BrokerId(i));
  BrokerList copy = many;
  copy.erase(std::remove(copy.begin(), copy.end(), BrokerId(4)), copy.end());
  EXPECT_EQ(copy.size(), 8u);
  EXPECT_EQ(many.size(), 9u);
  copy = {BrokerId(7)};
  EXPECT_EQ(copy.front(), BrokerId(7));
}

TEST(BrokerList, LikeAVector) {
  Random random(3);
  for (int round = 0; round < 300; ++round) {
    BrokerList list;
    std::vector<BrokerId> model;
    for (int step = 0; step < 40; ++step) {
      const BrokerId id(static_cast<int32_t>(random.Below(6)));
      switch (random.Below(6)) {
        case 0:
        case 1:
          list.push_back(id);
          model.push_back(id);
          break;
        case 2: {
          const std::vector<BrokerId> more{id, BrokerId(9)};
          const size_t at = random.Below(model.size() + 1);
          list.insert(list.begin() + at, more.begin(), more.end());
          model.insert(model.begin() + static_cast<std::ptrdiff_t>(at), more.begin(), more.end());
          break;
        }
        case 3:
          list.erase(std::remove(list.begin(), list.end(), id), list.end());
          model.erase(std::remove(model.begin(), model.end(), id), model.end());
          break;
        case 4: {
          BrokerList copy = list;
          BrokerList moved = std::move(list);
          list = random.OneIn(2) ? std::move(moved) : copy;
          break;
        }
        default:
          if (random.OneIn(4)) {
            list.clear();
            model.clear();
          }
      }
      ASSERT_EQ(list, model);
      ASSERT_EQ(list.size(), model.size());
      ASSERT_EQ(list.empty(), model.empty());
    }
  }
}

using List = ChunkedList<std::string, 4>;

std::vector<std::string> Contents(const List& list) { return {list.begin(), list.end()}; }

TEST(ChunkedList, LikeAVectorAndCopiesStay) {
  Random random(1);
  List list;
  std::vector<std::string> model;
  std::vector<std::pair<List, std::vector<std::string>>> copies;
  for (int round = 0; round < 400; ++round) {
    List next = list;
    List::Editor editor(&next);
    for (uint64_t i = random.Below(6); i > 0; --i) {
      const std::string text = std::to_string(random.Next());
      if (model.empty() || (model.size() < 60 && random.OneIn(2))) {
        editor.PushBack(text);
        model.push_back(text);
      } else {
        const size_t at = random.Below(model.size());
        editor.Mutable(at) = text;
        model[at] = text;
      }
    }
    editor.Finish();
    list = next;
    ASSERT_EQ(Contents(list), model);
    ASSERT_EQ(list.size(), model.size());
    ASSERT_EQ(list.empty(), model.empty());
    if (!model.empty()) {
      EXPECT_EQ(list.front(), model.front());
      EXPECT_EQ(list.back(), model.back());
      EXPECT_EQ(list[model.size() / 2], model[model.size() / 2]);
    }
    copies.emplace_back(list, model);
  }
  for (const auto& [copy, contents] : copies) ASSERT_EQ(Contents(copy), contents);
}

TEST(ChunkedList, AChangeSharesTheOtherChunks) {
  List before;
  List::Editor fill(&before);
  for (int i = 0; i < 14; ++i) fill.PushBack(std::to_string(i));
  fill.Finish();
  List after = before;
  List::Editor editor(&after);
  EXPECT_EQ(&after[5], &before[5]) << "reading copies nothing";
  editor.Mutable(5) = "five";
  editor.Mutable(6) = "six";
  editor.Finish();
  for (size_t i = 0; i < before.size(); ++i) {
    EXPECT_EQ(&before[i] == &after[i], i < 4 || i > 7) << i;
  }
  EXPECT_EQ(before[5], "5");
  EXPECT_FALSE(before == after);
  List again = after;
  List::Editor back(&again);
  back.Mutable(5) = "5";
  back.Mutable(6) = "6";
  EXPECT_TRUE(before == again) << "equal by elements";
}

struct CountsComparisons {
  int value = 0;
  int* comparisons = nullptr;
  bool operator==(const CountsComparisons& other) const {
    ++*comparisons;
    return value == other.value;
  }
};

TEST(ChunkedList, FindsChangesWithoutReadingSharedChunks) {
  using Counting = ChunkedList<CountsComparisons, 4>;
  int comparisons = 0;
  Counting before;
  Counting::Editor fill(&before);
  for (int i = 0; i < 102; ++i) fill.PushBack({i, &comparisons});
  fill.Finish();
  EXPECT_EQ(ChangedIndexes(Counting(), before).size(), 102u);
  EXPECT_TRUE(ChangedIndexes(before, before).empty());
  EXPECT_EQ(comparisons, 0);

  Counting after = before;
  Counting::Editor editor(&after);
  editor.Mutable(7).value = -1;
  editor.Mutable(40).value = 40;
  for (int i = 102; i < 105; ++i) editor.PushBack({i, &comparisons});
  editor.Finish();
  EXPECT_EQ(ChangedIndexes(before, after), (std::vector<size_t>{7, 102, 103, 104}));
  EXPECT_EQ(comparisons, 4 + 4 + 2) << "the three chunks that were copied";
}

struct Named {
  std::string name;
  int value = 0;
  bool operator==(const Named&) const = default;
};
struct ByName {
  using Ref = std::shared_ptr<const Named>;
  using Key = std::string;
  using KeyView = std::string_view;
  static const Key& KeyOf(const Ref& ref) { return ref->name; }
};
using Index = TopicIndex<ByName>;
using Model = std::map<std::string, int, std::less<>>;

Model ModelOf(const Index& index) {
  Model model;
  std::string_view last;
  for (const auto& [name, ref] : index) {
    EXPECT_TRUE(model.empty() || last < name) << "in order";
    last = name;
    model[name] = ref->value;
  }
  EXPECT_EQ(index.size(), model.size());
  EXPECT_EQ(index.empty(), model.empty());
  return model;
}

// Longer than what a string holds in place, so that a view into a dead one is found.
std::string NameOf(uint64_t number) { return "a-name-of-some-length-" + std::to_string(number); }

void CheckLookUps(const Index& index, const Model& model, uint64_t names) {
  for (uint64_t i = 0; i < names; ++i) {
    const std::string name = NameOf(i);
    const auto expected = model.find(name);
    const Index::Ref found = index.Get(name);
    ASSERT_EQ(found != nullptr, expected != model.end()) << name;
    ASSERT_EQ(index.count(name), model.count(name));
    if (found != nullptr) {
      ASSERT_EQ(found->value, expected->second);
    }
    const auto after = model.upper_bound(name);
    const auto it = index.upper_bound(name);
    ASSERT_EQ(it == index.end(), after == model.end()) << name;
    if (it != index.end()) {
      ASSERT_EQ(it->first, after->first);
    }
  }
}

// With `keep`, all earlier copies live on; else what is replaced dies at once.
void CheckRandomChanges(bool keep) {
  Random random(2);
  constexpr uint64_t kNames = 900;
  Index index;
  Model model;
  std::vector<std::pair<Index, Model>> copies;
  int serial = 0;
  for (int round = 0; round < 300; ++round) {
    Index next = index;
    Index::Editor editor(&next);
    const bool shrink = round % 100 >= 60;  // grows and nearly empties, again and again
    for (int i = 0; i < 30; ++i) {
      const std::string name = NameOf(random.Below(kNames));
      if (random.OneIn(shrink ? 10 : 2) || (!shrink && random.OneIn(3))) {
        editor.Set(std::make_shared<const Named>(Named{name, ++serial}));
        model[name] = serial;
      } else {
        const std::string gone = !shrink || model.empty() ? name : model.upper_bound("")->first;
        editor.Erase(gone);
        model.erase(gone);
      }
    }
    index = next;
    ASSERT_EQ(ModelOf(index), model);
    if (round % 10 == 0) CheckLookUps(index, model, kNames);
    if (keep) copies.emplace_back(index, model);
  }
  for (const auto& [copy, contents] : copies) ASSERT_EQ(ModelOf(copy), contents);
}

TEST(TopicIndex, LikeAMapAndCopiesStay) { CheckRandomChanges(true); }
TEST(TopicIndex, LikeAMapAndWhatIsReplacedDies) { CheckRandomChanges(false); }

TEST(TopicIndex, EqualByContentsHoweverItGrew) {
  Index up;
  Index down;
  Index::Editor up_editor(&up);
  Index::Editor down_editor(&down);
  for (int i = 0; i < 500; ++i) up_editor.Set(std::make_shared<const Named>(Named{NameOf(i), i}));
  for (int i = 999; i >= 0; --i) {
    down_editor.Set(std::make_shared<const Named>(Named{NameOf(i), i}));
  }
  EXPECT_FALSE(up == down);
  for (int i = 500; i < 1'000; ++i) down_editor.Erase(NameOf(i));
  EXPECT_TRUE(up == down);
  down_editor.Set(std::make_shared<const Named>(Named{NameOf(250), -1}));
  EXPECT_FALSE(up == down);
}

TEST(TopicIndex, EmptyHasNothing) {
  Index index;
  Index::Editor editor(&index);
  editor.Erase("a");
  EXPECT_TRUE(index.begin() == index.end());
  EXPECT_TRUE(index.lower_bound("a") == index.end());
  EXPECT_EQ(index.Get("a"), nullptr);
  editor.Set(std::make_shared<const Named>(Named{"a", 1}));
  editor.Erase("a");
  EXPECT_TRUE(index.empty());
  EXPECT_TRUE(index == Index());
}

}  // namespace
}  // namespace catamaran::metadata
