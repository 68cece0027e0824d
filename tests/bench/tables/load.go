// The clients of one table, for measure.py. Each line of the input is a step in JSON, and is answered by a line of JSON.
// A client has one call under way at a time. Any failed call or wrong version ends the program.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	valueBytes   = 100
	keysPerFill  = 128 // the most that a write of Catamaran or etcd can have
	overtimeMax  = 4 * time.Minute
	attemptMax   = 500 * time.Millisecond // after a kill
	attemptPause = 10 * time.Millisecond
)

var (
	protocol = flag.String("protocol", "", "catamaran, etcd or nats")
	table    = flag.String("table", "", "the topic, the prefix of the keys, or the bucket")

	value   = randomValue()
	errFull = errors.New("the table is full")
)

// A connection leads to one server. Several clients can use it at once.
type connection interface {
	// get returns the key's version and value.
	get(ctx context.Context, key string) (int64, []byte, error)
	// swap stores the value if the key has this version, and returns the new one.
	swap(ctx context.Context, key string, version int64) (int64, error)
	// create stores new keys, and returns their versions.
	create(ctx context.Context, keys []string) ([]int64, error)
}

type step struct {
	Step      string
	Addresses []string // of the connections, which can repeat. Client N uses number N modulo their count.
	Clients   int
	Seconds   float64
	Keys      int    // of "fill": how many the table must have. 0: as many as fit
	Topic     string // of "produce"
}

type figures map[string]float64

type load struct {
	open     map[string][]connection // by address. They stay open, and so warm.
	versions []int64                 // by the number of the key
}

func check(err error) {
	if err != nil {
		log.Fatalf("%s, table %s: %v", *protocol, *table, err)
	}
}

func must[T any](result T, err error) T {
	check(err)
	return result
}

func randomValue() []byte {
	bytes := make([]byte, valueBytes)
	for i := range bytes {
		bytes[i] = byte(rand.Uint32())
	}
	return bytes
}

// Successive numbers give keys that are far apart in a sorted map.
func keyOf(number int) string { return fmt.Sprintf("key-%08x", uint32(number)*2654435761) }

func (l *load) connect(addresses []string) (connections []connection) {
	dial := map[string]func(string) connection{"catamaran": dialCatamaran, "etcd": dialEtcd, "nats": dialNats}[*protocol]
	used := map[string]int{}
	for _, address := range addresses {
		if used[address] == len(l.open[address]) {
			l.open[address] = append(l.open[address], dial(address))
		}
		connections = append(connections, l.open[address][used[address]])
		used[address]++
	}
	return connections
}

func (l *load) fill(ctx context.Context, c connection, keys int) figures {
	for size := keysPerFill; size > 0 && (keys == 0 || len(l.versions) < keys); {
		var names []string
		for number := len(l.versions); len(names) < size && (keys == 0 || number < keys); number++ {
			names = append(names, keyOf(number))
		}
		if versions, err := c.create(ctx, names); errors.Is(err, errFull) && keys == 0 {
			size /= 2
		} else {
			l.versions = append(l.versions, must(versions, err)...)
		}
	}
	return figures{"keys": float64(len(l.versions))}
}

func (l *load) getAny(ctx context.Context, c connection) error {
	number := rand.IntN(len(l.versions))
	version, got, err := c.get(ctx, keyOf(number))
	if err == nil && (version != l.versions[number] || !slices.Equal(got, value)) {
		check(fmt.Errorf("%s has version %d and %d bytes, but version %d was stored", keyOf(number), version, len(got),
			l.versions[number]))
	}
	return err
}

// A client owns the keys whose number, modulo the count of clients, is its own.
func (l *load) swapOwn(ctx context.Context, c connection, client, clients int) (err error) {
	number := rand.IntN(len(l.versions)/clients)*clients + client
	l.versions[number], err = c.swap(ctx, keyOf(number), l.versions[number])
	return err
}

// awaitAnswer asks the connections in turn, until a get succeeds.
func (l *load) awaitAnswer(ctx context.Context, connections []connection) figures {
	for attempt := 0; ; attempt++ {
		short, cancel := context.WithTimeout(ctx, attemptMax)
		err := l.getAny(short, connections[attempt%len(connections)])
		cancel()
		if err == nil {
			return figures{}
		}
		if ctx.Err() != nil {
			check(err)
		}
		time.Sleep(attemptPause)
	}
}

func processorTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// repeat lets each client make its call again and again.
func repeat(s step, connections []connection, call func(c connection, client int) error) figures {
	latencies := make([][]time.Duration, s.Clients)
	var clients sync.WaitGroup
	began, used := time.Now(), processorTime()
	for client := range s.Clients {
		clients.Go(func() {
			for sent := time.Now(); ; {
				check(call(connections[client%len(connections)], client))
				now := time.Now()
				latencies[client], sent = append(latencies[client], now.Sub(sent)), now
				if now.Sub(began).Seconds() >= s.Seconds {
					return
				}
			}
		})
	}
	clients.Wait()
	took, used := time.Since(began), processorTime()-used
	all := slices.Concat(latencies...)
	slices.Sort(all)
	calls := float64(len(all))
	return figures{
		"calls": calls, "rate": calls / took.Seconds(), "client_us": used.Seconds() * 1e6 / calls,
		"median_ms": all[len(all)/2].Seconds() * 1e3, "p99_ms": all[len(all)*99/100].Seconds() * 1e3,
	}
}

func (l *load) take(s step) figures {
	// Without a deadline, since gRPC would send it with each call, and NATS's protocol wouldn't.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer time.AfterFunc(time.Duration(s.Seconds*float64(time.Second))+overtimeMax, cancel).Stop()
	connections := l.connect(s.Addresses)
	switch s.Step {
	case "fill":
		return l.fill(ctx, connections[0], s.Keys)
	case "await":
		return l.awaitAnswer(ctx, connections)
	case "get":
		return repeat(s, connections, func(c connection, _ int) error { return l.getAny(ctx, c) })
	case "put":
		return repeat(s, connections, func(c connection, client int) error { return l.swapOwn(ctx, c, client, s.Clients) })
	case "produce":
		return repeat(s, connections, func(c connection, _ int) error {
			return c.(catamaranConnection).produce(ctx, s.Topic, keyOf(rand.IntN(len(l.versions))))
		})
	}
	panic("unknown step " + s.Step)
}

func main() {
	flag.Parse()
	l := load{open: map[string][]connection{}}
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var s step
		check(input.Decode(&s))
		check(json.NewEncoder(os.Stdout).Encode(l.take(s)))
	}
}
