package countersign

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	pb "example.com/countersign/countersignv1"
)

const (
	receiptBytesMax = 32 << 20
	receiptDepthMax = 48
	useTheVerifier  = " Use `countersign audit verify`."
)

// VerifiedChange is what a valid receipt proves. It does not prove that the values are still current.
type VerifiedChange struct {
	ChangeID string
	// Kind is config, policy, emergency and so on.
	Kind   string
	Title  string
	Author string
	// Approvers is empty for a choice under a standing approval.
	Approvers []string
	// Index is the log index of the activation: the ModRevision of what it wrote.
	Index  uint64
	At     time.Time
	Writes []Write
	// Proposal is the whole signed body (docs/reference/signing.md#message-bodies).
	Proposal json.RawMessage
	// RatifiedBy is empty until enough people have ratified an emergency.
	RatifiedBy []string
	// Rollback is nil unless the receipt shows that the earlier values returned, by a rollback or an end that was
	// signed with the change.
	Rollback *Rollback
	// UndoneBy is nil unless the receipt shows that another change has rolled it back.
	UndoneBy *UndoingChange
	// KeysFrom is "genesis" if approved changes prove its people, keys, groups and rules. It is "nodes" if
	// these rest on the word of the nodes.
	KeysFrom string
	// Standing is nil unless the change is the use of a standing approval.
	Standing *StandingApproval
	// Temporary is nil unless the change ends by itself.
	Temporary *Temporary

	// The name of a standing approval that the change, or a step of its lineage, has used.
	restsOn string
	// The documents of the nodes that have certified it, by id.
	nodes object
}

// StandingApproval is the one that a change has used.
type StandingApproval struct {
	Name string
	// ChangeID and Approvers are those of the change that approved it.
	ChangeID  string
	Approvers []string
	Until     time.Time
}

// Temporary says how long a change lasts, which is signed. The two log times are the word of the nodes.
type Temporary struct {
	Lasts time.Duration
	// Until is when it is due to end. It is zero if the nodes had not fixed that yet.
	Until time.Time
	// EndedAt is zero unless it has ended, or was replaced by an extension.
	EndedAt time.Time
}

// UndoingChange is a change of kind rollback, with the log index and log time of its activation. Its own
// receipt has the values.
type UndoingChange struct {
	ChangeID string
	Index    uint64
	At       time.Time
}

// Rollback has the values that the paths of a change got back.
type Rollback struct {
	Index  uint64
	At     time.Time
	Writes []Write
	// IsEnd is set for the end of a temporary change.
	IsEnd bool
}

// VerifyReceipt verifies a receipt offline, by the steps of docs/reference/receipts.md. It fails with
// PROOF_MALFORMED, PROOF_INVALID or PROOF_UNDECIDED at the first step that does not hold.
//
// All trust comes from clusterID. Compute it with ClusterIDOf from a genesis.json that you trust.
func VerifyReceipt(receipt []byte, clusterID string) (*VerifiedChange, error) {
	return verifyAcrossRestores(receipt, clusterID, nil)
}

// verifyAcrossRestores also takes a receipt from after a named restore, without its lineage. That is enough to
// learn of a node.
func verifyAcrossRestores(receipt []byte, clusterID string, restores []string) (*VerifiedChange, error) {
	file, err := decodeReceipt(receipt)
	if err != nil {
		return nil, err
	}
	v := &verifier{file: file, clusterID: clusterID, restores: restores, facts: file.object("leaf").object("body")}
	if v.proof, err = parseProof(file.text("proof")); err != nil {
		return nil, err
	}
	for _, step := range []func() error{
		v.checkCluster, v.checkLog, v.checkContent, v.checkState, v.checkSignatures, v.checkRules,
		v.checkRollback, v.checkUndoing, v.checkLineage,
	} {
		err := step()
		if v.past.err != nil {
			return nil, v.past.err
		}
		if err != nil {
			return nil, err
		}
	}
	return &VerifiedChange{
		ChangeID:   v.proposal.text("changeId"),
		Kind:       v.proposal.text("kind"),
		Title:      v.proposal.text("title"),
		Author:     v.proposal.text("person"),
		Approvers:  v.facts.column("counted", "person"),
		Index:      v.facts.number("index"),
		At:         v.facts.time("at"),
		Writes:     v.writes,
		Proposal:   envelopeIn(file.object("revision")).Body,
		RatifiedBy: v.ratifiedBy(),
		Rollback:   v.rollback,
		UndoneBy:   v.undoneBy,
		KeysFrom:   v.keysFrom,
		Standing:   v.standing,
		Temporary:  v.temporary(),
		nodes:      v.nodes,
		restsOn:    v.restsOn,
	}, nil
}

