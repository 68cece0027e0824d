package catamaran

import (
	"context"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/keepalive"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	retryDelayMin = 50 * time.Millisecond
	retryDelayMax = time.Second
	// The longest wait for a connection and the first response of a call or stream. Then the next broker is tried.
	firstResponseTimeout = 5 * time.Second
	// How often the brokers of the cluster are learned, and the pause after a failure to do so.
	learnInterval   = 2 * time.Minute
	learnRetryDelay = 10 * time.Second
	// With gRPC's default of 32 KiB, a large batch takes many system calls.
	writeBufferBytes = 256 << 10
	readBufferBytes  = 128 << 10
	// Twice the highest credit, so that only the credit limits a consumer. gRPC's own window grows slowly, to 16 MiB.
	windowBytes = 128 << 20
)

// The gRPC options that docs/develop/consuming.md requires, and those for speed. The application can choose a newer gRPC, so
// speed is no reason for an option that is experimental or deprecated.
var dialOptions = []grpc.DialOption{
	grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32), grpc.MaxCallSendMsgSize(math.MaxInt32)),
	grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 20 * time.Second, Timeout: 10 * time.Second}),
	grpc.WithWriteBufferSize(writeBufferBytes),
	grpc.WithReadBufferSize(readBufferBytes),
	grpc.WithInitialWindowSize(windowBytes),
	grpc.WithInitialConnWindowSize(windowBytes),
	grpc.WithNoProxy(),
	grpc.WithDisableServiceConfig(),
	grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: retryDelayMin, Multiplier: 1.6, Jitter: 0.2, MaxDelay: retryDelayMax},
		MinConnectTimeout: firstResponseTimeout,
	}),
}

// connections has a connection to each known broker: the given ones, and those that the cluster reports. gRPC opens a
// connection when it is first used.
type connections struct {
	firstResponseTimeout time.Duration

	options        []grpc.DialOption
	givenAddresses []string
	given          []*grpc.ClientConn
	received       *atomic.Int64         // The bytes of all connections.
	outdated       atomic.Bool           // The brokers are learned after the next contact.
	contacts       chan *grpc.ClientConn // A connection with an answer, for learn.
	cancel         context.CancelFunc
	done           chan struct{} // Closed when learn has ended.

	mu     sync.Mutex
	all    []*grpc.ClientConn // The given ones first.
	opened map[endpoint]*grpc.ClientConn
	silent map[*grpc.ClientConn]bool // The last attempt got no answer.
	loans  map[endpoint]*loan
}

// endpoint is an address, with the cluster that has named it. Each call there names that cluster, so that a broker of another
// one refuses the call.
type endpoint struct {
	address   string
	clusterID string // Empty: the user has given the address, so any cluster can answer.
}

// loan is a connection to a leader, which the sessions of all topics share. It's closed with its last stream, so that gRPC
// doesn't keep calling an address that can't be reached.
type loan struct {
	connection *grpc.ClientConn
	borrowers  int
}

func connect(brokers []string, clientID string, security *Security) (*connections, error) {
	if len(brokers) == 0 {
		return nil, invalid("brokers", "Brokers is empty. Set the address of at least one broker, such as 127.0.0.1:7400.")
	}
	received := new(atomic.Int64)
	identity, err := identityOptions(clientID, security, received)
	if err != nil {
		return nil, err
	}
	c := &connections{
		firstResponseTimeout: firstResponseTimeout, options: slices.Concat(dialOptions, identity), givenAddresses: slices.Clone(brokers),
		contacts: make(chan *grpc.ClientConn, 1), done: make(chan struct{}), received: received,
		opened: map[endpoint]*grpc.ClientConn{}, silent: map[*grpc.ClientConn]bool{}, loans: map[endpoint]*loan{},
	}
	for _, address := range brokers {
		connection, err := c.open(endpoint{address: address})
		if err != nil {
			c.closeAll()
			return nil, invalid("brokers", err.Error())
		}
		if !slices.Contains(c.given, connection) {
			c.given = append(c.given, connection)
		}
	}
	c.all = c.given
	c.outdated.Store(true)
	ctx, cancel := context.WithCancel(context.Background())
	c.cancel = cancel
	go c.learn(ctx)
	return c, nil
}

// namedBy returns the endpoint for an address in an answer of this cluster.
func (c *connections) namedBy(clusterID, address string) endpoint {
	if slices.Contains(c.givenAddresses, address) {
		return endpoint{address: address}
	}
	return endpoint{address: address, clusterID: clusterID}
}

