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
	// The longest wait for a broker to accept a connection, and for its answer to a call or to the first message of a
	// producer's stream. Then the next broker is tried.
	connectTimeout = 5 * time.Second
	answerTimeout  = 10 * time.Second
	// How often the brokers of the cluster are learned, and the pause after a failure to do so.
	learnInterval   = 2 * time.Minute
	learnRetryDelay = 10 * time.Second
)

// The gRPC options that docs/consuming.md requires.
var dialOptions = []grpc.DialOption{
	grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32), grpc.MaxCallSendMsgSize(math.MaxInt32)),
	grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 20 * time.Second, Timeout: 10 * time.Second}),
	grpc.WithNoProxy(),
	grpc.WithDisableServiceConfig(),
	grpc.WithConnectParams(grpc.ConnectParams{
		Backoff:           backoff.Config{BaseDelay: retryDelayMin, Multiplier: 1.6, Jitter: 0.2, MaxDelay: retryDelayMax},
		MinConnectTimeout: connectTimeout,
	}),
}

// connections has a connection to each known broker: the given ones, and those that the cluster reports. gRPC opens a
// connection when it is first used.
type connections struct {
	options  []grpc.DialOption
	given    []*grpc.ClientConn
	outdated atomic.Bool           // The brokers are learned after the next contact.
	contacts chan *grpc.ClientConn // A connection with an answer, for learn.
	cancel   context.CancelFunc
	done     chan struct{} // Closed when learn has ended.

	mu        sync.Mutex
	all       []*grpc.ClientConn // The given ones first.
	byAddress map[string]*grpc.ClientConn
}

func connect(brokers []string, clientID string, security *Security) (*connections, error) {
	if len(brokers) == 0 {
		return nil, invalid("brokers", "Brokers is empty. Set the address of at least one broker, such as 127.0.0.1:7400.")
	}
	identity, err := identityOptions(clientID, security)
	if err != nil {
		return nil, err
	}
	c := &connections{
		options:  slices.Concat(dialOptions, identity),
		contacts: make(chan *grpc.ClientConn, 1), done: make(chan struct{}), byAddress: map[string]*grpc.ClientConn{},
	}
	for _, address := range brokers {
		connection, err := c.open(address)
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

// open returns the connection to an address. It stays open until the client is closed, even if the broker is removed.
func (c *connections) open(address string) (*grpc.ClientConn, error) {
	if connection := c.byAddress[address]; connection != nil {
		return connection, nil
	}
	connection, err := grpc.NewClient("passthrough:///"+address, c.options...)
	if err == nil {
		c.byAddress[address] = connection
	}
	return connection, err
}

func (c *connections) close() {
	c.cancel()
	<-c.done
	c.closeAll()
}

func (c *connections) closeAll() {
	for _, connection := range c.byAddress {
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
	if c.outdated.CompareAndSwap(true, false) {
		select {
		case c.contacts <- connection:
		default:
		}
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
		callCtx, cancel := context.WithTimeout(ctx, answerTimeout)
		answer, err := v1.NewClusterServiceClient(connection).GetMetadata(callCtx, &v1.GetMetadataRequest{})
		cancel()
		pause = learnInterval
		if err != nil {
			pause = learnRetryDelay
			continue
		}
		c.use(answer.GetBrokers())
	}
}

// use replaces the brokers that were learned before.
func (c *connections) use(brokers []*v1.Broker) {
	c.mu.Lock()
	defer c.mu.Unlock()
	var learned []*grpc.ClientConn
	for _, broker := range brokers {
		if broker.GetAddress() == "" {
			continue
		}
		if connection, err := c.open(broker.GetAddress()); err == nil && !slices.Contains(c.given, connection) {
			learned = append(learned, connection)
		}
	}
	// The clients of a failed broker spread over the others.
	rand.Shuffle(len(learned), func(i, j int) { learned[i], learned[j] = learned[j], learned[i] })
	c.all = slices.Concat(c.given, learned)
}

// first returns a given broker, or any broker if no given one can be reached.
func (c *connections) first() *grpc.ClientConn {
	var reachable []*grpc.ClientConn
	for _, connection := range c.given {
		if connection.GetState() != connectivity.TransientFailure {
			reachable = append(reachable, connection)
		}
	}
	if len(reachable) == 0 {
		reachable = c.list()
	}
	return reachable[rand.IntN(len(reachable))]
}

// route chooses the broker for each attempt: the same one as long as it works, then the next one.
type route struct {
	connections *connections
	current     *grpc.ClientConn
	failures    int // Since the last success.
	unreached   int // Brokers in a row that couldn't be reached.
}

func newRoute(c *connections) route { return route{connections: c, current: c.first()} }

func (r *route) connection() *grpc.ClientConn { return r.current }

func (r *route) succeeded() {
	r.failures, r.unreached = 0, 0
	r.connections.contacted(r.current)
}

// explain converts the error of an attempt. A broker with a bad certificate is like one that is down, unless no other
// broker can be reached.
func (r *route) explain(err error) *Error {
	e := errorFromCall(err)
	if e.Reason != ReasonTLSFailed && e.Reason != ReasonOutcomeUnknown {
		r.unreached = 0
		return e
	}
	if r.unreached++; r.unreached < len(r.connections.list()) && e.Reason == ReasonTLSFailed {
		return newError(ReasonOutcomeUnknown, e.Message, nil)
	}
	return e
}

// failed moves on to the next broker after a pause, which grows when all brokers fail. Returns
// false if ctx is done.
func (r *route) failed(ctx context.Context, err *Error) bool {
	all := r.connections.list()
	if err.Reason != ReasonLoginExpired { // That isn't the broker's fault.
		r.connections.outdated.Store(true)
		r.current = all[(slices.Index(all, r.current)+1)%len(all)]
	}
	rounds := r.failures / len(all)
	r.failures++
	delay := min(retryDelayMin<<min(rounds, 10), retryDelayMax)
	delay = max(delay/2+rand.N(delay/2), err.RetryDelay)
	timer := time.NewTimer(delay)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}
