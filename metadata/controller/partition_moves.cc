#include "metadata/controller/partition_moves.h"

#include <algorithm>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/log_comparison.h"

namespace catamaran::metadata {
namespace {

template <class Predicate>
BrokerList Filter(const BrokerList& ids, Predicate keeps) {
  BrokerList kept;
  for (BrokerId id : ids) {
    if (keeps(id)) kept.push_back(id);
  }
  return kept;
}

bool IsWithin(const BrokerList& ids, const BrokerList& all) {
  return std::all_of(ids.begin(), ids.end(), [&all](BrokerId id) { return Holds(all, id); });
}

// Whether all replicas except `kept` can be removed: they aren't needed, or enough of `kept` are in
// sync and have all records. If no replica is known to have any records, an operator might need any
// of them. While too few replicas have all records, a running one is kept.
bool IsEnough(const BrokerList& kept, const Electorate& electorate, int32_t min_in_sync,
              const PartitionState& state) {
  const BrokerList left =
      Filter(state.in_sync_replicas, [&kept](BrokerId id) { return Holds(kept, id); });
  if (left.size() >= static_cast<size_t>(min_in_sync)) return true;
  // More replicas can have a higher minimum, which must not stop a partition that takes writes.
  if (state.in_sync_replicas.size() >= static_cast<size_t>(electorate.min_in_sync)) return false;
  const bool nobody_known = state.in_sync_replicas.empty() &&
                            state.eligible_leader_replicas.empty() &&
                            state.last_known_eligible.empty();
  const bool spares = std::any_of(state.replicas.begin(), state.replicas.end(), [&](BrokerId id) {
    const auto it = electorate.brokers.find(id);
    return !Holds(kept, id) && it != electorate.brokers.end() && !it->second.fenced;
  });
  return !nobody_known && !spares && IsWithin(state.in_sync_replicas, kept) &&
         IsWithin(state.eligible_leader_replicas, kept) &&
         IsWithin(state.last_known_eligible, kept);
}

void Keep(const BrokerList& kept, const Electorate& electorate, PartitionState& state) {
  const auto is_kept = [&kept](BrokerId id) { return Holds(kept, id); };
  state.replicas = kept;
  for (BrokerList* set :
       {&state.in_sync_replicas, &state.eligible_leader_replicas, &state.last_known_eligible}) {
    *set = Filter(*set, is_kept);
  }
  SetInSync(state.in_sync_replicas, {}, electorate.min_in_sync,
            state);  // no other replica needs to be eligible
  if (state.leader != kNoBroker && !is_kept(state.leader)) Elect(electorate, state);
}

}  // namespace

const BrokerList& FinalReplicas(const PartitionState& state) {
  return state.move ? state.move->target : state.replicas;
}

bool IsCopying(const PartitionState& state) {
  return state.move && IsWithin(state.move->target, state.replicas);
}

void SetTarget(const BrokerList& target, PartitionState& state) {
  const BrokerList origin = SettledReplicas(state);
  if (!state.move && target == origin) return;
  state.move = PartitionMove{origin, target};
}

void BeginCopying(PartitionState& state) {
  for (BrokerId id : state.move->target) {
    if (!Holds(state.replicas, id)) state.replicas.push_back(id);
  }
}

bool AwaitsVerification(const PartitionState& state) {
  const auto would_verify = [&state](BrokerId id) { return MustVerifyForMove(id, state); };
  const auto is_abandoned = [&state](BrokerId id) { return IsAbandoned(id, state); };
  if (OnlyRemovesReplicas(state)) return true;
  // No replica can verify its log before the partition has a leader again.
  if (state.in_sync_replicas.empty()) {
    return std::any_of(state.replicas.begin(), state.replicas.end(), is_abandoned);
  }
  return std::any_of(state.in_sync_replicas.begin(), state.in_sync_replicas.end(), would_verify);
}

void DropAbandonedReplicas(PartitionState& state) {
  if (!state.move) return;
  state.replicas = Filter(state.replicas, [&state](BrokerId id) {
    return !IsAbandoned(id, state) || Holds(state.in_sync_replicas, id) || Counts(id, state);
  });
}

void AdvanceMove(const Electorate& electorate, int32_t min_in_sync_after, PartitionState& state,
                 bool may_end) {
  if (!state.move) return;
  const PartitionMove move = *state.move;
  const bool copied = std::all_of(move.target.begin(), move.target.end(), [&](BrokerId id) {
    return Holds(move.origin, id) || Holds(state.in_sync_replicas, id);
  });
  if (may_end && copied && IsEnough(move.target, electorate, min_in_sync_after, state)) {
    state.move = {};
    return Keep(move.target, {electorate.brokers, min_in_sync_after}, state);
  }
  // A single copy in sync might need the abandoned replicas for a repair.
  const auto is_wanted = [&state](BrokerId id) { return !IsAbandoned(id, state); };
  if (Filter(state.in_sync_replicas, is_wanted).size() < 2) return;
  const BrokerList wanted = Filter(state.replicas, is_wanted);
  if (!IsEnough(wanted, electorate, electorate.min_in_sync, state)) {
    return DropAbandonedReplicas(state);
  }
  if (wanted.size() < state.replicas.size()) Keep(wanted, electorate, state);
}

bool IsEmptied(BrokerId broker, const MetadataImage& image) {
  if (image.replica_counts().contains(broker)) return false;
  return std::none_of(image.moving().begin(), image.moving().end(), [&](const auto& id) {
    return Holds(image.FindPartition(id)->move->target, broker);
  });
}

absl::Status CheckMayBeRemoved(BrokerId broker, DirectoryId directory, const MetadataImage& image,
                               const std::vector<BrokerId>& gone) {
  const auto known = image.brokers().find(broker);
  if (known == image.brokers().end() || known->second.directory != directory) {
    return absl::OkStatus();
  }
  const std::string id = Cat(broker.value());
  const LastCopies copies = LastCopiesOn(broker, image, gone);
  if (copies.partitions > 0) {
    return MakeError(
        Reason::kBrokerNotEmpty,
        Cat("Broker ", id, " has the only replica of ", copies.example,
            copies.partitions == 1 ? ""
                                   : Cat(" and of ", copies.partitions - 1, " more partitions"),
            ". After the removal, its data directory couldn't be used again. Start the broker and "
            "decommission it ('catamaran broker decommission ",
            id,
            "'). If it is lost permanently, elect another replica with the records that it has "
            "('catamaran partition elect-leaders --topic TOPIC --partition N --unclean'). For a "
            "partition without another replica, first start the broker with an empty directory and "
            "--data.accept_loss=true. Both give up the records that only this broker has."),
        {{"broker_id", id}, {"partition", copies.example}});
  }
  if (known->second.fenced || IsEmptied(broker, image)) return absl::OkStatus();
  return MakeError(Reason::kBrokerNotEmpty,
                   Cat("Broker ", id,
                       " is running and has replicas. After the removal, its data directory "
                       "couldn't be used again. 'catamaran broker decommission ",
                       id, "' moves the replicas to other brokers and then removes it."),
                   {{"broker_id", id}});
}

LastCopies LastCopiesOn(BrokerId broker, const MetadataImage& image,
                        const std::vector<BrokerId>& gone) {
  LastCopies found;
  const auto is_other = [&](BrokerId id) {
    return id != broker && std::find(gone.begin(), gone.end(), id) == gone.end();
  };
  for (const TopicRef& topic : image.stored_topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const PartitionState& state = topic->partitions[i];
      if (state.leader != kNoBroker && state.leader != broker) continue;
      // An eligible replica that has reported a sign of loss makes no other one dispensable.
      const auto shows_loss = [&](BrokerId id) {
        const LogEnd* log = FindLogEnd(image.brokers(), id, state);
        return log != nullptr && Holds(state.eligible_leader_replicas, id) &&
               (log->is_cut || log->end == kUnreadableLogEnd || LacksCommitted(*log, state));
      };
      const auto vouches = [&](BrokerId id) { return is_other(id) && !shows_loss(id); };
      const BrokerList& eligible = state.eligible_leader_replicas;
      bool here =
          Counts(broker, state) && std::any_of(eligible.begin(), eligible.end(), shows_loss);
      bool elsewhere = false;
      // A last-known replica might have lost records that the in-sync replicas are known to have.
      for (const BrokerList* holders :
           {&state.in_sync_replicas, &state.eligible_leader_replicas, &state.last_known_eligible}) {
        if (here && holders == &state.last_known_eligible) break;
        here = here || Holds(*holders, broker);
        elsewhere = elsewhere || std::any_of(holders->begin(), holders->end(), vouches);
      }
      if (!here || elsewhere) continue;
      if (++found.partitions == 1)
        found.example = Cat(topic->name, "-", i, topic->deletion ? " (in the trash)" : "");
    }
  }
  return found;
}

}  // namespace catamaran::metadata
