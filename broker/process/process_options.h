// Converts the configuration to the options of the broker's parts.
#pragma once

#include <memory>
#include <string_view>

#include "base/ids.h"
#include "broker/config/config.h"
#include "broker/disks/disk_watch.h"
#include "broker/front/grpc/server.h"
#include "broker/node/node.h"
#include "broker/service/admin/findings.h"
#include "storage/journal/journal.h"
#include "storage/sync_service.h"

namespace catamaran::broker {

NodeOptions MakeNodeOptions(const BrokerConfig& config);
RpcOptions MakeRpcOptions(const BrokerConfig& config);
AdmissionOptions MakeAdmissionOptions(const BrokerConfig& config,
                                      std::shared_ptr<BudgetBook> budgets);
storage::JournalOptions MakeJournalOptions(FileSystem& files, uint64_t start, Counters* counters);

// Storage problems that only this broker knows about, for the cluster's health. Thread-safe.
StorageTrouble TroubleOf(BrokerNode& node, const Counters& counters, const DiskWatch& disk,
                         BrokerId self);

// Logs its findings.
std::unique_ptr<DiskWatch> MakeDiskWatch(IoPool* pool, FileSystem* files);

// The strategy for `sync.strategy`, or a safe one if this kernel doesn't support it reliably.
storage::SyncStrategy SyncStrategyOf(std::string_view name, const FileSystem& files);

}  // namespace catamaran::broker
