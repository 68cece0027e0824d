package catamaran

import (
	"bytes"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	// The pause before the address of a leader without trust is tried again doubles between these times.
	leaderPauseMin = 100 * time.Millisecond
	leaderPauseMax = 30 * time.Second
	// Then a leader's session without batches ends its stream.
	leaderIdleTime = time.Minute
)

// leader is what a leader's session knows about its broker. The router's mutex guards it. Invariants:
//   - A stream to an address carries records only after its answer to `open` has passed `admits`.
//   - Without trust, the session has only partitions with busy batches, and sends only batches in doubt.
type leader struct {
	brokerID int32
	address  string // Empty: the topic's layout hasn't named the broker.
	trusted  bool
	needed   bool          // Without trust: records for the broker have come since the last attempt began.
	pause    time.Duration // After the last loss of trust. 0 since the broker has stored a batch.
	retryAt  time.Duration // See clock.
}

var (
	errOtherBroker = newError("LEADER_UNKNOWN", "The broker at this address isn't the expected one, or has another topic.", nil)
	errUnneeded    = newError("CANCELLED", "The session has nothing to send on this stream.", nil)
)

func (l *leader) moveTo(address string) {
	if address != l.address {
		*l = leader{brokerID: l.brokerID, address: address}
	}
}

func (l *leader) distrust(now time.Duration) {
	l.pause = min(max(2*l.pause, leaderPauseMin), leaderPauseMax)
	l.trusted, l.retryAt = false, now+l.pause
}

// admits returns whether this answer to `open` is from the broker that the stream was meant for.
func (s *session) admits(answer *v1.ProduceSessionResponse) bool {
	r, to := s.router, s.stream.to
	if to.leaderAddress == "" {
		return !to.isLearned || r.clusterID == "" || answer.GetClusterId() == r.clusterID
	}
	return to.leaderAddress == s.leader.address && answer.GetClusterId() == r.clusterID &&
		answer.GetBrokerId() == s.leader.brokerID && bytes.Equal(answer.GetResume().GetTopicId(), r.topicID)
}

// isUnneeded returns whether the stream can end: it's a detour that is complete, or has been idle.
func (s *session) isUnneeded(now time.Duration) bool {
	return s.leader != nil && s.isEmpty() && (!s.leader.trusted || now-s.stream.usedAt >= leaderIdleTime)
}

// judge ends the trust unless the stream to the leader has ended in good order.
func (s *session) judge(stream *sessionStream, now time.Duration) {
	isOrderly := stream.isUnneeded || stream.end != nil && !stream.end.GetUseAnotherBroker()
	if stream.to.leaderAddress == s.leader.address && !isOrderly {
		s.leader.distrust(now)
	}
}
