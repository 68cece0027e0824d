// Clients of tables that run while their caller causes faults, and then judge what they have seen. See README.md.
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// How long anything waits for brokers that work. It's below the two minutes for which they know a request id.
const patience = 90 * time.Second

var (
	brokerList  = flag.String("brokers", "", "addresses with commas between")
	isEtcd      = flag.Bool("etcd", false, "the addresses are etcd's. There is no contest")
	only        = flag.String("only", "", "history or contest. Default: both")
	historyFile = flag.String("history", "", "keeps the history there. Default: a temporary file, which stays after a failure")
	writesMin   = flag.Float64("writes-min", 5, "the history needs so many stored writes and reads for each second")
	commandLine = flag.String("catamaran", "", "the command line. Without it, all programs of the contest make the calls themselves")
	isUnfenced  = flag.Bool("unfenced", false, "holders leave out the condition on their token, so the contest must fail")
	isStale     = flag.Bool("stale", false, "gets need no proof of leadership, so the history must fail when a leader is replaced")
	role        = flag.String("role", "", "set by the contest for its programs: contender, or holder of CATAMARAN_TOKEN")

	hasFailed atomic.Bool
)

func problem(format string, values ...any) {
	hasFailed.Store(true)
	fmt.Printf("PROBLEM: "+format+"\n", values...)
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](result T, err error) T {
	check(err)
	return result
}

// await returns false if the condition stays false for the time of patience.
func await(condition func() bool) bool {
	for deadline := time.Now().Add(patience); !condition(); time.Sleep(retryPause) {
		if time.Now().After(deadline) {
			return false
		}
	}
	return true
}

func main() {
	flag.Parse()
	if *brokerList == "" || (*only != "" && *only != "history" && *only != "contest") {
		flag.Usage()
		os.Exit(2)
	}
	addresses := strings.Split(*brokerList, ",")
	if *role != "" {
		play(*role, addresses)
		return
	}
	faults, end := context.WithCancel(context.Background())
	var parts sync.WaitGroup
	if *only != "contest" {
		parts.Go(func() { runHistory(faults, addresses) })
	}
	if *only != "history" && !*isEtcd {
		parts.Go(func() { runContest(faults, addresses) })
	}
	must(io.Copy(io.Discard, os.Stdin))
	end()
	parts.Wait()
	if hasFailed.Load() {
		os.Exit(1)
	}
}
