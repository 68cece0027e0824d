#include "client/cli/report/deletion_report.h"

#include <algorithm>

#include "catamaran/v1/topic_service.pb.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using Preview = v1::TopicDeletionPreview;

// Pointers to `items`, the highest `weight` first.
template <class T, class Weight>
std::vector<const T*> HeaviestFirst(const google::protobuf::RepeatedPtrField<T>& items,
                                    const Weight& weight) {
  std::vector<const T*> sorted;
  for (const T& item : items) sorted.push_back(&item);
  std::stable_sort(sorted.begin(), sorted.end(),
                   [&](const T* a, const T* b) { return weight(*a) > weight(*b); });
  return sorted;
}

std::string SizeInParentheses(int64_t bytes) {
  return bytes > 0 ? Cat(" (", FormatBytes(static_cast<double>(bytes)), ")") : "";
}

std::string AmountOfLoss(const Preview& preview, Deleted deleted) {
  const std::string& topic = preview.topic();
  const int64_t records = preview.records();
  const bool is_complete = preview.incomplete().empty();
  if (records == 0 && !is_complete)
    return Cat("This deletes an unknown number of records of ", topic);
  if (records == 0 && deleted == Deleted::kWholeTopic)
    return Cat("Topic ", topic, " has no records");
  if (records == 0) return Cat("This deletes no records of ", topic, " now, but can do so later");
  const std::string size = SizeInParentheses(preview.bytes());
  if (preview.is_upper_limit() && is_complete)
    return Cat("This deletes up to ", Plural(records, "record"), " of ", topic, size);
  if (!is_complete) return Cat("This can delete ", Plural(records, "record"), " of ", topic, size);
  if (records < preview.total_records()) {
    return Cat("This deletes ", FormatCount(records), " of the ",
               Plural(preview.total_records(), "record"), " of ", topic, size);
  }
  if (records == 1) return Cat("This deletes the only record of ", topic, size);
  return Cat("This deletes all ", Plural(records, "record"), " of ", topic, size);
}

std::string SentenceOfReader(const Preview& preview, const Preview::Reader& reader) {
  const std::string reads =
      Cat(reader.is_queue() ? "Queue " : "Group ", reader.name(), " reads ", preview.topic());
  const char* const done = reader.is_queue() ? "finished" : "read";
  if (preview.records() == 0) return reads + ".";
  if (!reader.has_unread_records())
    return Cat(reads, ", and might not have ", done, " these records.");
  if (reader.unread_records() == 0) return Cat(reads, ", and has ", done, " these records.");
  return Cat(reads, ", and hasn't ", done, " ", FormatCount(reader.unread_records()),
             " of these records.");
}

void AddSentencesOfReaders(const Preview& preview, std::vector<std::string>* sentences) {
  // A reader whose progress isn't known comes before those that have read everything.
  const auto readers = HeaviestFirst(preview.readers(), [](const Preview::Reader& reader) {
    return std::pair(reader.unread_records(), !reader.has_unread_records());
  });
  const int named = std::min(preview.readers_size(), kPreviewedReadersMax);
  for (int i = 0; i < named; ++i)
    sentences->push_back(SentenceOfReader(preview, *readers[static_cast<size_t>(i)]));
  if (named == preview.readers_size()) return;
  sentences->push_back(Cat("'catamaran topic describe ", preview.topic(), "' shows ",
                           Plural(preview.readers_size() - named, "more reader"), "."));
}

std::string SentenceOfDeadLetters(const Preview& preview, Deleted deleted) {
  const int others = preview.dead_letters_of_size() - 1;
  return Cat("The dead letters of queue ", preview.dead_letters_of(0),
             others > 0 ? Cat(" and of ", Plural(others, "other queue")) : std::string(), " go to ",
             preview.topic(), ".",
             deleted == Deleted::kWholeTopic
                 ? " Without it, they can't be written, and work stops at 10,000 of a partition."
                 : "");
}

}  // namespace

std::vector<std::string> DescribeDeletion(const Preview& preview, Deleted deleted) {
  std::vector<std::string> sentences = {AmountOfLoss(preview, deleted)};
  if (deleted == Deleted::kRecords)
    sentences[0] += ": " + Join({preview.reasons().begin(), preview.reasons().end()}, "; ");
  sentences[0] += ".";
  if (preview.bucket_records() > 0) {
    sentences.push_back(Cat("The bucket has ", FormatCount(preview.bucket_records()),
                            " of these records of ", preview.topic(),
                            SizeInParentheses(preview.bucket_bytes()), "."));
  }
  if (!preview.incomplete().empty()) {
    sentences.push_back(Cat("Records or readers of ", preview.topic(),
                            " might be missing from this count: ", preview.incomplete(),
                            preview.incomplete().ends_with('.') ? "" : "."));
  }
  AddSentencesOfReaders(preview, &sentences);
  sentences.insert(sentences.end(), preview.jobs_at_risk().begin(), preview.jobs_at_risk().end());
  if (!preview.dead_letters_of().empty())
    sentences.push_back(SentenceOfDeadLetters(preview, deleted));
  if (preview.is_protected())
    sentences.push_back(
        Cat("Topic ", preview.topic(), " is protected, so the cluster refuses this."));
  for (std::string& sentence : sentences) sentence = Printable(sentence);
  return sentences;
}

std::vector<std::string> DescribeDeletions(const v1::PreviewDeletionResponse& previews) {
  std::vector<std::string> sentences;
  int topics = 0;
  int64_t other_records = 0, other_bytes = 0;
  bool is_complete = true;
  const auto weight = [](const Preview& topic) {
    return std::pair(!topic.jobs_at_risk().empty(), topic.records());
  };
  for (const Preview* each : HeaviestFirst(previews.topics(), weight)) {
    if (++topics <= kPreviewedTopicsMax) {
      for (std::string& sentence : DescribeDeletion(*each))
        sentences.push_back(std::move(sentence));
      continue;
    }
    other_records += each->records();
    other_bytes += each->bytes();
    is_complete &= each->incomplete().empty();
  }
  if (topics > kPreviewedTopicsMax) {
    sentences.push_back(Cat("This affects ", Plural(topics - kPreviewedTopicsMax, "more topic"),
                            ", and can delete ", Plural(other_records, "record"),
                            SizeInParentheses(other_bytes), is_complete ? "" : " or more",
                            " there now."));
  }
  if (previews.unlisted_topic_count() > 0) {
    sentences.push_back(Cat("This can delete records of ",
                            Plural(previews.unlisted_topic_count(), "topic"),
                            " in the trash, or that you aren't allowed to describe."));
  }
  return sentences;
}

}  // namespace catamaran::cli
