// Damages the files of partitions, also those of the internal topics.
#pragma once

#include "base/random.h"
#include "tests/harness/broker_group.h"

namespace catamaran::cluster {

// Gives a file or the directory of some of the node's partitions a wrong bit or zeros, shortens or
// removes it, or puts back what it was at the last call. Prints each harm. The broker must be down.
//
// A broker might find damage only in its daily scrub. So each partition is only ever damaged on one
// node, and its other replicas stay intact.
void DamagePartitions(const BrokerGroup& group, int node, Random& random);

}  // namespace catamaran::cluster
