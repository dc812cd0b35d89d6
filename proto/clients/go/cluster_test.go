package countersign

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	pb "example.com/countersign/countersignv1"
)

const waitMax = 90 * time.Second

// cluster is the one that `npm test -- test/system/go/` starts (test/system/clients/test-cluster.ts).
type cluster struct {
	*Client
	t                 *testing.T
	ctx               context.Context
	alice, bob, carol *Signer
}

func newCluster(t *testing.T) *cluster {
	if os.Getenv("COUNTERSIGN_FAULTS") == "" {
		t.Skip("needs the cluster of `npm test -- test/system/go/`")
	}
	signer := func(person string) *Signer {
		return must(LoadSigner(person, filepath.Join(os.Getenv("COUNTERSIGN_DIR"), "people", person+".key.pem")))
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*waitMax)
	t.Cleanup(cancel)
	return &cluster{connect(t, func(*Config) {}), t, ctx, signer("alice"), signer("bob"), signer("carol")}
}

func connect(t *testing.T, adjust func(*Config)) *Client {
	config := must(LoadConfig(os.Getenv("COUNTERSIGN_DIR")))
	config.Timeout = waitMax
	adjust(&config)
	client := must(New(config))
	t.Cleanup(client.Close)
	return client
}

func (c *cluster) fault(name string) {
	response := must((&http.Client{Timeout: waitMax}).Post(os.Getenv("COUNTERSIGN_FAULTS")+"/"+name, "", nil))
	defer response.Body.Close()
	equal(c.t, name, response.StatusCode, http.StatusOK)
}

// proposed returns the review of a new proposal, once its risk is known. A sealed value gets no report.
func (c *cluster) proposed(proposal Proposal) *Review {
	proposal.Title = "Try it"
	isSealed := func(write Write) bool { return write.Sealed != nil }
	changeID := must(c.Propose(c.ctx, c.alice, proposal)).ChangeID
	for ; ; time.Sleep(50 * time.Millisecond) {
		if review := must(c.Review(c.ctx, changeID)); review.Risk != "" || some(review.Writes, isSealed) {
			return review
		}
	}
}

func (c *cluster) activated(proposal Proposal) string {
	changeID := c.proposed(proposal).ChangeID
	states := mapped([]*Signer{c.bob, c.carol}, func(signer *Signer) string {
		return must(c.Approve(c.ctx, signer, must(c.Review(c.ctx, changeID)), "")).State
	})
	equal(c.t, "states", states, []string{"OPEN", "ACTIVE"})
	return changeID
}

func (c *cluster) firstWrite(client *Client, prefix string, after uint64) (write Write) {
	// It ends the watch, although a watch goes on after such a refusal of a node.
	enough := refuse("BUSY", "Enough.")
	equal(c.t, "the end of the watch", client.Watch(c.ctx, prefix, after, func(batch Batch) error {
		write = batch.Entries[0].Write
		return enough
	}), enough)
	return write
}

func setting(path string, value any) Proposal { return Proposal{Set: map[string]any{path: value}} }

