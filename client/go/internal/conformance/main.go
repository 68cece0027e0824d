// The driver for tests/conformance. It translates each command into calls of the library.
package main

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	catamaran "github.com/catamaran-log/catamaran/client/go"
	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

type command struct {
	Do                string            `json:"do"`
	Bootstrap         []string          `json:"bootstrap"`
	DeliveryTimeoutMs int64             `json:"delivery_timeout_ms"`
	Security          *security         `json:"security"`
	Topic             string            `json:"topic"`
	Partitions        int               `json:"partitions"`
	ReplicationFactor int               `json:"replication_factor"`
	Configs           map[string]string `json:"configs"`
	Partition         *int32            `json:"partition"`
	Records           []record          `json:"records"`
	Reader            string            `json:"reader"`
	Group             string            `json:"group"`
	Topics            []string          `json:"topics"`
	InstanceID        string            `json:"instance_id"`
	SessionTimeoutMs  int64             `json:"session_timeout_ms"`
	PollIntervalMaxMs *int64            `json:"poll_interval_max_ms"`
	OnGap             bool              `json:"on_gap"`
	Forget            bool              `json:"forget"`
	Commit            *bool             `json:"commit"`
	Count             int               `json:"count"`
	TimeoutMs         int64             `json:"timeout_ms"`
	Method            string            `json:"method"`
	Request           json.RawMessage   `json:"request"`
	transactionFields
	queueFields
}

type security struct {
	CAFile          string `json:"ca_file"`
	ServerName      string `json:"server_name"`
	CertificateFile string `json:"certificate_file"`
	KeyFile         string `json:"key_file"`
	User            string `json:"user"`
	Password        string `json:"password"`
	TokenFile       string `json:"token_file"`
}

func (s *security) options() *catamaran.Security {
	if s == nil {
		return nil
	}
	options := &catamaran.Security{
		CAFile: s.CAFile, ServerName: s.ServerName, CertificateFile: s.CertificateFile, KeyFile: s.KeyFile,
		User: s.User, Password: s.Password,
	}
	if s.TokenFile != "" {
		options.Token = func(context.Context) (string, error) {
			token, err := os.ReadFile(s.TokenFile)
			return string(token), err
		}
	}
	return options
}

type record struct {
	Topic     string   `json:"topic,omitempty"`
	Partition *int32   `json:"partition,omitempty"`
	Offset    *int64   `json:"offset,omitempty"`
	Key       content  `json:"key"`
	Value     content  `json:"value"`
	Headers   []header `json:"headers,omitempty"`
}

func (r *record) toSend() catamaran.Record {
	sent := catamaran.Record{Topic: r.Topic, Partition: r.Partition, Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		sent.Headers = append(sent.Headers, catamaran.Header(h))
	}
	return sent
}

func fromStored(r *catamaran.StoredRecord) record {
	got := record{Topic: r.Topic, Partition: &r.Partition, Offset: &r.Offset, Key: r.Key, Value: r.Value}
	for _, h := range r.Headers {
		got.Headers = append(got.Headers, header(h))
	}
	return got
}

type header catamaran.Header

func (h *header) UnmarshalJSON(text []byte) error {
	var value content
	err := json.Unmarshal(text, &[]any{&h.Key, &value})
	h.Value = value
	return err
}

func (h header) MarshalJSON() ([]byte, error) { return json.Marshal([]any{h.Key, content(h.Value)}) }

// content is a key or value: null, a string, or many bytes of one letter.
type content []byte

type fill struct {
	Fill  string `json:"fill"`
	Bytes int    `json:"bytes"`
	Mixed bool   `json:"mixed,omitempty"`
}

func (c *content) UnmarshalJSON(text []byte) error {
	if text[0] == '{' {
		var f fill
		err := json.Unmarshal(text, &f)
		*c = bytes.Repeat([]byte(f.Fill), f.Bytes)
		return err
	}
	var value *string
	if err := json.Unmarshal(text, &value); err != nil || value == nil {
		return err
	}
	*c = append([]byte{}, *value...)
	return nil
}

