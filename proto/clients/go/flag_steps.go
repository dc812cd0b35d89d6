package countersign

import "bytes"

// What a step of a flag must write. It follows src/core/approval/rules/flag-steps.ts.

// isStep says whether the value is one of these approved flags with one of the listed shares.
func isStep(steps object, bases []any, value any) bool {
	rules, isList := value.([]any)
	if !isList {
		rules = asObject(value).list("rules")
	}
	variant := steps.text("variant")
	at := shareRule(rules, variant)
	if at < 0 {
		return false
	}
	percent, isNumber := asObject(rules[at])["percent"].(float64)
	isListed := isNumber && some(steps.list("percents"), func(each any) bool { return each == percent })
	written := encode(value)
	return isListed && some(bases, func(base any) bool { return bytes.Equal(encode(withShare(base, variant, percent)), written) })
}

// withShare returns nil if the base is no flag with this variant. A list is the rules of a flag that is stored as a folder.
func withShare(base any, variant string, percent float64) any {
	if rules, isList := base.([]any); isList {
		changed := append([]any{}, rules...)
		at := shareRule(rules, variant)
		if at < 0 {
			return append(changed, map[string]any{"percent": percent, "variant": variant})
		}
		changed[at] = map[string]any(asObject(rules[at]).with("percent", percent))
		return changed
	}
	flag := asObject(base)
	if _, isBoolean := base.(bool); isBoolean {
		flag = object{"variants": map[string]any{"on": true, "off": false}, "otherwise": "off"}
	}
	rules, isList := flag["rules"].([]any)
	if !flag.object("variants").has(variant) || flag.has("rules") && !isList {
		return nil
	}
	return map[string]any(flag.with("rules", withShare(rules, variant, percent)))
}

// shareRule returns the position of the rule whose percentage a step sets, or -1 if it appends one.
func shareRule(rules []any, variant string) int {
	last, general := -1, -1
	for at, rule := range mapped(rules, asObject) {
		// A rule for nobody only keeps the order of the shares.
		if rule["variant"] != variant || !rule.has("percent") || string(encode(rule["match"])) == `{"nobody":[]}` {
			continue
		}
		last = at
		if !rule.has("match") || contains([]string{"{}", "[]"}, string(encode(rule["match"]))) {
			general = at
		}
	}
	if general < 0 {
		return last
	}
	return general
}
