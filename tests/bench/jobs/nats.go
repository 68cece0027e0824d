package main

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"log"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	unacknowledgedMax = 500 // jobs of one stream
	pullSize          = 500 // as many as franz-go fetches
)

// A connection has the part of NATS's protocol that the benchmark needs. One goroutine receives, and any can send.
type connection struct {
	input *bufio.Reader
	sync.Mutex
	output *bufio.Writer
}

type message struct {
	reply           string
	header, payload []byte
}

func connect(address, inbox string) *connection {
	socket := must(net.Dial("tcp", address))
	c := &connection{input: bufio.NewReaderSize(socket, 1<<16), output: bufio.NewWriterSize(socket, 1<<14)}
	c.send("CONNECT {\"verbose\":false,\"headers\":true,\"no_responders\":true}\r\nSUB %s 1\r\n", inbox)
	return c
}

func (c *connection) send(format string, values ...any) {
	c.Lock()
	defer c.Unlock()
	must(fmt.Fprintf(c.output, format, values...))
}

func (c *connection) flush() {
	c.Lock()
	defer c.Unlock()
	check(c.output.Flush())
}

// receive sends what is buffered before it waits.
func (c *connection) receive() (m message) {
	for {
		if c.input.Buffered() == 0 {
			c.flush()
		}
		line := must(c.input.ReadString('\n'))
		switch words := strings.Fields(line); words[0] {
		case "PING":
			c.send("PONG\r\n")
		case "-ERR":
			log.Fatalf("nats-server says %s", line)
		case "MSG", "HMSG": // SUBJECT SUBSCRIPTION [REPLY] [HEADER_BYTES] BYTES
			size, headerSize, rest := must(strconv.Atoi(words[len(words)-1])), 0, words[3:len(words)-1]
			if words[0] == "HMSG" {
				headerSize, rest = must(strconv.Atoi(rest[len(rest)-1])), rest[:len(rest)-1]
			}
			body := make([]byte, size+2)
			must(io.ReadFull(c.input, body))
			return message{strings.Join(rest, ""), body[:headerSize], body[headerSize:size]}
		}
	}
}

// nats uses a stream for each partition. A schedule needs a subject of its own. When it's due, the server publishes its
// value to STREAM.due, which the pull consumer "worker" reads.
type nats struct {
	streams        []*connection
	unacknowledged []chan struct{}
}

func newNats(addresses []string) *nats {
	var n nats
	for partition, address := range addresses {
		stream, open := connect(address, fmt.Sprint("stored.", *name, partition)), make(chan struct{}, unacknowledgedMax)
		n.streams, n.unacknowledged = append(n.streams, stream), append(n.unacknowledged, open)
		go func() {
			for {
				if m := stream.receive(); len(m.header) > 0 || bytes.Contains(m.payload, []byte(`"error"`)) {
					log.Fatalf("JetStream rejected a job: %s%s", m.header, m.payload)
				}
				<-open
			}
		}()
	}
	return &n
}

func (n *nats) schedule(partition int, value []byte, due time.Time) {
	if len(n.unacknowledged[partition]) == unacknowledgedMax {
		n.streams[partition].flush()
	}
	n.unacknowledged[partition] <- struct{}{}
	stream := fmt.Sprint(*name, partition)
	header := fmt.Sprintf("NATS/1.0\r\nNats-Schedule: @at %s\r\nNats-Schedule-Target: %s.due\r\n\r\n",
		due.UTC().Format(time.RFC3339Nano), stream)
	n.streams[partition].send("HPUB %s.at.%d stored.%s %d %d\r\n%s%s\r\n", stream, binary.BigEndian.Uint64(value), stream,
		len(header), len(header)+len(value), header, value)
}

func (n *nats) flush() {
	for partition, stream := range n.streams {
		stream.flush()
		for len(n.unacknowledged[partition]) > 0 {
			time.Sleep(pollInterval)
		}
	}
}

func (n *nats) work(addresses []string, arrive func([]byte, time.Time)) {
	for partition, address := range addresses {
		stream := fmt.Sprint(*name, partition)
		worker := connect(address, "pulled."+stream)
		go func() {
			for wanted := 0; ; {
				if wanted < pullSize { // so a request always waits at the server
					request := strconv.Itoa(pullSize)
					worker.send("PUB $JS.API.CONSUMER.MSG.NEXT.%s.worker pulled.%s %d\r\n%s\r\n", stream, stream,
						len(request), request)
					wanted += pullSize
				}
				m := worker.receive()
				if m.reply == "" { // a status: the request has ended, as when the consumer has a new leader
					log.Printf("Stream %s: %s", stream, bytes.TrimSpace(m.header))
					time.Sleep(retryPause)
					wanted = 0
					continue
				}
				arrive(m.payload, time.Now())
				worker.send("PUB %s 0\r\n\r\n", m.reply)
				wanted--
			}
		}()
	}
}
