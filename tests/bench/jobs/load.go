// The client of measure.py: the producer and the worker of one queue. Each line of the input is a step in JSON, and is
// answered by a line of JSON. The module in ../libraries/go pins its dependencies.
package main

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"log"
	"math/rand"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	valueBytes   = 100
	pollInterval = 10 * time.Millisecond
	patience     = 2 * time.Minute
	// A job is missing if it hasn't come so long after the last one of its window was due.
	grace = 20 * time.Second
	// A partition that delivers nothing for so long has stopped.
	pauseMin = 500 * time.Millisecond
	// The rate of a backlog counts between these parts of it. Outside, some partitions have nothing to deliver.
	backlogFrom, backlogTo = 0.1, 0.8
)

var (
	protocol   = flag.String("protocol", "kafka", "kafka or nats")
	name       = flag.String("name", "", "of the queue and its topic. NATS has the streams NAME0, NAME1 ...")
	addresses  = flag.String("addresses", "", "of the brokers. For NATS, that of each stream's leader")
	partitions = flag.Int("partitions", 1, "of the topic")
	batchBytes = flag.Int("batch-bytes", 16384, "of the producer's batches")
)

type figures map[string]float64

// A step's times are milliseconds since 1970.
type step struct {
	Step                   string
	Addresses              string // work: replaces the flag
	Jobs, Rate             int
	First, Until, From, To int64
}

// A system has the protocol of a queue.
type system interface {
	// schedule writes a job without waiting for its acknowledgment.
	schedule(partition int, value []byte, due time.Time)
	// flush waits for all acknowledgments.
	flush()
	// work starts a worker that reports and accepts each job.
	work(addresses []string, arrive func(value []byte, at time.Time))
}

// A job's value starts with its number, or with 0 for a plain job. Jobs are due in the order of their numbers.
type job struct {
	partition int32
	repeats   int32
	arrived   int64 // first, in microseconds since 1970. 0: not yet
}

// The worker's goroutines report to a ledger. Its lock guards all fields.
type ledger struct {
	sync.Mutex
	first    int64
	rate     int
	jobs     []job // by their numbers, from 1
	plain    int
	plainAts map[int]time.Time // when `plain` reached the counts that are its keys
}

func (l *ledger) due(index int) time.Time {
	return time.UnixMilli(l.first + int64(index)*1000/int64(l.rate))
}

// indexAt returns the first job that is due at this time or later.
func (l *ledger) indexAt(ms int64) int {
	return min(len(l.jobs), max(0, int(((ms-l.first)*int64(l.rate)+999)/1000)))
}

func (l *ledger) arrive(value []byte, at time.Time) {
	l.Lock()
	defer l.Unlock()
	switch number := binary.BigEndian.Uint64(value); {
	case number == 0:
		l.plain++
		if _, isWanted := l.plainAts[l.plain]; isWanted {
			l.plainAts[l.plain] = at
		}
	case l.jobs[number-1].arrived == 0:
		l.jobs[number-1].arrived = at.UnixMicro()
	default:
		l.jobs[number-1].repeats++
	}
}

// await returns whether the condition, which runs under the lock, was true before the deadline.
func (l *ledger) await(deadline time.Time, condition func() bool) bool {
	for ; ; time.Sleep(pollInterval) {
		l.Lock()
		isTrue := condition()
		l.Unlock()
		if isTrue || time.Now().After(deadline) {
			return isTrue
		}
	}
}

func valueOf(number int) []byte {
	value := make([]byte, valueBytes)
	binary.BigEndian.PutUint64(value, uint64(number))
	return value
}

// schedule writes the jobs in random order, and stops early at s.Until.
func (l *ledger) schedule(to system, s step) figures {
	order := rand.New(rand.NewSource(1)).Perm(s.Jobs)
	l.Lock()
	l.first, l.rate, l.jobs = s.First, s.Rate, make([]job, s.Jobs)
	for position, index := range order {
		l.jobs[index].partition = int32(position % *partitions)
	}
	l.Unlock()
	start, stored := time.Now(), 0
	for ; stored < s.Jobs && time.Now().UnixMilli() < s.Until; stored++ {
		to.schedule(stored%*partitions, valueOf(order[stored]+1), l.due(order[stored]))
	}
	to.flush()
	return figures{"stored": float64(stored), "seconds": time.Since(start).Seconds()}
}

