package countersign

import (
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// The forms of signed bodies and documents, as strict as in src/core/approval/. An unknown field is
// refused: it may change what a message means, so nothing with one is approved or called valid.

const (
	featureLevelMax = 19
	// A cluster that was founded at this level has never made a receipt without its lineage.
	levelOfLineage = 11
	// In a cluster that was founded at this level or later, a rule grants a rollback only for the paths that it matches.
	levelOfAuthorities = 15

	bodyBytesMax     = 40 * 1024
	proposalBytesMax = 768 * 1024
	opsMax           = 2500

	idPattern     = `[a-z0-9][a-z0-9-]{0,62}`
	pathCharacter = `[A-Za-z0-9._~-]`
	digits        = `(0|[1-9][0-9]{0,4})`
)

var (
	count       = integer(0, safeIntegerMax)
	positive    = integer(1, safeIntegerMax)
	anyText     = text(0, unbounded)
	anyBytes    = base64Of(0, unbounded)
	anyObject   = openRecord(nil)
	id          = matching(idPattern, 63)
	hex16       = matching(`[0-9a-f]{32}`, 32)
	hex32       = matching(`[0-9a-f]{64}`, 64)
	account     = matching(idPattern+`:[!-@\[-~]+`, 128)
	hex32OrNone = either(hex32, oneOf("none"))

	durationPattern = regexp.MustCompile(`^(?:` + digits + `d)?(?:` + digits + `h)?(?:` + digits + `m)?(?:` + digits + `s)?$`)
	duration        = textThat(func(text string) bool { return text != "" && durationPattern.MatchString(text) })
	lifetime        = textThat(func(text string) bool {
		return duration(text) && durationMs(text) > 0 && durationMs(text) <= durationMs("90d")
	})

	ticketURL  = matching(`https://[a-z0-9][a-z0-9.-]*(:[0-9]{1,5})?([/?#][\w.~:/?#\[\]@!$&'()*+,;=%-]*)?`, 500)
	dotSegment = regexp.MustCompile(`/(\.|%2[eE]){1,2}([/?#]|$)`)
	ticket     = textThat(func(text string) bool { return ticketURL(text) && !dotSegment.MatchString(text) })

	plainSegment   = matching(pathCharacter+`+`, 128)
	starredSegment = matching(pathCharacter+`*\*`+pathCharacter+`*`, 128)
	path           = textThat(func(text string) bool { return hasSegments(text, isSegment) })
	glob           = textThat(func(text string) bool {
		return strings.Count(text, "**") <= 2 && hasSegments(text, func(segment string) bool {
			return segment == "**" || starredSegment(segment) || isSegment(segment)
		})
	})
)

func isSegment(segment string) bool {
	return plainSegment(segment) && segment != "." && segment != ".."
}

func hasSegments(text string, fits func(string) bool) bool {
	segments := strings.Split(text, "/")[1:]
	return strings.HasPrefix(text, "/") && len(text) <= 512 && len(segments) <= 32 && every(segments, fits)
}

// durationMs is 0 for an absent duration.
func durationMs(written string) (ms uint64) {
	counts := durationPattern.FindStringSubmatch(written)
	for i, unit := range []uint64{86_400_000, 3_600_000, 60_000, 1000} {
		count, _ := strconv.ParseUint(counts[i+1], 10, 64)
		ms += count * unit
	}
	return ms
}

var systemKinds = map[string]form{
	"policy":   matching(`/sys/(policies|services|signals|readers|standing|federation)/`+idPattern, 512),
	"identity": matching(`/sys/(people|groups)/`+idPattern+`|/sys/keys/[0-9a-f]{64}`, 512),
	"freeze":   matching(`/sys/freezes/`+idPattern, 512),
	"schema":   matching(`/sys/schemas/`+idPattern, 512),
	"node":     matching(`/sys/nodes/`+idPattern+`|/sys/cluster/(featureLevel|auditFrom|cosignQuorum|automation|autopilot|isolated|clock|noiseAcknowledged)`, 512),
}

// kindOf returns the kind of a change that writes the path, or "" for one under /sys/ that belongs to nothing.
func kindOf(written string) string {
	if !strings.HasPrefix(written+"/", "/sys/") {
		return "config"
	}
	for kind, fits := range systemKinds {
		if fits(written) {
			return kind
		}
	}
	return ""
}

// Signed bodies (docs/reference/signing.md#message-bodies).
var (
	partForm = record(fields{"salt": hex16, "value": anyValue})

	put = fields{"action": oneOf("put"), "path": path}
	ops = setOf(either(
		record(put.and(fields{"value": anyValue, "schemaId?": id})),
		record(put.and(fields{"detached": record(fields{"digest": hex32, "size": integer(1, 1<<20)}), "schemaId?": id})),
		record(put.and(fields{"sealed": record(fields{"ciphertext": anyBytes, "keyReference": text(1, 200)})})),
		record(fields{"action": oneOf("delete"), "path": path}),
	), 1, opsMax, "path")
	pathRevision = record(fields{"path": path, "modRevision": count})
	stage        = either(
		record(fields{"share": integer(1, 100), "bake": duration}),
		record(fields{"labels": listOf(record(fields{"name": text(1, 64), "value": text(0, 64)}), 1, 8), "bake": duration}),
	)
	head = fields{
		"v": integer(1, 1), "clusterId": hex32, "person": id, "keyId": hex32, "notAfter": count,
		"changeId": hex16, "revision": positive,
	}
	decisionFields = head.and(fields{
		"contentDigest":  hex32,
		"rulesDigest":    hex32,
		"riskDigest":     hex32OrNone,
		"seq":            integer(0, safeIntegerMax-1),
		"seen":           record(fields{"size": count, "root": hex32}),
		"commentDigest?": hex32,
	})

	bodyForms = map[string]form{
		"propose": record(head.and(fields{
			"previousDigest?": hex32,
			"kind":            oneOf("config", "policy", "identity", "schema", "node", "freeze", "rollback", "emergency"),
			"target?":         record(fields{"changeId": hex16, "contentDigest": hex32}),
			"title":           text(1, 200),
			"ops":             ops,
			"base":            setOf(pathRevision, 1, opsMax, "path"),
			"asserts?":        setOf(pathRevision, 1, 256, "path"),
			"deploy?":         record(fields{"repository": text(1, 200), "from": text(0, 64), "to": text(1, 64), "artifact?": hex32}),
			"stages?":         listOf(stage, 1, 8),
			"dependsOn?":      setOf(hex16, 1, 64, ""),
			"schedule?":       record(fields{"notBefore": count}),
			"activate?":       oneOf("auto", "manual"),
			"open?":           duration,
			"use?":            duration,
			"rollback?": record(
				fields{"plan": oneOf("inverse", "ops", "none"), "ops?": ops, "triggers?": setOf(id, 1, 32, ""), "until?": duration},
				func(rollback object) bool { return (rollback.text("plan") == "ops") == rollback.has("ops") },
			),
			"rationaleDigest?": hex32,
			"origin?":          originForm,
			"ticket?":          ticket,
			"standing?":        id,
			"lasts?":           lifetime,
			"sponsor?":         id,
			"requestedBy?":     setOf(account, 1, 4, ""),
			"provenance?":      record(fields{"model": text(1, 200), "promptDigest": text(1, 200), "tool": text(1, 200)}),
		}), pathsFit, fieldsFit, stagesFit, originFits, standingFits, endFits),
		"approve": record(decisionFields.and(fields{"decision": oneOf("approve")})),
		"ratify":  record(decisionFields.and(fields{"decision": oneOf("ratify")})),
		"risk": record(head.and(fields{
			"contentDigest": hex32, "basedOn": count, "tier": oneOf("low", "medium", "high"), "reportDigest": hex32,
		})),
	}
)

func pathsFit(proposal object) bool {
	kind, paths := proposal.text("kind"), proposal.column("ops", "path")
	if kind == "emergency" {
		kind = "config"
	}
	fits := func(each string) bool {
		// The change that writes a service under /sys/people/ may write its document too.
		if owner := strings.Replace(each, "/sys/services/", "/sys/people/", 1); kind == "identity" && contains(paths, owner) {
			each = owner
		}
		return kindOf(each) == kind || kind == "rollback" && kindOf(each) != ""
	}
	return every(paths, fits) &&
		reflect.DeepEqual(paths, proposal.column("base", "path")) &&
		every(proposal.object("rollback").column("ops", "path"), func(each string) bool { return contains(paths, each) })
}

func fieldsFit(proposal object) bool {
	kind := proposal.text("kind")
	return (proposal.number("revision") > 1) == proposal.has("previousDigest") &&
		(kind == "rollback") == proposal.has("target") &&
		(kind != "emergency" || proposal.has("rationaleDigest") && !proposal.object("rollback").has("ops")) &&
		!contains(proposal.texts("dependsOn"), proposal.text("changeId"))
}

func stagesFit(proposal object) bool {
	return !proposal.has("stages") || proposal.text("kind") == "config" && reachesAll(proposal)
}

// reachesAll reports whether the shares of the stages, if there are any, rise to 100.
func reachesAll(holder object) bool {
	stages := holder.objects("stages")
	var shares []uint64
	for _, stage := range stages {
		if stage.has("share") {
			shares = append(shares, stage.number("share"))
		}
	}
	return len(stages) == 0 || stages[len(stages)-1].number("share") == 100 && rises(shares)
}

var (
	requestSummary = record(fields{"total": positive, "errors": count, "typicalMs?": count})
	originReport   = record(fields{
		"replicas?": record(fields{"reached": count, "applied": count, "failed": count}),
		"requests?": requestSummary, "requestsBefore?": requestSummary, "leftOut?": setOf(path, 1, 16, ""),
	})
	originForm = record(fields{
		"from": id, "changeId": hex16, "contentDigest": hex32, "stood": duration, "proofDigest": hex32,
		"secrets?": setOf(path, 1, 256, ""), "report?": originReport,
	})
)

func originFits(proposal object) bool {
	return !proposal.has("origin") || oneOf("config", "rollback")(proposal["kind"]) &&
		!proposal.object("rollback").has("ops") &&
		contains(proposal.column("asserts", "path"), "/sys/federation/"+proposal.object("origin").text("from"))
}

// standingFits demands an ordinary change of its own for a standing approval, and a plain change of settings for a use.
func standingFits(proposal object) bool {
	kind, ops, plan := proposal.text("kind"), proposal.objects("ops"), proposal.object("rollback").objects("ops")
	putsOne := func(op object) bool {
		return op.text("action") == "put" && strings.HasPrefix(op.text("path"), standingFolder)
	}
	if some(plan, putsOne) || some(ops, putsOne) && (kind != "policy" || len(ops) > 1 || len(plan) > 0) {
		return false
	}
	return !proposal.has("standing") || kind == "config" && !proposal.hasAny("rollback", "origin")
}

// endFits demands that a temporary change writes only what can go back, and outlasts its stages.
func endFits(proposal object) bool {
	if !proposal.has("lasts") {
		return true
	}
	var stagesMs uint64
	bakes := proposal.column("stages", "bake")
	for i := 0; i < len(bakes)-1; i++ {
		stagesMs += durationMs(bakes[i])
	}
	isLasting := func(path string) bool {
		folder, _ := splitPath(path)
		return contains([]string{"/sys/people/", "/sys/keys/", standingFolder}, folder)
	}
	return !oneOf("node", "rollback")(proposal["kind"]) && !proposal.object("rollback").has("ops") && !proposal.has("origin") &&
		!some(proposal.column("ops", "path"), isLasting) && durationMs(proposal.text("lasts")) > stagesMs
}

// Rules (docs/guides/policies.md).
var (
	ids    = uniqueListOf(id, 1, 32, "")
	lines  = uniqueListOf(record(fields{"count": integer(1, 16), "group": id}), 1, 8, "group")
	window = record(
		fields{"days": uniqueListOf(oneOf("mon", "tue", "wed", "thu", "fri", "sat", "sun"), 1, 7, ""), "from": duration, "to": duration, "zone?": zoneForm},
		func(window object) bool {
			to := durationMs(window.text("to"))
			return durationMs(window.text("from")) < to && to <= durationMs("24h")
		},
	)
	zoneOffset  = matching(`[+-](0[0-9]|1[0-4]):[0-5][0-9]`, 6)
	clockChange = matching(`(mon|tue|wed|thu|fri|sat|sun)>=(0[1-9]|1[0-2])-(0[1-9]|[12][0-9]|3[01])T([01][0-9]|2[0-3]):[0-5][0-9]Z`, 17)
	zoneForm    = record(fields{
		"name": matching(`[A-Za-z][A-Za-z0-9/_+-]*`, 64), "winter": zoneOffset, "summer": zoneOffset, "from": clockChange, "to": clockChange,
	})
	tierForm   = record(fields{"need?": lines, "stages?": listOf(stage, 2, 8)}, func(tier object) bool { return len(tier) > 0 }, reachesAll)
	prefixForm = textThat(func(prefix string) bool {
		return strings.HasSuffix(prefix, "/") && path(strings.TrimSuffix(prefix, "/")) && !strings.HasPrefix(prefix, "/sys/")
	})
	promotionForm = record(fields{"from": prefixForm, "to": prefixForm, "stood": duration, "except?": uniqueListOf(glob, 1, 32, "")}, func(promotion object) bool {
		from, to := promotion.text("from"), promotion.text("to")
		for _, excepted := range promotion.texts("except") {
			if !strings.HasPrefix(excepted, to) {
				return false
			}
		}
		return !strings.HasPrefix(from, to) && !strings.HasPrefix(to, from)
	})
	bakeForm = record(fields{
		"for": duration, "watch?": ids, "overlap?": oneOf("allow"),
		"reports?": record(fields{"from": ids, "relays?": ids, "applied?": integer(1, 100)}),
	})
	ruleFields = fields{
		"id":        id,
		"kind?":     oneOf("ordinary", "rollback", "emergency"),
		"paths":     uniqueListOf(glob, 1, 32, ""),
		"propose?":  record(fields{"groups": ids, "agents?": oneOf("never", "sponsored")}),
		"need?":     lines,
		"veto?":     lines,
		"keys?":     oneOf("device-bound"),
		"checks?":   uniqueListOf(record(fields{"name": id, "by": uniqueListOf(id, 1, 4, "")}), 1, 8, "name"),
		"distinct?": oneOf("rule", "global"),
		"risk?": record(
			fields{"medium?": tierForm, "high?": tierForm},
			func(risk object) bool { return len(risk) > 0 },
		),
		"windows?":        listOf(window, 1, 16),
		"open?":           duration,
		"use?":            duration,
		"weakeningDelay?": duration,
		"bake?":           bakeForm,
		"stages?":         listOf(stage, 2, 8),
		"promote?":        promotionForm,
		"secrets?":        oneOf("sealed"),
		"notSecret?":      uniqueListOf(glob, 1, 32, ""),
		"ticket?":         either(oneOf("required"), uniqueListOf(ticket, 1, 8, "")),
		"notify?":         uniqueListOf(id, 1, 8, ""),
		"rollback?":       either(record(fields{"plan": oneOf("none")}), record(fields{"plan": oneOf("inverse"), "by": lines, "freeze?": duration})),
		"ttl?":            duration,
		"ratify?":         record(fields{"need": lines, "within": duration, "else": oneOf("inverse")}),
		"origins?":        listOf(record(fields{"from": id, "stood": duration, "need": lines}), 1, 8),
	}
	// Without their notes, as they are signed.
	rulesForm = listOf(record(fields{"policy": anyText, "rule": record(ruleFields, ruleFitsItsKind)}), 0, unbounded)
)

func ruleFitsItsKind(rule object) bool {
	isSystem := func(glob string) bool { return strings.HasPrefix(glob+"/", "/sys/") }
	isOrdinary := !rule.has("kind") || rule.text("kind") == "ordinary"
	risk := rule.object("risk")
	isForValues := rule.hasAny("checks", "stages", "promote") || risk.object("medium").has("stages") || risk.object("high").has("stages")
	if !reachesAll(rule) || isForValues && (!isOrdinary || every(rule.texts("paths"), isSystem)) {
		return false
	}
	if rule.text("kind") != "emergency" {
		return !rule.hasAny("ttl", "ratify")
	}
	return every([]string{"propose", "need", "ttl", "ratify"}, rule.has) &&
		!rule.hasAny("open", "use", "risk", "windows", "weakeningDelay", "origins") &&
		rule.object("propose").text("agents") != "sponsored"
}

// Documents under /sys/.
var (
	noteForm   = textThat(func(note string) bool { return utf8.RuneCountInString(note) <= 1000 })
	policyForm = record(fields{
		"format": integer(1, 1),
		"rules":  uniqueListOf(record(ruleFields.and(fields{"note?": noteForm}), ruleFitsItsKind), 1, 64, "id"),
	})

	personForm = record(fields{
		"id":          id,
		"kind":        oneOf("human", "agent", "service"),
		"displayName": text(0, 100),
		"status":      oneOf("active", "suspended", "removed"),
		"sponsor?":    id,
		"node?":       id,
		"scope?":      setOf(glob, 1, 64, ""),
		"quota?":      record(fields{"open": integer(0, 1000), "perDay": integer(0, 100_000)}),
		"accounts?":   setOf(account, 1, 16, ""),
	}, func(person object) bool {
		isAgent := person.text("kind") == "agent"
		return isAgent == person.has("sponsor") && (isAgent || !person.has("quota")) &&
			(person.text("kind") != "human" || !person.has("scope")) &&
			(person.text("kind") == "service" || !person.has("node")) &&
			(person.text("kind") == "human" || !person.has("accounts"))
	})

	keyForm = record(fields{
		"keyId":          hex32,
		"person":         id,
		"algorithm":      anyText,
		"authenticator?": anyValue,
		"publicKey":      anyBytes,
		"uses":           setOf(oneOf("propose", "approve", "detect", "analyse", "check", "report"), 1, 4, ""),
		"proof?":         func(proof any) bool { return isIJSON(proof, valueDepthMax-1) },
		"status":         oneOf("active", "revoked"),
	}, func(key object) bool { return keyIDOf(key) == key.text("keyId") })

	groupForm = record(fields{"name": id, "purpose": text(0, 200), "members": setOf(id, 0, 1000, "")})

	nodeKey     = textThat(func(spki string) bool { return ed25519Key(spki) != nil })
	signingNode = fields{"id": id, "role": oneOf("voter", "learner"), "logKey": nodeKey, "cosignerKey": nodeKey}
	nodeForm    = record(signingNode.and(fields{
		"owner":       text(0, 100),
		"address":     matching(`(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9][A-Za-z0-9.-]*):[1-9][0-9]{0,4}`, 255),
		"incarnation": hex16,
		"nodeKey":     nodeKey,
	}), func(node object) bool {
		address := node.text("address")
		_, err := strconv.ParseUint(address[strings.LastIndex(address, ":")+1:], 10, 16)
		return err == nil && node["nodeKey"] != node["logKey"] && node["nodeKey"] != node["cosignerKey"] && node["logKey"] != node["cosignerKey"]
	})

	// What the verifier reads of it. The caller trusts the whole by its hash.
	genesisForm = openRecord(fields{
		"format":       integer(1, 1),
		"name":         matching(idPattern+`(\.`+idPattern+`)*`, 253),
		"featureLevel": integer(1, featureLevelMax),
		"coolOff":      duration,
		"people":       listOf(personForm, 1, unbounded),
		// The whole form of a key is checked when the key is used, because that is slow.
		"keys":     listOf(openRecord(fields{"keyId": hex32}), 1, unbounded),
		"groups":   listOf(groupForm, 0, unbounded),
		"policies": listOf(record(fields{"name": id, "document": policyForm}), 1, unbounded),
		"schemas":  listOf(record(fields{"name": id, "document": anyValue}), 0, unbounded),
		"floor":    record(fields{"config": integer(2, 16), "sys": integer(2, 16), "lowRisk": setOf(glob, 0, 32, ""), "lowRiskPipelines?": oneOf("allow")}),
		"nodes":    setOf(openRecord(signingNode), 1, 64, "id"),
	})
)

// Receipts (docs/reference/audit-formats.md#files).
var (
	signatureForm = either(base64Of(64, 64), base64Of(104, 1603))
	envelopeForm  = record(fields{
		"payload": anyBytes, "payloadType": anyText,
		"signatures": listOf(record(fields{"keyid": hex32, "sig": signatureForm}), 1, 1),
	})
	activation = fields{"leaf": anyObject, "proof": anyText, "revision": envelopeForm, "parts": listOf(anyBytes, 0, unbounded)}
	placedLeaf = fields{"leaf": anyObject, "index": count, "path": listOf(base64Of(32, 32), 0, 64)}

	stepsForm = listOf(either(
		record(fields{
			"revision": envelopeForm, "approvals": listOf(envelopeForm, 0, unbounded), "risk?": envelopeForm,
			"reached?": listOf(anyText, 0, unbounded), "parts?": listOf(anyBytes, 0, unbounded),
		}),
		record(fields{"rollback": anyText, "paths": listOf(anyText, 0, unbounded)}),
	), 0, unbounded)
	saltsForm = openRecord(nil, func(salts object) bool {
		return every(sortedNames(salts), func(name string) bool { return anyText(salts[name]) })
	})

	receiptForm = record(activation.and(fields{
		"format":     oneOf("countersign.receipt.v1"),
		"approvals":  listOf(envelopeForm, 0, unbounded),
		"rules":      listOf(anyObject, 0, unbounded),
		"risk?":      envelopeForm,
		"state":      record(placedLeaf.and(fields{"records": anyObject, "nodes": listOf(anyBytes, 0, unbounded)})),
		"takenBack?": record(placedLeaf),
		"genesis":    anyObject,
		"epoch?":     anyObject,
		"members":    listOf(record(activation), 0, unbounded),
		"lineage?": record(fields{
			"before": stepsForm, "after": stepsForm, "ratifications": listOf(envelopeForm, 0, unbounded),
			"reached?": listOf(anyText, 0, unbounded), "salts": saltsForm,
		}),
	}))
	activationLeaf = leafOf("activated", fields{
		"revision": positive, "riskDigest": hex32OrNone, "tier": oneOf("none", "low", "medium", "high"),
		"counted": listOf(openRecord(fields{"person": id, "keyId": hex32, "messageDigest": hex32}), 0, unbounded),
		"written": listOf(openRecord(fields{"path": anyText, "modRevision": count}), 0, unbounded),
	})
	rollbackLeaf = leafOf("rolled_back", fields{
		"counted": listOf(anyObject, 0, unbounded), "written": listOf(openRecord(fields{"path": anyText}), 0, unbounded),
	})

	storedContent = either(
		record(fields{"kind": oneOf("deleted")}),
		record(fields{"kind": oneOf("value"), "value": anyValue}),
		record(fields{"kind": oneOf("detached"), "digest": hex32, "size": count, "value": anyValue}),
		record(fields{"kind": oneOf("sealed"), "ciphertext": anyText, "keyReference": anyText}),
	)
	keyTimesForm     = openRecord(fields{"registeredAt?": count, "acknowledgedAt?": count, "revokedAt?": count})
	activationRecord = openRecord(fields{"changeId": hex16, "index": count, "at": count})
	changeRecord     = openRecord(fields{"openedAt": count, "authorSet": listOf(id, 0, unbounded)})
)

func leafOf(leafType string, body fields) form {
	return record(fields{
		"v": integer(1, 1), "origin": text(1, unbounded), "ri": count, "rt": count, "k": count, "n": positive,
		"type": oneOf(leafType), "ts": count, "actor": text(1, unbounded), "subj": text(1, unbounded), "subjSeq": positive,
		"cmdHash": hex32OrNone, "sigs": listOf(record(fields{"keyId": hex32, "sig": signatureForm}), 0, unbounded),
		"rulesDigest": hex32OrNone, "post": hex32,
		"body": openRecord(body.and(fields{"changeId": hex16, "contentDigest": hex32, "index": count, "at": count})),
	}, func(leaf object) bool {
		return leaf.number("k") < leaf.number("n") && !leaf.object("body").has("digest")
	})
}
