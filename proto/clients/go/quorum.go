package countersign

import "strings"

// What the rules of a change require (docs/reference/approval-model.md#when-an-approval-counts).

// A seat is one required approval, as the approvers who could give it.
type seat []string

// hasQuorum says whether different people fill the lines of each rule, and at least minimum of
// the approvers are in a required group.
func hasQuorum(rules []object, tier string, approvers []string, members func(group string) []string, minimum uint64) bool {
	var together []seat
	inGroups := map[string]bool{}
	for _, rule := range rules {
		var own []seat
		for group, count := range countsOf(rule, tier) {
			var able seat
			for _, person := range members(group) {
				if contains(approvers, person) {
					able, inGroups[person] = append(able, person), true
				}
			}
			for ; count > 0; count-- {
				own = append(own, able)
			}
		}
		if !canFill(own) {
			return false
		}
		together = append(together, own...)
	}
	isGlobal := some(rules, func(rule object) bool { return rule.text("distinct") == "global" })
	return (!isGlobal || canFill(together)) && uint64(len(inGroups)) >= minimum
}

// hasQuorumOfForm takes one person of a required group for the use of a form, unless its risk tier asks for
// further approvals.
func hasQuorumOfForm(rules []object, tier string, approvers []string, members func(group string) []string, minimum uint64) bool {
	hasOne := false
	for _, rule := range rules {
		usual := countsOf(rule, "low")
		for group, count := range countsOf(rule, tier) {
			if count > usual[group] {
				return hasQuorum(rules, tier, approvers, members, minimum)
			}
			hasOne = hasOne || some(members(group), func(person string) bool { return contains(approvers, person) })
		}
	}
	return hasOne
}

// countsOf has, for each group, the largest count of all tiers up to this one.
func countsOf(rule object, tier string) map[string]uint64 {
	lines := rule.objects("need")
	for _, name := range map[string][]string{"medium": {"medium"}, "high": {"medium", "high"}}[tier] {
		lines = append(lines, rule.object("risk").object(name).objects("need")...)
	}
	counts := map[string]uint64{}
	for _, line := range lines {
		if group, count := line.text("group"), line.number("count"); count > counts[group] {
			counts[group] = count
		}
	}
	return counts
}

// seatGroups returns the groups whose approval counts at some tier.
func seatGroups(rules []object) (groups []string) {
	for _, rule := range rules {
		for group := range countsOf(rule, "high") {
			groups = append(groups, group)
		}
	}
	return groups
}

// canFill is a bipartite matching: somebody who is in two groups is moved to where they are needed.
func canFill(seats []seat) bool {
	seatOf := map[string]seat{}
	var fill func(seat, map[string]bool) bool
	fill = func(empty seat, tried map[string]bool) bool {
		for _, person := range empty {
			if tried[person] {
				continue
			}
			tried[person] = true
			if current, isSeated := seatOf[person]; !isSeated || fill(current, tried) {
				seatOf[person] = empty
				return true
			}
		}
		return false
	}
	return every(seats, func(each seat) bool { return fill(each, map[string]bool{}) })
}

func minimumApprovals(floor, proposal object, isByHuman bool) uint64 {
	paths := proposal.column("ops", "path")
	switch {
	case proposal.text("kind") == "emergency":
		return 1
	case some(paths, func(path string) bool { return kindOf(path) != "config" }):
		return floor.number("sys")
	case isByHuman && coversAll(floor.texts("lowRisk"), paths):
		return 1
	}
	return floor.number("config")
}

// covers says whether one of the globs matches the path.
func covers(globs []string, path string) bool {
	names := strings.Split(path, "/")
	return some(globs, func(glob string) bool { return segmentsMatch(strings.Split(glob, "/"), names) })
}

func coversAll(globs, paths []string) bool {
	return every(paths, func(path string) bool { return covers(globs, path) })
}

func segmentsMatch(glob, names []string) bool {
	switch {
	case len(glob) == 0:
		return len(names) == 0
	case glob[0] == "**":
		return segmentsMatch(glob[1:], names) || len(names) > 0 && segmentsMatch(glob, names[1:])
	case len(names) == 0:
		return false
	}
	prefix, suffix, hasStar := strings.Cut(glob[0], "*")
	fits := glob[0] == names[0] || hasStar && strings.HasPrefix(names[0], prefix) && strings.HasSuffix(names[0][len(prefix):], suffix)
	return fits && segmentsMatch(glob[1:], names[1:])
}

// coversRollback says whether the approvals of a change also approved its rollback (docs/reference/approval-features.md#rollback).
func coversRollback(rules []object, proposal object) bool {
	own, stages := proposal.object("rollback"), proposal.column("stages", "bake")
	plans := mapped(rules, func(rule object) string { return rule.object("rollback").text("plan") })
	bakes := some(rules, func(rule object) bool { return durationMs(rule.object("bake").text("for")) > 0 }) ||
		len(stages) > 0 && durationMs(stages[len(stages)-1]) > 0
	return bakes && contains(plans, "inverse") && !contains(plans, "none") &&
		own.text("plan") != "none" && (!own.has("until") || durationMs(own.text("until")) > 0)
}

// grantedPaths returns the paths whose rollback was approved with the change. A rule that matches no path can
// forbid one, but not grant it.
func grantedPaths(rules []object, proposal object, foundingLevel uint64) []string {
	paths := proposal.column("ops", "path")
	matched := filtered(rules, func(rule object) bool { return matchesAny(rule, paths) })
	switch {
	// A temporary change is signed with the return of the earlier values.
	case proposal.has("lasts"):
		return paths
	case !coversRollback(rules, proposal) || !coversRollback(matched, proposal):
		return nil
	case foundingLevel < levelOfAuthorities:
		return paths
	}
	return filtered(paths, func(path string) bool {
		return some(matched, func(rule object) bool { return rule.has("rollback") && covers(rule.texts("paths"), path) })
	})
}