// arrivals describes the jobs that were due from s.From until s.To. Only "early" counts all jobs.
func (l *ledger) arrivals(s step) figures {
	from, to := l.indexAt(s.From), l.indexAt(s.To)
	if s.To > l.due(len(l.jobs)).UnixMilli() || from == to {
		log.Fatal("The jobs don't last until the end of the measurement. Use more jobs, or a lower rate.")
	}
	next := from
	l.await(time.UnixMilli(s.To).Add(grace), func() bool {
		for next < to && l.jobs[next].arrived != 0 {
			next++
		}
		return next == to
	})
	l.Lock()
	defer l.Unlock()
	result := figures{"jobs": float64(to - from), "early": 0, "missing": 0, "repeats": 0, "resumed_ms": l.resumed(s)}
	var lateness []float64
	for index, each := range l.jobs {
		if each.arrived != 0 && each.arrived < l.due(index).UnixMicro() {
			result["early"]++
		}
		if index < from || index >= to {
			continue
		}
		if each.arrived == 0 {
			result["missing"]++
			each.arrived = time.Now().UnixMicro() // it's at least so late
		}
		result["repeats"] += float64(each.repeats)
		lateness = append(lateness, float64(each.arrived-l.due(index).UnixMicro())/1000)
	}
	slices.Sort(lateness)
	for figure, quantile := range map[string]float64{"median_ms": 0.5, "p99_ms": 0.99, "max_ms": 1} {
		result[figure] = lateness[int(quantile*float64(len(lateness)-1))]
	}
	within, _ := slices.BinarySearch(lateness, 100.0005)
	result["within_100_ms"] = float64(within) / float64(len(lateness))
	return result
}

// resumed returns when, in milliseconds after s.From, the last partition ended its longest pause that began before s.To.
func (l *ledger) resumed(s step) float64 {
	from, now := s.From*1000, time.Now().UnixMicro()
	times := make([][]int64, *partitions)
	for _, each := range l.jobs {
		if each.arrived > from {
			times[each.partition] = append(times[each.partition], each.arrived)
		}
	}
	last := from
	for _, some := range times {
		some = append(some, from, now)
		slices.Sort(some)
		longest, end := pauseMin.Microseconds(), from
		for i := 1; i < len(some) && some[i-1] < s.To*1000; i++ {
			if pause := some[i] - some[i-1]; pause > longest {
				longest, end = pause, some[i]
			}
		}
		last = max(last, end)
	}
	return float64(last-from) / 1000
}

// drain measures how fast the worker gets plain jobs that all become visible at once.
func (l *ledger) drain(to *kafka, jobs int) figures {
	from, until := int(backlogFrom*float64(jobs)), int(backlogTo*float64(jobs))
	l.Lock()
	l.plain, l.plainAts = 0, map[int]time.Time{from: {}, until: {}}
	l.Unlock()
	to.commitBacklog(jobs, valueOf(0))
	if !l.await(time.Now().Add(patience), func() bool { return l.plain >= jobs }) {
		log.Fatalf("The worker didn't get %d plain jobs within %v.", jobs, patience)
	}
	l.Lock()
	defer l.Unlock()
	start, end := l.plainAts[from], l.plainAts[until]
	return figures{"rate": float64(until-from) / end.Sub(start).Seconds(),
		"from": float64(start.UnixMilli()), "to": float64(end.UnixMilli())}
}

func processorSeconds() float64 {
	var used syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &used))
	return time.Duration(used.Utime.Nano() + used.Stime.Nano()).Seconds()
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func main() {
	log.SetFlags(0)
	flag.Parse()
	var queue system
	if *protocol == "nats" {
		queue = newNats(strings.Split(*addresses, ","))
	} else {
		queue = newKafka(strings.Split(*addresses, ","))
	}
	var l ledger
	for input, output := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); ; {
		s, answer := step{Addresses: *addresses}, figures{}
		err := input.Decode(&s)
		if errors.Is(err, io.EOF) {
			return
		}
		check(err)
		switch s.Step {
		case "work":
			queue.work(strings.Split(s.Addresses, ","), l.arrive)
		case "usage":
			answer["seconds"] = processorSeconds()
		case "schedule":
			answer = l.schedule(queue, s)
		case "arrivals":
			answer = l.arrivals(s)
		case "drain":
			answer = l.drain(queue.(*kafka), s.Jobs)
		default:
			log.Fatalf("%q isn't a valid step.", s.Step)
		}
		check(output.Encode(answer))
	}
}
