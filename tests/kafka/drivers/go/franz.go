package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/scram"
)

var franzCodecs = map[string]kgo.CompressionCodec{
	"none": kgo.NoCompression(), "gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
	"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression(),
}

func franzClient(brokers []string, options ...kgo.Opt) *kgo.Client {
	if user := os.Getenv("DRIVER_USER"); user != "" {
		login := scram.Auth{User: user, Pass: os.Getenv("DRIVER_PASSWORD")}
		options = append(options, kgo.DialTLS(), kgo.SASL(login.AsSha256Mechanism()))
	}
	return must(kgo.NewClient(append(options, kgo.SeedBrokers(brokers...), kgo.MetadataMinAge(100*time.Millisecond))...))
}

func franzProduce(brokers []string, topic, codec string, texts []string) (offsets []any) {
	client := franzClient(brokers, kgo.ProducerBatchCompression(franzCodecs[codec]), kgo.ProducerLinger(linger),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.AllowAutoTopicCreation())
	defer client.Close()
	var records []*kgo.Record
	for _, text := range texts {
		timestamp, key, value, header := parse(text)
		records = append(records, &kgo.Record{Topic: topic, Timestamp: timestamp, Key: key, Value: value,
			Headers: []kgo.RecordHeader{{Key: "h", Value: header}}})
	}
	check(client.ProduceSync(context.Background(), records...).FirstErr())
	for _, record := range records {
		offsets = append(offsets, record.Offset)
	}
	return offsets
}

func franzConsume(brokers []string, topic string, offset, count int64) (records []any) {
	client := franzClient(brokers,
		kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(offset)}}))
	defer client.Close()
	for int64(len(records)) < count {
		fetches := client.PollFetches(context.Background())
		check(fetches.Err())
		for _, r := range fetches.Records() {
			records = append(records, show(r.Offset, r.Timestamp, r.Key, r.Value, r.Headers[0].Value))
		}
	}
	return records
}

// The values are random, since the library compresses by default.
func franzBurst(brokers []string, topic string, count, size int64) {
	client := must(kgo.NewClient(kgo.SeedBrokers(brokers...)))
	defer client.Close()
	var records []*kgo.Record
	for key := range count {
		value := make([]byte, size)
		must(rand.Read(value))
		records = append(records, &kgo.Record{Topic: topic, Key: fmt.Append(nil, key), Value: value})
	}
	check(client.ProduceSync(context.Background(), records...).FirstErr())
}

func franzDriver(brokers []string) driver {
	admin := kadm.NewClient(franzClient(brokers))
	ctx := context.Background()
	producers := map[string]*kgo.Client{}
	transactions := franzTransactions(brokers)
	return func(command string, words []string) (result []any) {
		switch command {
		case "produce":
			return franzProduce(brokers, words[0], words[1], words[2:])
		case "send":
			if producers[words[1]] == nil {
				producers[words[1]] = must(kgo.NewClient(kgo.SeedBrokers(brokers...)))
			}
			check(producers[words[1]].ProduceSync(ctx, &kgo.Record{Topic: words[0], Value: []byte(words[2])}).FirstErr())
		case "burst":
			franzBurst(brokers, words[0], number(words[1]), number(words[2]))
		case "consume":
			return franzConsume(brokers, words[0], number(words[1]), number(words[2]))
		case "offset":
			listed := must(admin.ListOffsetsAfterMilli(ctx, number(words[1]), words[0]))
			check(listed.Error())
			return []any{listed[words[0]][0].Offset}
		case "brokers":
			for _, broker := range must(admin.ListBrokers(ctx)) {
				result = append(result, fmt.Sprintf("%s:%d", broker.Host, broker.Port))
			}
		case "topics":
			for topic := range must(admin.ListTopics(ctx)) {
				result = append(result, topic)
			}
		case "partitions":
			return []any{len(must(admin.ListTopics(ctx, words[0]))[words[0]].Partitions)}
		case "create":
			must(admin.CreateTopic(ctx, int32(number(words[1])), -1, map[string]*string{words[2]: &words[3]}, words[0]))
		case "grow":
			check(must(admin.UpdatePartitions(ctx, int(number(words[1])), words[0])).Error())
		case "get":
			for _, setting := range must(admin.DescribeTopicConfigs(ctx, words[0]))[0].Configs {
				if setting.Key == words[1] {
					result = append(result, setting.MaybeValue())
				}
			}
		case "set":
			change := []kadm.AlterConfig{{Name: words[1], Value: &words[2]}}
			check(must(admin.AlterTopicConfigs(ctx, change, words[0]))[0].Err)
		case "delete_records":
			var offsets kadm.Offsets
			offsets.AddOffset(words[0], 0, number(words[1]), -1)
			check(must(admin.DeleteRecords(ctx, offsets)).Error())
		case "delete":
			must(admin.DeleteTopic(ctx, words[0]))
		case "groups":
			for group := range must(admin.ListGroups(ctx)) {
				result = append(result, group)
			}
		case "members":
			groups := must(admin.DescribeGroups(ctx, words[0]))
			check(groups.Error())
			return []any{len(groups[words[0]].Members)}
		case "committed":
			for _, offset := range must(admin.FetchOffsets(ctx, words[0])).Sorted() {
				result = append(result, offset.At)
			}
		case "delete_group":
			check(must(admin.DeleteGroups(ctx, words[0])).Error())
		default:
			return transactions(command, words)
		}
		return result
	}
}

// The default assignor is cooperative: the callbacks get only what changes.
func franzMember(ctx context.Context, brokers []string, group, topic string) {
	var owned []int32
	client := franzClient(brokers, kgo.ConsumerGroup(group), kgo.ConsumeTopics(topic),
		kgo.HeartbeatInterval(heartbeatInterval), kgo.AutoCommitInterval(commitInterval),
		kgo.FetchMaxWait(500*time.Millisecond),
		kgo.OnPartitionsAssigned(func(_ context.Context, _ *kgo.Client, added map[string][]int32) {
			owned = append(owned, added[topic]...)
			sayAssigned(owned)
		}),
		kgo.OnPartitionsRevoked(func(ctx context.Context, client *kgo.Client, revoked map[string][]int32) {
			check(client.CommitUncommittedOffsets(ctx))
			owned = slices.DeleteFunc(owned, func(p int32) bool { return slices.Contains(revoked[topic], p) })
			sayAssigned(owned)
		}))
	defer client.Close()
	for {
		fetches := client.PollFetches(ctx)
		if ctx.Err() != nil {
			return
		}
		check(fetches.Err())
		fetches.EachRecord(func(record *kgo.Record) { fmt.Println("record", string(record.Value)) })
	}
}
