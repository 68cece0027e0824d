#include "broker/security/certificates.h"

#include <chrono>
#include <filesystem>
#include <fstream>
#include <utility>

#include "base/error.h"
#include "base/net/mutual_tls.h"
#include "base/periodic.h"
#include "base/text.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {
namespace {

constexpr Duration kLookAtFilesEvery = std::chrono::seconds(1);
constexpr size_t kPemFileBytesMax = 1 << 20;

absl::StatusOr<std::string> ReadPemFile(const std::string& path) {
  const auto unusable = [&path](const std::string& why) {
    return MakeError(Reason::kInvalidConfig, Cat("The file ", path, " ", why, "."));
  };
  std::error_code error;
  const size_t size = std::filesystem::file_size(path, error);  // fails for a pipe, too
  if (error) return unusable(Cat("can't be read (", error.message(), ")"));
  if (size == 0) return unusable("is empty");
  if (size > kPemFileBytesMax) return unusable("is larger than 1 MiB");
  std::string text(size, '\0');
  if (!std::ifstream(path, std::ios::binary)
           .read(text.data(), static_cast<std::streamsize>(size))) {
    return unusable("can't be read by the broker's user");
  }
  return text;
}

absl::StatusOr<TlsMaterial> ReadMaterial(const CertificateFiles& files) {
  TlsMaterial material;
  CATAMARAN_ASSIGN_OR_RETURN(material.certificate, ReadPemFile(files.certificate));
  CATAMARAN_ASSIGN_OR_RETURN(material.key, ReadPemFile(files.key));
  if (!files.authorities.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(material.authorities, ReadPemFile(files.authorities));
  }
  return material;
}

std::string NamesOfFiles(const CertificateFiles& files) {
  return Cat(files.certificate, ", ", files.key, files.authorities.empty() ? "" : ", ",
             files.authorities);
}

}  // namespace

Certificates::Certificates(CertificateFiles files, const Clock* clock, Counters* counters)
    : files_(std::move(files)), clock_(clock), counters_(counters), seen_(ReadMaterial(files_)) {}

absl::StatusOr<std::unique_ptr<Certificates>> Certificates::Load(CertificateFiles files,
                                                                 const Clock* clock,
                                                                 Counters* counters) {
  std::unique_ptr<Certificates> loaded(new Certificates(std::move(files), clock, counters));
  auto first = loaded->Judge();
  if (!first.ok()) {
    return MakeError(Reason::kInvalidConfig,
                     Cat("The certificates for ", loaded->purpose(), " can't be used. ",
                         first.status().message(), " Check ", NamesOfFiles(loaded->files_), "."));
  }
  loaded->Set(*std::move(first), "");
  return loaded;
}

std::shared_ptr<const TlsContext> Certificates::Current() const {
  MutexLock lock(&mu_);
  return current_;
}

std::string Certificates::refusal() const {
  MutexLock lock(&mu_);
  return refusal_;
}

void Certificates::Set(std::shared_ptr<const TlsContext> current, std::string refusal) {
  MutexLock lock(&mu_);
  current_ = std::move(current);
  refusal_ = std::move(refusal);
}

absl::StatusOr<std::shared_ptr<const TlsContext>> Certificates::Judge() const {
  if (!seen_.ok()) return seen_.status();
  const TimestampMs now = clock_->WallNow();
  CATAMARAN_ASSIGN_OR_RETURN(auto context, TlsContext::Make(*seen_, now));
  if (!files_.broker_name.empty()) {
    CATAMARAN_RETURN_IF_ERROR(CheckForMutualTls(*context, files_.broker_name, now));
  }
  return context;
}

void Certificates::Look() {
  absl::StatusOr<TlsMaterial> read = ReadMaterial(files_);
  looks_ = read == seen_ ? looks_ + 1 : 1;
  seen_ = std::move(read);
  const std::shared_ptr<const TlsContext> old = Current();
  if (seen_.ok() && *seen_ == old->material()) return Set(old, "");
  if (looks_ < kLooksUntilUse) return;
  // Refused files are judged again each time, since a certificate can become valid.
  const auto judged = Judge();
  if (judged.ok()) {
    Set(*judged, "");
    Log(LogLevel::kInfo, "certificates_replaced",
        Cat("New connections with ", purpose(), " use the replaced certificates."),
        {{"files", NamesOfFiles(files_)}, {"expires", LogTimeText(expires().value())}});
  } else if (looks_ == kLooksUntilRefusal) {
    Set(old, std::string(judged.status().message()));
    counters_->Add(Counter::kCertificatesRefused);
    Log(LogLevel::kError, "certificates_refused",
        Cat("The replaced certificates for ", purpose(),
            " were refused, and the old ones stay in use. ", judged.status().message(),
            " Fix the files before the broker restarts: it can't start with them."),
        {{"files", NamesOfFiles(files_)}, {"old_expires", LogTimeText(expires().value())}});
  }
}

void Certificates::Watch(Executor* executor) {
  executor->PostAt(NextPeriod(clock_->Now(), kLookAtFilesEvery), [this, executor] {
    Look();
    Watch(executor);
  });
}

}  // namespace catamaran::broker
