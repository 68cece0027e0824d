#include "broker/tier/store/folder_backend.h"

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {
namespace {

absl::Status PutFile(FileSystem& fs, const std::string& key, const Buffer& bytes) {
  for (size_t slash = key.find('/'); slash != key.npos; slash = key.find('/', slash + 1)) {
    CATAMARAN_RETURN_IF_ERROR(fs.MakeDirectory(key.substr(0, slash)));
    // Also if it existed, since another broker might just have made it.
    CATAMARAN_RETURN_IF_ERROR(fs.SyncDirectory(ParentDirectory(key.substr(0, slash))));
  }
  return WriteFileAtomically(fs, key, bytes.view());
}

absl::Status GetFile(FileSystem& fs, const StoreRequest& request, Buffer* result) {
  std::string bytes;
  if (const std::optional<ObjectRange>& range = request.range) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto file, fs.Open(request.key, OpenMode::kRead));
    bytes.resize(range->length);
    CATAMARAN_ASSIGN_OR_RETURN(const size_t read,
                               file->ReadAt(range->position, bytes.data(), bytes.size()));
    if (read < bytes.size()) return ShortObject(request.key, *range);
  } else {
    CATAMARAN_ASSIGN_OR_RETURN(bytes, ReadWholeFile(fs, request.key, kObjectBytesMax));
  }
  *result = Buffer::FromString(std::move(bytes));
  return absl::OkStatus();
}

// Adds the files whose keys come after `after`, until the page is full.
absl::Status ListFiles(FileSystem& fs, const std::string& folder, const std::string& after,
                       size_t objects_max, ObjectPage* page) {
  absl::StatusOr<std::vector<FileInfo>> files = fs.List(folder.substr(0, folder.size() - 1));
  if (!files.ok()) return absl::IsNotFound(files.status()) ? absl::OkStatus() : files.status();
  for (FileInfo& file : *files) file.name = Cat(folder, file.name, file.is_directory ? "/" : "");
  absl::c_sort(*files, [](const FileInfo& a, const FileInfo& b) { return a.name < b.name; });
  for (const auto& [key, is_directory, size] : *files) {
    if (!page->next.empty()) break;
    if (is_directory && (key > after || after.starts_with(key))) {
      CATAMARAN_RETURN_IF_ERROR(ListFiles(fs, key, after, objects_max, page));
    } else if (key > after && !key.ends_with(".tmp")) {
      page->objects.push_back({key, size});
      if (page->objects.size() == objects_max) page->next = key;
    }
  }
  return absl::OkStatus();
}

absl::Status DeleteFile(FileSystem& fs, const std::string& key) {
  absl::Status status = fs.Remove(key);
  if (status.ok() || absl::IsNotFound(status)) status = fs.SyncDirectory(ParentDirectory(key));
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

// Runs each attempt as one job of the pool. It has no state, so a folder can come and go.
class FolderBackend final : public StoreBackend {
 public:
  explicit FolderBackend(FolderOptions options) : options_(std::move(options)) {}

  void Try(const StoreRequest& request, MonotonicTime, Done done) override {
    const auto result = std::make_shared<absl::StatusOr<StoreResult>>();
    options_.pool->Submit(
        request.verb == StoreRequest::Verb::kGet ? IoLane::kRead : IoLane::kWrite,
        [this, &request, result] { *result = Run(request); }, options_.executor,
        [result, done = std::move(done)]() mutable { done(std::move(*result)); });
  }

 private:
  absl::StatusOr<StoreResult> Run(const StoreRequest& request) const {
    const absl::StatusOr<std::shared_ptr<FileSystem>> fs = options_.open();
    if (!fs.ok()) {
      return StoreError(
          {.problem = absl::IsNotFound(fs.status()) ? "The bucket's folder doesn't exist."
                                                    : "The folder can't be opened.",
           .advice = "Create or mount it for the broker's user, or correct tier.url."});
    }
    StoreResult result;
    const absl::Status status = RunOn(**fs, request, &result);
    if (status.ok()) return result;
    if (request.verb == StoreRequest::Verb::kGet) {
      if (absl::IsNotFound(status)) return MissingObject(request.key);
      if (ReasonOf(status) == Reason::kCorruptLog) return status;
    }
    return StoreError(
        {.problem = Shown(Cat(status.message())),
         .advice = "Check the permissions and the free space of the folder in tier.url."});
  }

  absl::Status RunOn(FileSystem& fs, const StoreRequest& request, StoreResult* result) const {
    switch (request.verb) {
      case StoreRequest::Verb::kPut:
        return PutFile(fs, request.key, request.bytes);
      case StoreRequest::Verb::kGet:
        return GetFile(fs, request, &result->bytes);
      case StoreRequest::Verb::kList:
        return ListFiles(fs, request.key, request.page,
                         std::min(request.page_objects_max, options_.page_objects), &result->page);
      case StoreRequest::Verb::kDelete:
        break;
    }
    return DeleteFile(fs, request.key);
  }

  const FolderOptions options_;
};

}  // namespace

std::unique_ptr<StoreBackend> MakeFolderBackend(FolderOptions options) {
  return std::make_unique<FolderBackend>(std::move(options));
}

}  // namespace catamaran::broker
