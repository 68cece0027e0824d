#include "storage/segment/cache_pool.h"

#include <algorithm>

namespace catamaran::storage {

void CachePool::SetCapacity(size_t capacity) {
  std::vector<std::shared_ptr<void>> evicted;
  MutexLock lock(&mu_);
  capacity_ = capacity;
  EvictLocked(0, &evicted);
}

void CachePool::LowerCapacity(size_t capacity) {
  std::vector<std::shared_ptr<void>> evicted;
  MutexLock lock(&mu_);
  capacity_ = std::min(capacity_, capacity);
  EvictLocked(0, &evicted);
}

void CachePool::EvictAll() {
  std::vector<std::shared_ptr<void>> evicted;
  MutexLock lock(&mu_);
  const size_t capacity = std::exchange(capacity_, 0);
  EvictLocked(0, &evicted);
  capacity_ = capacity;
}

size_t CachePool::capacity() const {
  MutexLock lock(&mu_);
  return capacity_;
}

size_t CachePool::used() const {
  MutexLock lock(&mu_);
  return used_;
}

void CachePool::EvictLocked(size_t cost, std::vector<std::shared_ptr<void>>* evicted) {
  size_t chances = recent_.size();  // a bound, since other threads keep using the slots
  while (used_ + cost > capacity_ && !recent_.empty()) {
    CacheSlot* const slot = recent_.back();
    if (chances > 0 && slot->TakeUsed()) {
      --chances;
      recent_.splice(recent_.begin(), recent_, slot->place_);
    } else {
      evicted->push_back(RemoveLocked(slot));
    }
  }
}

std::shared_ptr<void> CachePool::RemoveLocked(CacheSlot* slot) {
  std::shared_ptr<void> value = slot->Exchange(nullptr);
  if (value != nullptr) {
    used_ -= slot->cost_;
    recent_.erase(slot->place_);
  }
  return value;
}

std::shared_ptr<void> CacheSlot::GetRaw() {
  MutexLock lock(&mu_);
  used_ = true;
  return value_;
}

std::shared_ptr<void> CacheSlot::Exchange(std::shared_ptr<void> value) {
  MutexLock lock(&mu_);
  used_ = false;
  return std::exchange(value_, std::move(value));
}

bool CacheSlot::TakeUsed() {
  MutexLock lock(&mu_);
  return std::exchange(used_, false);
}

void CacheSlot::Put(std::shared_ptr<void> value, size_t cost) {
  std::shared_ptr<void> replaced;
  std::vector<std::shared_ptr<void>> evicted;
  MutexLock lock(&pool_.mu_);
  if (value == nullptr || cost > pool_.capacity_) {
    replaced = pool_.RemoveLocked(this);
    return;
  }
  // Out of the list while others are evicted for it. A concurrent Get finds the old or new value.
  std::list<CacheSlot*> own;
  replaced = Exchange(std::move(value));
  if (replaced != nullptr) {
    pool_.used_ -= cost_;
    own.splice(own.begin(), pool_.recent_, place_);
  } else {
    place_ = own.insert(own.begin(), this);
  }
  pool_.EvictLocked(cost, &evicted);
  pool_.recent_.splice(pool_.recent_.begin(), own);
  pool_.used_ += cost;
  cost_ = cost;
}

void CacheSlot::Clear() {
  std::shared_ptr<void> dropped;
  MutexLock lock(&pool_.mu_);
  dropped = pool_.RemoveLocked(this);
}

CachePool& FileHandlePool() {
  static CachePool* const pool = new CachePool(kOpenFilesMaxDefault);
  return *pool;
}

CachePool& IndexPool() {
  static CachePool* const pool = new CachePool(kIndexCacheBytesDefault);
  return *pool;
}

CachePool& TailPool() {
  static CachePool* const pool = new CachePool(kTailCacheBytesDefault);
  return *pool;
}

}  // namespace catamaran::storage
