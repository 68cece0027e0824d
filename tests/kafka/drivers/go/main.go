// The drivers of franz-go, sarama and kafka-go (../../README.md). The variant names the library.
package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	lineBytesMax      = 16 << 20
	heartbeatInterval = 200 * time.Millisecond
	commitInterval    = 100 * time.Millisecond
	linger            = 100 * time.Millisecond
	fetchWait         = 10 * time.Millisecond
)

// A driver returns the words of its answer, or panics with the library's error.
type driver func(command string, words []string) []any

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func number(word string) int64 { return must(strconv.ParseInt(word, 10, 64)) }

func parse(record string) (timestamp time.Time, key, value, header []byte) {
	var fields [4][]byte
	for i, field := range strings.Split(record, ",") {
		if field != "-" {
			fields[i] = []byte(field)
		}
	}
	return time.UnixMilli(number(string(fields[0]))), fields[1], fields[2], fields[3]
}

func show(offset int64, timestamp time.Time, fields ...[]byte) string {
	text := fmt.Sprintf("%d,%d", offset, timestamp.UnixMilli())
	for _, field := range fields {
		if field == nil {
			field = []byte("-")
		}
		text += "," + string(field)
	}
	return text
}

func sayAssigned(partitions []int32) {
	fmt.Println("assigned", strings.Trim(fmt.Sprint(partitions), "[]"))
}

func answer(run driver, words []string) {
	defer func() {
		if err := recover(); err != nil {
			fmt.Printf("error %q\n", fmt.Sprint(err))
		}
	}()
	fmt.Println(append([]any{"ok"}, run(words[0], words[1:])...)...)
}

func main() {
	newDriver, member := franzDriver, franzMember
	switch os.Args[1] {
	case "sarama":
		newDriver, member = saramaDriver, saramaMember
	case "kafka-go":
		newDriver, member = kafkaGoDriver, kafkaGoMember
	case "franz-go-sr":
		newDriver = franzRegistryDriver
	case "produce":
		member = unconfiguredProducer
	case "consume":
		member = unconfiguredConsumer
	}
	brokers := strings.Split(os.Args[2], ",")
	if len(os.Args) > 3 {
		ctx, cancel := context.WithCancel(context.Background())
		go func() {
			must(io.Copy(io.Discard, os.Stdin))
			cancel()
		}()
		member(ctx, brokers, os.Args[3], os.Args[4])
		return
	}
	run := newDriver(brokers)
	lines := bufio.NewScanner(os.Stdin)
	lines.Buffer(nil, lineBytesMax)
	for lines.Scan() {
		answer(run, strings.Fields(lines.Text()))
	}
	check(lines.Err())
}