func TestClusterAUnitReportsWhatItHasApplied(t *testing.T) {
	c := newCluster(t)
	unit := connect(t, func(config *Config) {
		config.ReadAs, config.Reader, config.Labels = c.alice, "shop-1", map[string]string{"zone": "b", "region": "eu"}
	})
	_, listedAt, err := unit.List(c.ctx, "/prod/reported/")
	equal(t, "error", err, nil)
	changeID := c.activated(setting("/prod/reported/a", 1))
	until := func(expected string) {
		for found := ""; found != expected; time.Sleep(50 * time.Millisecond) {
			var response pb.AdoptionResponse
			if err := c.call(c.ctx, "Config/Adoption", &pb.AdoptionRequest{ChangeIds: []string{changeID}}, &response); err != nil {
				t.Fatalf("found %q instead of %q: %v", found, expected, err)
			}
			adoption := response.Adoptions[0]
			stragglers := mapped(adoption.Stragglers, func(each *pb.Straggler) string { return each.State + ": " + each.Why })
			found = fmt.Sprintf("%d of %d %v", adoption.Applied, adoption.Units, stragglers)
		}
	}
	artifact := strings.Repeat("x", 5000) + "\x1b\U0001f600:1.4\n"
	reporter := must(unit.NewReporter(ReportConfig{Reads: []string{"/prod/reported/"}, Every: 10 * time.Second, Artifact: artifact}))
	equal(t, "the end of the artifact", reporter.config.Artifact, strings.Repeat("x", 250)+"??:1.4")
	reporter.Refused(listedAt, "a is not set")
	waiting, _ := reporter.unit()
	equal(t, "has a problem", waiting["problem"] != nil, false)
	revision := must(unit.Get(c.ctx, "/prod/reported/a")).ModRevision
	reporter.Refused(revision, "x"+strings.Repeat("é", 300))
	until("0 of 1 [refused: x" + strings.Repeat("é", 249) + "]")
	reporter.Applied(revision)
	reporter.Failing("no database")
	until("0 of 1 [failing: no database]")
	reporter.Healthy()
	until("1 of 1 []")
	reporter.Close()
	until("0 of 0 []")
	_, err = c.NewReporter(ReportConfig{Reads: []string{"/prod/"}})
	equal(t, "without a unit", CodeOf(err), "INPUT_INVALID")
}

func TestClusterValuesOfEveryKindArriveAsTheyWereProposed(t *testing.T) {
	c, long := newCluster(t), strings.Repeat("x", 50_000)
	changeID := c.activated(Proposal{Set: map[string]any{
		"/prod/kinds/json": struct {
			Z float64
			A string
		}{1e-7, "<é>"},
		"/prod/kinds/long":   long,
		"/prod/kinds/null":   nil,
		"/prod/kinds/sealed": &Sealed{"AAAA", "vault"},
	}})
	writes := []Write{
		{Path: "/prod/kinds/json", Value: []byte(`{"A":"<é>","Z":1e-7}`)},
		{Path: "/prod/kinds/long", Value: []byte(`"` + long + `"`)},
		{Path: "/prod/kinds/null", Value: []byte("null")},
		{Path: "/prod/kinds/sealed", Sealed: &Sealed{"AAAA", "vault"}},
	}
	equal(t, "review", must(c.Review(c.ctx, changeID)).Writes, writes)
	entries, _, err := c.List(c.ctx, "/prod/kinds/")
	equal(t, "list", mapped(must(entries, err), func(each Entry) Write { return each.Write }), writes)
	verified := must(VerifyReceipt(must(c.Receipt(c.ctx, changeID)), c.config.ClusterID))
	equal(t, "receipt", verified.Writes, writes)
	equal(t, "keys", verified.KeysFrom, "genesis")
	equal(t, "get", must(c.Get(c.ctx, writes[1].Path)), Entry{writes[1], verified.Index, changeID})
}

func TestClusterADeletionAndAStaleBase(t *testing.T) {
	c, path := newCluster(t), "/prod/gone"
	c.activated(setting(path, 1))
	entry := must(c.Get(c.ctx, path))
	late := Proposal{Title: "Late", Delete: []string{path}, Base: map[string]uint64{path: 0}}
	equal(t, "a stale base", codeOf(c.Propose(c.ctx, c.alice, late)), "STALE_BASE")
	c.activated(Proposal{Delete: []string{path}})
	equal(t, "watch", c.firstWrite(c.Client, path, entry.ModRevision), Write{Path: path, Deleted: true})
	equal(t, "get", codeOf(c.Get(c.ctx, path)), "UNKNOWN_PATH")
}

func TestClusterAnApprovalCoversOnlyWhatWasReviewed(t *testing.T) {
	c := newCluster(t)
	first, revised := c.proposed(setting("/prod/revised", 1)), setting("/prod/revised", 1000)
	equal(t, "the author", codeOf(c.Approve(c.ctx, c.alice, first, "")), "SELF_APPROVAL")
	equal(t, "no review", codeOf(c.Approve(c.ctx, c.bob, &Review{ChangeID: first.ChangeID}, "")), "INPUT_INVALID")
	revised.Fields = map[string]any{"changeId": first.ChangeID, "revision": 2, "previousDigest": first.ContentDigest()}
	second := c.proposed(revised)
	equal(t, "an old review", codeOf(c.Approve(c.ctx, c.bob, first, "")), "WRONG_REVISION")
	equal(t, "the new one", must(c.Approve(c.ctx, c.carol, second, "Fine")), Result{first.ChangeID, 2, "OPEN"})
}

