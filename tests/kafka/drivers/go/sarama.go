package main

import (
	"context"
	"fmt"

	"github.com/IBM/sarama"
)

func saramaProduce(brokers []string, topic, codec string, texts []string) (offsets []any) {
	config := sarama.NewConfig()
	check(config.Producer.Compression.UnmarshalText([]byte(codec)))
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Producer.Flush.Frequency = linger
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Net.MaxOpenRequests = 1
	producer := must(sarama.NewSyncProducer(brokers, config))
	defer producer.Close()
	var records []*sarama.ProducerMessage
	for _, text := range texts {
		timestamp, key, value, header := parse(text)
		records = append(records, &sarama.ProducerMessage{Topic: topic, Timestamp: timestamp,
			Key: sarama.ByteEncoder(key), Value: sarama.ByteEncoder(value),
			Headers: []sarama.RecordHeader{{Key: []byte("h"), Value: header}}})
	}
	if err := producer.SendMessages(records); err != nil {
		panic(err.(sarama.ProducerErrors)[0])
	}
	for _, record := range records {
		offsets = append(offsets, record.Offset)
	}
	return offsets
}

func saramaConsume(brokers []string, topic string, offset, count int64) (records []any) {
	config := sarama.NewConfig()
	config.Consumer.MaxWaitTime = fetchWait
	consumer := must(sarama.NewConsumer(brokers, config))
	defer consumer.Close()
	partition := must(consumer.ConsumePartition(topic, 0, offset))
	defer partition.Close()
	for range count {
		r := <-partition.Messages()
		records = append(records, show(r.Offset, r.Timestamp, r.Key, r.Value, r.Headers[0].Value))
	}
	return records
}

func saramaDriver(brokers []string) driver {
	client := must(sarama.NewClient(brokers, nil))
	admin := must(sarama.NewClusterAdminFromClient(client))
	transactions := saramaTransactions(brokers)
	return func(command string, words []string) (result []any) {
		switch command {
		case "produce":
			return saramaProduce(brokers, words[0], words[1], words[2:])
		case "consume":
			return saramaConsume(brokers, words[0], number(words[1]), number(words[2]))
		case "offset":
			return []any{must(client.GetOffset(words[0], 0, number(words[1])))}
		case "brokers":
			found, _, err := admin.DescribeCluster()
			for _, broker := range must(found, err) {
				result = append(result, broker.Addr())
			}
		case "topics":
			for topic := range must(admin.ListTopics()) {
				result = append(result, topic)
			}
		case "partitions":
			return []any{len(must(admin.DescribeTopics(words))[0].Partitions)}
		case "create":
			check(admin.CreateTopic(words[0], &sarama.TopicDetail{NumPartitions: int32(number(words[1])),
				ReplicationFactor: -1, ConfigEntries: map[string]*string{words[2]: &words[3]}}, false))
		case "grow":
			check(admin.CreatePartitions(words[0], int32(number(words[1])), nil, false))
		case "get":
			resource := sarama.ConfigResource{Type: sarama.TopicResource, Name: words[0], ConfigNames: words[1:]}
			for _, setting := range must(admin.DescribeConfig(resource)) {
				result = append(result, setting.Value)
			}
		case "set":
			check(admin.AlterConfig(sarama.TopicResource, words[0], map[string]*string{words[1]: &words[2]}, false))
		case "delete_records":
			check(admin.DeleteRecords(words[0], map[int32]int64{0: number(words[1])}))
		case "delete":
			check(admin.DeleteTopic(words[0]))
		case "groups":
			for group := range must(admin.ListConsumerGroups()) {
				result = append(result, group)
			}
		case "members":
			return []any{len(must(admin.DescribeConsumerGroups(words))[0].Members)}
		case "committed":
			for _, partitions := range must(admin.ListConsumerGroupOffsets(words[0], nil)).Blocks {
				for _, partition := range partitions {
					result = append(result, partition.Offset)
				}
			}
		case "delete_group":
			check(admin.DeleteConsumerGroup(words[0]))
		default:
			return transactions(command, words)
		}
		return result
	}
}

type saramaHandler struct{ topic string }

func (h saramaHandler) Setup(session sarama.ConsumerGroupSession) error {
	sayAssigned(session.Claims()[h.topic])
	return nil
}

func (saramaHandler) Cleanup(sarama.ConsumerGroupSession) error {
	sayAssigned(nil)
	return nil
}

func (saramaHandler) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for record := range claim.Messages() {
		session.MarkMessage(record, "")
		fmt.Println("record", string(record.Value))
	}
	return nil
}

func saramaMember(ctx context.Context, brokers []string, group, topic string) {
	config := sarama.NewConfig()
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	config.Consumer.Offsets.AutoCommit.Interval = commitInterval
	config.Consumer.Group.Heartbeat.Interval = heartbeatInterval
	consumer := must(sarama.NewConsumerGroup(brokers, group, config))
	for ctx.Err() == nil {
		check(consumer.Consume(ctx, []string{topic}, saramaHandler{topic}))
	}
	check(consumer.Close())
}
