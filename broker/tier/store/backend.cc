#include "broker/tier/store/backend.h"

#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker {

absl::Status StoreError(const StoreTrouble& trouble) {
  return MakeError(Reason::kStorageFailed, trouble.problem,
                   {{"provider_code", trouble.provider_code},
                    {"advice", trouble.advice},
                    {"transient", trouble.is_transient ? "true" : "false"}});
}

StoreTrouble StoreTroubleOf(const absl::Status& error) {
  StoreTrouble trouble = {.problem = Cat(error.message())};
  const ErrorDetail detail = GetErrorDetail(error).value_or(ErrorDetail());
  for (const auto& [key, value] : detail.metadata) {
    if (key == "provider_code") trouble.provider_code = value;
    if (key == "advice") trouble.advice = value;
    if (key == "transient") trouble.is_transient = value == "true";
  }
  return trouble;
}

absl::Status MissingObject(std::string_view key) {
  return absl::NotFoundError(Cat("The bucket has no object ", key, "."));
}

absl::Status ShortObject(std::string_view key, ObjectRange range) {
  return MakeError(Reason::kCorruptLog,
                   Cat("The object ", key, " has fewer than ", range.end(), " bytes."));
}

}  // namespace catamaran::broker