func TestClusterRequiredStagesAreFilledIn(t *testing.T) {
	c, staged := newCluster(t), setting("/prod/staged", 1)
	stages := []object{{"share": 10, "bake": "5m"}, {"share": 100, "bake": "15m"}}
	rule := object{"id": "staged", "paths": []string{"/prod/staged"}, "stages": stages}
	c.activated(setting("/sys/policies/staged", object{"format": 1, "rules": []object{rule}}))
	equal(t, "stages", len(parsed[object](c.proposed(staged).Proposal).list("stages")), 2)
	staged.Title, staged.Fields = "Bold", object{"stages": stages[1:]}
	equal(t, "a bold plan", codeOf(c.Propose(c.ctx, c.alice, staged)), "STAGES_REQUIRED")
}

func TestClusterOnePersonUsesAStandingApprovalExtendsTheUseAndItEnds(t *testing.T) {
	c, path, long := newCluster(t), "/prod/routine/level", strings.Repeat("x", 9000)
	c.activated(setting(path, "info"))
	approval := c.activated(setting("/sys/standing/levels", object{
		"people": []string{"carol"}, "groups": []string{}, "until": time.Now().Add(24 * time.Hour).UnixMilli(), "perDay": 10, "stages": "none",
		"choices": [][]object{{{"path": path, "values": []string{"debug", long}}}},
	}))
	entries, after := make(chan Entry, 8), must(c.Get(c.ctx, path)).ModRevision
	go func() {
		defer close(entries)
		_ = c.Watch(c.ctx, path, after, func(batch Batch) error {
			entries <- batch.Entries[0]
			return nil
		})
	}()
	choose := func(value, lasts string) (Result, error) {
		return c.Propose(c.ctx, c.carol, Proposal{Title: "Look closer", Set: object{path: value}, Standing: "levels", Lasts: lasts})
	}
	// arrives returns the verified receipt of the next write.
	arrives := func(changeID, value string) *VerifiedChange {
		entry := <-entries
		equal(t, "watch", []string{entry.ChangeID, string(entry.Value)}, []string{changeID, `"` + value + `"`})
		return must(VerifyReceipt(must(c.Receipt(c.ctx, changeID)), c.config.ClusterID))
	}

	equal(t, "another value", codeOf(choose("trace", "1h")), "NOT_COVERED")
	use := arrives(must(choose("debug", "1h")).ChangeID, "debug")
	equal(t, "approvals", []any{use.Approvers, use.Standing.ChangeID, use.Standing.Approvers}, []any{[]string{}, approval, []string{"bob", "carol"}})
	equal(t, "use", []any{use.Temporary.Lasts, use.Index}, []any{time.Hour, must(c.Get(c.ctx, path)).ModRevision})
	equal(t, "refusal", codeOf(VerifyReceiptWithoutStanding(must(c.Receipt(c.ctx, use.ChangeID)), c.config.ClusterID)), "PROOF_UNDECIDED")

	extension := arrives(must(choose("debug", "2h")).ChangeID, "debug").ChangeID
	must(c.Withdraw(c.ctx, c.carol, must(c.Review(c.ctx, extension)), ""))
	end, entry := arrives(extension, "info").Rollback, must(c.Get(c.ctx, path))
	equal(t, "an early end", []any{end.IsEnd, end.Writes, end.Index}, []any{true, []Write{entry.Write}, entry.ModRevision})

	brief := arrives(must(choose(long, "1s")).ChangeID, long).ChangeID
	equal(t, "an end by itself", arrives(brief, "info").Rollback.IsEnd, true)
	must(c.Reject(c.ctx, c.bob, must(c.Review(c.ctx, approval)), "Enough"))
	equal(t, "after a rejection", codeOf(choose("debug", "1h")), "SUSPENDED")
}

