package main

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/segmentio/kafka-go"
)

func kafkaGoProduce(brokers []string, topic, codec string, texts []string) (offsets []any) {
	writer := kafka.Writer{Addr: kafka.TCP(brokers...), Topic: topic, RequiredAcks: kafka.RequireAll,
		BatchTimeout: linger, AllowAutoTopicCreation: true,
		Completion: func(records []kafka.Message, _ error) {
			for _, record := range records {
				offsets = append(offsets, record.Offset)
			}
		}}
	check(writer.Compression.UnmarshalText([]byte(codec)))
	defer writer.Close()
	var records []kafka.Message
	for _, text := range texts {
		timestamp, key, value, header := parse(text)
		records = append(records, kafka.Message{Time: timestamp, Key: key, Value: value,
			Headers: []kafka.Header{{Key: "h", Value: header}}})
	}
	for {
		// The library leaves it to its user to wait for a topic that is being created.
		err := writer.WriteMessages(context.Background(), records...)
		if !errors.Is(err, kafka.UnknownTopicOrPartition) && !errors.Is(err, kafka.LeaderNotAvailable) {
			check(err)
			return offsets
		}
		time.Sleep(linger)
	}
}

func kafkaGoConsume(brokers []string, topic string, offset, count int64) (records []any) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, Topic: topic})
	// Close waits for the last fetch, which takes 10 s.
	defer func() { go reader.Close() }()
	check(reader.SetOffset(offset))
	for range count {
		r := must(reader.ReadMessage(context.Background()))
		records = append(records, show(r.Offset, r.Time, r.Key, r.Value, r.Headers[0].Value))
	}
	return records
}

// kafka-go can't delete records.
func kafkaGoDriver(brokers []string) driver {
	ctx := context.Background()
	return func(command string, words []string) (result []any) {
		// A transport answers from metadata that is up to 6 s old, so each command has its own.
		transport := &kafka.Transport{}
		defer transport.CloseIdleConnections()
		admin := kafka.Client{Addr: kafka.TCP(brokers...), Transport: transport}
		switch command {
		case "produce":
			return kafkaGoProduce(brokers, words[0], words[1], words[2:])
		case "consume":
			return kafkaGoConsume(brokers, words[0], number(words[1]), number(words[2]))
		case "offset":
			leader := must(kafka.DialLeader(ctx, "tcp", brokers[0], words[0], 0))
			defer leader.Close()
			switch when := number(words[1]); when {
			case kafka.FirstOffset:
				return []any{must(leader.ReadFirstOffset())}
			case kafka.LastOffset:
				return []any{must(leader.ReadLastOffset())}
			default:
				return []any{must(leader.ReadOffset(time.UnixMilli(when)))}
			}
		case "brokers":
			for _, broker := range must(admin.Metadata(ctx, &kafka.MetadataRequest{})).Brokers {
				result = append(result, fmt.Sprintf("%s:%d", broker.Host, broker.Port))
			}
		case "topics":
			for _, topic := range must(admin.Metadata(ctx, &kafka.MetadataRequest{})).Topics {
				result = append(result, topic.Name)
			}
		case "partitions":
			return []any{len(must(admin.Metadata(ctx, &kafka.MetadataRequest{Topics: words})).Topics[0].Partitions)}
		case "create":
			check(must(admin.CreateTopics(ctx, &kafka.CreateTopicsRequest{Topics: []kafka.TopicConfig{{
				Topic: words[0], NumPartitions: int(number(words[1])), ReplicationFactor: -1,
				ConfigEntries: []kafka.ConfigEntry{{ConfigName: words[2], ConfigValue: words[3]}}}}})).Errors[words[0]])
		case "grow":
			check(must(admin.CreatePartitions(ctx, &kafka.CreatePartitionsRequest{
				Topics: []kafka.TopicPartitionsConfig{{Name: words[0], Count: int32(number(words[1]))}}})).Errors[words[0]])
		case "get":
			described := must(admin.DescribeConfigs(ctx, &kafka.DescribeConfigsRequest{
				Resources: []kafka.DescribeConfigRequestResource{{
					ResourceType: kafka.ResourceTypeTopic, ResourceName: words[0], ConfigNames: words[1:]}}}))
			return []any{described.Resources[0].ConfigEntries[0].ConfigValue}
		case "set":
			check(must(admin.IncrementalAlterConfigs(ctx, &kafka.IncrementalAlterConfigsRequest{
				Resources: []kafka.IncrementalAlterConfigsRequestResource{{
					ResourceType: kafka.ResourceTypeTopic, ResourceName: words[0],
					Configs: []kafka.IncrementalAlterConfigsRequestConfig{{Name: words[1], Value: words[2]}}}},
			})).Resources[0].Error)
		case "delete":
			check(must(admin.DeleteTopics(ctx, &kafka.DeleteTopicsRequest{Topics: words})).Errors[words[0]])
		case "groups":
			for _, group := range must(admin.ListGroups(ctx, &kafka.ListGroupsRequest{})).Groups {
				result = append(result, group.GroupID)
			}
		case "members":
			group := must(admin.DescribeGroups(ctx, &kafka.DescribeGroupsRequest{GroupIDs: words})).Groups[0]
			check(group.Error)
			return []any{len(group.Members)}
		case "committed":
			for _, partitions := range must(admin.OffsetFetch(ctx, &kafka.OffsetFetchRequest{GroupID: words[0]})).Topics {
				for _, partition := range partitions {
					result = append(result, partition.CommittedOffset)
				}
			}
		case "delete_group":
			check(must(admin.DeleteGroups(ctx, &kafka.DeleteGroupsRequest{GroupIDs: words})).Errors[words[0]])
		default:
			panic("unknown command " + command)
		}
		return result
	}
}

// A reader reports its partitions only in its log.
func kafkaGoLog(format string, values ...any) {
	if strings.HasPrefix(format, "subscribed to topics and partitions") {
		var owned []int32
		for _, found := range regexp.MustCompile(`partition:(\d+)`).FindAllStringSubmatch(fmt.Sprintf(format, values...), -1) {
			owned = append(owned, int32(number(found[1])))
		}
		sayAssigned(owned)
	}
}

func kafkaGoMember(ctx context.Context, brokers []string, group, topic string) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: brokers, GroupID: group, Topic: topic,
		HeartbeatInterval: heartbeatInterval, MaxWait: 500 * time.Millisecond, Logger: kafka.LoggerFunc(kafkaGoLog)})
	for {
		record, err := reader.ReadMessage(ctx)
		if ctx.Err() != nil {
			check(reader.Close())
			return
		}
		check(err)
		fmt.Println("record", string(record.Value))
	}
}
