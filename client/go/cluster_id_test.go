package catamaran

import (
	"context"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// The row "learned addresses" of client/protocol.md.

// namingBroker refuses calls for another cluster than its own. It names another broker, which leads every partition.
type namingBroker struct {
	v1.UnimplementedClusterServiceServer
	v1.UnimplementedTopicServiceServer
	v1.UnimplementedProducerServiceServer
	address, other string
	cluster        atomic.Value // A string.
	refusals       atomic.Int32 // So many calls of ListTopics fail.
	named          chan string  // The cluster that each call of ListTopics or ProduceSession has named.
}

func newNamingBroker(t *testing.T, cluster, other string) *namingBroker {
	b := &namingBroker{other: other, named: make(chan string, 100)}
	b.cluster.Store(cluster)
	b.address = serve(t, func(server *grpc.Server) {
		v1.RegisterClusterServiceServer(server, b)
		v1.RegisterTopicServiceServer(server, b)
		v1.RegisterProducerServiceServer(server, b)
	})
	return b
}

func (b *namingBroker) admit(ctx context.Context) error {
	named := strings.Join(metadata.ValueFromIncomingContext(ctx, "catamaran-cluster-id"), ",")
	if b.named <- named; named != "" && named != b.cluster.Load() {
		return brokerError("LEADER_UNKNOWN")
	}
	return nil
}

func (b *namingBroker) wantNamed(t *testing.T, clusters ...string) {
	t.Helper()
	for _, want := range clusters {
		select {
		case named := <-b.named:
			if named != want {
				t.Fatalf("a call names the cluster %q, not %q", named, want)
			}
		case <-testContext(t).Done():
			t.Fatalf("no call names the cluster %q", want)
		}
	}
}

func (b *namingBroker) GetMetadata(context.Context, *v1.GetMetadataRequest) (*v1.GetMetadataResponse, error) {
	brokers := []*v1.Broker{{Address: b.address}, {Address: b.other}}
	return &v1.GetMetadataResponse{ClusterId: b.cluster.Load().(string), Brokers: brokers}, nil
}

func (b *namingBroker) ListTopics(ctx context.Context, _ *v1.ListTopicsRequest) (*v1.ListTopicsResponse, error) {
	if err := b.admit(ctx); err != nil {
		return nil, err
	}
	if b.refusals.Add(-1) >= 0 {
		return nil, brokerError("SHUTTING_DOWN")
	}
	return &v1.ListTopicsResponse{}, nil
}

// ProduceSession answers only `open`.
func (b *namingBroker) ProduceSession(stream grpc.BidiStreamingServer[v1.ProduceSessionRequest, v1.ProduceSessionResponse]) error {
	if err := b.admit(stream.Context()); err != nil {
		return err
	}
	opened := openedAnswer(&v1.ProduceSessionResume{PartitionCount: 1}, 1000)
	opened.ClusterId = b.cluster.Load().(string)
	opened.Layout.Leaders = []*v1.ProduceSessionResponse_Leader{{Address: b.other, Partitions: []int32{0}}}
	_ = stream.Send(opened)
	<-stream.Context().Done()
	return nil
}

func TestCallsToALearnedAddressNameTheClusterThatNamedItLast(t *testing.T) {
	learned := newNamingBroker(t, "new", "")
	given := newNamingBroker(t, "old", learned.address)
	admin, ctx := must(NewAdmin(given.address)), testContext(t)
	defer admin.Close()
	callAndLearn := func() {
		before := admin.connections.list()
		must(admin.Topics(ctx))
		for slices.Equal(admin.connections.list(), before) && ctx.Err() == nil {
			runtime.Gosched()
		}
	}
	callAndLearn()
	given.wantNamed(t, "")

	given.cluster.Store("new")
	given.refusals.Store(1)
	callAndLearn() // The learned address refuses, so the call returns to the given one.
	learned.wantNamed(t, "old")
	given.wantNamed(t, "", "")

	given.refusals.Store(1)
	must(admin.Topics(ctx))
	learned.wantNamed(t, "new")
}

func TestAStreamToALeaderNamesTheClusterUnlessItsAddressIsGiven(t *testing.T) {
	leader := newNamingBroker(t, "other", "")
	given := newNamingBroker(t, "c", leader.address)
	producer := newTestProducer(t, ProducerOptions{Brokers: []string{given.address}})
	sendValues(t, producer, 0, "a")
	given.wantNamed(t, "")
	leader.wantNamed(t, "c")
	if to := producer.connections.namedBy("c", given.address); to.clusterID != "" {
		t.Errorf("a leader at the given address gets the cluster id %q", to.clusterID)
	}
}