// VerifyReceiptWithLineage also refuses a receipt whose keys rest on the word of the nodes. For a cluster
// that was founded at feature level 11 or later, VerifyReceipt does that too.
func VerifyReceiptWithLineage(receipt []byte, clusterID string) (*VerifiedChange, error) {
	change, err := VerifyReceipt(receipt, clusterID)
	if err == nil && change.KeysFrom != "genesis" {
		return nil, undecided("The keys rest on the word of the nodes. Get a receipt that proves them: Client.ReceiptWithLineage.")
	}
	return change, err
}

// VerifyReceiptWithoutStanding also refuses the use of a standing approval, and a rollback to the value of one.
// Only a lineage shows that, so it requires one as VerifyReceiptWithLineage does.
func VerifyReceiptWithoutStanding(receipt []byte, clusterID string) (*VerifiedChange, error) {
	change, err := VerifyReceiptWithLineage(receipt, clusterID)
	if err == nil && change.restsOn != "" {
		return nil, undecided("VerifyReceiptWithoutStanding refuses values from the standing approval %s.", change.restsOn)
	}
	return change, err
}

// verifier follows src/core/audit/receipt/. Each step fills in what the later ones use.
type verifier struct {
	file, facts       object
	clusterID, origin string
	restores          []string
	firstNodes        []object
	nodes             object
	proof             *proof
	proposal          object
	writes            []Write
	past              pastState
	rules             []object
	rollback          *Rollback
	// The contents that the rollback wrote, by path.
	restored object
	undoneBy *UndoingChange
	keysFrom string
	standing *StandingApproval
	restsOn  string
}

// decodeReceipt reads canonical JSON, but for white space.
func decodeReceipt(receipt []byte) (object, error) {
	if len(receipt) > receiptBytesMax {
		return nil, refuse("PROOF_MALFORMED", "The receipt is larger than 32 MiB.")
	}
	var dense bytes.Buffer
	if json.Compact(&dense, receipt) == nil {
		file, ok := decodeCanonical(dense.Bytes(), receiptDepthMax)
		if ok && receiptForm(file) {
			return asObject(file), nil
		}
		if ok && oneOf("countersign.promise.v1", "countersign.stood.v1")(asObject(file)["format"]) {
			return nil, undecided("This client cannot verify promises, or values from before a restore." + useTheVerifier)
		}
	}
	return nil, refuse("PROOF_MALFORMED", "The file is not a receipt.")
}

func (v *verifier) checkCluster() error {
	switch {
	case digest("genesis", encode(v.file["genesis"])) != v.clusterID:
		return invalid("The receipt belongs to another cluster.")
	case !genesisForm(v.file["genesis"]):
		return undecided("This version cannot read the genesis of the cluster." + useTheVerifier)
	}
	genesis := v.file.object("genesis")
	v.origin, v.firstNodes = genesis.text("name")+"/"+v.clusterID, genesis.objects("nodes")
	if !v.file.has("epoch") {
		return nil
	}
	// The name of a restore is the digest of its document, so it vouches for all of it.
	body := decodeBase64(v.file.object("epoch").text("payload"))
	isItsName := func(name string) bool { return strings.TrimPrefix(name, "drill:") == digest("recover", body) }
	var restore object
	if !some(v.restores, isItsName) || json.Unmarshal(body, &restore) != nil {
		return undecided("This client cannot verify receipts of a restored cluster." + useTheVerifier)
	}
	v.origin, v.firstNodes = fmt.Sprintf("%s/epoch/%d", v.origin, restore.number("epoch")), restore.objects("nodes")
	return nil
}

