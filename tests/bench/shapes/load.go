// The client of ../common/runs.py: one run on an existing topic of a cluster that speaks Kafka's protocol. It prints a line of JSON.
// The module in ../libraries/go pins its dependencies.
package main

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"math"
	"math/rand"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	patience     = 4 * time.Minute
	pollInterval = 20 * time.Millisecond
	// At full speed, only every so many records have their latency stored.
	sampleEvery = 64
	// Records that wait in all producers together, and at least in each one.
	bufferedRecords, bufferedRecordsMin = 30000, 500
	ticksPerSecond                      = 100 // in /proc
)

var (
	brokers    = flag.String("brokers", "", "addresses")
	pids       = flag.String("pids", "", "the brokers' process ids")
	topic      = flag.String("topic", "", "an existing topic")
	partitions = flag.Int("partitions", 0, "of the topic")
	producers  = flag.Int("producers", 1, "clients, each with its own connections")
	readers    = flag.Int("readers", 1, "clients that each read all partitions")
	rate       = flag.Int("rate", 0, "records per second of all producers. 0: as fast as possible")
	size       = flag.Int("size", 1024, "bytes of a value")
	linger     = flag.Duration("linger", time.Millisecond, "of the producers")
	warmUp     = flag.Duration("warm-up", 0, "load before the measurement")
	length     = flag.Duration("time", time.Second, "of the measurement")
	bytesMax   = flag.Int64("bytes-max", 1<<30, "ends the run early. The warm-up gets a quarter of it at most")
	prepare    = flag.Bool("prepare", false, "only write a record to each partition")
	reread     = flag.Bool("reread", false, "only read the topic again and again, until standard input ends")
	untilInput = flag.Bool("until-input-ends", false, "print an empty line when the measurement begins, and end it with standard input")
)

// latencies has those of the records that were due during the measurement.
type latencies struct {
	sync.Mutex
	ms []float64
}

func (l *latencies) add(due time.Time) {
	ms := time.Since(due).Seconds() * 1000
	l.Lock()
	defer l.Unlock()
	l.ms = append(l.ms, ms)
}

func (l *latencies) quantile(q float64) float64 {
	l.Lock()
	defer l.Unlock()
	if len(l.ms) == 0 {
		return 0
	}
	slices.Sort(l.ms)
	return l.ms[int(q*float64(len(l.ms)-1))]
}

// A record's value starts with the time at which it was due. So a producer that falls behind doesn't hide a delay.
type run struct {
	measuredFrom       atomic.Int64 // in nanoseconds since 1970
	isOver             atomic.Bool
	acknowledged, read atomic.Int64
	written, arrived   latencies
}

func (r *run) isSample(number int, due time.Time) bool {
	return (*rate > 0 || number%sampleEvery == 0) && due.UnixNano() >= r.measuredFrom.Load()
}

// mark writes a record to each partition, which shows that it's ready, and returns the records' offsets.
func mark() map[int32]kgo.Offset {
	client := newClient(kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(200*time.Millisecond))
	defer client.Close()
	var records []*kgo.Record
	for partition := range int32(*partitions) {
		records = append(records, &kgo.Record{Topic: *topic, Partition: partition, Value: make([]byte, 8)})
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	check(client.ProduceSync(ctx, records...).FirstErr())
	offsets := map[int32]kgo.Offset{}
	for _, record := range records {
		offsets[record.Partition] = kgo.NewOffset().At(record.Offset)
	}
	return offsets
}

func (r *run) consume(from map[int32]kgo.Offset) {
	client := newClient(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{*topic: from}))
	for number := 0; ; {
		fetches := client.PollFetches(context.Background())
		check(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) {
			number++
			if due := time.Unix(0, int64(binary.BigEndian.Uint64(record.Value))); r.isSample(number, due) {
				r.arrived.add(due)
			}
		})
		r.read.Add(int64(fetches.NumRecords()))
	}
}

