package countersign

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "example.com/countersign/countersignv1"
)

// A node that hangs refuses nothing, so another one is tried after this long.
const attemptTimeout = 5 * time.Second

// The name of such a node may lead to another machine by now.
var outOfService = []string{"UNREACHABLE", "NODE_ISOLATED", "NO_QUORUM", "NODE_STOPPING", "NODE_STARTING"}

var passing = append([]string{"NOT_LEADER", "UNKNOWN_OUTCOME", "BUSY", "RATE_LIMITED", "SLOW_WATCHER", "NOT_CERTIFIED"}, outOfService...)

// isPassing says whether another node, or the same one a little later, may answer.
func isPassing(err error) bool {
	var refusal *Error
	return errors.As(err, &refusal) && !refusal.isFinal && (refusal.isOfUpstream || refusal.isRedated || contains(passing, refusal.Code))
}

// call finds the leader, and sends the same bytes again until a node answers
// (docs/reference/protocol.md#retries). When ctx ends, it returns the last failure, which wraps ctx.Err().
func (c *Client) call(ctx context.Context, method string, request, response proto.Message) error {
	return c.callEach(ctx, attemptTimeout, method, request, response)
}

// callEach gives each node this long to answer.
func (c *Client) callEach(ctx context.Context, each time.Duration, method string, request, response proto.Message) error {
	ctx, cancel := context.WithTimeout(ctx, c.config.Timeout)
	defer cancel()
	address, next := c.leader.Load().(string), c.members.inTurn()
	deadline, _ := ctx.Deadline()
	hasNoEffect := true
	for failures := 0; ; failures++ {
		trailer, err := c.attempt(ctx, each, address, method, request, response)
		if isRedated(err) {
			trailer, err = c.attempt(ctx, each, address, method, request, response)
		}
		if err == nil {
			c.leader.Store(address)
		}
		if contains(outOfService, CodeOf(err)) {
			c.members.refresh(address, err)
		} else {
			// A refusal is an answer too. The node that names the leader may be the only known one that is left.
			c.members.refresh(address, nil)
		}
		if !isPassing(err) {
			return err
		}
		refusal := err.(*Error)
		hasNoEffect = hasNoEffect && (refusal.Code == "NOT_LEADER" || refusal.Code == "RATE_LIMITED")
		if waitMs, ok := refusal.Details["retryAfterMs"].(float64); ok && hasNoEffect && waitMs > float64(time.Until(deadline).Milliseconds()) {
			refusal.isFinal = true
			return refusal
		}
		if !pause(ctx, failures) {
			return &Error{Code: refusal.Code, Message: refusal.Message, cause: ctx.Err()}
		}
		if address = first(trailer, "countersign-leader"); address == "" {
			address = next()
		}
	}
}

func (c *Client) attempt(ctx context.Context, within time.Duration, address, method string, request, response proto.Message) (trailer metadata.MD, err error) {
	conn, err := c.connection(address)
	if err != nil {
		return nil, err
	}
	if ctx, err = c.withReadToken(ctx); err != nil {
		return nil, err
	}
	return c.invoke(ctx, within, conn, method, request, response)
}

// ask calls one node once. With an id, its certificate must name that id. No read token goes to it.
func (c *Client) ask(address, id, method string, request, response proto.Message) (err error) {
	var conn *grpc.ClientConn
	if id == "" && c.members.has(address) {
		conn, err = c.connection(address)
	} else if conn, err = c.dial(address, id); err == nil {
		defer conn.Close()
	}
	if err == nil {
		_, err = c.invoke(c.closed, attemptTimeout, conn, method, request, response)
	}
	return err
}

func (c *Client) invoke(ctx context.Context, within time.Duration, conn *grpc.ClientConn, method string, request, response proto.Message) (trailer metadata.MD, err error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	if err = conn.Invoke(ctx, "/countersign.v1."+method, request, response, grpc.Trailer(&trailer)); err != nil {
		err = c.clock.redate(errorOf(err, trailer, conn.Target()))
	}
	if contains(outOfService, CodeOf(err)) {
		c.retire(conn.Target())
	}
	return trailer, err
}

