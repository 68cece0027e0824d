package main

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// By default, franz-go is idempotent and waits for all in-sync replicas.
func writeKafka(ctx context.Context, j job) time.Duration {
	client := must(kgo.NewClient(kgo.SeedBrokers(j.address), kgo.ProducerBatchCompression(kgo.NoCompression())))
	defer client.Close()
	start := time.Now()
	for range j.records {
		client.Produce(ctx, &kgo.Record{Topic: j.topic, Value: j.value}, func(_ *kgo.Record, err error) { check(err) })
	}
	check(client.Flush(ctx))
	return time.Since(start)
}

func readKafka(ctx context.Context, j job) time.Duration {
	client := must(kgo.NewClient(kgo.SeedBrokers(j.address), kgo.ConsumerGroup(newGroup()), kgo.ConsumeTopics(j.topic)))
	defer client.Close()
	r := reading{job: j}
	for r.count < j.records {
		fetches := client.PollRecords(ctx, j.records-r.count)
		check(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) { r.touch(record.Value) })
	}
	return time.Since(r.start)
}
