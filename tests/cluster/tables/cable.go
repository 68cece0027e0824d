package main

import (
	"net"
	"sync"
)

// A cable connects one program to all brokers. While it's cut, it holds back all bytes, and delivers them afterwards.
// So a write can arrive long after its sender has given it up. Its listeners last as long as the process.
type cable struct {
	addresses []string // that the program uses for the brokers
	cut       sync.RWMutex
}

func newCable(brokers []string) *cable {
	c := &cable{}
	for _, address := range brokers {
		listener := must(net.Listen("tcp", "127.0.0.1:0"))
		c.addresses = append(c.addresses, listener.Addr().String())
		go func() {
			for {
				go c.connect(must(listener.Accept()), address)
			}
		}()
	}
	return c
}

func (c *cable) connect(program net.Conn, address string) {
	broker, err := net.DialTimeout("tcp", address, attemptMax)
	if err != nil {
		program.Close()
		return
	}
	go c.carry(program, broker)
	c.carry(broker, program)
}

func (c *cable) carry(from, to net.Conn) {
	defer to.Close()
	buffer := make([]byte, 4096)
	for {
		size, err := from.Read(buffer)
		c.cut.RLock()
		c.cut.RUnlock()
		if _, failed := to.Write(buffer[:size]); err != nil || failed != nil {
			return
		}
	}
}
