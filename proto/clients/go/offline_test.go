package countersign

import (
	"bytes"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"encoding/pem"
	"math"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	pb "example.com/countersign/countersignv1"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func codeOf[T any](_ T, err error) string { return CodeOf(err) }

// fixturePath names a file of the vectors that the nodes are tested with.
func fixturePath(name string) string {
	if folder := os.Getenv("COUNTERSIGN_FIXTURES"); folder != "" {
		return filepath.Join(folder, name)
	}
	return filepath.Join("../../../test/fixtures", name)
}

func parsed[T any](data []byte) (value T) {
	err := json.Unmarshal(data, &value)
	return must(value, err)
}

func fixture[T any](name string) T { return parsed[T](must(os.ReadFile(fixturePath(name)))) }

func TestOfflineCanonicalJSON(t *testing.T) {
	vectors := fixture[object]("signing.json")
	for _, each := range vectors.objects("values") {
		data, err := CanonicalJSON(json.RawMessage(each.text("json")))
		_, isCanonical := decodeCanonical(data, documentDepthMax)
		equal(t, each.text("json"), string(data), each.text("canonical"))
		equal(t, each.text("json"), isCanonical, err == nil)
	}
	refused := mapped(vectors.texts("notCanonical"), func(text string) []byte { return []byte(text) })
	for _, data := range append(refused, mapped(vectors.texts("notUtf8"), fromHex)...) {
		_, isCanonical := decodeCanonical(data, documentDepthMax)
		equal(t, string(data), isCanonical, false)
	}
	for _, value := range []any{
		math.NaN(), uint64(1 << 53), make(chan int), "\xff", object{"a": []*Sealed{{Ciphertext: "\xff"}}},
		json.RawMessage(`"\\\ud800"`), json.RawMessage("\"\xff\""),
	} {
		equal(t, "a value outside I-JSON", codeOf(CanonicalJSON(value)), "VALUE_NOT_CANONICAL")
	}
}

func TestOfflineDigestsAndASignature(t *testing.T) {
	vectors := fixture[object]("signing.json")
	for _, each := range vectors.objects("digests") {
		equal(t, each.text("word"), digest(each.text("word"), []byte(each.text("body"))), each.text("digest"))
	}
	message := vectors.object("message")
	signer := must(NewSigner(message.text("person"), ed25519.NewKeyFromSeed(fromHex(message.text("seed")))))
	envelope := must(signer.sign(message.text("word"), parsed[object]([]byte(message.text("body")))))
	equal(t, "body", string(envelope.Body), message.text("body"))
	equal(t, "signature", hex.EncodeToString(envelope.Signature), message.text("signature"))
}

func TestOfflineEd25519(t *testing.T) {
	for _, each := range fixture[[]object]("ed25519.json") {
		key := fromHex(each.text("publicKey"))
		isValid := verifyEd25519(key, fromHex(each.text("message")), fromHex(each.text("signature")))
		equal(t, each.text("name"), isValid, each["isValid"].(bool))
		equal(t, each.text("name")+", as a key", isPrimeOrder(key), each["isKey"].(bool))
	}
}

func TestOfflinePasskeysAndSecurityKeys(t *testing.T) {
	vectors := fixture[object]("authenticators.json")
	for _, each := range vectors.objects("keys") {
		equal(t, each.text("name"), keyIDOf(each.object("key")), each.text("keyId"))
	}
	for _, each := range vectors.objects("signatures") {
		isValid := isSignedBy(each.object("key"), fromHex(each.text("message")), fromHex(each.text("signature")))
		equal(t, each.text("name"), isValid, each["isValid"].(bool))
	}
}

// The cases are described in test/system/clients/receipt-verdict.ts.
func TestOfflineReceipts(t *testing.T) {
	lines := must(os.ReadFile(fixturePath("receipts.ndjson")))
	if more := os.Getenv("COUNTERSIGN_MORE_RECEIPTS"); more != "" {
		lines = append(lines, must(os.ReadFile(more))...)
	}
	for _, line := range bytes.Split(bytes.TrimSpace(lines), []byte("\n")) {
		each := parsed[object](line)
		change, err := VerifyReceipt([]byte(each.text("receipt")), each.text("clusterId"))
		switch {
		case each.has("code"):
			equal(t, each.text("name"), CodeOf(err), each.text("code"))
		case err == nil:
			equal(t, each.text("name"), string(must(CanonicalJSON(proven(change)))), string(encode(each["proves"])))
			strict := codeOf(VerifyReceiptWithLineage([]byte(each.text("receipt")), each.text("clusterId")))
			equal(t, each.text("name"), strict, map[string]string{"genesis": "", "nodes": "PROOF_UNDECIDED"}[change.KeysFrom])
			if each.has("restsOnUse") {
				strict = "PROOF_UNDECIDED"
			}
			equal(t, each.text("name"), codeOf(VerifyReceiptWithoutStanding([]byte(each.text("receipt")), each.text("clusterId"))), strict)
		case each["proves"] != nil && !each.has("isOdd"):
			t.Errorf("%s: %v", each.text("name"), err)
		}
	}
}

func proven(change *VerifiedChange) object {
	contents := func(writes []Write) object {
		byPath := object{}
		for _, write := range writes {
			byPath[write.Path] = object{"value": write.Value}
			if write.Deleted {
				byPath[write.Path] = "deleted"
			} else if write.Sealed != nil {
				byPath[write.Path] = object{"sealed": write.Sealed.Ciphertext}
			}
		}
		return byPath
	}
	var rollback object
	if change.Rollback != nil {
		rollback = object{"index": change.Rollback.Index, "writes": contents(change.Rollback.Writes)}
		if change.Rollback.IsEnd {
			rollback["isEnd"] = true
		}
	}
	facts := object{
		"changeId": change.ChangeID, "title": change.Title, "author": change.Author, "approvers": change.Approvers,
		"index": change.Index, "at": change.At.UnixMilli(), "writes": contents(change.Writes),
		"ratifiedBy": append([]string{}, change.RatifiedBy...), "rollback": rollback, "keysFrom": change.KeysFrom,
	}
	if by := change.UndoneBy; by != nil {
		facts["undoneBy"] = object{"changeId": by.ChangeID, "index": by.Index}
	}
	if used := change.Standing; used != nil {
		facts["standing"] = object{"name": used.Name, "changeId": used.ChangeID, "approvers": used.Approvers, "until": used.Until.UnixMilli()}
	}
	if end := change.Temporary; end != nil {
		facts["temporary"] = object{"lastsMs": end.Lasts.Milliseconds(), "until": msOrNil(end.Until), "endedAt": msOrNil(end.EndedAt)}
	}
	return facts
}

func msOrNil(at time.Time) any {
	if at.IsZero() {
		return nil
	}
	return at.UnixMilli()
}

func TestOfflineAWatchThatBreaksWithinARevisionDeliversEachChangeOnce(t *testing.T) {
	started := func(revision uint64) *pb.WatchResponse {
		return &pb.WatchResponse{Message: &pb.WatchResponse_Started{Started: &pb.WatchStarted{Revision: revision}}}
	}
	batch := func(revision uint64, changeID string, more bool) *pb.WatchResponse {
		return &pb.WatchResponse{Message: &pb.WatchResponse_Batch{Batch: &pb.WatchBatch{Revision: revision, ChangeId: changeID, More: more}}}
	}
	var delivered string
	var resumesAfter []uint64
	w := &watch{complete: FromNow, delivered: map[string]bool{}, handle: func(each Batch) error {
		delivered += each.ChangeID
		return nil
	}}
	for _, stream := range [][]*pb.WatchResponse{
		{started(3), batch(5, "a", true)},
		{started(3), batch(5, "a", true), batch(5, "b", false)},
		{started(4), batch(5, "b", false), {}, batch(8, "a", false)},
	} {
		for _, response := range stream {
			equal(t, "error", w.take(response), nil)
		}
		resumesAfter = append(resumesAfter, w.complete)
	}
	equal(t, "changes", delivered, "aba")
	equal(t, "revisions", resumesAfter, []uint64{3, 5, 8})
}

func TestOfflineBadFilesAreNamed(t *testing.T) {
	folder := t.TempDir()
	equal(t, "an empty folder", codeOf(LoadConfig(folder)), "INPUT_INVALID")
	equal(t, "an empty configuration", codeOf(New(Config{})), "INPUT_INVALID")
	equal(t, "no file", codeOf(LoadSigner("ana", filepath.Join(folder, "none"))), "KEY_FILE")
	der := must(x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, 32))))
	for _, each := range []struct {
		label string
		mode  os.FileMode
		code  string
	}{{"PRIVATE KEY", 0o600, ""}, {"PRIVATE KEY", 0o644, "KEY_FILE"}, {"COUNTERSIGN SEALED KEY", 0o600, "KEY_FILE"}} {
		file := filepath.Join(folder, "key.pem")
		equal(t, "writing", os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: each.label, Bytes: der}), 0o600), nil)
		equal(t, "chmod", os.Chmod(file, each.mode), nil)
		equal(t, each.label, codeOf(LoadSigner("ana", file)), each.code)
	}
	mounted := filepath.Join(folder, "..data", "key.pem")
	equal(t, "mkdir", os.Mkdir(filepath.Join(folder, "..2026"), 0o755), nil)
	equal(t, "link", os.Symlink("..2026", filepath.Dir(mounted)), nil)
	equal(t, "writing", os.WriteFile(mounted, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600), nil)
	for mode, code := range map[os.FileMode]string{0o644: "", 0o664: "KEY_FILE"} {
		equal(t, "chmod", os.Chmod(mounted, mode), nil)
		equal(t, "a Kubernetes Secret", codeOf(LoadSigner("ana", mounted)), code)
	}
}

