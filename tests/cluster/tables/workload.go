package main

// The clients that make the history.

import (
	"context"
	cryptorand "crypto/rand"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"
)

const (
	writers = 6
	// Of a server. Each stays with it and with one partition, so a replaced leader is asked while its successor writes.
	readersEach = 2 * partitions
	stepPause   = 30 * time.Millisecond
	// Each partition gets new keys so often, which keeps the checker's searches short.
	familyTime = 5 * time.Second
	leaseMs    = 1000
)

// A family is a few keys of one partition. No write connects two families.
type family struct {
	partition int
	prefix    string
	keys      []string // two plain ones, and a lease
}

func familyOf(generation, partition int) family {
	f := family{partition: partition, prefix: fmt.Sprintf("%d.%d/", generation, partition)}
	for number := 0; len(f.keys) < 3; number++ {
		if key := fmt.Sprint(f.prefix, number); partitionOf(key, partitions) == partition {
			f.keys = append(f.keys, key)
		}
	}
	return f
}

func (f family) lease() string { return f.keys[2] }

func oneIn(n int) bool { return rand.IntN(n) == 0 }

type client struct {
	*history
	number  int
	servers []server // that it uses
	turn    int      // among them
	values  int
}

// A client mostly stays with a server that answers, so that writes continue while another one hangs.
func (c *client) server() server {
	if oneIn(30) {
		c.turn = rand.IntN(len(c.servers))
	}
	return c.servers[c.turn%len(c.servers)]
}

func (c *client) moveOn(err error) {
	c.addError(err)
	c.turn++
}

func (c *client) generation() int { return int(time.Since(c.began) / familyTime) }

// read returns nil after an error.
func (c *client) read(attempt func(context.Context, server) ([]entry, error)) []entry {
	ctx, cancel := context.WithTimeout(context.Background(), attemptMax)
	defer cancel()
	call := c.now()
	entries, err := attempt(ctx, c.server())
	if err != nil {
		c.moveOn(err)
		return nil
	}
	c.add(operation{Op: "read", Client: c.number, Call: call, Entries: entries})
	return entries
}

func (c *client) readKey(key string) []entry {
	return c.read(func(ctx context.Context, s server) ([]entry, error) {
		found, err := s.get(ctx, key)
		return []entry{found}, err
	})
}

func (c *client) readFamily(f family) []entry {
	return c.read(func(ctx context.Context, s server) ([]entry, error) { return s.list(ctx, f) })
}

// Old keys show what a failover, a repair or compaction has made of them.
func (c *client) stepOfReader() {
	generation := c.generation()
	if oneIn(8) {
		generation = rand.IntN(generation + 1)
	}
	if f := familyOf(generation, c.number%partitions); oneIn(8) {
		c.readFamily(f)
	} else {
		c.readKey(f.keys[rand.IntN(len(f.keys))])
	}
	time.Sleep((partitions - 1) * stepPause)
}

// attempt returns the outcome, or "" after an error.
func (c *client) attempt(w write, limit time.Duration) string {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	o := operation{Op: "write", Client: c.number, Call: c.now(), write: w}
	var err error
	if o.answer, err = c.server().store(ctx, w); err == nil {
		c.add(o)
		return o.Outcome
	}
	c.moveOn(err)
	if o.Outcome = "unknown"; !isRejection[causeOf(err).Reason] {
		c.add(o)
	}
	return ""
}

// send also gives up some first attempts early, and repeats some stored writes, so that ids count without any fault.
func (c *client) send(w write) {
	if *isEtcd {
		c.attempt(w, patience)
		return
	}
	w.ID = cryptorand.Text()
	outcome := ""
	if oneIn(10) {
		outcome = c.attempt(w, rand.N(4*time.Millisecond))
	}
	if outcome == "" && !await(func() bool { outcome = c.attempt(w, attemptMax); return outcome != "" }) {
		problem("history: a write of %s has had no answer for %v", w.Changes[0].Key, patience)
	}
	if outcome == "ok" && oneIn(10) {
		c.attempt(w, attemptMax)
	}
}

