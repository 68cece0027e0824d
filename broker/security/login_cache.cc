#include "broker/security/login_cache.h"

#include <utility>

#include "broker/security/scram.h"

namespace catamaran::broker {

LoginCache::LoginCache(const Clock* clock)
    : clock_(clock), secret_(SecureRandomBytes(32)), young_since_(clock->Now()) {}

// An HMAC would take several times as long. It adds nothing while no hash leaves the process.
std::string LoginCache::KeyOf(std::initializer_list<std::string_view> parts) const {
  std::string input;
  input.reserve(256);
  input += secret_;
  for (std::string_view part : parts) input.append(std::to_string(part.size()) + ':').append(part);
  std::string key = Digest(ScramHash::kSha256, input);
  Wipe(input);
  return key;
}

std::optional<Caller> LoginCache::Find(const std::string& key) {
  MutexLock lock(&mu_);
  MaybeBeginGeneration();
  if (auto found = young_.find(key); found != young_.end()) return found->second;
  auto entry = old_.extract(key);
  if (entry.empty()) return std::nullopt;
  AddToYoung(key, entry.mapped());
  return std::move(entry.mapped());
}

void LoginCache::Add(const std::string& key, const Caller& caller) {
  MutexLock lock(&mu_);
  MaybeBeginGeneration();
  AddToYoung(key, caller);
}

void LoginCache::MaybeBeginGeneration() {
  const Duration age = clock_->Now() - young_since_;
  if (young_bytes_ < kGenerationBytes && age < kGenerationAge) return;
  old_ = std::exchange(young_, {});
  if (age >= 2 * kGenerationAge) old_.clear();
  young_bytes_ = 0;
  young_since_ = clock_->Now();
}

void LoginCache::AddToYoung(const std::string& key, const Caller& caller) {
  if (!young_.insert_or_assign(key, caller).second) return;
  young_bytes_ += 2 * sizeof(Caller) + caller.principal.size();  // with the key and free slots
  for (const std::string& group : caller.groups) young_bytes_ += sizeof(group) + group.size();
}

}  // namespace catamaran::broker
