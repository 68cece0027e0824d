// Findings about the work of applications, for the cluster's health. Pure.
#pragma once

#include <vector>

#include "broker/queue/service/watch.h"
#include "broker/service/admin/findings.h"
#include "broker/service/transactions/transactions.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// For the queues that `self` coordinates, and the partitions and groups that it leads.
void AddWorkFindings(const std::vector<QueueWatch::Sample>& queues,
                     const OpenTransactionStats& transactions, const metadata::MetadataImage& image,
                     BrokerId self, StorageTrouble* trouble);

}  // namespace catamaran::broker
