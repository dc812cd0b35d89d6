package countersign

// Checks a use against the standing approval that a lineage has proven. Whether that was suspended, replaced or
// used up is the word of the nodes. It follows src/core/audit/receipt/lineage-standing.ts.

// checkCovered checks all but the approval that a form needs.
func (l *lineage) checkCovered(change boundChange) error {
	use, standing := change.proposal, change.standing
	name, author, paths := use.text("standing"), use.text("person"), use.column("ops", "path")
	var opened []string
	for _, rule := range change.rules {
		if rule.has("propose") {
			opened = append(opened, rule.texts("paths")...)
		}
	}
	switch {
	case standing == nil:
		return undecided("No approved change has the standing approval %s.", name)
	case !admitsUser(standing.document, use, l.state):
		return undecided("The standing approval %s does not let %s make this change.", name, author)
	case !coversOps(standing.document, use.objects("ops")) && !coversStep(standing.document, use.objects("ops"), change.parts, l.state):
		return undecided("The standing approval %s does not cover these values at exactly these paths.", name)
	case !coversTerms(standing.document, use):
		return undecided("The standing approval %s does not cover when this change begins or ends.", name)
	case !coversAll(opened, paths):
		return undecided("No approved policy lets anybody propose this change.")
	case standing.document.has("forms") && !(l.floor.has("lowRiskPipelines") && coversAll(l.floor.texts("lowRisk"), paths)):
		return undecided("The genesis of the cluster allows no forms on these paths.")
	// A choice takes effect when it is signed, and has no other signature.
	case standing.document.has("choices") && !keyMay(l.state.key(use.text("keyId")), "propose"):
		return undecided("The key of %s could not propose.", author)
	case !l.isStillQuorum(standing, change.rules):
		return undecided("The approvers of the standing approval %s are no quorum for these paths.", name)
	}
	return nil
}

func (l *lineage) isStillQuorum(standing *signedStanding, rules []object) bool {
	needsDevice := some(rules, func(rule object) bool { return rule.has("keys") })
	counting := filtered(standing.approvals, func(approval object) bool {
		key := l.state.key(approval.text("keyId"))
		return (!needsDevice || isDeviceBound(key)) && keyMay(key, "approve") && isActiveHuman(l.state.person(approval.text("person")))
	})
	minimum := l.floor.number("config")
	if forSystem := l.floor.number("sys"); forSystem > minimum {
		minimum = forSystem
	}
	return hasQuorum(rules, standing.tier, peopleOf(counting), l.state.members, minimum)
}

// checkLoggedUse checks that the log says of a use what the lineage proves. Any other change passes.
func checkLoggedUse(change boundChange, leaf object) error {
	name, facts := change.proposal.text("standing"), leaf.object("body")
	switch {
	case change.standing == nil:
	case facts.text("standing") != change.standing.changeID:
		return undecided("The log names another version of the standing approval %s.", name)
	case facts.number("at") >= change.standing.document.number("until"):
		return undecided("The standing approval %s had expired.", name)
	// Nobody signs the rules of a choice, so the nodes could otherwise invent one that grants a rollback.
	case leaf.text("rulesDigest") != change.rulesDigest:
		return undecided("The log names rules that no approved policy has.")
	}
	return nil
}

func keyMay(key object, use string) bool {
	return key.text("status") == "active" && contains(key.texts("uses"), use)
}
