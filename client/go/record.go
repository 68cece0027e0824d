package catamaran

import (
	"time"
	"unicode/utf8"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

// Record is a record to store. A nil key or value is null, which isn't the same as empty.
type Record struct {
	Topic     string
	Partition *int32 // Nil: chosen by the key. See OnPartition.
	Key       []byte // Records with the same key go to the same partition.
	Value     []byte
	Headers   []Header
	Timestamp time.Time // Zero: the time of arrival at the broker.
}

// Header is a header of a record. A record can have several headers with the same key.
type Header struct {
	Key   string
	Value []byte
}

// OnPartition returns a value for Record.Partition.
func OnPartition(partition int32) *int32 { return &partition }

// StoredRecord is a record that was read. It can share its memory with the records that have arrived with it. To keep a few
// records of many for a long time, copy their keys and values.
type StoredRecord struct {
	Topic       string
	Partition   int32
	Offset      int64
	LeaderEpoch int32
	Key         []byte
	Value       []byte
	Headers     []Header
	Timestamp   time.Time
}

func (r *Record) check() error {
	if r.Topic == "" {
		return invalid("topic", "Topic is empty. Set the topic of the record.")
	}
	for _, header := range r.Headers {
		if !utf8.ValidString(header.Key) {
			return newError("INVALID_RECORD", "The key of a header isn't valid UTF-8.", nil)
		}
	}
	return nil
}

func (r *Record) toProto() (*v1.Record, error) {
	if err := r.check(); err != nil {
		return nil, err
	}
	record := &v1.Record{Key: r.Key, Value: r.Value}
	for _, header := range r.Headers {
		record.Headers = append(record.Headers, &v1.RecordHeader{Key: header.Key, Value: header.Value})
	}
	if !r.Timestamp.IsZero() {
		milliseconds := r.Timestamp.UnixMilli()
		record.TimestampMs = &milliseconds
	}
	return record, nil
}

func storedRecord(topic string, partition int32, r *v1.StoredRecord) *StoredRecord {
	record := &StoredRecord{
		Topic: topic, Partition: partition, Offset: r.GetOffset(), LeaderEpoch: r.GetLeaderEpoch(),
		Key: r.Key, Value: r.Value, Timestamp: time.UnixMilli(r.GetTimestampMs()),
	}
	for _, header := range r.GetHeaders() {
		record.Headers = append(record.Headers, Header{Key: header.GetKey(), Value: header.Value})
	}
	return record
}
