package catamaran

import (
	"context"
	"net"
	"sync/atomic"

	"google.golang.org/grpc/credentials"
)

// metered are credentials whose connections count the bytes that they receive. gRPC itself shows nothing of a response
// before its last byte. A dialer could count too, but gRPC sets its socket options only on a plain TCP connection.
type metered struct {
	credentials.TransportCredentials
	received *atomic.Int64
}

func (m metered) Clone() credentials.TransportCredentials { return m }

func (m metered) ClientHandshake(ctx context.Context, name string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	connection, info, err := m.TransportCredentials.ClientHandshake(ctx, name, raw)
	if err != nil {
		return nil, nil, err
	}
	return meteredConnection{connection, m.received}, info, nil
}

type meteredConnection struct {
	net.Conn
	received *atomic.Int64
}

func (c meteredConnection) Read(into []byte) (int, error) {
	count, err := c.Conn.Read(into)
	c.received.Add(int64(count))
	return count, err
}