func TestClusterReasonsAndRejections(t *testing.T) {
	c := newCluster(t)
	review := c.proposed(Proposal{Set: map[string]any{"/prod/rejected": 1}, Reason: "Why not"})
	equal(t, "reason", review.Reason, "Why not")
	must(c.Reject(c.ctx, c.bob, review, "Too high"))
	equal(t, "rejections", must(c.Review(c.ctx, review.ChangeID)).Rejections, map[string]string{"bob": "Too high"})
	equal(t, "another person", codeOf(c.Withdraw(c.ctx, c.bob, review, "")), "NOT_AN_AUTHOR")
	equal(t, "state", must(c.Withdraw(c.ctx, c.alice, review, "Bob is right")).State, "WITHDRAWN")
	equal(t, "a closed change", codeOf(c.Approve(c.ctx, c.carol, review, "")), "NOT_OPEN")
}

func TestClusterWhoRequestedAChangeCannotApproveIt(t *testing.T) {
	c, path := newCluster(t), "/sys/people/bob"
	bob := parsed[object](must(c.Get(c.ctx, path)).Value)
	bob["accounts"] = []string{"github:bob"}
	c.activated(setting(path, bob))
	requested := func(accounts ...string) Proposal {
		return Proposal{Title: "Requested", Set: object{"/prod/requested": 1}, RequestedBy: accounts}
	}
	equal(t, "no account", codeOf(c.Propose(c.ctx, c.alice, requested("bob"))), "INPUT_INVALID")
	// The example cluster has nobody to take the place of bob.
	equal(t, "for bob", codeOf(c.Propose(c.ctx, c.alice, requested("GitHub:Bob"))), "POLICY_UNSATISFIABLE")
	changeID := c.activated(requested("gitlab:zoe", "github:Zoe", "github:zoe"))
	change := must(c.change(c.ctx, changeID, ""))
	seen := parsed[object](change.Decisions[0].Message.Envelope.Body).object("seen")
	equal(t, "seen", seen, object{"size": float64(change.Challenge.Size), "root": change.Challenge.Root})
	receipt := must(c.ReceiptWithLineage(c.ctx, changeID))
	equal(t, "steps", len(parsed[object](receipt).object("lineage").list("before")), 1)
	verified := must(VerifyReceiptWithLineage(receipt, c.config.ClusterID))
	equal(t, "accounts", parsed[object](verified.Proposal).texts("requestedBy"), []string{"github:zoe", "gitlab:zoe"})
}

func TestClusterAKeyWithoutBudgetIsRefusedForCertain(t *testing.T) {
	c := newCluster(t)
	var err error
	for n := 0; n < 10 && err == nil; n++ {
		_, err = c.Propose(c.ctx, c.carol, Proposal{Title: "Large", Set: object{fmt.Sprint("/prod/large/", n): strings.Repeat("x", 900_000)}})
	}
	equal(t, "code", CodeOf(err), "RATE_LIMITED")
	equal(t, "a long wait", object(err.(*Error).Details).number("retryAfterMs") > uint64(waitMax.Milliseconds()), true)
}

func TestClusterANodeThatLiesGetsNoReview(t *testing.T) {
	c, long := newCluster(t), strings.Repeat("x", 10_000)
	changeID, otherID := c.proposed(setting("/prod/lie/1", long)).ChangeID, c.proposed(setting("/prod/lie/2", long)).ChangeID
	other := must(c.change(c.ctx, otherID, ""))
	replace := func(data *[]byte, old, new string) { *data = bytes.ReplaceAll(*data, []byte(old), []byte(new)) }
	for code, lies := range map[string][]func(*pb.Change){
		"CONTENT_MISMATCH": {
			func(change *pb.Change) { change.Summary, change.Revisions = other.Summary, other.Revisions },
			func(change *pb.Change) { change.Revisions = nil },
			func(change *pb.Change) { change.Revisions[0].Message = nil },
			func(change *pb.Change) { replace(&change.Revisions[0].Message.Envelope.Body, "Try", "Fry") },
			func(change *pb.Change) { change.Revisions[0].Message.Detached = nil },
		},
		"RULES_CHANGED": {func(change *pb.Change) { replace(&change.RulesJson, `"count":2`, `"count":9`) }},
		"RISK_CHANGED": {
			func(change *pb.Change) { change.Reports = nil },
			func(change *pb.Change) { change.Reports, change.RiskDigest = other.Reports, other.RiskDigest },
		},
	} {
		for _, lie := range lies {
			change := must(c.change(c.ctx, changeID, ""))
			lie(change)
			equal(t, "a lie", codeOf(reviewOf(change, c.config.ClusterID, changeID)), code)
		}
	}
	equal(t, "another cluster", codeOf(reviewOf(other, strings.Repeat("ab", 32), otherID)), "WRONG_CLUSTER")
}

