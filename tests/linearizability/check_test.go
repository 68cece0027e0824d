package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// Times are milliseconds here, and JSON has single quotes.
func line(call, ret int, format string, values ...any) string {
	text := fmt.Sprintf("{'call':%d,'return':%d,%s}", call*nsPerMs, ret*nsPerMs, fmt.Sprintf(format, values...))
	return strings.ReplaceAll(text, "'", `"`)
}

func read(call, ret int, entries ...string) string {
	return line(call, ret, "'op':'read','entries':[%s]", strings.Join(entries, ","))
}

func has(key, value string, version, token int) string {
	return fmt.Sprintf("{'key':'%s','value':'%s','version':%d,'token':%d}", key, value, version, token)
}

func write(call, ret int, conditions, changes, outcome string) string {
	return line(call, ret, "'op':'write','conditions':[%s],'changes':[%s],%s", conditions, changes, outcome)
}

func ok(version, token int) string {
	return fmt.Sprintf("'outcome':'ok','results':[{'version':%d,'token':%d}]", version, token)
}

func mismatch(version, token int) string {
	return fmt.Sprintf("'outcome':'mismatch','failed':{'condition':0,'version':%d,'token':%d}", version, token)
}

const (
	noA, noB   = "{'key':'a'}", "{'key':'b'}" // as an entry or a deletion
	putX, putY = "{'key':'a','value':'x'}", "{'key':'a','value':'y'}"
	putBoth    = putX + ",{'key':'b','value':'x'}"
	leaseX     = "{'key':'a','value':'x','ttl_ms':1000}"
	leaseY     = "{'key':'a','value':'y','ttl_ms':1000}"
	ifAbsent   = "{'key':'a','exists':false}"
	ifPresent  = "{'key':'a','exists':true}"
	ifVersion0 = "{'key':'a','version':0}"
	ifToken0   = "{'key':'a','token':0}"
	unknown    = "'outcome':'unknown'"
	withID     = "'id':'r',"
)

func verdictOn(lines ...string) (verdict, string) {
	return check(strings.NewReader(strings.Join(lines, "\n")), time.Minute)
}

