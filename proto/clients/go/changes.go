package countersign

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"sort"
	"strings"
	"time"

	pb "example.com/countersign/countersignv1"
)

const (
	messageLife = 24 * time.Hour
	// How far one node is believed that log time is ahead: it must not get a signature that lasts for ever.
	aheadMax = 400 * 24 * time.Hour
	// Above it a value is detached: a signed body has room for 40 KiB in all.
	inlineBytesMax = 8 * 1024
	epochPath      = "/sys/cluster/epoch"
)

// Proposal is a new change.
type Proposal struct {
	Title  string
	Reason string
	// Set has paths with their new values: what json.Marshal takes, or a *Sealed.
	Set    map[string]any
	Delete []string
	// Base has the ModRevision of values that you have read. If one was changed since, Propose fails with STALE_BASE.
	Base map[string]uint64
	// Fields are more fields of the body, such as ticket or stages (docs/reference/signing.md#message-bodies).
	Fields map[string]any
	// RequestedBy has the accounts of those who started this job, such as github:bob. Their owners cannot approve.
	RequestedBy []string
	// Standing names the standing approval that covers the change.
	Standing string
	// Lasts makes the change end by itself after this time, such as "2h" or "7d".
	Lasts string
}

// Result is the answer to a signed message.
type Result struct {
	ChangeID string
	Revision uint64
	// State of the change after this message: OPEN, APPROVED, ACTIVE, ...
	State string
}

// Propose signs and sends a new change. Without stages in Fields, it gets those that its rules require at low risk.
func (c *Client) Propose(ctx context.Context, signer *Signer, proposal Proposal) (Result, error) {
	m := &message{method: "Changes/Propose", word: "propose"}
	ops, err := m.opsOf(proposal)
	if err != nil {
		return Result{}, err
	}
	changeID, err := randomID()
	if err != nil {
		return Result{}, err
	}
	m.body = object{"changeId": changeID, "revision": 1, "kind": "config"}
	if kind := kindOf(ops[0].text("path")); kind != "" {
		m.body["kind"] = kind
	}
	if err := m.add(proposal.Fields); err != nil {
		return Result{}, err
	}
	for field, value := range map[string]string{"standing": proposal.Standing, "lasts": proposal.Lasts} {
		if value != "" {
			m.body[field] = value
		}
	}
	if err := m.addRequesters(proposal.RequestedBy); err != nil {
		return Result{}, err
	}
	base := make([]object, len(ops))
	for i, op := range ops {
		revision, isGiven := proposal.Base[op.text("path")]
		if !isGiven {
			if revision, err = c.modRevision(ctx, op.text("path")); err != nil {
				return Result{}, err
			}
		}
		base[i] = object{"path": op["path"], "modRevision": revision}
	}
	m.body["title"], m.body["ops"], m.body["base"] = proposal.Title, ops, base
	epoch, err := c.modRevision(ctx, epochPath)
	if err != nil {
		return Result{}, err
	}
	if epoch != 0 {
		m.body["asserts"] = sortedByPath(append(m.body.objects("asserts"), object{"path": epochPath, "modRevision": epoch}))
	}
	if err := m.attach("rationaleDigest", proposal.Reason); err != nil {
		return Result{}, err
	}
	result, err := c.submit(ctx, signer, m)
	refusal, isRefusal := err.(*Error)
	if !isRefusal || refusal.Code != "STAGES_REQUIRED" || m.body["stages"] != nil || m.body.text("kind") != "config" {
		return result, err
	}
	if err := m.add(map[string]any{"stages": refusal.Details["stages"]}); err != nil {
		return Result{}, err
	}
	return c.submit(ctx, signer, m)
}

// Review returns the current revision of a change, to show to a person or to check. The id needs all 32 hex digits.
func (c *Client) Review(ctx context.Context, changeID string) (*Review, error) {
	change, err := c.change(ctx, changeID, "")
	if err != nil {
		return nil, err
	}
	return reviewOf(change, c.config.ClusterID, changeID)
}

// Approve approves exactly what is in the review. The nodes refuse it if content, rules or risk have
// changed since. The comment may be empty.
func (c *Client) Approve(ctx context.Context, signer *Signer, review *Review, comment string) (Result, error) {
	return c.submitAbout(ctx, signer, "approve", review, comment)
}

// Reject leaves the change open for others, unless the policy has a veto. Rejecting an active standing
// approval suspends it.
func (c *Client) Reject(ctx context.Context, signer *Signer, review *Review, reason string) (Result, error) {
	if reason == "" {
		return Result{}, refuse("INPUT_INVALID", "Give a reason for the rejection.")
	}
	return c.submitAbout(ctx, signer, "reject", review, reason)
}

// Withdraw closes an open change, or ends an active temporary one early. The reason may be empty.
func (c *Client) Withdraw(ctx context.Context, signer *Signer, review *Review, reason string) (Result, error) {
	return c.submitAbout(ctx, signer, "withdraw", review, reason)
}

func (c *Client) submitAbout(ctx context.Context, signer *Signer, word string, review *Review, comment string) (Result, error) {
	if review == nil || review.contentDigest == "" {
		return Result{}, refuse("INPUT_INVALID", "Pass what Client.Review returned, after you have checked it.")
	}
	change, err := c.change(ctx, review.ChangeID, signer.person)
	if err != nil {
		return Result{}, err
	}
	m := &message{method: "Changes/Withdraw", word: word, body: object{
		"changeId": review.ChangeID, "revision": review.Revision, "contentDigest": review.contentDigest, "seq": change.GetNextSeq(),
	}}
	if word != "withdraw" {
		m.method = "Changes/Decide"
		m.body["decision"], m.body["rulesDigest"], m.body["riskDigest"] = word, review.rulesDigest, review.riskDigest
		m.body["seen"] = object{"size": 0, "root": hex.EncodeToString(sum())}
		// A change has a challenge from feature level 11 on.
		if challenge := change.GetChallenge(); challenge != nil {
			m.body["seen"] = object{"size": challenge.Size, "root": challenge.Root}
		}
	}
	if err := m.attach("commentDigest", comment); err != nil {
		return Result{}, err
	}
	return c.submit(ctx, signer, m)
}