func (c content) MarshalJSON() ([]byte, error) {
	switch {
	case c == nil:
		return []byte("null"), nil
	case len(c) > 1000:
		return json.Marshal(fill{string(c[:1]), len(c), bytes.Count(c, c[:1]) != len(c)})
	}
	return json.Marshal(string(c))
}

type driver struct {
	bootstrap  []string
	security   *catamaran.Security
	producer   *catamaran.Producer
	admin      *catamaran.Admin
	deliveries []*catamaran.Delivery
	readers    map[string]*catamaran.Consumer
	gaps       map[string][]answer // By reader, since its last `read`.
	writers    map[string]*catamaran.Writer
	copiers    map[string]func() error // Each stops its loop.
	workers    map[string]*worker
	handlers   map[string]*handler
}

type answer map[string]any

func main() {
	d := driver{
		readers: map[string]*catamaran.Consumer{}, writers: map[string]*catamaran.Writer{}, copiers: map[string]func() error{},
		workers: map[string]*worker{}, handlers: map[string]*handler{}, gaps: map[string][]answer{},
	}
	input := bufio.NewReader(os.Stdin)
	output := json.NewEncoder(os.Stdout)
	for {
		line, err := input.ReadBytes('\n')
		if err != nil {
			break
		}
		var c command
		if err := json.Unmarshal(line, &c); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		result, err := d.run(context.Background(), &c)
		if err != nil {
			result = answer{"error": describe(err)}
		}
		if err := output.Encode(result); err != nil {
			os.Exit(1)
		}
	}
	d.close()
}

func (d *driver) run(ctx context.Context, c *command) (answer, error) {
	switch c.Do {
	case "connect":
		return answer{}, d.connect(c)
	case "create_topic":
		return answer{}, d.admin.CreateTopic(ctx, catamaran.Topic{
			Name: c.Topic, Partitions: c.Partitions, ReplicationFactor: c.ReplicationFactor, Configs: c.Configs,
		})
	case "delete_topic":
		return answer{}, d.admin.DeleteTopic(ctx, c.Topic)
	case "add_partitions":
		return answer{}, d.admin.AddPartitions(ctx, c.Topic, c.Partitions)
	case "describe_topic":
		topic, err := d.admin.DescribeTopic(ctx, c.Topic)
		return answer{"partitions": topic.Partitions}, err
	case "call":
		return d.call(ctx, c)
	case "list_topics":
		topics, err := d.admin.Topics(ctx)
		names := []string{}
		for _, topic := range topics {
			names = append(names, topic.Name)
		}
		return answer{"topics": names}, err
	case "send":
		return answer{}, d.send(ctx, c)
	case "flush":
		return d.flush(ctx), nil
	case "close_producer":
		return answer{}, d.producer.Close(ctx)
	case "defaults":
		return answer{"poll_interval_max_ms": catamaran.DefaultPollIntervalMax.Milliseconds()}, nil
	case "subscribe":
		return answer{}, d.subscribe(c)
	case "read":
		result := d.read(ctx, c)
		result["gaps"] = append([]answer{}, d.gaps[c.Reader]...)
		delete(d.gaps, c.Reader)
		return result, nil
	case "commit":
		return answer{}, d.readers[c.Reader].Commit(ctx)
	case "close_reader":
		reader := d.readers[c.Reader]
		delete(d.readers, c.Reader)
		return answer{}, reader.Close(ctx)
	}
	return d.runTransactions(ctx, c)
}

func (d *driver) connect(c *command) (err error) {
	d.bootstrap, d.security = c.Bootstrap, c.Security.options()
	if d.admin, err = catamaran.NewAdminWithOptions(catamaran.AdminOptions{Brokers: c.Bootstrap, Security: d.security}); err != nil {
		return err
	}
	d.producer, err = catamaran.NewProducer(catamaran.ProducerOptions{
		Brokers: c.Bootstrap, Security: d.security, DeliveryTimeout: time.Duration(c.DeliveryTimeoutMs) * time.Millisecond,
	})
	return err
}