// checkLog follows the nodes from genesis to today. A majority of the previous nodes has cosigned
// each change of them, and a majority of today's the tree of the receipt.
func (v *verifier) checkLog() error {
	before, steps := v.firstNodes, v.file.objects("members")
	nodes := object{}
	for _, node := range before {
		nodes[node.text("id")] = map[string]any(node)
	}
	var firstAllowed uint64
	for i, step := range steps {
		proof, err := parseProof(step.text("proof"))
		if err != nil {
			return err
		}
		if err := v.applyToNodes(step, nodes); err != nil {
			return err
		}
		documents := mapped(sortedNames(nodes), func(name string) any { return nodes[name] })
		after, leaf := mapped(documents, asObject), step.object("leaf")
		// A node that has just come may lead. What counts is who has cosigned.
		if err := proof.check(step["leaf"], v.origin, append(mapped(documents, asObject), before...), before); err != nil {
			return err
		}
		if proof.index < firstAllowed {
			return invalid("The changes of the nodes are out of order.")
		}
		firstAllowed = proof.index + 1
		// A leaf names the nodes after its whole entry, which may have activated the next step as well.
		if leaf.object("body").text("nodes") == hex.EncodeToString(sum(encode(documents))) {
			before = after
		} else if i+1 == len(steps) || !leaf.agrees(steps[i+1].object("leaf"), "ri") {
			return undecided("A change of the nodes is not in the receipt.")
		}
	}
	v.nodes = nodes
	return v.proof.check(v.file["leaf"], v.origin, before, before)
}

// applyReplacement follows the autopilot, which removes a voter and promotes a learner.
func (v *verifier) applyReplacement(step, nodes object) error {
	// The leaf has the fields of an activation, and names the change that set the autopilot.
	proposal, _, err := v.contentOf(step.with("leaf", map[string]any(step.object("leaf").with("type", "activated"))))
	if err != nil {
		return err
	}
	var names []string
	for _, path := range step.object("leaf").object("body").column("written", "path") {
		if name := strings.TrimPrefix(path, "/sys/nodes/"); name != path {
			names = append(names, name)
		}
	}
	isAllowed := some(proposal.objects("ops"), func(op object) bool {
		return op.text("action") == "put" && op.text("path") == "/sys/cluster/autopilot"
	})
	if !isAllowed || len(names) != 2 || nodes.object(names[0]).text("role") != "voter" || nodes.object(names[1]).text("role") != "learner" {
		return invalid("No approved autopilot could make this replacement.")
	}
	delete(nodes, names[0])
	nodes[names[1]] = map[string]any(nodes.object(names[1]).with("role", "voter"))
	return nil
}

func (v *verifier) applyToNodes(step, nodes object) error {
	if step.object("leaf").text("type") == "replaced" {
		return v.applyReplacement(step, nodes)
	}
	proposal, _, err := v.contentOf(step)
	if err != nil {
		return err
	}
	for _, op := range proposal.objects("ops") {
		name := strings.TrimPrefix(op.text("path"), "/sys/nodes/")
		switch {
		case name == op.text("path"):
		case op.text("action") == "delete":
			delete(nodes, name)
		case nodeForm(op["value"]) && op.object("value").text("id") == name:
			nodes[name] = op["value"]
		default:
			return undecided("This version cannot read the node %s.", name)
		}
	}
	return nil
}

func (v *verifier) checkContent() (err error) {
	v.proposal, v.writes, err = v.contentOf(v.file)
	return err
}

// contentOf returns the proposal that the leaf of an activation names, and what it writes.
func (v *verifier) contentOf(activation object) (object, []Write, error) {
	leaf, revision := activation.object("leaf"), envelopeIn(activation.object("revision"))
	facts, proposal := leaf.object("body"), bodyOf(revision, "propose")
	parts := openParts(mapped(activation.texts("parts"), decodeBase64))
	named := mapped(proposal.objects("ops"), func(op object) string { return op.object("detached").text("digest") })
	writes, isComplete := writesOf(proposal.objects("ops"), parts)
	switch {
	case !activationLeaf(activation["leaf"]) || leaf.text("origin") != v.origin:
		return nil, nil, invalid("The leaf is not an activation in this log.")
	case digestOf(revision) != facts.text("contentDigest"):
		return nil, nil, invalid("The proposal does not match the fingerprint in the leaf.")
	case proposal == nil:
		return nil, nil, unreadable("propose")
	case !proposal.agrees(facts, "changeId", "revision") || proposal.text("clusterId") != v.clusterID:
		return nil, nil, invalid("The leaf and the proposal are for different changes.")
	case proposal.has("standing") != facts.has("standing"):
		return nil, nil, invalid("The leaf and the proposal disagree about a standing approval.")
	case len(parts) != len(activation.list("parts")) || some(sortedNames(parts), func(part string) bool { return !contains(named, part) }):
		return nil, nil, invalid("A detached part does not belong to the proposal.")
	case !isComplete:
		return nil, nil, undecided("A detached value is not in the receipt.")
	}
	return proposal, writes, nil
}

