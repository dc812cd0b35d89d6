package countersign

import (
	"context"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	pb "example.com/countersign/countersignv1"
)

const (
	whyBytesMax       = 500
	artifactLengthMax = 256
)

// ReportConfig describes what a unit reads.
type ReportConfig struct {
	// Reads are the prefixes and paths that it watches.
	Reads []string
	// Revision is the one that it runs with at its start, or 0.
	Revision uint64
	// Every is the time between heartbeats. The default is 2 seconds.
	Every time.Duration
	// OnRefused is called when reports begin to be refused.
	OnRefused func(error)
	// Artifact is the image or version that it runs. The default is $COUNTERSIGN_ARTIFACT.
	Artifact string
}

// Reporter tells the cluster what this unit has applied (docs/reference/unit-reports.md#when-a-stage-passes-and-when-it-fails): at once after
// each call, and as a heartbeat. Only Close waits for a node. Other people read why, so keep secrets out of it.
type Reporter struct {
	client *Client
	config ReportConfig
	source string
	wake   chan struct{}
	done   chan struct{}

	mutex            sync.Mutex
	revision         uint64
	refusal, failure object
	hasLeft          bool
}

// NewReporter starts to report for the client's Reader, signed with its ReadAs.
func (c *Client) NewReporter(config ReportConfig) (*Reporter, error) {
	if config.Every == 0 {
		config.Every = 2 * time.Second
	}
	if c.reader == nil || c.config.ReadAs == nil {
		return nil, refuse("INPUT_INVALID", "A reporter needs a client with Reader and ReadAs.")
	}
	if len(config.Reads) == 0 || config.Every < 100*time.Millisecond || config.Every > 10*time.Minute {
		return nil, refuse("INPUT_INVALID", "A reporter needs Reads, and Every must be from 100 ms to 10 minutes.")
	}
	source, err := randomID()
	if err != nil {
		return nil, err
	}
	r := &Reporter{client: c, config: config, source: source, revision: config.Revision}
	r.config.Artifact = artifactOf(config)
	r.wake, r.done = make(chan struct{}, 1), make(chan struct{})
	go r.run()
	return r, nil
}

// Applied says that the service runs with everything up to this revision. That ends a refusal.
func (r *Reporter) Applied(revision uint64) {
	r.set(func() { r.revision, r.refusal = revision, nil })
}

// Refused says that the service keeps its last good values. The first refused revision stays the one to
// blame until Applied.
func (r *Reporter) Refused(revision uint64, why string) {
	r.setProblem(why, func() { r.refusal = problemOf(r.refusal, "refused", revision, why) })
}

// Failing says that the service is unhealthy, until Healthy.
func (r *Reporter) Failing(why string) {
	r.setProblem(why, func() { r.failure = problemOf(r.failure, "failing", r.revision, why) })
}

// Healthy ends Failing.
func (r *Reporter) Healthy() { r.set(func() { r.failure = nil }) }

// Close reports that the unit has left. Call it only for an orderly end, and before the client's Close.
func (r *Reporter) Close() {
	r.set(func() { r.hasLeft = true })
	<-r.done
}

// setProblem blames no change for the lack of first values: a stage may hold them back until it has selected this unit.
func (r *Reporter) setProblem(why string, change func()) {
	r.set(func() {
		for _, prefix := range r.config.Reads {
			if _, isUnset := r.client.unset.Load(prefix); isUnset && r.revision == 0 {
				r.refusal, r.failure = nil, nil
				log.Printf("countersign: Waiting for the first values to be set, and to reach this unit: %s", why)
				return
			}
		}
		change()
	})
}

func (c *Client) noteGiven(path string) {
	c.unset.Range(func(prefix, _ any) bool {
		if strings.HasPrefix(path, prefix.(string)) {
			c.unset.Delete(prefix)
		}
		return true
	})
}

func (r *Reporter) set(change func()) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	change()
	select {
	case r.wake <- struct{}{}:
	default:
	}
}

func (r *Reporter) run() {
	defer close(r.done)
	heartbeat := time.NewTicker(r.config.Every)
	defer heartbeat.Stop()
	dates := reportDates{clock: r.client.clock, source: r.source}
	for isRefused := false; ; {
		unit, hasLeft := r.unit()
		err := dates.send(func(source string, at int64) error { return r.send(unit, source, at) })
		if r.client.closed.Err() != nil {
			return
		}
		if !isPassing(err) {
			if err != nil && !isRefused && r.config.OnRefused != nil {
				r.config.OnRefused(err)
			}
			isRefused = err != nil
		}
		if hasLeft {
			return
		}
		select {
		case <-r.wake:
		case <-heartbeat.C:
		case <-r.client.closed.Done():
			return
		}
	}
}

func (r *Reporter) unit() (unit object, hasLeft bool) {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	reader := r.client.reader
	unit = object{"unit": reader.Unit, "reads": r.config.Reads, "revision": r.revision, "run": r.source}
	if len(reader.Labels) > 0 {
		unit["labels"] = mapped(reader.Labels, func(label *pb.Label) object {
			return object{"name": label.Name, "value": label.Value}
		})
	}
	if r.config.Artifact != "" {
		unit["artifact"] = r.config.Artifact
	}
	if r.refusal != nil {
		unit["problem"] = r.refusal
	} else if r.failure != nil {
		unit["problem"] = r.failure
	}
	if r.hasLeft {
		unit["presence"] = "left"
	}
	return unit, r.hasLeft
}

func (r *Reporter) send(unit object, source string, at int64) error {
	c, every := r.client, r.config.Every
	envelope, err := c.config.ReadAs.sign("report", object{
		"clusterId": c.config.ClusterID, "source": source, "at": at, "everyMs": every.Milliseconds(), "units": []object{unit},
	})
	if err != nil {
		return err
	}
	within := every
	if within < time.Second {
		within = time.Second
	}
	ctx, cancel := context.WithTimeout(c.closed, within)
	defer cancel()
	// A node that hangs gets only a part of the time, so that the same report still reaches another.
	return c.callEach(ctx, within/2, "Config/Report", &pb.ReportRequest{Envelope: envelope}, &pb.ReportResponse{})
}

// problemOf keeps the revision of a problem that goes on.
func problemOf(before object, kind string, revision uint64, why string) object {
	if len(why) > whyBytesMax {
		why = why[:whyBytesMax]
	}
	problem := object{"kind": kind, "revision": revision, "why": strings.ToValidUTF8(why, "")}
	if before != nil {
		problem["revision"] = before["revision"]
	}
	return problem
}

// artifactOf cannot get a report refused: the text is reduced to printable ASCII, and keeps its end.
func artifactOf(config ReportConfig) string {
	text := config.Artifact
	if text == "" {
		text = os.Getenv("COUNTERSIGN_ARTIFACT")
	}
	text = strings.Map(func(c rune) rune {
		if c < ' ' || c > '~' {
			return '?'
		}
		return c
	}, strings.TrimSpace(text))
	if len(text) > artifactLengthMax {
		return text[len(text)-artifactLengthMax:]
	}
	return text
}
