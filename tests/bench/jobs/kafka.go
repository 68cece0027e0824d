package main

import (
	"context"
	"log"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// By default, franz-go waits for seconds before it asks for a partition's leader again, which would hide a failover.
const retryPause = 100 * time.Millisecond

// kafka uses a queue of Catamaran with franz-go, whose producer is idempotent and waits for all in-sync replicas.
type kafka struct {
	producer, transactional *kgo.Client
}

func newClient(addresses []string, options ...kgo.Opt) *kgo.Client {
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(addresses...), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(retryPause), kgo.RetryBackoffFn(func(int) time.Duration { return retryPause }))...))
}

func newKafka(addresses []string) *kafka {
	producer := func(options ...kgo.Opt) *kgo.Client {
		return newClient(addresses, append(options, kgo.DefaultProduceTopic(*name), kgo.UnknownTopicRetries(-1),
			kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerBatchMaxBytes(int32(*batchBytes)),
			kgo.ProducerBatchCompression(kgo.NoCompression()))...)
	}
	return &kafka{producer(), producer(kgo.TransactionalID(*name), kgo.TransactionTimeout(patience))}
}

func checkStored(_ *kgo.Record, err error) { check(err) }

func (k *kafka) schedule(partition int, value []byte, due time.Time) {
	header := kgo.RecordHeader{Key: "catamaran.deliver-at", Value: strconv.AppendInt(nil, due.UnixMilli(), 10)}
	record := &kgo.Record{Partition: int32(partition), Value: value, Headers: []kgo.RecordHeader{header}}
	k.producer.Produce(context.Background(), record, checkStored)
}

func (k *kafka) flush() { check(k.producer.Flush(context.Background())) }

// commitBacklog writes plain jobs in one transaction, so that the producer's work is over when the worker's begins.
func (k *kafka) commitBacklog(jobs int, value []byte) {
	ctx := context.Background()
	check(k.transactional.BeginTransaction())
	for number := range jobs {
		k.transactional.Produce(ctx, &kgo.Record{Partition: int32(number % *partitions), Value: value}, checkStored)
	}
	check(k.transactional.Flush(ctx))
	check(k.transactional.EndTransaction(ctx, kgo.TryCommit))
}

// Each poll accepts the jobs of the one before.
func (k *kafka) work(addresses []string, arrive func([]byte, time.Time)) {
	worker := newClient(addresses, kgo.ShareGroup(*name), kgo.ConsumeTopics(*name))
	go func() {
		for {
			fetches := worker.PollFetches(context.Background())
			now := time.Now()
			fetches.EachError(func(_ string, partition int32, err error) { log.Printf("Partition %d: %v", partition, err) })
			fetches.EachRecord(func(record *kgo.Record) { arrive(record.Value, now) })
		}
	}()
}
