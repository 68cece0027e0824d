package catamaran

import (
	"context"
	"io"
	"testing"
	"time"

	"google.golang.org/grpc"
)

// playedStream is both a stream and its logic. Each of its responses is the liveness that it shows.
type playedStream struct {
	grpc.BidiStreamingClient[struct{}, liveness]
	streamLogic[struct{}, liveness]
	responses []liveness
}

func (s *playedStream) Recv() (*liveness, error) {
	if len(s.responses) == 0 {
		return nil, io.EOF
	}
	response := &s.responses[0]
	s.responses = s.responses[1:]
	return response, nil
}

func (s *playedStream) receive(response *liveness) (liveness, *Error) { return *response, nil }

// A queue's stream can report lost locks before its first sign of life.
func TestAStreamKeepsItsFirstLimitUntilTheBrokerNamesAnInterval(t *testing.T) {
	r := &route{connections: &connections{firstResponseTimeout: 3 * time.Second}, isPinned: true}
	stream := &playedStream{responses: []liveness{{}, {interval: time.Second}}}
	limits := make(chan time.Duration, 2)
	if err := read[struct{}, liveness](context.Background(), r, stream, stream, limits); err != errEnded {
		t.Fatal(err)
	}
	if first, second := <-limits, <-limits; first != 3*time.Second || second != silentIntervalsMax*time.Second {
		t.Errorf("the limits are %v and %v", first, second)
	}
}
