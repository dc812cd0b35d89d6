package countersign

import (
	"strconv"
	"strings"
)

// The form of a standing approval, and what it covers (docs/reference/standing-rules.md). It follows src/core/approval/rules/standing.ts.

const (
	standingFolder    = "/sys/standing/"
	deploymentsFolder = "/deployments/"
	standingPathsMax  = 64
)

var (
	wholeNumber = integer(-safeIntegerMax, safeIntegerMax)
	// strconv alone also takes "02", "-0" and "+2".
	wholeNumberText = matching(`0|-?[1-9][0-9]*`, 17)
	// Without "/", ":" and "@", what follows a prefix cannot name another repository.
	artifactTag   = matching(`[A-Za-z0-9._-]+`, 128)
	replacingPath = matching(`/sys/replaces/[0-9a-f]{32}`, 512)

	ordinaryPath = textThat(func(text string) bool {
		return path(text) && kindOf(text) == "config" && !strings.HasSuffix(text, "/~layout") && strings.Index(text, "/~sealed/") <= 0
	})
	settingPath = textThat(func(text string) bool { return ordinaryPath(text) && !strings.HasPrefix(text, deploymentsFolder) })

	listedValues = record(fields{"path": settingPath, "values": listOf(holdsNoSecret, 1, 32)}, func(listed object) bool {
		return len(encodedSet(listed.list("values"))) == len(listed.list("values"))
	})
	numberRange = record(
		fields{"path": settingPath, "min": anyNumber, "max": anyNumber, "type": oneOf("integer", "number", "text")},
		func(bounds object) bool { return bounds["min"].(float64) <= bounds["max"].(float64) },
		func(bounds object) bool {
			return bounds.text("type") == "number" || wholeNumber(bounds["min"]) && wholeNumber(bounds["max"])
		},
	)
	flagSteps = record(fields{"path": settingPath, "variant": text(0, 128), "percents": listOf(isPercent, 1, 32)}, func(steps object) bool {
		return len(encodedSet(steps.list("percents"))) == len(steps.list("percents"))
	})
	standingForm = record(fields{
		"people":   setOf(id, 0, 32, ""),
		"groups":   setOf(id, 0, 32, ""),
		"until":    count,
		"perDay":   integer(1, 1000),
		"stages":   oneOf("required", "none"),
		"lasts?":   lifetime,
		"choices?": listOf(either(setOf(either(listedValues, numberRange), 1, standingPathsMax, "path"), listOf(flagSteps, 1, 1)), 1, standingPathsMax),
		"forms?":   listOf(record(fields{"path": ordinaryPath, "prefix": text(0, 400)}), 1, standingPathsMax),
	}, func(approval object) bool {
		paths, groups := 0, len(approval.list("groups"))
		for _, choice := range choicesOf(approval) {
			paths += len(choice)
		}
		return len(approval.list("people"))+groups > 0 && approval.has("choices") != approval.has("forms") && paths <= standingPathsMax &&
			(!approval.has("forms") || groups == 0 && approval.text("stages") == "required")
	})
)

func holdsNoSecret(value any) bool {
	if list, isList := value.([]any); isList {
		return every(list, holdsNoSecret)
	}
	members := asObject(value)
	for _, member := range members {
		if !holdsNoSecret(member) {
			return false
		}
	}
	looksSealed := members.has("ciphertext") && members.has("keyReference")
	isPlaceholder := len(members) == 1 && anyText(members["~sealed"])
	return !looksSealed && !isPlaceholder
}

func isPercent(value any) bool {
	number, isNumber := value.(float64)
	return isNumber && number >= 0 && number <= 100
}

func encodedSet(values []any) map[string]bool {
	encoded := map[string]bool{}
	for _, value := range values {
		encoded[string(encode(value))] = true
	}
	return encoded
}

func choicesOf(approval object) [][]object {
	return mapped(approval.list("choices"), func(choice any) []object { return mapped(choice.([]any), asObject) })
}

// admitsUser lets a group admit only its humans. An agent must be named, and its scope and sponsor still bind it.
func admitsUser(approval, use object, state *lineageState) bool {
	name := use.text("person")
	author, isNamed := state.person(name), contains(approval.texts("people"), name)
	if author.text("kind") == "agent" {
		return isNamed && coversAll(author.texts("scope"), use.column("ops", "path")) &&
			author.text("status") == "active" && isActiveHuman(state.person(author.text("sponsor")))
	}
	return (isNamed || state.isInAny(approval.texts("groups"), name)) && isActiveHuman(author) && approval.has("choices")
}

// coversTerms says whether a use ends within the approved time, and a choice is a new change that takes effect at once.
func coversTerms(approval, use object) bool {
	if approval.has("lasts") && (!use.has("lasts") || durationMs(use.text("lasts")) > durationMs(approval.text("lasts"))) {
		return false
	}
	replaces := some(use.objects("asserts"), func(each object) bool { return replacingPath(each["path"]) })
	waits := replaces || use.hasAny("schedule", "dependsOn") || use.text("activate") == "manual"
	return approval.has("forms") || !waits && use.number("revision") == 1 && (approval.text("stages") == "required" || !use.has("stages"))
}

// coversStep says whether the only op writes a listed share of a flag that people have approved.
func coversStep(approval object, ops []object, parts object, state *lineageState) bool {
	path := ops[0].text("path")
	value, isKnown := openedValue(ops[0], parts)
	return len(ops) == 1 && isKnown && some(choicesOf(approval), func(choice []object) bool {
		return choice[0].has("percents") && choice[0].text("path") == path && isStep(choice[0], state.flags[path], value)
	})
}

// coversOps says whether the ops are one whole choice, or each of them fits a form.
func coversOps(approval object, ops []object) bool {
	if approval.has("forms") {
		return every(ops, func(op object) bool {
			return some(approval.objects("forms"), func(form object) bool { return fitsForm(form, op) })
		})
	}
	isChosen := func(allowed object) bool {
		op := withPath(ops, allowed.text("path"))
		return op.has("value") && !allowed.has("percents") && allowsValue(allowed, op["value"])
	}
	return some(choicesOf(approval), func(choice []object) bool { return len(choice) == len(ops) && every(choice, isChosen) })
}

func allowsValue(allowed object, value any) bool {
	if allowed.has("values") {
		return encodedSet(allowed.list("values"))[string(encode(value))]
	}
	hasType := map[string]form{"integer": wholeNumber, "number": anyNumber, "text": wholeNumberText}[allowed.text("type")]
	number, _ := value.(float64)
	if text, isText := value.(string); isText {
		number, _ = strconv.ParseFloat(text, 64)
	}
	return hasType(value) && allowed["min"].(float64) <= number && number <= allowed["max"].(float64)
}

func fitsForm(form, op object) bool {
	path, prefix := form.text("path"), form.text("prefix")
	if !strings.HasPrefix(path, deploymentsFolder) {
		return op.text("path") == path && artifactTag(textAfter(prefix, op["value"]))
	}
	artifact := op.object("value")["artifact"]
	return hex32(textAfter(path+"/sha256-", op["path"])) && (artifact == prefix || artifactTag(textAfter(prefix+":", artifact)))
}

// textAfter is empty unless the value is a text that begins with the prefix.
func textAfter(prefix string, value any) string {
	if text, _ := value.(string); strings.HasPrefix(text, prefix) {
		return text[len(prefix):]
	}
	return ""
}