func (v *verifier) checkState() error {
	state := v.file.object("state")
	leaf := state.object("leaf")
	switch {
	case !v.isInLog(state) || !hex32(leaf["post"]):
		return invalid("The leaf with the state root is not in the log.")
	case state.number("index") < v.proof.index:
		return invalid("The records are older than the activation.")
	case !mapHolds(fromHex(leaf.text("post")), mapped(state.texts("nodes"), decodeBase64), state.object("records")):
		return invalid("A record is not in the state of the cluster.")
	}
	v.past = pastState{records: state.object("records"), index: v.facts.number("index")}
	return nil
}

func (v *verifier) isInLog(placed object) bool {
	return placed.object("leaf").text("origin") == v.origin && v.proof.includes(placed["leaf"], placed.number("index"), placed.texts("path"))
}

func (v *verifier) checkSignatures() error {
	change := v.past.change(v.proposal.text("changeId"))
	authors := append(change.texts("authorSet"), v.proposal.text("person"))
	if v.proposal.has("sponsor") {
		authors = append(authors, v.proposal.text("sponsor"))
	}
	authors = append(authors, mapped(authors, func(author string) string { return v.past.person(author).text("sponsor") })...)
	if _, err := v.keyThatSigned(envelopeIn(v.file.object("revision")), v.proposal.text("person")); err != nil {
		return err
	}
	if times := v.past.keyTimes(v.proposal.text("keyId")); times.has("revokedAt") && times.number("revokedAt") < change.number("openedAt") {
		return invalid("The key of the author was revoked before the change was proposed.")
	}

	given, approvals := v.file.objects("approvals"), map[string]*pb.Envelope{}
	for _, envelope := range mapped(given, envelopeIn) {
		approvals[digestOf(envelope)] = envelope
	}
	if len(approvals) < len(given) || len(given) > len(v.facts.list("counted")) {
		return invalid("The receipt holds an approval that was not counted.")
	}
	for _, counted := range v.facts.objects("counted") {
		if err := v.checkApproval(approvals[counted.text("messageDigest")], counted, authors, change.number("openedAt")); err != nil {
			return err
		}
	}
	return nil
}

func (v *verifier) checkApproval(envelope *pb.Envelope, counted object, authors []string, openedAt uint64) error {
	name, approval := counted.text("person"), bodyOf(envelope, "approve")
	switch {
	case envelope == nil:
		return undecided("The approval of %s is not in the receipt.", name)
	case approval == nil:
		return unreadable("approve")
	case !approval.agrees(counted, "person", "keyId"),
		!approval.agrees(v.proposal, "clusterId", "changeId", "revision"),
		!approval.agrees(v.facts, "contentDigest"),
		!approval.agrees(v.file.object("leaf"), "rulesDigest"),
		// Where no rule asks for the risk, the report that was shown decides nothing.
		v.facts.text("tier") != "none" && !approval.agrees(v.facts, "riskDigest"):
		return invalid("%s approved something else.", name)
	}
	key, err := v.keyThatSigned(envelope, name)
	if err != nil {
		return err
	}
	person, times := v.past.person(name), v.past.keyTimes(envelope.KeyId)
	coolOff := durationMs(v.file.object("genesis").text("coolOff"))
	switch {
	case person.text("kind") != "human" || person.text("status") != "active":
		return invalid("%s was not an active human.", name)
	case contains(authors, name):
		return invalid("%s is an author or sponsor of the change.", name)
	case !keyMay(key, "approve"):
		return invalid("The key of %s could not approve.", name)
	case !times.has("acknowledgedAt") || times.number("acknowledgedAt") > v.facts.number("at"):
		return invalid("The key of %s was still pending.", name)
	case !times.has("registeredAt") || times.number("registeredAt")+coolOff > openedAt:
		return invalid("The key of %s was too new.", name)
	}
	return nil
}

// keyThatSigned returns the document of the key, if it is the person's and the signature is valid.
func (v *verifier) keyThatSigned(envelope *pb.Envelope, person string) (object, error) {
	key := v.past.key(envelope.KeyId)
	if key.text("person") != person {
		return nil, invalid("%s signed with a key of %s.", person, key.text("person"))
	}
	if !isSignedBy(key, pae(envelope.PayloadType, envelope.Body), envelope.Signature) {
		return nil, invalid("The signature of %s is not valid.", person)
	}
	return key, nil
}

