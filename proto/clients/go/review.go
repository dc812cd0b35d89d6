package countersign

import (
	"encoding/json"

	pb "example.com/countersign/countersignv1"
)

// Review is one revision of a change with its rules and its risk. An approval covers exactly these
// three. They are read from the signed bytes, not from what a node says about them.
//
// Other people wrote its texts. Escape them before you print them, for example with %q.
type Review struct {
	ChangeID string
	Revision uint64
	Title    string
	Author   string
	Reason   string
	Writes   []Write
	// RollbackWrites is what a rollback writes, if the author has named that.
	RollbackWrites []Write
	// Proposal is the whole signed body, with deploy, stages, schedule and so on (docs/reference/signing.md#message-bodies).
	Proposal json.RawMessage
	Rules    json.RawMessage
	// Risk is the tier: low, medium or high, and empty while there is no report. Show people
	// the findings of RiskReport too: low only means that the rules found nothing serious.
	Risk string
	// RiskReport has the findings (docs/reference/risk.md).
	RiskReport json.RawMessage
	// State and Rejections, people with their reasons, are the node's word.
	State      string
	Rejections map[string]string

	contentDigest, rulesDigest, riskDigest string
}

// ContentDigest returns the fingerprint of the revision.
func (r *Review) ContentDigest() string { return r.contentDigest }

const updateTheClient = " Update this client, or use `countersign show`."

func reviewOf(change *pb.Change, clusterID, changeID string) (*Review, error) {
	revisions := change.GetRevisions()
	if len(revisions) == 0 {
		return nil, refuse("CONTENT_MISMATCH", "The node sent a change without a proposal.")
	}
	message := revisions[len(revisions)-1].GetMessage()
	proposal, parts := bodyOf(message.GetEnvelope(), "propose"), openParts(message.GetDetached())
	writes, hasValues := writesOf(proposal.objects("ops"), parts)
	rollbackWrites, hasRollbackValues := writesOf(proposal.object("rollback").objects("ops"), parts)
	rules := signedRules(change.RulesJson)
	switch {
	case proposal == nil:
		return nil, refuse("CONTENT_MISMATCH", "This version cannot read the proposal."+updateTheClient)
	case proposal.text("clusterId") != clusterID:
		return nil, refuse("WRONG_CLUSTER", "The proposal was signed for another cluster.")
	case proposal.text("changeId") != changeID || digestOf(message.Envelope) != change.Summary.GetContentDigest():
		return nil, refuse("CONTENT_MISMATCH", "The node sent another proposal than it names.")
	case !hasValues || !hasRollbackValues:
		return nil, refuse("CONTENT_MISMATCH", "A detached value is missing, so it cannot be reviewed.")
	case rules == nil:
		return nil, refuse("RULES_CHANGED", "This version cannot read the rules."+updateTheClient)
	case digest("rules", rules) != change.RulesDigest:
		return nil, refuse("RULES_CHANGED", "The node sent other rules than it names.")
	}
	review := &Review{
		ChangeID:       changeID,
		Revision:       proposal.number("revision"),
		Title:          proposal.text("title"),
		Author:         proposal.text("person"),
		Reason:         parts.text(proposal.text("rationaleDigest")),
		Writes:         writes,
		RollbackWrites: rollbackWrites,
		Proposal:       message.Envelope.Body,
		Rules:          rules,
		State:          change.Summary.GetState(),
		Rejections:     rejectionsOf(change, proposal.number("revision")),
		contentDigest:  digestOf(message.Envelope),
		rulesDigest:    digest("rules", rules),
		riskDigest:     "none",
	}
	if change.RiskDigest != "none" && !review.readRisk(change) {
		return nil, refuse("RISK_CHANGED", "The node did not send the risk report that it names.")
	}
	return review, nil
}

// signedRules returns the rules without their notes, or nil if they have an unknown form.
func signedRules(rulesJSON []byte) []byte {
	rules, ok := decodeCanonical(rulesJSON, documentDepthMax)
	list, _ := rules.([]any)
	for _, each := range list {
		delete(asObject(each).object("rule"), "note")
	}
	if !ok || !rulesForm(rules) {
		return nil
	}
	return encode(rules)
}

func (r *Review) readRisk(change *pb.Change) (isFound bool) {
	for _, each := range change.Reports {
		envelope := each.GetMessage().GetEnvelope()
		report := bodyOf(envelope, "risk")
		if digestOf(envelope) != change.RiskDigest || report.text("contentDigest") != r.contentDigest {
			continue
		}
		r.Risk, r.riskDigest = report.text("tier"), digestOf(envelope)
		if findings, ok := openParts(each.Message.Detached)[report.text("reportDigest")]; ok {
			r.RiskReport = encode(findings)
		}
		return true
	}
	return false
}

func rejectionsOf(change *pb.Change, revision uint64) map[string]string {
	reasons := map[string]string{}
	for _, each := range change.Decisions {
		// Only the latest decision of a person counts.
		delete(reasons, each.Person)
		if each.Decision != "reject" || uint64(each.Revision) != revision {
			continue
		}
		reasons[each.Person] = ""
		for _, reason := range openParts(each.GetMessage().GetDetached()) {
			reasons[each.Person], _ = reason.(string)
		}
	}
	return reasons
}
