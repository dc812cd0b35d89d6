package countersign

import "sort"

// Which rules bind a change, and whom they admit as its author (docs/guides/policies.md). It follows src/core/approval/rules/.

// effectiveRules returns the rules that bind the change, and their digest. They are those that match a path, and
// those of the same kind that reached names. What a change reaches depends on old values, which a verifier does not
// have. The names need no proof: approvers sign the digest.
func effectiveRules(policies, proposal object, reached []string) (rules []object, rulesDigest string) {
	paths, signed := proposal.column("ops", "path"), []any{}
	isMatched := func(rule object) bool { return matchesAny(rule, paths) }
	collect := func(kind string) {
		for _, name := range sortedNames(policies) {
			own := policies.object(name).objects("rules")
			sort.Slice(own, func(i, j int) bool { return own[i].text("id") < own[j].text("id") })
			for _, rule := range own {
				isOfKind := rule.text("kind") == kind || kind == "ordinary" && !rule.has("kind")
				if isOfKind && (contains(reached, name+"/"+rule.text("id")) || isMatched(rule)) {
					bound := boundBy(rule, proposal.object("origin"))
					rules, signed = append(rules, bound), append(signed, map[string]any{"policy": name, "rule": bound})
				}
			}
		}
		if !some(rules, isMatched) {
			rules, signed = nil, []any{}
		}
	}
	kind := proposal.text("kind")
	if kind == "emergency" || kind == "rollback" {
		collect(kind)
	}
	if kind != "emergency" && len(rules) == 0 {
		collect("ordinary")
	}
	return rules, digest("rules", encode(signed))
}

func matchesAny(rule object, paths []string) bool {
	return some(paths, func(path string) bool { return covers(rule.texts("paths"), path) })
}

// boundBy returns the rule without its note. For a change from another cluster, the first fitting line of
// origins replaces need, unless secrets are added to it here.
func boundBy(rule, origin object) map[string]any {
	bound := map[string]any{}
	for field, value := range rule {
		bound[field] = value
	}
	delete(bound, "note")
	for _, line := range rule.objects("origins") {
		if !origin.has("secrets") && line.agrees(origin, "from") && durationMs(line.text("stood")) <= durationMs(origin.text("stood")) {
			bound["need"], bound["origins"] = line["need"], []any{map[string]any(line)}
			break
		}
	}
	return bound
}

// ratifyingRules returns what the rules of an emergency require afterwards.
func ratifyingRules(rules []object, foundingLevel uint64) (ratifying []object) {
	distinct := "rule"
	if foundingLevel >= levelOfAuthorities && some(rules, func(rule object) bool { return rule.text("distinct") == "global" }) {
		distinct = "global"
	}
	for _, rule := range rules {
		if rule.has("ratify") {
			ratifying = append(ratifying, object{"need": rule.object("ratify")["need"], "keys": rule["keys"], "distinct": distinct})
		}
	}
	return ratifying
}

// admitsAuthor says whether each path has a rule with propose, and every such rule admits the author.
func admitsAuthor(rules []object, proposal object, state *lineageState) bool {
	author := state.person(proposal.text("person"))
	admits := func(propose object, path string) bool {
		responsible := author
		switch author.text("kind") {
		case "agent":
			responsible = state.person(proposal.text("sponsor"))
			if propose.text("agents") != "sponsored" || !isActiveHuman(responsible) || !covers(author.texts("scope"), path) {
				return false
			}
		case "service":
			// A service proposes only what another cluster has approved.
			if !proposal.has("origin") {
				return false
			}
		}
		return state.isInAny(propose.texts("groups"), responsible.text("id"))
	}
	return author.text("status") == "active" && every(proposal.column("ops", "path"), func(path string) (isOpen bool) {
		for _, rule := range rules {
			if !rule.has("propose") || !covers(rule.texts("paths"), path) {
				continue
			}
			if isOpen = admits(rule.object("propose"), path); !isOpen {
				break
			}
		}
		return isOpen
	})
}

func isActiveHuman(person object) bool {
	return person.text("kind") == "human" && person.text("status") == "active"
}
