#include "tests/sim/storage/causes.h"

#include "base/text.h"
#include "storage/log/torn_ends.h"
#include "storage/segment/destruction.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage_sim {
namespace {

using storage::Cause;

// Whether any file in the folder but `except` has the batch's bytes. A bad sector hides a file.
bool HasCopy(FileSystem& disk, const std::string& folder, const std::string& except,
             std::string_view body) {
  for (const FileInfo& file : disk.List(folder).value_or(std::vector<FileInfo>())) {
    const std::string path = folder.empty() ? file.name : Cat(folder, "/", file.name);
    if (file.is_directory) {
      if (HasCopy(disk, path, except, body)) return true;
    } else if (path != except && file.size >= body.size()) {
      storage::PooledFile pooled(disk, path);
      storage::FileWindow window(pooled, file.size);
      for (uint64_t at = 0; at < file.size;) {
        const std::string_view piece = window.At(at, file.size).value_or("");
        // Most of a journal is zeros, so a search is slow if its text begins with one.
        if (piece.find(body.substr(body.find_first_not_of('\0'))) != piece.npos) return true;
        at = piece.empty() ? storage::NextBlock(at) : at + piece.size();
      }
    }
  }
  return false;
}

// Whether the cause lets a committed batch go that nobody has deleted.
bool Excuses(Cause cause, World& world, int broker, const std::string& path,
             std::string_view body) {
  switch (cause) {
    case Cause::kCompacted:
      return world.setting.compacts;
    case Cause::kKeptAside:
      return HasCopy(*world.disks[broker], "", path, body);
    case Cause::kUnfinished:
      return world.setting.compacts || HasCopy(*world.disks[broker], "", path, body);
    case Cause::kReplaced:  // a follower also truncates what it can't compare, and copies it again
    case Cause::kElsewhere:
      for (int other = 0; other < std::ssize(world.disks); ++other) {
        if (HasCopy(*world.disks[other], "", other == broker ? path : "", body)) return true;
      }
      return world.setting.compacts;
    case Cause::kDeleted:
    case Cause::kUnassigned:
    case Cause::kNoBatch:
    case Cause::kTorn:
      return false;
  }
  return false;
}

}  // namespace

void CheckDestruction(World& world, int broker, const std::string& path, uint64_t from) {
  const std::optional<Cause> cause = storage::RunningDestruction();
  const std::string place = Cat("broker ", broker, ", ", path, " from byte ", from);
  if (!cause.has_value()) return world.outcome.Fail("bytes are destroyed without a cause", place);
  const std::string directory = ParentDirectory(path);
  const std::string file = path.substr(directory.size() + 1);
  const int partition = ParseNumber<int32_t>(directory.substr(directory.rfind('-') + 1)).value();
  const History& history = world.histories[partition];
  const auto torn = storage::ParseTornFileName(file);
  sim::SimFileSystem& disk = *world.disks[broker];
  const storage::SegmentView view{
      .files = std::make_shared<storage::SegmentFiles>(
          disk, directory,
          torn ? torn->segment : storage::ParseSegmentFileName(file, storage::kLogSuffix).value(),
          torn ? storage::TornSuffix(torn->number) : std::string(storage::kLogSuffix)),
      .key = {world.controller.id(partition), SaltOf(broker)},
      .end = Offset(INT64_MAX),
      .bytes = disk.Stat(path)->size,
      .purpose = storage::SegmentView::Purpose::kRecovery};
  using Found = storage::SegmentCursor::Step;
  storage::SegmentCursor cursor(view, view.Begin(), view.bytes);
  for (Found step; (step = cursor.Next().value_or(Found::kEnd)) != Found::kEnd;) {
    if (step == Found::kDamage || cursor.next_place().position <= from) continue;
    const BatchHeader& header = cursor.batch().header();
    const auto batch = history.written().find({header.base_offset, header.leader_epoch});
    if (batch == history.written().end() || !history.IsCommitted(batch->second) ||
        header.next_offset() <= history.deletion_asked ||
        Excuses(*cause, world, broker, path, cursor.batch().bytes().substr(kBodyAt))) {
      continue;
    }
    return world.outcome.Fail(
        "a committed batch is destroyed for a cause that isn't true",
        Cat(place, ": offset ", header.base_offset.value(), ", cause ", static_cast<int>(*cause)));
  }
}

}  // namespace catamaran::storage_sim
