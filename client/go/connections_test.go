package catamaran

import (
	"context"
	"net"
	"runtime"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// fakeCluster is a broker that knows others, and can fail.
type fakeCluster struct {
	v1.UnimplementedClusterServiceServer
	v1.UnimplementedTopicServiceServer
	addresses []string
	fails     atomic.Bool
}

func (f *fakeCluster) GetMetadata(context.Context, *v1.GetMetadataRequest) (*v1.GetMetadataResponse, error) {
	answer := &v1.GetMetadataResponse{}
	for _, address := range f.addresses {
		answer.Brokers = append(answer.Brokers, &v1.Broker{Address: address})
	}
	return answer, nil
}

func (f *fakeCluster) ListTopics(context.Context, *v1.ListTopicsRequest) (*v1.ListTopicsResponse, error) {
	if f.fails.Load() {
		return nil, brokerError("SHUTTING_DOWN")
	}
	return &v1.ListTopicsResponse{}, nil
}

func (f *fakeCluster) serve(t *testing.T) string {
	return serve(t, func(server *grpc.Server) {
		v1.RegisterClusterServiceServer(server, f)
		v1.RegisterTopicServiceServer(server, f)
	})
}

func TestOneAddressIsEnoughToFindTheOtherBrokers(t *testing.T) {
	before := clientGoroutines()
	unused, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	unreachable := unused.Addr().String()
	unused.Close()
	second := &fakeCluster{}
	first := &fakeCluster{addresses: []string{unreachable, "", second.serve(t)}}
	admin, err := NewAdmin(first.serve(t))
	if err != nil {
		t.Fatal(err)
	}
	ctx := testContext(t)
	if _, err := admin.Topics(ctx); err != nil {
		t.Fatal(err)
	}
	for len(admin.connections.list()) < 3 {
		if ctx.Err() != nil {
			t.Fatal("the client doesn't find the other brokers")
		}
		runtime.Gosched()
	}
	first.fails.Store(true)
	if _, err := admin.Topics(ctx); err != nil {
		t.Fatal(err)
	}
	admin.Close()
	wantClientGoroutines(t, before)
}
