package catamaran

import (
	"bytes"
	"cmp"
	"slices"
	"sync"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// router has a producer's records for one topic that have no result yet, and the sessions that send them: the shared one,
// and one for each leader ("Writing to the leaders" in client/protocol.md). This file chooses the session for each
// partition. router_batches.go puts the records into batches, and limits their time.
//
// The Producer owns it. Its mutex also guards its sessions and their batches, and no method waits. Invariants:
//   - All batches of a partition are in one session, in the order of Send. Those that are busy come first.
//   - That session is the partition's choice, unless `held` names another one. There, it has a busy batch.
//   - So a session gets a partition only when no other one can still store a record of it.
type router struct {
	producer *Producer
	topic    string
	start    func(*session) // Runs a new session.

	mu        sync.Mutex
	sessions  []*session // The shared one, and then one for each broker that has led a partition.
	clusterID string     // From the shared session.
	topicID   []byte     // From the shared session.
	layout    *v1.ProduceSessionResponse_Layout
	leaders   map[int32]*session // By partition, as in the layout.
	held      map[int32]*session // Partitions that wait for their move.
	batching
}

func newRouter(p *Producer, topic string, start func(*session)) *router {
	r := &router{
		producer: p, topic: topic, start: start, leaders: map[int32]*session{}, held: map[int32]*session{},
		batching: batching{filling: map[int32]*batch{}},
	}
	r.addSession(nil)
	return r
}

func (r *router) shared() *session { return r.sessions[0] }

func (r *router) cluster() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.clusterID
}

func (r *router) addSession(l *leader) *session {
	s := &session{router: r, leader: l, sendable: newSignal()}
	r.sessions = append(r.sessions, s)
	r.start(s)
	return s
}

// choice returns the session that a partition belongs to.
func (r *router) choice(partition int32) *session {
	if s := r.leaders[partition]; s != nil && s.leader.trusted {
		return s
	}
	return r.shared()
}

// enqueue gives a batch to the session that has its partition now.
func (r *router) enqueue(b *batch) {
	s := cmp.Or(r.held[b.partition], r.choice(b.partition))
	s.batches = append(s.batches, b)
	s.sendable.raise()
	r.needLeader(b.partition)
}

// needLeader makes the session of the partition's leader try to get trusted.
func (r *router) needLeader(partition int32) {
	if s := r.leaders[partition]; s != nil && !s.leader.trusted {
		s.leader.needed = true
		s.sendable.raise()
	}
}

// reroute restores the invariants after a choice has changed, or batches have ceased to be busy.
func (r *router) reroute() {
	clear(r.held)
	var moving []*batch
	for _, s := range r.sessions {
		s.batches = slices.DeleteFunc(s.batches, func(b *batch) bool {
			r.needLeader(b.partition)
			if r.choice(b.partition) == s {
				return false
			}
			if b.isBusy() {
				r.held[b.partition] = s
			}
			if r.held[b.partition] == s {
				return false
			}
			moving = append(moving, b)
			return true
		})
		s.sendable.raise() // A move might have been called off.
	}
	for _, b := range moving {
		r.enqueue(b)
	}
}

// identify takes the topic and its cluster from the answer to the shared session's `open`.
func (r *router) identify(opened *v1.ProduceSessionResponse) {
	if topicID := opened.GetResume().GetTopicId(); !bytes.Equal(topicID, r.topicID) { // The topic is new, or was recreated.
		r.topicID, r.shape, r.newestSettled = topicID, shape{}, 0
		r.useLayout(nil)
	}
	r.clusterID = opened.GetClusterId()
}

// learn takes what a response on the session's stream says about the topic.
func (r *router) learn(s *session, response *v1.ProduceSessionResponse) {
	if !bytes.Equal(s.resume.GetTopicId(), r.topicID) {
		return
	}
	if layout := response.GetLayout(); layout != nil && layout.GetRevision() >= r.layout.GetRevision() {
		r.useLayout(layout)
	}
	r.reshape(max(r.shape.partitions, s.resume.GetPartitionCount(), response.GetPartitionCount()))
}

func (r *router) useLayout(layout *v1.ProduceSessionResponse_Layout) {
	if layout.GetBatchBytesMax() != r.layout.GetBatchBytesMax() {
		r.refusedBytes = 0
	}
	r.layout = layout
	clear(r.leaders)
	if layout == nil {
		for _, s := range r.sessions[1:] {
			s.leader.moveTo("")
		}
	}
	if !r.producer.options.ThroughOneBroker {
		for _, named := range layout.GetLeaders() {
			s := r.sessionOf(named.GetBrokerId())
			s.leader.moveTo(named.GetAddress())
			for _, partition := range named.GetPartitions() {
				r.leaders[partition] = s
			}
		}
	}
	r.reroute()
}

func (r *router) sessionOf(brokerID int32) *session {
	for _, s := range r.sessions[1:] {
		if s.leader.brokerID == brokerID {
			return s
		}
	}
	return r.addSession(&leader{brokerID: brokerID})
}