func (v *verifier) checkRules() error {
	if digest("rules", encode(v.file["rules"])) != v.file.object("leaf").text("rulesDigest") {
		return invalid("The rules do not match the leaf.")
	}
	if !rulesForm(v.file["rules"]) {
		return undecided("This version cannot read the rules of the change." + useTheVerifier)
	}
	v.rules = mapped(v.file.objects("rules"), func(each object) object { return each.object("rule") })
	if v.anyRuleHas("keys") && !every(mapped(v.facts.column("counted", "keyId"), v.past.key), isDeviceBound) {
		return invalid("The rules require device-bound keys, and an approver used another.")
	}
	// The quorum of a use depends on its standing approval, which is in the lineage.
	if err := v.checkTier(); err != nil || v.proposal.has("standing") {
		return err
	}
	isByHuman := v.past.person(v.proposal.text("person")).text("kind") == "human"
	minimum := minimumApprovals(v.file.object("genesis").object("floor"), v.proposal, isByHuman)
	if !hasQuorum(v.rules, v.facts.text("tier"), v.facts.column("counted", "person"), v.past.members, minimum) {
		return invalid("The change lacks required approvals.")
	}
	return nil
}

func (v *verifier) anyRuleHas(field string) bool {
	return some(v.rules, func(rule object) bool { return rule.has(field) })
}

// checkTier checks the risk tier at which the leaf says that the rules applied.
func (v *verifier) checkTier() error {
	// A choice has no tier of its own: it was rated with its standing approval.
	isChoice := v.proposal.has("standing") && len(v.facts.list("counted")) == 0
	tier, named, isAsked := v.facts.text("tier"), v.facts.text("riskDigest"), v.anyRuleHas("risk") && !isChoice
	switch {
	// If no analyser reported in time, the highest tier applies.
	case named == "none" && (isAsked && tier == "high" || !isAsked && tier == "none"):
		return nil
	case named == "none" || !isAsked:
		return invalid("The risk tier does not match the rules.")
	case !v.file.has("risk"):
		return undecided("The risk report is not in the receipt.")
	}
	envelope := envelopeIn(v.file.object("risk"))
	report := bodyOf(envelope, "risk")
	switch {
	case digestOf(envelope) != named:
		return invalid("The risk report does not match the leaf.")
	case report == nil:
		return unreadable("risk")
	case !report.agrees(v.facts, "changeId", "contentDigest"):
		return invalid("The risk report is for another change.")
	// No report can ask for more than the highest tier, so that needs no analyser.
	case tier == "high":
		return nil
	case report.text("tier") != tier:
		return invalid("The risk report names another tier.")
	}
	key, err := v.keyThatSigned(envelope, report.text("person"))
	if err == nil && !contains(key.texts("uses"), "analyse") {
		return invalid("No analyser has signed the risk report.")
	}
	return err
}

func (v *verifier) checkRollback() error {
	placed := v.file.object("takenBack")
	rollback := placed.object("leaf").object("body")
	isUnratified := v.proposal.text("kind") == "emergency" && len(rollback.list("counted")) == 0
	granted := grantedPaths(v.rules, v.proposal, v.file.object("genesis").number("featureLevel"))
	switch {
	case placed == nil:
		return nil
	case !v.isInLog(placed):
		return invalid("The leaf of the rollback is not in the log.")
	case !rollbackLeaf(placed["leaf"]) || !rollback.agrees(v.facts, "changeId", "contentDigest"):
		return invalid("The leaf is not a rollback of this change.")
	case !isUnratified && len(granted) == 0:
		return invalid("The approvals did not include a rollback.")
	}
	v.rollback = &Rollback{Index: rollback.number("index"), At: rollback.time("at"), IsEnd: v.hasEnded()}
	v.restored = object{}
	listed := rollback
	if rollback.has("unlisted") {
		// The leaf had no room for the paths, and the rollback's record has them.
		listed = asObject(v.past.records["activation/"+v.past.change(v.proposal.text("changeId")).text("takenBack")])
		if !listed.has("written") || !listed.agrees(rollback, "changeId", "index") {
			return undecided("The paths of the rollback are not in the receipt.")
		}
	}
	bases, plan := v.proposal.objects("base"), v.proposal.object("rollback").objects("ops")
	for _, path := range listed.column("written", "path") {
		base, planned := withPath(bases, path), withPath(plan, path)
		if base == nil {
			return invalid("The rollback wrote a path that the change did not write.")
		}
		if !isUnratified && !contains(granted, path) {
			return invalid("The approvals did not include a rollback of %s.", path)
		}
		revision := base.number("modRevision")
		// The value is older than the base if that was an unfinished rollout, or a temporary change that is over.
		if own := v.past.write(path, v.rollback.Index); planned != nil || asObject(own).has("skips") || isUnratified && own != nil {
			revision = v.rollback.Index
		}
		content := v.past.content(path, revision)
		if planned != nil && !isWrittenBy(planned, content) {
			return invalid("%s got another value than the change names.", path)
		}
		v.restored[path] = map[string]any(content)
		write := Write{Path: path, Deleted: content.text("kind") == "deleted"}
		if content.has("value") {
			write.Value = encode(content["value"])
		} else if !write.Deleted {
			write.Sealed = sealedIn(content)
		}
		v.rollback.Writes = append(v.rollback.Writes, write)
	}
	return nil
}

