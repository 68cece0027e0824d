package catamaran

import (
	"math"
	"time"
)

const forever = time.Duration(math.MaxInt64)

var clockStart = time.Now().Add(-time.Second)

// clock returns a monotonic time above 0. It's read for each record that is sent, and costs half as much as time.Now.
func clock() time.Duration { return time.Since(clockStart) }
