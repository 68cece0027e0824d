#include "client/cli/bundle/archive.h"

#include "base/batch/batch.h"
#include "base/check.h"

namespace catamaran::cli {
namespace {

constexpr size_t kTarBlockBytes = 512;

// A field of `width` bytes has octal digits with leading zeros, and ends with a null byte.
void PutTarNumber(std::string* header, size_t at, size_t width, uint64_t number) {
  (*header)[at + width - 1] = '\0';
  for (size_t i = width - 1; i > 0; --i, number /= 8) {
    (*header)[at + i - 1] = static_cast<char>('0' + number % 8);
  }
}

// The offsets are those of "ustar Interchange Format" in POSIX's description of pax.
std::string TarHeaderOf(const ArchivedFile& file, TimestampMs now) {
  CATAMARAN_CHECK(file.path.size() <= kArchivedPathBytesMax, "the path fits its field");
  std::string header = file.path;
  header.resize(kTarBlockBytes, '\0');
  PutTarNumber(&header, 100, 8, 0600);
  PutTarNumber(&header, 108, 8, 0);  // user
  PutTarNumber(&header, 116, 8, 0);  // group
  PutTarNumber(&header, 124, 12, file.content.size());
  PutTarNumber(&header, 136, 12, static_cast<uint64_t>(now.value() / 1'000));
  header[156] = '0';  // a regular file
  header.replace(257, 5, "ustar");
  header.replace(263, 2, "00");
  header.replace(148, 8, 8, ' ');  // the checksum counts its own field as spaces
  uint64_t sum = 0;
  for (const char byte : header) sum += static_cast<unsigned char>(byte);
  PutTarNumber(&header, 148, 7, sum);
  return header;
}

}  // namespace

absl::StatusOr<std::string> MakeArchive(const std::vector<ArchivedFile>& files, TimestampMs now) {
  std::string tar;
  for (const ArchivedFile& file : files) {
    tar.append(TarHeaderOf(file, now)).append(file.content);
    tar.append((kTarBlockBytes - tar.size() % kTarBlockBytes) % kTarBlockBytes, '\0');
  }
  tar.append(2 * kTarBlockBytes, '\0');
  return Compress(Codec::kGzip, tar, std::nullopt);
}

}  // namespace catamaran::cli