// put has a value that no other has.
func (c *client) put(key string, ttlMs int32) change {
	c.values++
	return change{key, new(fmt.Sprint(c.number, ".", c.values)), ttlMs}
}

func unchanged(e entry) condition {
	if e.Version == nil {
		return condition{Key: e.Key, Exists: new(false)}
	}
	return condition{Key: e.Key, Version: e.Version}
}

// Renewals are rare enough that leases also expire among the writes.
func (c *client) writeOfLease(f family, seen entry) write {
	held := []condition{{Key: seen.Key, Token: seen.Token}}
	switch {
	case seen.Version == nil || oneIn(4):
		return write{Conditions: []condition{{Key: seen.Key, Exists: new(false)}}, Changes: []change{c.put(seen.Key, leaseMs)}}
	case oneIn(8) && !*isEtcd:
		return write{Conditions: held, Changes: []change{c.put(seen.Key, leaseMs)}}
	case oneIn(12):
		return write{Conditions: held, Changes: []change{{Key: seen.Key}}}
	}
	return write{Conditions: held, Changes: []change{c.put(f.keys[0], 0)}}
}

// A writer reads, pauses, and writes on condition of what it has read.
func (c *client) stepOfWriter() {
	f := familyOf(c.generation(), rand.IntN(partitions))
	key := f.keys[rand.IntN(len(f.keys))]
	var seen []entry
	if oneIn(5) && !*isEtcd {
		seen = c.readFamily(f)
	} else {
		seen = c.readKey(key)
	}
	time.Sleep(rand.N(stepPause))
	switch {
	case seen == nil:
	case len(seen) > 1:
		c.send(write{Conditions: []condition{unchanged(seen[0]), unchanged(seen[1])},
			Changes: []change{c.put(f.keys[0], 0), c.put(f.keys[1], 0)}})
	case key == f.lease():
		c.send(c.writeOfLease(f, seen[0]))
	case oneIn(5):
		c.send(write{Changes: []change{c.put(key, 0)}})
	case oneIn(6):
		c.send(write{Conditions: []condition{unchanged(seen[0])}, Changes: []change{{Key: key}}})
	default:
		c.send(write{Conditions: []condition{unchanged(seen[0])}, Changes: []change{c.put(key, 0)}})
	}
}

// readAll shows the last state of every key. The checker's model doesn't demand that leases expire, so this does.
func (c *client) readAll() {
	for generation := range c.generation() + 1 {
		for partition := range partitions {
			f := familyOf(generation, partition)
			if !await(func() bool { seen := c.readFamily(f); return seen != nil && seen[2].Version == nil }) {
				problem("history: after the faults, %s can't be read, or doesn't expire", f.lease())
				return
			}
		}
	}
}

func runHistory(faults context.Context, addresses []string) {
	var servers []server
	for _, address := range addresses {
		if *isEtcd {
			servers = append(servers, etcdServer(address))
		} else {
			servers = append(servers, dial(address))
		}
	}
	h := newHistory()
	running, stop := context.WithCancel(context.Background())
	var clients sync.WaitGroup
	for number := range writers + readersEach*len(servers) {
		c, step := &client{history: h, number: number, servers: servers, turn: number}, (*client).stepOfWriter
		if number >= writers {
			c.servers, step = []server{servers[(number-writers)/readersEach]}, (*client).stepOfReader
		}
		clients.Go(func() {
			for ; running.Err() == nil; time.Sleep(stepPause) {
				step(c)
			}
		})
	}
	<-faults.Done()
	if ended := time.Now(); !await(func() bool { return h.showsEnough(ended) }) {
		problem("history: too few operations succeed after the faults")
	}
	took := time.Since(h.began)
	stop()
	clients.Wait()
	(&client{history: h, number: -1, servers: servers}).readAll()
	h.judge(took)
}
