package catamaran

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// run sends the records of the session until the producer is closed.
func (s *session) run() {
	defer s.abandon()
	ctx := s.producer.ctx
	route := newRoute(s.producer.connections)
	for {
		for !s.hasWork() {
			select {
			case <-s.wake:
			case <-ctx.Done():
				return
			}
		}
		answers, err := s.stream(ctx, route.connection())
		if ctx.Err() != nil {
			return
		}
		if answers > 0 {
			route.succeeded()
		}
		if err == nil { // A batch was refused. The session continues on a new stream.
			continue
		}
		failure := route.explain(err)
		if !s.broke(failure) && !route.failed(ctx, failure) {
			return
		}
	}
}

// stream opens or resumes the session at a broker and sends batches until the stream ends. Returns the number of batches
// that were answered. The error is nil if the last one was refused.
func (s *session) stream(ctx context.Context, connection *grpc.ClientConn) (answers int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	timer := time.AfterFunc(answerTimeout, cancel)
	stream, err := v1.NewProducerServiceClient(connection).ProduceSession(ctx)
	if err != nil {
		timer.Stop()
		return 0, err
	}
	_ = stream.Send(s.openRequest()) // After an error, Recv returns the cause.
	answer, err := stream.Recv()
	if !timer.Stop() {
		return 0, status.Error(codes.DeadlineExceeded, "The broker didn't answer.")
	}
	if err != nil {
		return 0, err
	}
	s.opened(answer, cancel)
	s.producer.connections.contacted(connection)

	received := make(chan error, 1)
	go func() {
		for {
			answer, err := stream.Recv()
			if err != nil || !s.answered(answer) {
				received <- err
				return
			}
			answers++
			s.notify()
		}
	}()
	for {
		message := s.next()
		if message != nil {
			if stream.Send(message) == nil {
				continue
			}
			err := <-received // The cause.
			return answers, err
		}
		select {
		case <-s.wake:
		case err := <-received:
			return answers, err
		}
	}
}

func (s *session) openRequest() *v1.ProduceSessionRequest {
	s.mu.Lock()
	defer s.mu.Unlock()
	timeout := min(s.producer.options.DeliveryTimeout, 30*time.Second)
	return &v1.ProduceSessionRequest{Kind: &v1.ProduceSessionRequest_Open_{Open: &v1.ProduceSessionRequest_Open{
		Topic: s.topic, TimeoutMs: int32(max(timeout.Milliseconds(), 1)), Resume: s.resume,
	}}}
}
