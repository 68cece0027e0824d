package main

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const unconfiguredPause = 50 * time.Millisecond

// Does with franz-go what ../unconfigured.py does.
func unconfiguredProducer(ctx context.Context, brokers []string, name, topic string) {
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...)))
	defer client.Close()
	for sent := 0; ctx.Err() == nil; sent++ {
		record := &kgo.Record{Topic: topic, Value: fmt.Appendf(nil, "%s-%d", name, sent)}
		fmt.Println("sending", string(record.Value))
		client.Produce(context.Background(), record, func(record *kgo.Record, err error) {
			if err != nil {
				fmt.Println("failed", string(record.Value), err)
			} else {
				fmt.Println("acked", string(record.Value))
			}
		})
		time.Sleep(unconfiguredPause)
	}
	check(client.Flush(context.Background()))
}

func unconfiguredConsumer(ctx context.Context, brokers []string, name, topic string) {
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumerGroup(name), kgo.ConsumeTopics(topic)))
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println("record", string(record.Value)) })
		if ctx.Err() != nil {
			return
		}
		fetches.EachError(func(_ string, _ int32, err error) { fmt.Println("error", err) })
	}
}
