package main

// A program of the contest. It takes the lock once, and reports what it does on standard output. It's careless on
// purpose: it looks at no clock, and ignores failed renewals. Only the condition on its token stops it.

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"strconv"
	"time"

	v1 "github.com/catamaran-log/catamaran/client/go/catamaranv1"
)

const (
	locksTable, lockKey, ledgerKey = "locks", "lock", "ledger"
	lockMs                         = 1000
	writesOfHolder                 = 8
	writesPerRenewal               = 3
)

// What a program reports.
const (
	held     = "held"
	written  = "written"
	refusal  = "refused"
	released = "released"
	gaveUp   = "gave up"
	noOffset = -1
)

type event struct {
	Kind    string
	Token   int64
	Process int
	Value   string // of the ledger, or the error
	Offset  int64  // of a stored value or release
	program *program
}

// A ledger's value begins with its writer's token.
func tokenIn(value string) (token int64) {
	if _, err := fmt.Sscan(value, &token); err != nil {
		return noOffset
	}
	return token
}

func tell(kind string, token int64, value string, offset int64) {
	check(json.NewEncoder(os.Stdout).Encode(event{Kind: kind, Token: token, Process: os.Getpid(), Value: value, Offset: offset}))
}

func giveUp(err error) {
	tell(gaveUp, noOffset, err.Error(), noOffset)
	os.Exit(1)
}

// writeIf returns nil if the condition doesn't hold.
func writeIf(brokers []broker, conditions []condition, c change) *v1.WriteKeysResponse_Result {
	response, err := decide(brokers, broker.WriteKeys, requestOf(locksTable, write{rand.Text(), conditions, []change{c}}))
	if err == nil {
		return response.Results[0]
	}
	if causeOf(err).Reason != mismatch {
		giveUp(err)
	}
	return nil
}

func acquire(brokers []broker, lease change) int64 {
	for {
		if granted := writeIf(brokers, []condition{{Key: lockKey, Exists: new(false)}}, lease); granted != nil {
			return granted.Token
		}
		for wait := (&v1.GetKeyRequest{Topic: locksTable, Key: []byte(lockKey)}); ; {
			response, err := decide(brokers, broker.GetKey, wait)
			if err != nil {
				giveUp(err)
			}
			if response.Entry == nil {
				break
			}
			wait.AfterVersion, wait.MaxWaitMs = &response.Entry.Version, lockMs/2
		}
	}
}

func hold(brokers []broker, token int64, renew func()) {
	tell(held, token, "", noOffset)
	fence := []condition{{Key: lockKey, Token: &token}}
	if *isUnfenced {
		fence = nil
	}
	for number := 1; number <= writesOfHolder; number++ {
		time.Sleep(stepPause)
		value := fmt.Sprint(token, os.Getpid(), number)
		result := writeIf(brokers, fence, change{Key: ledgerKey, Value: &value})
		if result == nil {
			tell(refusal, token, value, noOffset)
			return
		}
		tell(written, token, value, result.Version)
		if number%writesPerRenewal == 0 {
			renew()
		}
	}
}

func play(role string, addresses []string) {
	brokers := dialAll(addresses)
	if role == "holder" {
		hold(brokers, must(strconv.ParseInt(os.Getenv("CATAMARAN_TOKEN"), 10, 64)), func() {})
		return
	}
	lease := change{lockKey, new(rand.Text()), lockMs}
	token := acquire(brokers, lease)
	own := []condition{{Key: lockKey, Token: &token}}
	hold(brokers, token, func() { writeIf(brokers, own, lease) })
	if result := writeIf(brokers, own, change{Key: lockKey}); result != nil {
		tell(released, token, "", result.Version)
	}
}
