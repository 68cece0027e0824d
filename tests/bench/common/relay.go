// Forwards TCP connections on loopback, and delays their bytes like a long cable. distance.py starts it.
//
// Each line of its input is "LISTEN TARGET MICROSECONDS": two addresses, and the delay in each direction. A later line
// with the same LISTEN changes only the delay. It answers each line with "ok", and ends with its input.
package main

import (
	"fmt"
	"log"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

const (
	chunkBytes = 256 << 10
	// In one direction of a connection. That is far more than any client has in flight, so it limits no rate.
	chunksMax = 8192
)

// A chunk is what one read returned.
type chunk struct {
	buffer [chunkBytes]byte
	length int
	due    time.Time
}

var spare = sync.Pool{New: func() any { return new(chunk) }}

func main() {
	delays := map[string]*atomic.Int64{}
	for {
		var address, target string
		var microseconds int64
		if _, err := fmt.Scanln(&address, &target, &microseconds); err != nil {
			return
		}
		if delays[address] == nil {
			listener, err := net.Listen("tcp", address)
			if err != nil {
				log.Fatal(err)
			}
			delays[address] = new(atomic.Int64)
			go accept(listener, target, delays[address])
		}
		delays[address].Store(microseconds)
		fmt.Println("ok")
	}
}

func accept(listener net.Listener, target string, microseconds *atomic.Int64) {
	for {
		client, err := listener.Accept()
		if err != nil {
			log.Fatal(err)
		}
		go func() {
			defer client.Close()
			server, err := net.Dial("tcp", target)
			if err != nil {
				return // The client sees a connection that ends at once.
			}
			defer server.Close()
			answered := make(chan struct{})
			go func() {
				forward(server, client, microseconds)
				close(answered)
			}()
			forward(client, server, microseconds)
			<-answered
		}()
	}
}

// forward copies one direction until its source ends. It keeps reading while earlier chunks wait for their time.
func forward(source, sink net.Conn, microseconds *atomic.Int64) {
	waiting := make(chan *chunk, chunksMax)
	go func() {
		defer close(waiting)
		for {
			next := spare.Get().(*chunk)
			length, err := source.Read(next.buffer[:])
			if err != nil {
				return
			}
			next.length, next.due = length, time.Now().Add(time.Duration(microseconds.Load())*time.Microsecond)
			waiting <- next
		}
	}()
	for next := range waiting {
		time.Sleep(time.Until(next.due))
		if _, err := sink.Write(next.buffer[:next.length]); err != nil {
			source.Close()
		}
		spare.Put(next)
	}
	sink.(*net.TCPConn).CloseWrite()
}
