#include "metadata/image/topic_places.h"

#include <algorithm>

#include "base/text.h"
#include "catamaran/internal/v1/metadata_records.pb.h"
#include "metadata/image/commands.h"

namespace catamaran::metadata {
namespace {

constexpr size_t kDirectoryIdCharacters = 8;

}  // namespace

std::string DirectoryFor(const std::string& name, TopicId id, const MetadataImage& image) {
  if (image.FindTopicByDirectory(name) == nullptr) return name;
  return Cat(name.substr(0, kTopicNameBytesMax - kDirectoryIdCharacters - 1), "+",
             id.uuid.ToString().substr(0, kDirectoryIdCharacters));
}

bool IsValidDirectory(std::string_view directory) {
  std::string as_name(directory);
  std::replace(as_name.begin(), as_name.end(), '+', '_');
  return ValidateTopicName(as_name, /*internal=*/true).ok();
}

std::vector<TopicRef> TrashByAge(const MetadataImage& image) {
  std::vector<TopicRef> topics;
  for (const auto& [directory, topic] : image.trash()) topics.push_back(topic);
  std::sort(topics.begin(), topics.end(), [](const TopicRef& a, const TopicRef& b) {
    return a->deletion->revision < b->deletion->revision;
  });
  return topics;
}

std::string AdviceIfInTrash(const TopicState& topic) {
  if (!topic.deletion) return "";
  return Cat(" Topic '", topic.name,
             "' is in the trash. If its records aren't needed, 'catamaran topic purge ", topic.name,
             " --id ", topic.id.uuid.ToString(),
             "' erases it. 'catamaran topic list --deleted' shows its size.");
}

void WriteDeletion(const TopicDeletion& deletion, internal::v1::TopicDeletionRecord* out) {
  out->set_revision(deletion.revision.value());
  out->set_principal(deletion.principal);
  out->set_time_ms(deletion.time.value());
  out->set_kept_ms(deletion.kept_ms);
  out->set_purge_time_ms(deletion.purge_time.value());
}

TopicDeletion ReadDeletion(const internal::v1::TopicDeletionRecord& record) {
  return {MetadataRevision(record.revision()), record.principal(), TimestampMs(record.time_ms()),
          record.kept_ms(), TimestampMs(record.purge_time_ms())};
}

void WriteTrashStay(const TrashStay& stay, internal::v1::TrashStayRecord* out) {
  out->set_ended_ms(stay.ended.value());
  out->set_length_ms(stay.length_ms);
}

TrashStay ReadTrashStay(const internal::v1::TrashStayRecord& record) {
  return {TimestampMs(record.ended_ms()), record.length_ms()};
}

}  // namespace catamaran::metadata