func (c *Client) submit(ctx context.Context, signer *Signer, m *message) (Result, error) {
	var status pb.StatusResponse
	if err := c.call(ctx, "Cluster/Status", &pb.StatusRequest{}, &status); err != nil {
		return Result{}, err
	}
	now := time.Now()
	if ahead := time.UnixMilli(int64(status.LogTime)).Sub(now); ahead > aheadMax {
		now = now.Add(aheadMax)
	} else if ahead > 0 {
		now = now.Add(ahead)
	}
	m.body["clusterId"], m.body["notAfter"] = c.config.ClusterID, now.Add(messageLife).UnixMilli()
	envelope, err := signer.sign(m.word, m.body)
	if err != nil {
		return Result{}, err
	}
	var response pb.SubmitResponse
	err = c.call(ctx, m.method, &pb.SubmitRequest{Message: &pb.SignedMessage{Envelope: envelope, Detached: m.parts}}, &response)
	if changeID := m.body.text("changeId"); isPassing(err) || err == errClosed {
		advice := fmt.Sprintf("The message may or may not have taken effect. Look at the change %s before you sign again.", changeID)
		err = &Error{Code: "UNKNOWN_OUTCOME", Message: advice, Details: map[string]any{"changeId": changeID}, cause: err}
	}
	return Result{response.ChangeId, uint64(response.Revision), response.State}, err
}

func (c *Client) change(ctx context.Context, changeID, asker string) (*pb.Change, error) {
	var response pb.GetChangeResponse
	err := c.call(ctx, "Changes/Get", &pb.GetChangeRequest{ChangeId: changeID, Asker: asker}, &response)
	return response.Change, err
}

// modRevision is that of the latest write, also during its rollout. It is 0 if the path is not set.
func (c *Client) modRevision(ctx context.Context, path string) (uint64, error) {
	var response pb.GetEntryResponse
	err := c.call(ctx, "Config/Get", &pb.GetEntryRequest{Path: path, Tree: true}, &response)
	if CodeOf(err) == "UNKNOWN_PATH" {
		return 0, nil
	}
	return response.Entry.GetModRevision(), err
}

// message is a body that is being put together, with the parts that travel beside it.
type message struct {
	method, word string
	body         object
	parts        [][]byte
}

// add puts the caller's fields into the body, as decoded JSON.
func (m *message) add(more map[string]any) error {
	if len(more) == 0 {
		return nil
	}
	data, err := CanonicalJSON(more)
	if err != nil {
		return err
	}
	return json.Unmarshal(data, &m.body)
}

// addRequesters names the accounts as a sorted set, in lower case.
func (m *message) addRequesters(given []string) error {
	accounts := object{}
	for _, each := range given {
		// The lengths differ if lower case has turned another letter into one of ASCII.
		lower := strings.ToLower(each)
		if !account(lower) || len(lower) != len(each) {
			return refuse("INPUT_INVALID", "RequestedBy has %q, which is not an account such as github:bob.", each)
		}
		accounts[lower] = true
	}
	if len(accounts) > 0 {
		m.body["requestedBy"] = sortedNames(accounts)
	}
	return nil
}

// attach detaches a text, and names it in a field. An empty one is left out.
func (m *message) attach(field, text string) (err error) {
	if text != "" {
		m.body[field], _, err = m.detach(text)
	}
	return err
}

// detach salts the value, so that a short one cannot be guessed from its digest.
func (m *message) detach(value any) (partDigest string, size int, err error) {
	salt, err := randomID()
	if err != nil {
		return "", 0, err
	}
	part, err := CanonicalJSON(object{"salt": salt, "value": value})
	m.parts = append(m.parts, part)
	return digest("detached", part), len(part), err
}

func (m *message) opsOf(proposal Proposal) (ops []object, err error) {
	for _, path := range proposal.Delete {
		ops = append(ops, object{"action": "delete", "path": path})
	}
	isUse := proposal.Standing != "" || proposal.Fields["standing"] != nil
	for path, value := range proposal.Set {
		op, err := m.putOf(path, value, isUse)
		if err != nil {
			return nil, err
		}
		ops = append(ops, op)
	}
	if len(ops) == 0 {
		return nil, refuse("INPUT_INVALID", "A change needs at least one path.")
	}
	for path := range proposal.Base {
		if withPath(ops, path) == nil {
			return nil, refuse("INPUT_INVALID", "Base names %s, which the change does not write.", path)
		}
	}
	return sortedByPath(ops), nil
}

func (m *message) putOf(path string, value any, isUse bool) (object, error) {
	switch value.(type) {
	case Sealed, *Sealed:
		return object{"action": "put", "path": path, "sealed": value}, nil
	}
	data, err := CanonicalJSON(value)
	// A standing approval covers only values that are in the signed body.
	if err != nil || isUse || len(data) <= inlineBytesMax || kindOf(path) != "config" {
		return object{"action": "put", "path": path, "value": value}, err
	}
	partDigest, size, err := m.detach(value)
	return object{"action": "put", "path": path, "detached": object{"digest": partDigest, "size": size}}, err
}

func sortedByPath(list []object) []object {
	sort.Slice(list, func(i, j int) bool { return list[i].text("path") < list[j].text("path") })
	return list
}
