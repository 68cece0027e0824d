package main

import (
	"context"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

// franz-go commits only the offsets of what it has read as a member of the group.
func franzTransactions(brokers []string) driver {
	ctx := context.Background()
	sessions := map[string]*kgo.GroupTransactSession{}
	return func(command string, words []string) (values []any) {
		name := words[0]
		switch session := sessions[name]; command {
		case "begin":
			if session == nil {
				sessions[name] = must(kgo.NewGroupTransactSession(kgo.SeedBrokers(brokers...), kgo.TransactionalID(name),
					kgo.ConsumerGroup(name), kgo.ConsumeTopics(name), kgo.RecordPartitioner(kgo.ManualPartitioner())))
			}
			check(sessions[name].Begin())
		case "write":
			record := &kgo.Record{Topic: words[1], Partition: int32(number(words[2])), Value: []byte(words[3])}
			check(session.ProduceSync(ctx, record).FirstErr())
		case "advance":
			for next := int64(0); next < number(words[1]); {
				fetches := session.PollRecords(ctx, 1)
				check(fetches.Err())
				fetches.EachRecord(func(record *kgo.Record) { next = record.Offset + 1 })
			}
		case "commit":
			if !must(session.End(ctx, kgo.TryCommit)) {
				panic("the library has aborted the transaction")
			}
		case "abort":
			must(session.End(ctx, kgo.TryAbort))
		case "read_committed":
			client := franzClient(brokers, kgo.FetchIsolationLevel(kgo.ReadCommitted()),
				kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{name: {0: kgo.NewOffset().AtStart()}}))
			defer client.Close()
			for int64(len(values)) < number(words[1]) {
				fetches := client.PollFetches(ctx)
				check(fetches.Err())
				fetches.EachRecord(func(record *kgo.Record) { values = append(values, string(record.Value)) })
			}
		default:
			panic("unknown command " + command)
		}
		return values
	}
}

// It sets only what sarama demands, and the partitioner.
func saramaTransactional(brokers []string, id string) sarama.SyncProducer {
	config := sarama.NewConfig()
	config.Producer.Transaction.ID = id
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Net.MaxOpenRequests = 1
	return must(sarama.NewSyncProducer(brokers, config))
}

func saramaTransactions(brokers []string) driver {
	producers := map[string]sarama.SyncProducer{}
	return func(command string, words []string) (values []any) {
		name := words[0]
		switch producer := producers[name]; command {
		case "begin":
			if producer == nil {
				producers[name] = saramaTransactional(brokers, name)
			}
			check(producers[name].BeginTxn())
		case "write":
			_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: words[1],
				Partition: int32(number(words[2])), Value: sarama.StringEncoder(words[3])})
			check(err)
		case "advance":
			offsets := map[string][]*sarama.PartitionOffsetMetadata{name: {{Offset: number(words[1]), LeaderEpoch: -1}}}
			check(producer.AddOffsetsToTxn(offsets, name))
		case "commit":
			check(producer.CommitTxn())
		case "abort":
			check(producer.AbortTxn())
		case "read_committed":
			config := sarama.NewConfig()
			config.Consumer.IsolationLevel = sarama.ReadCommitted
			consumer := must(sarama.NewConsumer(brokers, config))
			defer consumer.Close()
			partition := must(consumer.ConsumePartition(name, 0, sarama.OffsetOldest))
			defer partition.Close()
			for range number(words[1]) {
				values = append(values, string((<-partition.Messages()).Value))
			}
		default:
			panic("unknown command " + command)
		}
		return values
	}
}