// open returns the connection to an endpoint. It stays open until the client is closed, even if the broker is removed.
func (c *connections) open(to endpoint) (*grpc.ClientConn, error) {
	if connection := c.opened[to]; connection != nil {
		return connection, nil
	}
	connection, err := c.dial(to)
	if err == nil {
		c.opened[to] = connection
	}
	return connection, err
}

func (c *connections) dial(to endpoint) (*grpc.ClientConn, error) {
	options := slices.Clone(c.options)
	if to.clusterID != "" {
		options = append(options, grpc.WithPerRPCCredentials(fixedMetadata{"catamaran-cluster-id": to.clusterID}))
	}
	return grpc.NewClient("passthrough:///"+to.address, options...)
}

// borrow returns a connection that lasts until giveBack.
func (c *connections) borrow(to endpoint) (*grpc.ClientConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.loans[to] == nil {
		connection, err := c.dial(to)
		if err != nil {
			return nil, err
		}
		c.loans[to] = &loan{connection: connection}
	}
	c.loans[to].borrowers++
	return c.loans[to].connection, nil
}

func (c *connections) giveBack(to endpoint) {
	c.mu.Lock()
	l := c.loans[to]
	l.borrowers--
	isLast := l.borrowers == 0
	if isLast {
		delete(c.loans, to)
	}
	c.mu.Unlock()
	if isLast {
		l.connection.Close() // It can wait for the network.
	}
}

func (c *connections) close() {
	c.cancel()
	<-c.done
	c.closeAll()
}

func (c *connections) closeAll() {
	for _, connection := range c.opened {
		connection.Close()
	}
}

func (c *connections) list() []*grpc.ClientConn {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.all
}

// contacted notes that a broker has answered.
func (c *connections) contacted(connection *grpc.ClientConn) {
	c.mu.Lock()
	delete(c.silent, connection)
	c.mu.Unlock()
	if c.outdated.CompareAndSwap(true, false) {
		select {
		case c.contacts <- connection:
		default:
		}
	}
}

// failed notes that an attempt at a broker has failed.
func (c *connections) failed(connection *grpc.ClientConn, e *Error) {
	c.outdated.Store(true)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.silent[connection] = e.Reason == ReasonOutcomeUnknown
}

// noteSilence notes that a borrowed connection has got no answer.
func (c *connections) noteSilence(at endpoint) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if connection := c.opened[at]; connection != nil {
		c.silent[connection] = true
	}
}

// learn asks for the brokers of the cluster: after the first contact, after the first one that follows a failure, and
// regularly.
func (c *connections) learn(ctx context.Context) {
	defer close(c.done)
	var connection *grpc.ClientConn
	pause := learnInterval
	for {
		timer := time.NewTimer(pause)
		select {
		case connection = <-c.contacts:
		case <-timer.C:
		case <-ctx.Done():
		}
		timer.Stop()
		if ctx.Err() != nil {
			return
		}
		if connection == nil {
			continue
		}
		callCtx, cancel := context.WithTimeout(ctx, firstResponseTimeout)
		answer, err := v1.NewClusterServiceClient(connection).GetMetadata(callCtx, &v1.GetMetadataRequest{})
		cancel()
		pause = learnInterval
		if err != nil {
			pause = learnRetryDelay
			continue
		}
		c.use(answer)
	}
}

// use replaces the brokers that were learned before.
func (c *connections) use(answer *v1.GetMetadataResponse) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var learned []*grpc.ClientConn
	for _, broker := range answer.GetBrokers() {
		if broker.GetAddress() == "" {
			continue
		}
		connection, err := c.open(c.namedBy(answer.GetClusterId(), broker.GetAddress()))
		if err == nil && !slices.Contains(c.given, connection) {
			learned = append(learned, connection)
		}
	}
	// The clients of a failed broker spread over the others.
	rand.Shuffle(len(learned), func(i, j int) { learned[i], learned[j] = learned[j], learned[i] })
	c.all = slices.Concat(c.given, learned)
}

// first returns a given broker, or another one if the given ones seem to be down or to hang.
func (c *connections) first() *grpc.ClientConn {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, candidates := range [][]*grpc.ClientConn{c.given, c.all} {
		working := slices.DeleteFunc(slices.Clone(candidates), func(connection *grpc.ClientConn) bool {
			return c.silent[connection] || connection.GetState() == connectivity.TransientFailure
		})
		if len(working) > 0 {
			return working[rand.IntN(len(working))]
		}
	}
	return c.all[rand.IntN(len(c.all))]
}