func (r *run) produce(noise []byte) {
	client := newClient(kgo.DefaultProduceTopic(*topic), kgo.ProducerLinger(*linger),
		kgo.ProducerBatchCompression(kgo.NoCompression()),
		kgo.MaxBufferedRecords(max(bufferedRecordsMin, bufferedRecords / *producers)))
	var step time.Duration
	if *rate > 0 {
		step = time.Second * time.Duration(*producers) / time.Duration(*rate)
	}
	next := time.Now().Add(time.Duration(rand.Int63n(int64(step) + 1)))
	for number := 0; !r.isOver.Load(); number++ {
		if *rate == 0 {
			next = time.Now()
		}
		due := next
		next = next.Add(step)
		time.Sleep(time.Until(due))
		record := &kgo.Record{Key: strconv.AppendUint(nil, rand.Uint64(), 36), Value: slices.Clone(noise)}
		binary.BigEndian.PutUint64(record.Value, uint64(due.UnixNano()))
		client.Produce(context.Background(), record, func(_ *kgo.Record, err error) {
			check(err)
			r.acknowledged.Add(1)
			if r.isSample(number, due) {
				r.written.add(due)
			}
		})
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	check(client.Flush(ctx))
}

// last returns after so long, or when so many bytes are acknowledged since the run began.
func (r *run) last(duration time.Duration, bytes int64) {
	for start := time.Now(); time.Since(start) < duration && r.acknowledged.Load()*int64(*size) < bytes; {
		time.Sleep(pollInterval)
	}
}

func (r *run) awaitReaders() {
	for start := time.Now(); r.read.Load() != r.acknowledged.Load()*int64(*readers); time.Sleep(pollInterval) {
		if time.Since(start) > patience {
			log.Fatalf("%d readers got %d records in all, and %d were written.", *readers, r.read.Load(), r.acknowledged.Load())
		}
	}
}

func measure() map[string]float64 {
	var r run
	r.measuredFrom.Store(math.MaxInt64)
	marks := mark()
	r.acknowledged.Store(int64(len(marks)))
	for range *readers {
		go r.consume(marks)
	}
	r.awaitReaders()
	noise := make([]byte, *size)
	rand.New(rand.NewSource(1)).Read(noise)
	var producing sync.WaitGroup
	for range *producers {
		producing.Go(func() { r.produce(noise) })
	}
	r.last(*warmUp, *bytesMax/4)

	start, usedBefore, recordsBefore := time.Now(), brokerSeconds(), r.acknowledged.Load()
	r.measuredFrom.Store(start.UnixNano())
	if *untilInput {
		fmt.Println()
		must(io.Copy(io.Discard, os.Stdin))
	} else {
		r.last(*length, *bytesMax)
	}
	seconds, used, records := time.Since(start).Seconds(), brokerSeconds()-usedBefore, r.acknowledged.Load()-recordsBefore

	// The slowest records are those that are still on their way.
	r.isOver.Store(true)
	producing.Wait()
	r.awaitReaders()
	if records == 0 {
		log.Fatalf("No record was acknowledged in %.1f s. Use a longer run or warm-up.", seconds)
	}
	return map[string]float64{"seconds": seconds, "rate": float64(records) / seconds, "brokers_us": used * 1e6 / float64(records),
		"ack_ms": r.written.quantile(0.5), "ack_p99_ms": r.written.quantile(0.99), "ack_max_ms": r.written.quantile(1),
		"end_to_end_ms": r.arrived.quantile(0.5)}
}

// readAgainAndAgain prints an empty line when it has its first records.
func readAgainAndAgain() map[string]float64 {
	var bytes atomic.Int64
	announce := sync.OnceFunc(func() { fmt.Println() })
	go func() {
		for {
			client := newClient(kgo.ConsumeTopics(*topic))
			for unfinished := *partitions; unfinished > 0; {
				fetches := client.PollFetches(context.Background())
				check(fetches.Err())
				announce()
				bytes.Add(int64(fetches.NumRecords() * *size))
				fetches.EachPartition(func(p kgo.FetchTopicPartition) {
					if len(p.Records) > 0 && p.Records[len(p.Records)-1].Offset+1 == p.HighWatermark {
						unfinished--
					}
				})
			}
			client.Close()
		}
	}()
	time.AfterFunc(patience, func() {
		if bytes.Load() == 0 {
			log.Fatalf("No record of %s could be read.", *topic)
		}
	})
	must(io.Copy(io.Discard, os.Stdin))
	return map[string]float64{"bytes": float64(bytes.Load())}
}

func brokerSeconds() (seconds float64) {
	for _, pid := range strings.Split(*pids, ",") {
		stat := string(must(os.ReadFile("/proc/" + pid + "/stat")))
		fields := strings.Fields(stat[strings.LastIndex(stat, ")")+1:])
		seconds += float64(must(strconv.Atoi(fields[11]))+must(strconv.Atoi(fields[12]))) / ticksPerSecond
	}
	return seconds
}

// By default, franz-go is idempotent and waits for all in-sync replicas.
func newClient(options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(strings.Split(*brokers, ",")...),
		kgo.UnknownTopicRetries(-1), kgo.DisableClientMetrics())...))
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
	switch output := json.NewEncoder(os.Stdout); {
	case *prepare:
		mark()
	case *reread:
		check(output.Encode(readAgainAndAgain()))
	default:
		check(output.Encode(measure()))
	}
}