func TestVerdicts(t *testing.T) {
	x0, y1 := has("a", "x", 0, 0), has("a", "y", 1, 1)
	first, lease := write(0, 1, "", putX, ok(0, 0)), write(0, 500, "", leaseX, ok(0, 0))
	for want, histories := range map[verdict]map[string][]string{
		linearizable: {
			"reads during a write":      {write(0, 9, "", putX, ok(0, 0)), read(1, 2, noA), read(3, 4, x0)},
			"one winner":                {first, write(2, 5, ifVersion0, putY, ok(1, 1)), write(2, 3, ifVersion0, noA, mismatch(1, 1))},
			"a late unknown write":      {write(0, 0, "", putY, unknown), first, read(2, 3, x0), read(8, 9, y1)},
			"a lost unknown write":      {write(0, 0, "", putX, unknown), read(8, 9, noA)},
			"an unknown deletion":       {first, write(2, 0, "", noA, unknown), read(3, 4, x0), read(5, 6, noA)},
			"shown only by a mismatch":  {write(0, 0, "", putX, unknown), write(2, 3, ifAbsent, putY, mismatch(4, 4))},
			"a retry spans attempts":    {write(0, 0, "", putX, withID+unknown), read(1, 2, x0), write(5, 6, "", putX, withID+ok(0, 0))},
			"stored after its mismatch": {write(0, 0, ifPresent, putY, withID+unknown), write(1, 2, ifPresent, putY, withID+mismatch(-1, -1)), write(3, 4, "", putX, ok(0, 0)), read(5, 6, y1)},
			"a renewal keeps the token": {lease, write(600, 700, ifToken0, leaseY, ok(1, 0)), read(800, 900, has("a", "y", 1, 0))},
			"expiry from the call":      {lease, read(999, 1000, noA)},
			"an unknown lease expires":  {first, write(2, 0, "", leaseY, unknown), read(1002, 1003, noA)},
			"a list without values":     {first, read(2, 3, "{'key':'a','version':0,'token':0}", noB)},
		},
		illegal: {
			"a stale read":              {first, read(2, 3, noA)},
			"reads go back":             {write(0, 9, "", putX, ok(0, 0)), read(1, 2, x0), read(3, 4, noA)},
			"a value from the future":   {read(0, 1, x0), write(2, 0, "", putX, unknown)},
			"another value":             {first, read(2, 3, has("a", "y", 0, 0))},
			"two winners":               {first, write(2, 5, ifVersion0, putY, ok(1, 1)), write(2, 5, ifVersion0, noA, ok(2, -1))},
			"two holders":               {lease, write(600, 700, ifAbsent, leaseY, ok(1, 1))},
			"present, but absent":       {write(0, 1, ifPresent, putX, ok(0, 0))},
			"an outdated token":         {first, write(2, 3, "", putY, ok(1, 1)), write(4, 5, ifToken0, noB, ok(2, -1))},
			"a stale mismatch":          {first, write(2, 3, "", putY, ok(1, 1)), write(4, 5, ifAbsent, noA, mismatch(0, 0))},
			"a mismatch without reason": {first, write(2, 3, ifVersion0, putY, mismatch(0, 0))},
			"a mismatch is stored":      {write(0, 1, ifPresent, putX, mismatch(-1, -1)), read(2, 3, x0)},
			"versions fall":             {write(0, 1, "", putX, ok(5, 5)), write(2, 3, "", putY, ok(4, 4))},
			"a version repeats":         {first, write(2, 3, "", putY, ok(0, 0))},
			"an unknown version falls":  {write(0, 1, "", putX, ok(5, 5)), write(2, 0, "", putY, unknown), write(3, 4, ifAbsent, noA, mismatch(4, 4))},
			"a token is kept":           {first, write(2, 3, ifVersion0, putY, ok(1, 0))},
			"a token is lost":           {first, write(2, 3, ifToken0, putY, ok(1, 1))},
			"half a write":              {write(0, 0, "", putBoth, unknown), read(1, 2, x0, noB)},
			"an unknown write, twice":   {write(0, 0, "", putX, unknown), read(1, 2, x0), read(3, 4, has("a", "x", 1, 1))},
			"one id, twice":             {write(0, 1, "", putX, withID+ok(0, 0)), write(2, 3, "", putX, withID+ok(1, 1))},
			"a forgotten id":            {write(0, 0, ifAbsent, putX, withID+unknown), write(2, 3, ifAbsent, putX, withID+mismatch(0, 0)), read(4, 5, x0)},
			"an early expiry":           {lease, read(998, 999, noA)},
			"early after a renewal":     {lease, write(600, 700, ifToken0, leaseY, ok(1, 0)), read(1500, 1599, noA)},
			"early, as a later shows":   {lease, write(600, 2000, ifAbsent, putY, ok(2, 2)), read(700, 800, has("a", "y", 2, 2))},
			"an expired lease returns":  {lease, read(1000, 1001, noA), read(1002, 1003, x0)},
			"a plain key expires":       {first, read(5000, 5001, noA)},
		},
		invalid: {
			"no JSON":                {"{"},
			"a misspelled field":     {line(0, 1, "'op':'read','entires':[]")},
			"a return before a call": {read(2, 1, noA)},
			"no results":             {write(0, 1, "", putX, "'outcome':'ok'")},
			"one id, two requests":   {write(0, 0, "", putX, withID+unknown), write(0, 0, "", putY, withID+unknown)},
		},
	} {
		for name, lines := range histories {
			if got, account := verdictOn(lines...); got != want {
				t.Errorf("%s: %s, not %s: %s", name, got, want, account)
			}
		}
	}
}

func TestAccountNamesTheOperationAndTheState(t *testing.T) {
	_, account := verdictOn(write(0, 1, "", putX, ok(0, 0)), write(2, 3, "", putY, ok(1, 1)), read(4, 5, has("a", "x", 0, 0)))
	if !regexp.MustCompile(`(?s)"a": value "y", version 1.*line 3: .*the key has another version`).MatchString(account) {
		t.Error(account)
	}
}

func TestExitCodes(t *testing.T) {
	readme, err := os.ReadFile("README.md")
	if err != nil {
		t.Fatal(err)
	}
	example, bad := filepath.Join(t.TempDir(), "example"), filepath.Join(t.TempDir(), "bad")
	for path, text := range map[string]string{
		example: regexp.MustCompile("(?s)```json\n(.*?)```").FindStringSubmatch(string(readme))[1],
		bad:     read(0, 1, has("a", "x", 0, 0)),
	} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for want, arguments := range [][]string{{example}, {bad, example}, {example + "-missing"}, {"--timeout=0s", example}} {
		var out strings.Builder
		if got := run(arguments, &out); got != want {
			t.Errorf("%v: exit code %d, not %d: %s", arguments, got, want, &out)
		}
	}
}
