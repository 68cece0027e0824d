package main

import (
	"context"
	"time"

	catamaran "github.com/catamaran-log/catamaran/client/go"
)

func writeCatamaran(ctx context.Context, j job) time.Duration {
	producer := must(catamaran.NewProducer(catamaran.ProducerOptions{Brokers: []string{j.address}}))
	defer producer.Close(ctx)
	deliveries := make([]*catamaran.Delivery, j.records)
	start := time.Now()
	for i := range deliveries {
		deliveries[i] = must(producer.Send(ctx, catamaran.Record{Topic: j.topic, Value: j.value}))
	}
	for _, delivery := range deliveries {
		_, _, err := delivery.Wait(ctx)
		check(err)
	}
	return time.Since(start)
}

func readCatamaran(ctx context.Context, j job) time.Duration {
	consumer := must(catamaran.NewConsumer(catamaran.ConsumerOptions{
		Brokers: []string{j.address}, Group: newGroup(), Topics: []string{j.topic},
	}))
	defer consumer.Close(ctx)
	r := reading{job: j}
	for r.count < j.records {
		r.touch(must(consumer.Next(ctx)).Value)
	}
	return time.Since(r.start)
}