func TestClusterRestrictedPathsNeedAReader(t *testing.T) {
	c, want := newCluster(t), Write{Path: "/prod/closed/a", Value: []byte("1")}
	c.activated(setting(want.Path, 1))
	c.activated(setting("/sys/readers/closed", object{"paths": []string{"/prod/closed/**"}, "people": []string{"bob"}, "groups": []string{}}))
	equal(t, "without a token", codeOf(c.Get(c.ctx, want.Path)), "TOKEN_NEEDED")
	asBob := connect(t, func(config *Config) { config.ReadAs, config.Reader = c.bob, "shop-1" })
	equal(t, "get", must(asBob.Get(c.ctx, want.Path)).Write, want)
	equal(t, "watch", c.firstWrite(asBob, "/prod/closed/", 0), want)
}

func TestClusterOneAddressLeadsToTheLeaderAndNoneIsAnError(t *testing.T) {
	c, path := newCluster(t), "/sys/people/bob"
	for _, address := range c.config.Addresses {
		client := connect(t, func(config *Config) { config.Addresses = []string{address} })
		equal(t, address, must(client.Get(c.ctx, path)).Path, path)
		client.Close()
		equal(t, "closed", codeOf(client.Get(c.ctx, path)), "CANCELLED")
	}
	noNode := must(net.Listen("tcp", "127.0.0.1:0"))
	defer noNode.Close()
	go func() {
		for conn, err := noNode.Accept(); err == nil; conn, err = noNode.Accept() {
			conn.Close()
		}
	}()
	client := connect(t, func(config *Config) {
		config.Addresses, config.Timeout = []string{noNode.Addr().String()}, 200*time.Millisecond
	})
	_, err := client.Get(c.ctx, path)
	equal(t, "get", CodeOf(err), "UNREACHABLE")
	equal(t, "its cause", errors.Is(err, context.DeadlineExceeded), true)
	equal(t, "watch", CodeOf(client.Watch(c.ctx, "/", FromNow, nil)), "UNREACHABLE")
}

// lying alters the answers of one type.
func lying[T proto.Message](c *cluster, lie func(T)) learner {
	return learner{clusterID: c.config.ClusterID, ask: func(address, id, method string, request, response proto.Message) error {
		err := c.ask(address, id, method, request, response)
		if answer, ok := response.(T); ok && err == nil {
			lie(answer)
		}
		return err
	}}
}

func TestClusterMembersAreLearnedOnlyWithProof(t *testing.T) {
	c := newCluster(t)
	all, otherID := c.config.folder.nodeIDs(), c.activated(setting("/prod/no-node", 1))
	one, two := c.config.Addresses[0], c.config.Addresses[1]
	swapping := lying(c, func(files *pb.GetFilesResponse) {
		files.Members[1].Client, files.Members[2].Client = files.Members[2].Client, files.Members[1].Client
	})
	equal(t, "from one address", c.members.learn(nodeIDs{one: ""}), all)
	for what, liar := range map[string]learner{
		"certificate": swapping,
		"genesis":     lying(c, func(files *pb.GetFilesResponse) { files.Genesis = strings.ReplaceAll(files.Genesis, "alice", "alina") }),
		"receipt":     lying(c, func(found *pb.GetEntryResponse) { found.Entry.ChangeId = otherID }),
		"incarnation": lying(c, func(status *pb.StatusResponse) { status.Incarnation = strings.Repeat("0", 32) }),
	} {
		equal(t, what, liar.learn(nodeIDs{one: ""}), nodeIDs{one: "node-1"})
	}
	proxy := lying(c, func(files *pb.GetFilesResponse) { files.Members[0].Client = "" })
	equal(t, "a proxy", proxy.learn(nodeIDs{one: ""}), nodeIDs{one: ""})
	gone := strings.Replace(one, ":7200", ":7201", 1)
	alone := nodeIDs{one: "node-1", gone: "node-9"}
	equal(t, "dropped", c.members.learn(alone), all)
	equal(t, "not on one node's word", swapping.learn(alone), alone)
	equal(t, "moved", c.members.learn(nodeIDs{one: "node-1", gone: "node-2"}), all)
	equal(t, "replaced in place", c.members.learn(nodeIDs{one: "node-1", two: "node-9"}), all)
}

