package countersign

import (
	"context"
	"math"
	"time"

	"google.golang.org/grpc"

	pb "example.com/countersign/countersignv1"
)

// FromNow starts a watch without a revision.
const FromNow uint64 = math.MaxUint64

// Nodes report progress on a watch every 3 seconds. Tests shorten it.
var silenceMax = 10 * time.Second

// A watch then moves on, so that one node cannot hide the other members for long.
const stayMax = 5 * time.Minute

// Batch is what one change wrote under the prefix of a watch. Apply it as a whole.
type Batch struct {
	ChangeID string
	Entries  []Entry
	Revision uint64
	// More says that another batch of this revision follows. Save Revision for a later watch only when it is false.
	More bool
}

// Watch calls handle with every change under prefix after the revision, once and in order. It resumes
// on another node if one fails. End the prefix with "/": "/prod" is only that one path.
//
// It returns when ctx ends, when handle fails, or when no node has started the watch within the
// timeout. After a restore it can fail with COMPACTED: list again, and watch from there.
func (c *Client) Watch(ctx context.Context, prefix string, afterRevision uint64, handle func(Batch) error) error {
	w := &watch{prefix: prefix, complete: afterRevision, delivered: map[string]bool{}}
	w.freshness = freshness{log: c.config.Log, progressAt: time.Now()}
	if said, ok := c.ended.LoadAndDelete(prefix); ok {
		w.said = said.([]string)
	}
	w.handle = func(batch Batch) error {
		for _, entry := range batch.Entries {
			c.noteGiven(entry.Path)
		}
		return handle(batch)
	}
	next, giveUpAt := c.members.inTurn(), time.Now().Add(c.config.Timeout)
	for {
		address := next()
		err := c.watchAt(ctx, address, w)
		if w.err == nil && isRedated(err) {
			err = c.watchAt(ctx, address, w)
		}
		switch {
		case w.err != nil:
			return w.err
		case ctx.Err() != nil:
			return ctx.Err()
		case c.closed.Err() != nil:
			return errClosed
		case err == nil:
			continue
		case !isPassing(err), !w.hasStarted && time.Now().After(giveUpAt):
			c.ended.Store(prefix, w.said)
			return err
		case c.config.OnResume != nil:
			c.config.OnResume(err)
		}
		w.failed(address, err.(*Error), c.members.nodes())
		c.members.refresh(address, err)
		pause(ctx, w.failures)
		w.failures++
	}
}

// watchAt has a connection of its own, so that a dead one is never used again. It returns nil when it is time to move on.
func (c *Client) watchAt(ctx context.Context, address string, w *watch) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-c.closed.Done():
			cancel()
		case <-ctx.Done():
		}
	}()
	authorized, err := c.withReadToken(ctx)
	if err != nil {
		return err
	}
	conn, err := c.dial(address, "")
	if err != nil {
		return err
	}
	defer conn.Close()
	silence := time.AfterFunc(w.patience(), cancel)
	defer silence.Stop()
	stream, err := conn.NewStream(authorized, &grpc.StreamDesc{ServerStreams: true}, "/countersign.v1.Config/Watch")
	if err != nil {
		return errorOf(err, nil, address)
	}
	request := &pb.WatchRequest{Prefix: w.prefix, Reader: c.reader}
	if after := w.complete; after != FromNow {
		request.AfterRevision = &after
	}
	// If these fail, RecvMsg says why.
	_ = stream.SendMsg(request)
	_ = stream.CloseSend()
	for leaveAt := time.Now().Add(stayMax); ; {
		var response pb.WatchResponse
		if err := stream.RecvMsg(&response); err != nil {
			return c.clock.redate(errorOf(err, stream.Trailer(), address))
		}
		// The time that handle takes is no silence of the node.
		silence.Stop()
		if !w.hasStarted {
			c.members.doubt()
		}
		c.members.refresh(address, nil)
		if w.err = w.take(&response); w.err != nil {
			return w.err
		}
		if code := response.GetProgress().GetStale(); code != "" {
			behind, known := &Error{Code: code, Message: address + " is itself behind.", isOfUpstream: true}, c.members.nodes()
			if len(known) > 1 {
				return behind
			}
			w.failed(address, behind, known)
		} else if response.GetStarted() == nil {
			w.failures = 0
			w.progressed(response.GetProgress() != nil)
		}
		if !c.members.has(address) || time.Now().After(leaveAt) {
			return nil
		}
		silence.Reset(w.patience())
	}
}

type watch struct {
	freshness
	prefix string
	handle func(Batch) error
	// Everything up to this revision was delivered.
	complete uint64
	// Changes of the next revision, until the last of them has come.
	delivered  map[string]bool
	hasStarted bool
	failures   int
	// Of handle. It ends the watch, whatever its code.
	err error
}

func (w *watch) take(response *pb.WatchResponse) error {
	w.hasStarted = true
	var revision uint64
	switch message := response.Message.(type) {
	case *pb.WatchResponse_Started:
		revision = message.Started.GetRevision()
	case *pb.WatchResponse_Progress:
		revision = message.Progress.GetRevision()
	case *pb.WatchResponse_Batch:
		revision = message.Batch.GetRevision()
	default:
		return nil
	}
	if w.complete != FromNow && revision <= w.complete {
		return nil
	}
	if batch := response.GetBatch(); batch != nil && !w.delivered[batch.ChangeId] {
		w.delivered[batch.ChangeId] = true
		if err := w.deliver(batch); err != nil {
			return err
		}
	}
	if !response.GetBatch().GetMore() {
		w.complete, w.delivered = revision, map[string]bool{}
	}
	return nil
}

func (w *watch) deliver(batch *pb.WatchBatch) (err error) {
	entries := make([]Entry, len(batch.Written))
	for i, written := range batch.Written {
		if entries[i], err = entryOf(written, batch.ChangeId); err != nil {
			return err
		}
	}
	return w.handle(Batch{batch.ChangeId, entries, batch.Revision, batch.More})
}
