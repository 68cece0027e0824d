package catamaran

import (
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"
)

var clientFrames = regexp.MustCompile(
	`grpc\.\(\*ClientConn\)|transport\.NewHTTP2Client|client/go\.(\(\*(session|member|(Queue)?Consumer|connections)\)|exchange)`)

// clientGoroutines counts the goroutines of this package's clients and of their gRPC connections.
func clientGoroutines() int {
	stacks := make([]byte, 4<<20)
	stacks = stacks[:runtime.Stack(stacks, true)]
	count := 0
	for _, stack := range strings.Split(string(stacks), "\n\n") {
		client := clientFrames.MatchString(stack)
		if client && !strings.Contains(stack, "testing.tRunner(") {
			count++
		}
	}
	return count
}

// wantClientGoroutines waits for the goroutines of closed connections, which gRPC doesn't wait for.
func wantClientGoroutines(t *testing.T, want int) {
	t.Helper()
	deadline := time.Now().Add(testTime)
	for clientGoroutines() > want {
		if time.Now().After(deadline) {
			t.Fatalf("%d goroutines of closed clients are still running", clientGoroutines()-want)
		}
		runtime.Gosched()
	}
}
