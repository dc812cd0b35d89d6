package countersign

import (
	"log"
	"strings"
	"time"
)

// freshness says when a watch has lost the cluster, and when it has it again. A watch is stale once every
// address has failed since its last progress, or after silenceMax without any.
type freshness struct {
	log        *log.Logger
	progressAt time.Time
	// Addresses, and the codes that were logged.
	failing, said []string
}

// patience is how long to wait for the next message. A node that hangs must not delay the warning.
func (f *freshness) patience() time.Duration {
	if len(f.said) > 0 {
		return silenceMax
	}
	if left := silenceMax - time.Since(f.progressAt); left > time.Second {
		return left
	}
	return time.Second
}

func (f *freshness) progressed(isCaughtUp bool) {
	f.progressAt, f.failing = time.Now(), nil
	if isCaughtUp && len(f.said) > 0 {
		f.said = nil
		f.log.Print("countersign: Following the cluster again.")
	}
}

func (f *freshness) failed(address string, failure *Error, known nodeIDs) {
	hasFailed := func(each string) bool { return contains(f.failing, each) }
	if !hasFailed(address) {
		f.failing = append(f.failing, address)
	}
	if !every(sortedNames(known), hasFailed) && time.Since(f.progressAt) < silenceMax {
		return
	}
	if code, step := adviceFor(failure); !contains(f.said, code) {
		f.said = append(f.said, code)
		f.log.Printf("countersign: Cannot follow the cluster. %s. %s (%s)", strings.TrimSuffix(failure.Message, "."), step, code)
	}
}

func adviceFor(failure *Error) (code, step string) {
	code = failure.Code
	// gRPC tells a bad certificate from a dead node only in its text.
	if strings.Contains(failure.Message, "x509: ") {
		code = "CERTIFICATE_MISFIT"
	}
	switch {
	case failure.isOfUpstream:
		return code, "Its log says what to do."
	case code == "CERTIFICATE_MISFIT":
		return code, "Give this program the current ca.pem, or renew the certificate of the node."
	}
	return code, "Run `countersign status`. If the nodes were replaced or restored, give this program the current cluster.json."
}