func TestOfflineNoChanceToAskForTheMembersIsMissed(t *testing.T) {
	asked, unreachable := make(chan string), refuse("UNREACHABLE", "Gone.")
	m := newMembers(Config{Addresses: []string{"a:1", "b:1", "c:1"}}, learner{ask: func(address, _, _ string, _, _ proto.Message) error {
		asked <- address
		return unreachable
	}})
	// No regular question is due.
	m.askedAt = time.Now().Add(time.Hour)
	m.refresh("c:1", nil)
	m.refresh("a:1", unreachable)
	m.refresh("b:1", nil)
	// These come while b:1 has not answered.
	removed := &Error{Code: "NODE_ISOLATED", Details: map[string]any{"removed": true}}
	m.refresh("c:1", removed)
	m.refresh("c:1", removed)
	m.refresh("a:1", nil)
	for _, want := range []string{"b:1", "c:1", "a:1"} {
		select {
		case address := <-asked:
			equal(t, "asked", address, want)
		case <-time.After(waitMax):
			t.Fatal(want, "is not asked")
		}
	}
}

func TestOfflineReportsFollowTheServersTimeButNeverIntoTheFuture(t *testing.T) {
	const yearMs = 365 * 86_400_000
	var aheadMs int64
	latest := map[string]int64{}
	server := func(source string, at int64) error {
		if now := time.Now().UnixMilli() + aheadMs; math.Abs(float64(at-now)) > skewMsMax {
			return &Error{Code: "REPORT_UNTIMELY", Details: map[string]any{"serverTimeMs": float64(now)}}
		}
		if at <= latest[source] {
			return &Error{Code: "REPORT_REPLAYED"}
		}
		latest[source] = at
		return nil
	}
	for source, wrongMs := range map[string]int64{"began ahead": yearMs, "began behind": -yearMs} {
		dates := reportDates{clock: newClock(), source: source}
		dates.clock.beganMs += wrongMs
		for _, aheadMs = range []int64{0, -yearMs, 0} {
			equal(t, source, CodeOf(dates.send(server)), "")
		}
		aheadMs = 2 * yearMs
		equal(t, "a server in the future", CodeOf(dates.send(server)), "REPORT_UNTIMELY")
	}
}

func TestAnArtifactIsPrintableAndKeepsItsEnd(t *testing.T) {
	t.Setenv("COUNTERSIGN_ARTIFACT", "shop:1.4")
	equal(t, "the default", artifactOf(ReportConfig{}), "shop:1.4")
	long := ReportConfig{Artifact: strings.Repeat("x", 5000) + "\x1b:1.4\n"}
	equal(t, "a long one", artifactOf(long), strings.Repeat("x", 251)+"?:1.4")
}
