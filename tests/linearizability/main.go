// Command linearizability says whether histories of a table are linearizable. See README.md.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"time"
)

func main() { os.Exit(run(os.Args[1:], os.Stdout)) }

func run(arguments []string, out io.Writer) int {
	flags := flag.NewFlagSet("linearizability [OPTION...] FILE...", flag.ContinueOnError)
	flags.SetOutput(out)
	limit := flags.Duration("timeout", time.Minute, "the longest search in one file")
	isQuiet := flags.Bool("quiet", false, "print nothing about linearizable files")
	if flags.Parse(arguments) != nil {
		return 2
	}
	if flags.NArg() == 0 {
		flags.Usage()
		return 2
	}
	counts := map[verdict]int{}
	for _, path := range flags.Args() {
		result, account := checkFile(path, *limit)
		counts[result]++
		if result != linearizable || !*isQuiet {
			fmt.Fprintf(out, "%s: %s: %s\n", path, result, account)
		}
	}
	fmt.Fprintf(out, "histories: %d linearizable, %d not linearizable, %d undecided, %d invalid\n",
		counts[linearizable], counts[illegal], counts[undecided], counts[invalid])
	switch {
	case counts[illegal] > 0:
		return 1
	case counts[invalid] > 0:
		return 2
	case counts[undecided] > 0:
		return 3
	}
	return 0
}

func checkFile(path string, limit time.Duration) (verdict, string) {
	file, err := os.Open(path)
	if err != nil {
		return invalid, err.Error()
	}
	defer file.Close()
	return check(file, limit)
}
