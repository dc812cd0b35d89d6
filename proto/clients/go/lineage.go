package countersign

import (
	"errors"
	"strings"

	pb "example.com/countersign/countersignv1"
)

func newLineage(genesis object, clusterID string) *lineage {
	return &lineage{state: newLineageState(genesis), floor: genesis.object("floor"), foundingLevel: genesis.number("featureLevel"), clusterID: clusterID}
}

// prove proves a receipt a second time, without the word of any node: from genesis, by the approved
// changes that brought its people, keys, groups and rules (docs/reference/receipts.md#lineage). Nodes can leave steps out,
// so this does not show that a key was not revoked. It follows src/core/audit/receipt/check-lineage.ts.
//
// The other steps of the receipt hold. restored has the contents that its rollback wrote, by path. A step that
// does not hold is PROOF_INVALID. Where all hold and do not suffice, one may be missing: PROOF_UNDECIDED.
func (l *lineage) prove(file, restored object, ratifiedBy []string) error {
	given := file.object("lineage")
	if err := l.takeSteps(given.objects("before")); err != nil {
		return err
	}
	named := mapped(file.objects("rules"), func(each object) string { return each.text("policy") + "/" + each.object("rule").text("id") })
	change, err := l.takeChange(file, named)
	if err != nil {
		return err
	}
	if err := checkLoggedUse(change, file.object("leaf")); err != nil {
		return err
	}
	l.standing = change.standing
	if err := l.checkRestored(change.proposal, restored, given.object("salts")); err != nil {
		return err
	}
	if err := l.takeSteps(given.objects("after")); err != nil || len(ratifiedBy) == 0 {
		return err
	}
	return l.checkRatified(change, given, ratifiedBy)
}

// lineage leaves out what depends on time, which is the word of the nodes.
type lineage struct {
	state         *lineageState
	floor         object
	foundingLevel uint64
	clusterID     string
	stepsTaken    int
	// The standing approval that the receipt's own change used.
	standing *signedStanding
	// The name of the standing approval of the latest use among the steps.
	lastUsed string
}

// boundChange is a revision with the rules that its decisions must meet.
type boundChange struct {
	proposal                   object
	rules                      []object
	contentDigest, rulesDigest string
	// It is nil unless the change is a use.
	standing *signedStanding
	// The detached values that the receipt has of it, by digest.
	parts object
}

func (l *lineage) takeSteps(steps []object) (err error) {
	for _, step := range steps {
		l.stepsTaken++
		if step.has("rollback") {
			err = l.state.takeRollback(step.text("rollback"), step.texts("paths"))
		} else {
			_, err = l.takeChange(step, step.texts("reached"))
		}
		if fault := new(Error); errors.As(err, &fault) {
			return invalid("Step %d of the lineage does not hold. %s", l.stepsTaken, fault.Message)
		}
	}
	return nil
}

func (l *lineage) takeChange(step object, reached []string) (change boundChange, err error) {
	revision := envelopeIn(step.object("revision"))
	proposal := bodyOf(revision, "propose")
	switch {
	case proposal.text("clusterId") != l.clusterID:
		return change, undecided("It is not a proposal of this cluster.")
	case withPath(proposal.objects("asserts"), epochPath).number("modRevision") > 0:
		return change, undecided("The change was signed in a drill, or after a restore.")
	// A change from another cluster needs fewer people. The form of a proposal keeps the other kinds from these paths.
	case proposal.has("origin") && some(proposal.column("ops", "path"), isGoverning):
		return change, undecided("A change from another cluster cannot write who governs.")
	}
	author := proposal.text("person")
	if _, err := l.keyThatSigned(revision, author); err != nil {
		return change, err
	}
	change.proposal, change.contentDigest = proposal, digestOf(revision)
	change.rules, change.rulesDigest = effectiveRules(l.state.policies(), proposal, reached)
	if change.parts, err = partsOfStep(step, proposal); err != nil {
		return change, err
	}
	if name := proposal.text("standing"); name != "" {
		change.standing, l.lastUsed = l.state.standing[name], name
		if err := l.checkCovered(change); err != nil {
			return change, err
		}
	} else if !admitsAuthor(change.rules, proposal, l.state) {
		// Nodes hold the keys of their detectors. As the author, one of those would spare them a person.
		return change, undecided("No approved policy lets %s propose this change.", author)
	}
	approvals, err := l.decisions(step.objects("approvals"), "approve", change)
	if err != nil {
		return change, err
	}
	tier := tierOf(step, approvals)
	if err := l.checkQuorum(change, peopleOf(approvals), tier); err != nil {
		return change, err
	}
	l.state.takeStanding(proposal, approvals, tier)
	// A rollback brings nothing new, not by a plan of its own either.
	if proposal.text("kind") == "rollback" && proposal.object("rollback").has("ops") {
		return change, l.state.takeChange(proposal, nil, change.parts)
	}
	return change, l.state.takeChange(proposal, grantedPaths(change.rules, proposal, l.foundingLevel), change.parts)
}

func partsOfStep(step, proposal object) (object, error) {
	given := mapped(step.texts("parts"), decodeBase64)
	ops := append(proposal.objects("ops"), proposal.object("rollback").objects("ops")...)
	named := mapped(ops, func(op object) string { return op.object("detached").text("digest") })
	parts := openParts(given)
	if !every(given, func(part []byte) bool {
		name := digest("detached", part)
		return parts.has(name) && contains(named, name)
	}) {
		return nil, undecided("A detached part does not belong to the change.")
	}
	return parts, nil
}