type connection struct {
	*grpc.ClientConn
	openedAt time.Time
}

// retire makes the next call look the name up again, and take the current CA. The connections of former members go too.
func (c *Client) retire(failed string) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for address := range c.connections {
		// However many calls fail, a node gets one new connection a second.
		if conn := c.connections[address]; (address == failed || !c.members.has(address)) && time.Since(conn.openedAt) >= time.Second {
			delete(c.connections, address)
			// Other goroutines may still wait for an answer on it.
			time.AfterFunc(attemptTimeout, func() { conn.Close() })
		}
	}
}

func (c *Client) connection(address string) (*grpc.ClientConn, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	if c.closed.Err() != nil {
		return nil, errClosed
	}
	if c.connections[address] == nil {
		conn, err := c.dial(address, "")
		if err != nil {
			return nil, err
		}
		c.connections[address] = &connection{conn, time.Now()}
	}
	return c.connections[address].ClientConn, nil
}

func (c *Client) dial(address, id string) (*grpc.ClientConn, error) {
	trust := &tls.Config{RootCAs: c.members.roots(), MinVersion: tls.VersionTLS12}
	if id != "" {
		trust.ServerName = id + ".node"
	}
	reconnect := backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 2, Jitter: 0.2, MaxDelay: time.Second}
	conn, err := grpc.Dial(address,
		grpc.WithTransportCredentials(credentials.NewTLS(trust)),
		grpc.WithUserAgent(fmt.Sprint("countersign-level/", featureLevelMax)),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: reconnect, MinConnectTimeout: attemptTimeout}),
		grpc.WithDefaultCallOptions(grpc.ForceCodec(codec{}), grpc.MaxCallRecvMsgSize(64<<20)),
	)
	if err != nil {
		return nil, refuse("UNREACHABLE", "%q is not the address of a node: %v.", address, err)
	}
	return conn, nil
}

// pause returns false if ctx ended first. The first failures only find the leader, so it starts short.
func pause(ctx context.Context, failures int) bool {
	if failures > 8 {
		failures = 8
	}
	longest := 5 * time.Millisecond << failures
	timer := time.NewTimer(longest - time.Duration(rand.Int63n(int64(longest/2))))
	defer timer.Stop()
	select {
	case <-timer.C:
		return ctx.Err() == nil
	case <-ctx.Done():
		return false
	}
}

func errorOf(err error, trailer metadata.MD, address string) error {
	var refusal pb.Refusal
	if proto.Unmarshal([]byte(first(trailer, "countersign-refusal-bin")), &refusal) == nil && refusal.Code != "" {
		refused := &Error{Code: refusal.Code, Message: refusal.Message}
		// Most refusals have no details.
		_ = json.Unmarshal([]byte(refusal.DetailsJson), &refused.Details)
		return refused
	}
	switch failure := status.Convert(err); failure.Code() {
	case codes.ResourceExhausted:
		return refuse("TOO_LARGE", "%s: %s", address, failure.Message())
	case codes.Unimplemented:
		return refuse("MALFORMED_REQUEST", "%s does not support this call.", address)
	default:
		return refuse("UNREACHABLE", "%s did not answer. Check the addresses and the CA: %s", address, failure.Message())
	}
}

func first(trailer metadata.MD, name string) string {
	if values := trailer.Get(name); len(values) > 0 {
		return values[0]
	}
	return ""
}

// codec is for old versions of grpc, whose own does not know google.golang.org/protobuf.
type codec struct{}

func (codec) Name() string { return "proto" }

func (codec) Marshal(message any) ([]byte, error) { return proto.Marshal(message.(proto.Message)) }

func (codec) Unmarshal(data []byte, message any) error {
	return proto.Unmarshal(data, message.(proto.Message))
}