// checkUndoing demands a rollback for a record that says ROLLED_BACK: its leaf, or the change that did it.
func (v *verifier) checkUndoing() error {
	change := v.past.change(v.proposal.text("changeId"))
	if v.rollback != nil || change.text("state") != "ROLLED_BACK" {
		return nil
	}
	record := v.past.records["activation/"+change.text("takenBack")]
	other := asObject(record)
	if !anyText(change["takenBack"]) || !activationRecord(record) || other.agrees(v.proposal, "changeId") {
		return undecided("The change was rolled back, and its rollback is not in the receipt.")
	}
	v.undoneBy = &UndoingChange{other.text("changeId"), other.number("index"), other.time("at")}
	return nil
}

func (v *verifier) ratifiedBy() []string {
	ratifiers := v.past.change(v.proposal.text("changeId")).object("review").object("ratified").column("by", "person")
	if v.proposal.text("kind") != "emergency" || contains(ratifiers, "") {
		return nil
	}
	return ratifiers
}

// hasEnded says whether the earlier values returned because the change ended, and not by a rollback.
func (v *verifier) hasEnded() bool {
	return v.proposal.has("lasts") && v.past.change(v.proposal.text("changeId")).object("closed").object("reason").text("code") == "ENDED"
}

func (v *verifier) temporary() *Temporary {
	if !v.proposal.has("lasts") {
		return nil
	}
	change := v.past.change(v.proposal.text("changeId"))
	temporary := &Temporary{Lasts: time.Duration(durationMs(v.proposal.text("lasts"))) * time.Millisecond, Until: change.object("end").time("until")}
	if !change.has("closed") || v.hasEnded() {
		temporary.EndedAt = change.object("end").object("over").time("at")
	}
	return temporary
}

func (v *verifier) checkLineage() error {
	// Nothing but the lineage checks the quorum of a use.
	isUse := v.proposal.has("standing")
	if v.file.has("epoch") && !isUse {
		v.keysFrom = "nodes"
		return nil
	}
	l := newLineage(v.file.object("genesis"), v.clusterID)
	err := l.prove(v.file, v.restored, v.ratifiedBy())
	switch {
	case err == nil:
		v.keysFrom, v.restsOn = "genesis", l.lastUsed
		if used := l.standing; used != nil {
			v.standing = &StandingApproval{v.proposal.text("standing"), used.changeID, peopleOf(used.approvals), used.document.time("until")}
		}
	case isUse || v.file.has("lineage") || v.file.object("genesis").number("featureLevel") >= levelOfLineage:
		return err
	default:
		v.keysFrom = "nodes"
	}
	return nil
}

func withPath(list []object, path string) object {
	for _, each := range list {
		if each.text("path") == path {
			return each
		}
	}
	return nil
}

func isWrittenBy(op, content object) bool {
	switch {
	case op.has("value"):
		return content.text("kind") == "value" && bytes.Equal(encode(op["value"]), encode(content["value"]))
	case op.has("sealed"):
		return op.object("sealed").agrees(content, "ciphertext")
	case op.has("detached"):
		return op.object("detached").agrees(content, "digest")
	}
	return content.text("kind") == "deleted"
}

// envelopeIn reads the DSSE JSON form, after envelopeForm has passed it.
func envelopeIn(dsse object) *pb.Envelope {
	signature := dsse.objects("signatures")[0]
	return &pb.Envelope{
		PayloadType: dsse.text("payloadType"),
		Body:        decodeBase64(dsse.text("payload")),
		Signature:   decodeBase64(signature.text("sig")),
		KeyId:       signature.text("keyid"),
	}
}

func invalid(format string, args ...any) error   { return refuse("PROOF_INVALID", format, args...) }
func undecided(format string, args ...any) error { return refuse("PROOF_UNDECIDED", format, args...) }

func unreadable(word string) error {
	return undecided("This version cannot read a message of type %s in the receipt."+useTheVerifier, word)
}