func (l *lineage) checkQuorum(change boundChange, approvers []string, tier string) error {
	isReached := hasQuorum
	switch {
	case change.standing == nil:
	case change.standing.document.has("forms"):
		isReached = hasQuorumOfForm
	case len(approvers) > 0:
		return undecided("A choice has no approvals of its own.")
	default:
		return nil
	}
	isByHuman := l.state.person(change.proposal.text("person")).text("kind") == "human"
	if !isReached(change.rules, tier, approvers, l.state.members, minimumApprovals(l.floor, change.proposal, isByHuman)) {
		return undecided("The quorum is not reached by the approved groups and rules.")
	}
	return nil
}

// checkRestored lets the nodes say that a change was rolled back, but not make up the values that came back.
func (l *lineage) checkRestored(proposal, restored, salts object) error {
	for _, path := range sortedNames(restored) {
		content := restored.object(path)
		op, kind := object{"path": path}, content.text("kind")
		isWhole := true
		switch {
		// Detectors write freezes themselves, so a rollback may restore one that no person signed.
		case strings.HasPrefix(path, "/sys/freezes/"),
			kind == "deleted" && withPath(proposal.objects("base"), path).number("modRevision") == 0:
			continue
		case kind == "value":
			op[kind] = content["value"]
		case kind == "sealed":
			op[kind] = restored[path]
		case kind == "detached":
			part := map[string]any{"salt": salts[content.text("digest")], "value": content["value"]}
			op[kind], isWhole = restored[path], digest("detached", encode(part)) == content.text("digest")
		}
		if !isWhole || !l.state.wasSigned(op) {
			return undecided("No approved change has the value that the rollback wrote at %s.", path)
		}
	}
	return nil
}

func (l *lineage) checkRatified(change boundChange, given object, ratifiedBy []string) error {
	binding, rulesDigest := effectiveRules(l.state.policies(), change.proposal, given.texts("reached"))
	change.rules, change.rulesDigest = ratifyingRules(binding, l.foundingLevel), rulesDigest
	decisions, err := l.decisions(given.objects("ratifications"), "ratify", change)
	people, minimum := peopleOf(decisions), minimumApprovals(l.floor, object{"ops": change.proposal["ops"]}, true)
	switch {
	case err != nil:
		return err
	case !hasQuorum(change.rules, "low", people, l.state.members, minimum):
		return undecided("The quorum of the ratification is not reached by the approved groups and rules.")
	case len(people) != len(ratifiedBy) || !every(people, func(person string) bool { return contains(ratifiedBy, person) }):
		return undecided("Other people ratified the change than the nodes say.")
	}
	return nil
}

func (l *lineage) keyThatSigned(envelope *pb.Envelope, person string) (object, error) {
	document := l.state.documents["/sys/keys/"+envelope.KeyId]
	key := asObject(document)
	if !keyForm(document) || key.text("person") != person {
		return nil, undecided("Neither genesis nor an approved change gives %s this key.", person)
	}
	if !isSignedBy(key, pae(envelope.PayloadType, envelope.Body), envelope.Signature) {
		return nil, undecided("The signature of %s is not valid.", person)
	}
	return key, nil
}

// decisions returns the bodies, if each of them counts.
func (l *lineage) decisions(given []object, word string, change boundChange) (decisions []object, err error) {
	for _, envelope := range mapped(given, envelopeIn) {
		decision := bodyOf(envelope, word)
		if decision == nil {
			return nil, undecided("A message is not of type %s, or this version cannot read it.", word)
		}
		if err := l.checkDecision(envelope, decision, change); err != nil {
			return nil, err
		}
		if name := decision.text("person"); contains(peopleOf(decisions), name) {
			return nil, undecided("%s is counted twice.", name)
		}
		decisions = append(decisions, decision)
	}
	return decisions, nil
}

func (l *lineage) checkDecision(envelope *pb.Envelope, decision object, change boundChange) error {
	name, authors := decision.text("person"), []string{change.proposal.text("person"), change.proposal.text("sponsor")}
	isAuthor := some(authors, func(author string) bool { return name == author || name == l.state.person(author).text("sponsor") })
	key, err := l.keyThatSigned(envelope, name)
	switch {
	case !decision.agrees(change.proposal, "clusterId", "changeId", "revision"), decision.text("contentDigest") != change.contentDigest:
		return undecided("%s signed for another change.", name)
	case err != nil:
		return err
	case decision.text("rulesDigest") != change.rulesDigest:
		return undecided("%s signed under rules that no approved policy has.", name)
	case !isActiveHuman(l.state.person(name)):
		return undecided("%s is not an active human by the approved changes.", name)
	case isAuthor:
		return undecided("%s is an author or sponsor of the change.", name)
	case !keyMay(key, "approve"):
		return undecided("The key of %s could not approve.", name)
	case !isDeviceBound(key) && some(change.rules, func(rule object) bool { return rule.text("keys") != "" }):
		return undecided("The key of %s is not device-bound.", name)
	case !l.state.isInAny(seatGroups(change.rules), name):
		return undecided("No approved change puts %s into a group that the rules ask for.", name)
	}
	return nil
}

// tierOf returns the tier of the report that every approver signed for, whoever made it. Without one the highest applies.
func tierOf(step object, approvals []object) string {
	if !step.has("risk") {
		return "high"
	}
	envelope := envelopeIn(step.object("risk"))
	report, named := bodyOf(envelope, "risk"), digestOf(envelope)
	if report == nil || some(approvals, func(approval object) bool { return approval.text("riskDigest") != named }) {
		return "high"
	}
	return report.text("tier")
}

func peopleOf(decisions []object) []string {
	return mapped(decisions, func(decision object) string { return decision.text("person") })
}