func TestClusterTheNodeThatAnswersAfterAFailureIsAskedForTheMembers(t *testing.T) {
	c := newCluster(t)
	c.activated(setting("/prod/asked", 1))
	gone := strings.Replace(c.config.Addresses[0], ":7200", ":7201", 1)
	// Two of the three only name the leader, which the client does not know yet.
	for _, address := range c.config.Addresses {
		client := connect(t, func(config *Config) { config.Addresses = []string{gone, address} })
		// No regular question is due, and a question to the next in turn finds nobody.
		client.members.askedAt = time.Now().Add(time.Hour)
		client.members.next = func() string { return gone }
		must(client.Get(c.ctx, "/prod/asked"))
		for ; !every(c.config.Addresses, client.members.has); time.Sleep(50 * time.Millisecond) {
			if c.ctx.Err() != nil {
				t.Fatal("it has learned no other node from", address)
			}
		}
	}
}

type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func TestClusterAStaleWatchSaysSoOnceAndRereadsItsFolder(t *testing.T) {
	c, directory, lines := newCluster(t), t.TempDir(), make(logLines, 100)
	c.activated(setting("/prod/reread", 1))
	good := string(must(os.ReadFile(filepath.Join(c.config.folder.directory, "cluster.json"))))
	write := func(name, text string) {
		equal(t, name, os.WriteFile(filepath.Join(directory, name), []byte(text), 0o600), nil)
	}
	write("ca.pem", string(c.config.CA))
	write("cluster.json", strings.ReplaceAll(good, ":7200", ":7201"))
	client := connect(t, func(config *Config) {
		*config = must(LoadConfig(directory))
		config.Log = log.New(lines, "", 0)
	})
	go func() {
		defer close(lines)
		_ = client.Watch(c.ctx, "/prod/reread", 0, func(batch Batch) error {
			lines <- batch.Entries[0].Path
			return nil
		})
	}()
	line := <-lines
	equal(t, line, strings.HasSuffix(line, "cluster.json. (UNREACHABLE)\n"), true)
	for _, ignored := range []string{
		good[:40], strings.Replace(good, c.config.ClusterID, strings.Repeat("ab", 32), 1), `{"restores":["drill:ab"],` + good[1:],
	} {
		write("cluster.json", ignored)
		equal(t, ignored, client.config.folder.reread(), client.config.folder)
	}
	write("cluster.json", good)
	equal(t, "then", []string{<-lines, <-lines}, []string{"/prod/reread", "countersign: Following the cluster again.\n"})
}

func TestClusterWritesAndAWatchGoOnWhileNodesFail(t *testing.T) {
	c, seen, ended := newCluster(t), make(chan string, 10), make(chan error, 1)
	silenceMax = 4 * time.Second
	_, revision, err := c.List(c.ctx, "/prod/failing/")
	watcher := connect(t, func(*Config) {})
	go func() {
		defer close(seen)
		ended <- watcher.Watch(c.ctx, "/prod/failing/", must(revision, err), func(batch Batch) error {
			seen <- batch.ChangeID
			return nil
		})
	}()
	for _, name := range []string{"kill-watched", "kill-leader", "freeze-watched"} {
		c.fault(name)
		changeID := c.activated(setting("/prod/failing/"+name, 1))
		equal(t, name, <-seen, changeID)
		c.fault("heal")
	}
	watcher.Close()
	equal(t, "the end of the watch", CodeOf(<-ended), "CANCELLED")
	equal(t, "more changes", len(seen), 0)
}