func (d *driver) send(ctx context.Context, c *command) error {
	for _, r := range c.Records {
		r.Topic, r.Partition = c.Topic, c.Partition
		delivery, err := d.producer.Send(ctx, r.toSend())
		if err != nil {
			return err
		}
		if !c.Forget {
			d.deliveries = append(d.deliveries, delivery)
		}
	}
	return nil
}

func (d *driver) flush(ctx context.Context) answer {
	results := []answer{}
	for _, delivery := range d.deliveries {
		partition, offset, err := delivery.Wait(ctx)
		if err != nil {
			results = append(results, answer{"error": describe(err)})
		} else {
			results = append(results, answer{"partition": partition, "offset": offset})
		}
	}
	d.deliveries = nil
	if err := d.producer.Flush(ctx); err != nil {
		return answer{"results": results, "error": describe(err)}
	}
	return answer{"results": results}
}

func (d *driver) subscribe(c *command) (err error) {
	options := catamaran.ConsumerOptions{
		Brokers: d.bootstrap, Security: d.security, Group: c.Group, Topics: c.Topics,
		InstanceID: c.InstanceID, SessionTimeout: time.Duration(c.SessionTimeoutMs) * time.Millisecond,
	}
	if c.PollIntervalMaxMs != nil {
		options.PollIntervalMax = cmp.Or(time.Duration(*c.PollIntervalMaxMs)*time.Millisecond, catamaran.NoPollIntervalMax)
	}
	if c.OnGap {
		options.OnGap = func(gap catamaran.Gap) {
			d.gaps[c.Reader] = append(d.gaps[c.Reader], answer{
				"topic": gap.Topic, "partition": gap.Partition, "cause": gap.Cause, "position": gap.Position, "resumes_at": gap.ResumesAt,
			})
		}
	}
	d.readers[c.Reader], err = catamaran.NewConsumer(options)
	return err
}

func (d *driver) read(ctx context.Context, c *command) answer {
	reader := d.readers[c.Reader]
	limited, cancel := context.WithTimeout(ctx, time.Duration(c.TimeoutMs)*time.Millisecond)
	defer cancel()
	records := []record{}
	for len(records) < c.Count {
		r, err := reader.Next(limited)
		if errors.Is(err, context.DeadlineExceeded) {
			break
		}
		if err != nil {
			return answer{"records": records, "error": describe(err)}
		}
		records = append(records, fromStored(r))
	}
	if c.Commit == nil || *c.Commit {
		if err := reader.Commit(ctx); err != nil {
			return answer{"records": records, "commit_error": describe(err)}
		}
	}
	return answer{"records": records}
}

func (d *driver) close() {
	ctx := context.Background()
	for _, reader := range d.readers {
		reader.Close(ctx)
	}
	for _, stop := range d.copiers {
		stop()
	}
	for _, writer := range d.writers {
		writer.Close()
	}
	if d.producer != nil {
		d.producer.Close(ctx)
		d.admin.Close()
	}
}

func describe(err error) answer {
	var e *catamaran.Error
	metadata := map[string]string{}
	if errors.As(err, &e) {
		maps.Copy(metadata, e.Metadata)
		return answer{"reason": e.Reason, "outcome": e.Outcome, "message": e.Message, "metadata": metadata}
	}
	return answer{"reason": err.Error(), "outcome": catamaran.Unknown, "metadata": metadata}
}

func (d *driver) call(ctx context.Context, c *command) (answer, error) {
	var messages []proto.Message
	for _, role := range []string{"Request", "Response"} {
		kind, err := v1.Types.FindMessageByName(protoreflect.FullName("catamaran.v1." + path.Base(c.Method) + role))
		if err != nil {
			return nil, err
		}
		messages = append(messages, kind.New().Interface())
	}
	request, response := messages[0], messages[1]
	if err := protojson.Unmarshal(c.Request, request); err != nil {
		return nil, err
	}
	if err := d.admin.Call(ctx, request, response); err != nil {
		return nil, err
	}
	text, err := protojson.MarshalOptions{UseProtoNames: true}.Marshal(response)
	return answer{"response": json.RawMessage(text)}, err
}
