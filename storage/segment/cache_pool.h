// A limit for the whole process on things that many logs have and can reload: open files, loaded
// indexes and recent batches. The pool evicts the oldest one that wasn't used since the pool last
// looked at it ("second chance"), so that a use takes no lock of the pool.
#pragma once

#include <cstddef>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "base/mutex.h"

namespace catamaran::storage {

class CacheSlot;

// Thread-safe. Must outlive its slots.
class CachePool {
 public:
  explicit CachePool(size_t capacity) : capacity_(capacity) {}

  // Evicts immediately if the capacity is lowered.
  void SetCapacity(size_t capacity);
  // Does nothing if the capacity is lower already.
  void LowerCapacity(size_t capacity);
  void EvictAll();
  size_t capacity() const;
  size_t used() const;

 private:
  friend class CacheSlot;

  // Makes room for `cost`. Moves what no longer fits out, so that it is destroyed after the lock is
  // released.
  void EvictLocked(size_t cost, std::vector<std::shared_ptr<void>>* evicted)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Returns the value that the slot had, or null.
  std::shared_ptr<void> RemoveLocked(CacheSlot* slot) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  mutable Mutex mu_;
  size_t capacity_ ABSL_GUARDED_BY(mu_);
  size_t used_ ABSL_GUARDED_BY(mu_) = 0;
  std::list<CacheSlot*> recent_ ABSL_GUARDED_BY(mu_);  // the next one to look at is the last
};

// One object that can be in the pool. Thread-safe; not movable, since the pool points at it.
class CacheSlot {
 public:
  explicit CacheSlot(CachePool& pool) : pool_(pool) {}
  ~CacheSlot() { Clear(); }
  CacheSlot(const CacheSlot&) = delete;
  CacheSlot& operator=(const CacheSlot&) = delete;

  // Null: nothing was put, or it was evicted. Marks the slot as used.
  template <class T>
  std::shared_ptr<T> Get() {
    return std::static_pointer_cast<T>(GetRaw());
  }
  // Keeps `value` until it is evicted; `cost` is in the pool's unit. A value that costs more than
  // the whole pool is not kept.
  void Put(std::shared_ptr<void> value, size_t cost);
  void Clear();

 private:
  friend class CachePool;
  std::shared_ptr<void> GetRaw();
  // Returns the previous value.
  std::shared_ptr<void> Exchange(std::shared_ptr<void> value);
  // Whether it was used since the last call.
  bool TakeUsed();

  CachePool& pool_;

  Mutex mu_;                                          // taken after pool_.mu_
  std::shared_ptr<void> value_ ABSL_GUARDED_BY(mu_);  // changes only under pool_.mu_, too
  bool used_ ABSL_GUARDED_BY(mu_) = false;

  // Guarded by pool_.mu_, which the analysis can't name from here. Valid while there is a value.
  size_t cost_ = 0;
  std::list<CacheSlot*>::iterator place_;
};

// The pools of this process. Units: handles, bytes, bytes.
inline constexpr size_t kOpenFilesMaxDefault = 800;  // below the usual soft limit of 1,024
inline constexpr size_t kIndexCacheBytesDefault = 16u << 20;
inline constexpr size_t kTailCacheBytesDefault = 32u << 20;
CachePool& FileHandlePool();
CachePool& IndexPool();
CachePool& TailPool();

}  // namespace catamaran::storage
