package countersign

import (
	"errors"
	"sync"
	"time"
)

// Servers take a report that is this far from their own time.
const skewMsMax = 60_000

// clock dates reports and read tokens. It ignores jumps of this machine's clock (docs/reference/processes.md#clocks).
type clock struct {
	began   time.Time
	beganMs int64

	mutex        sync.Mutex
	correctionMs int64
}

func newClock() *clock {
	now := time.Now()
	return &clock{began: now, beganMs: now.UnixMilli()}
}

func (c *clock) steadyMs() int64 { return c.beganMs + time.Since(c.began).Milliseconds() }

func (c *clock) nowMs() int64 {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return c.steadyMs() + c.correctionMs
}

// follow takes the server's time from a refusal, and says whether it could. It never goes beyond both of its own
// clocks, or a lying server could collect signatures that become valid later.
func (c *clock) follow(err error) bool {
	var refusal *Error
	if !errors.As(err, &refusal) {
		return false
	}
	serverMs, _ := refusal.Details["serverTimeMs"].(float64)
	steadyMs, timeMs := c.steadyMs(), time.Now().UnixMilli()
	if steadyMs > timeMs {
		timeMs = steadyMs
	}
	if serverMs <= 0 || serverMs > float64(timeMs+skewMsMax) {
		return false
	}
	if int64(serverMs) < timeMs {
		timeMs = int64(serverMs)
	}
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.correctionMs = timeMs - steadyMs
	return true
}

// redate makes a refusal a passing one, if the next read token will have the server's time.
func (c *clock) redate(err error) error {
	var refusal *Error
	if errors.As(err, &refusal) && refusal.Code == "TOKEN_REFUSED" {
		refusal.isRedated = c.follow(err)
	}
	return err
}

// isRedated says that the same node is worth another attempt. The next token suits its clock, and perhaps no other's.
func isRedated(err error) bool {
	var refusal *Error
	return errors.As(err, &refusal) && refusal.isRedated
}

// reportDates gives each report of one sender its source and its time.
type reportDates struct {
	clock         *clock
	source        string
	at, highestAt int64
}

// send tries up to three times: one refusal corrects the time, and a second one the source.
func (d *reportDates) send(send func(source string, at int64) error) (err error) {
	for attempt := 0; attempt < 3; attempt++ {
		d.at++
		if now := d.clock.nowMs(); now > d.at {
			d.at = now
		}
		if d.at > d.highestAt {
			d.highestAt = d.at
		}
		switch err = send(d.source, d.at); {
		case CodeOf(err) == "REPORT_UNTIMELY" && d.clock.follow(err):
			d.at = 0
		case CodeOf(err) == "REPORT_REPLAYED" && d.at < d.highestAt:
			// The server's clock has gone back too. The old source stays closed there.
			source, err := randomID()
			if err != nil {
				return err
			}
			d.source, d.highestAt = source, 0
		default:
			return err
		}
	}
	return err
}
