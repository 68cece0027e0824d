package catamaran

import (
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// Brokers of version 0.2.0 send no notices on a session's stream. This file has what takes their place.

const olderBrokerSilenceMax = 10 * time.Second

// Retriable errors that such a stream ends with only if its first batch without an answer wasn't stored.
var refusesFirst = map[string]bool{
	"NOT_LEADER": true, "LEADER_UNKNOWN": true, "FENCED_EPOCH": true, "NOT_ENOUGH_REPLICAS": true, "STORAGE_FULL": true,
}

func (s *sessionStream) isOlderBroker() bool {
	return s.opened != nil && s.opened.GetAliveIntervalMs() == 0
}

// mustWait returns whether a batch can't follow the first one without an answer. A large record travels alone: if the
// broker can't read a message of its size, it ends the stream, and the error must belong to this record.
func (s *sessionStream) mustWait(first, next *batch) bool {
	return s.isOlderBroker() && max(first.size, next.size) > batchBytesDefault
}

// guessEnd derives the end notice, and perhaps a refusal, from the error that ended the stream.
func (s *sessionStream) guessEnd(e *Error, sent []*batch) {
	s.end = &v1.ProduceSessionResponse_End{}
	if len(sent) == 0 || e.Reason == ReasonUnauthenticated || e.Reason == ReasonPermissionDenied {
		return // The broker has answered all batches that it has stored.
	}
	if !s.hasRefusal && e.isFinal() && e.Reason != ReasonTLSFailed {
		sent[0].refusal, s.hasRefusal = e, true
	}
	for _, b := range sent {
		// A partition accepts no gaps in the sequence numbers.
		behindRefused := b.partition == sent[0].partition && (s.hasRefusal || refusesFirst[e.Reason])
		if !behindRefused {
			s.end.MaybeStored = append(s.end.MaybeStored, b.messageID)
		}
	}
}

// interruptOlderBroker ends a stream that might hang. It's called when records reach their delivery timeout.
func (s *sessionStream) interruptOlderBroker(now, deliveryTimeout time.Duration) {
	if s.isOlderBroker() && s.sent > 0 && now-s.heardAt >= min(olderBrokerSilenceMax, deliveryTimeout) {
		s.interrupt(errSilent)
	}
}
