package main

// Runs the programs that compete for the lock, and pauses, cuts off and kills the holders.

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	programs         = 5
	withCommandLine  = 2 // of them
	grantsPerFault   = 2
	faultMax         = 5 * lockMs * time.Millisecond // A fault ends earlier when another program has the lock.
	exitCodeOfMisuse = 2

	paused, cutOff, killed = "paused", "cut off", "killed"
)

var faultKinds = []string{paused, cutOff, killed}

// A program is started again whenever it has ended.
type program struct {
	number          int
	usesCommandLine bool
	cable           *cable

	sync.Mutex
	process *os.Process // the latest
}

func (p *program) command(running context.Context) *exec.Cmd {
	self, brokers := must(os.Executable()), strings.Join(p.cable.addresses, ",")
	words := []string{self, "-role=contender"}
	if p.usesCommandLine {
		words = []string{*commandLine, "--brokers", brokers, "--quiet", "table", "lock", locksTable, lockKey,
			"--ttl", fmt.Sprint(lockMs, "ms"), "--exec", self, "-role=holder"}
	}
	words = append(words, "-brokers="+brokers, fmt.Sprint("-unfenced=", *isUnfenced))
	command := exec.CommandContext(running, words[0], words[1:]...)
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return command
}

func (p *program) run(running context.Context, events chan<- event) {
	for ; running.Err() == nil; time.Sleep(stepPause) {
		var errors strings.Builder
		command := p.command(running)
		command.Stderr = &errors
		output := must(command.StdoutPipe())
		p.Lock()
		err := command.Start()
		p.process = command.Process
		p.Unlock()
		if err != nil {
			if running.Err() == nil {
				problem("contest: %v", err)
			}
			return
		}
		for lines := json.NewDecoder(output); ; {
			e := event{program: p}
			if lines.Decode(&e) != nil {
				break
			}
			events <- e
		}
		_ = command.Wait()
		end := command.ProcessState.Sys().(syscall.WaitStatus)
		if end.ExitStatus() == exitCodeOfMisuse || (end.Signaled() && end.Signal() != syscall.SIGKILL) {
			problem("contest: %v ended with %v: %s", command, command.ProcessState, &errors)
			return
		}
	}
}

// strike begins a fault of a holder, and returns what ends it. The holder can have ended meanwhile.
func strike(kind string, holder event) (end func()) {
	p := holder.program
	p.Lock()
	parent := p.process
	p.Unlock()
	switch kind {
	case cutOff:
		p.cable.cut.Lock()
		return p.cable.cut.Unlock
	case killed:
		_ = parent.Kill()
		return func() {}
	}
	// With the command line, the writer is its child.
	writer := must(os.FindProcess(holder.Process))
	send := func(signal os.Signal) { _, _ = writer.Signal(signal), parent.Signal(signal) }
	send(syscall.SIGSTOP)
	return func() {
		send(syscall.SIGCONT)
		_ = writer.Release()
	}
}

// A contest belongs to the goroutine of runContest.
type contest struct {
	events   []event
	holders  map[*program]int // their grants
	grants   int
	faults   int
	struck   map[int64]string // the fault, by the holder's token
	refusals map[string]int   // by the fault of the holder
	// Faults that lasted until another program had the lock, by kind.
	takeovers map[string]int

	victim   event
	endFault func() // nil between faults
	faultEnd <-chan time.Time
}

func (c *contest) heal() {
	if c.endFault != nil {
		c.endFault()
	}
	c.endFault, c.faultEnd = nil, nil
}

func (c *contest) note(e event) {
	c.events = append(c.events, e)
	switch e.Kind {
	case gaveUp:
		if !hasFailed.Load() {
			problem("contest: program %d gave up: %s", e.program.number, e.Value)
		}
	case refusal:
		c.refusals[c.struck[e.Token]]++
	case held:
		c.holders[e.program]++
	}
}

func (c *contest) onGrant(e event) {
	if c.endFault != nil {
		if e.Token > c.victim.Token {
			c.takeovers[c.struck[c.victim.Token]]++
			c.heal()
		}
	} else if c.grants++; c.grants%grantsPerFault == 0 {
		kind := faultKinds[c.faults%len(faultKinds)]
		c.faults++
		c.victim, c.struck[e.Token] = e, kind
		c.endFault, c.faultEnd = strike(kind, e), time.After(faultMax)
	}
}

// showsEnough is true if the fencing has had something to do.
func (c *contest) showsEnough() bool {
	kinds := map[bool]bool{}
	for p := range c.holders {
		kinds[p.usesCommandLine] = true
	}
	return len(c.holders) >= 3 && kinds[*commandLine != ""] && c.takeovers[killed] > 0 &&
		(*isUnfenced || c.refusals[paused] > 0 && c.refusals[cutOff] > 0)
}

// referee returns when the brokers' faults are over, a holder has written since, and the contest shows enough.
func (c *contest) referee(faults context.Context, events <-chan event) {
	defer c.heal()
	var overtimeEnd <-chan time.Time
	for hasResumed, faultsEnd := false, faults.Done(); !hasResumed || !c.showsEnough(); {
		select {
		case e := <-events:
			if c.note(e); e.Kind == held {
				c.onGrant(e)
			}
			hasResumed = hasResumed || (faultsEnd == nil && e.Kind == written)
		case <-c.faultEnd:
			c.heal()
		case <-faultsEnd:
			faultsEnd, overtimeEnd = nil, time.After(patience)
		case <-overtimeEnd:
			problem("contest: it shows too little, or the lock isn't granted after the faults")
			return
		}
	}
}

func runContest(faults context.Context, addresses []string) {
	running, stop := context.WithCancel(context.Background())
	events := make(chan event)
	var all sync.WaitGroup
	for number := range programs {
		p := &program{number: number, usesCommandLine: *commandLine != "" && number < withCommandLine, cable: newCable(addresses)}
		all.Go(func() { p.run(running, events) })
	}
	c := contest{holders: map[*program]int{}, struck: map[int64]string{}, refusals: map[string]int{}, takeovers: map[string]int{}}
	c.referee(faults, events)
	stop()
	go func() {
		all.Wait()
		close(events)
	}()
	for e := range events {
		c.note(e)
	}

	records, err := fetchAll(dialAll(addresses))
	var found findings
	if err == nil {
		found, err = audit(records, c.events)
	}
	byCommandLine := 0
	for p, grants := range c.holders {
		if p.usesCommandLine {
			byCommandLine += grants
		}
	}
	fmt.Printf("contest: %d programs have held the lock, %d times by `table lock`\n", len(c.holders), byCommandLine)
	fmt.Printf("contest: holders were replaced while %v. Outdated writes were refused: %d after a pause, %d after a cut, %d others\n",
		c.takeovers, c.refusals[paused], c.refusals[cutOff], c.refusals[killed]+c.refusals[""])
	if err != nil {
		problem("contest: %v", err)
	} else {
		fmt.Printf("contest: the topic has %d grants with rising tokens, %d expiries, and %d writes, none with an outdated token\n",
			found.grants, found.expiries, found.writes)
	}
}
