package countersign

import "strings"

// governing has the folders whose documents decide whose approval counts.
var governing = map[string]struct {
	form      form
	nameField string
	// People and keys are never deleted. One of their fields never changes, and one status is final.
	fixedField, finalStatus string
}{
	"/sys/people/":   {personForm, "id", "kind", "removed"},
	"/sys/keys/":     {keyForm, "keyId", "person", "revoked"},
	"/sys/groups/":   {groupForm, "name", "", ""},
	"/sys/policies/": {policyForm, "", "", ""},
}

func splitPath(path string) (folder, name string) {
	at := strings.LastIndex(path, "/") + 1
	return path[:at], path[at:]
}

func isGoverning(path string) bool {
	folder, _ := splitPath(path)
	return governing[folder].form != nil
}

// lineageState has the people, keys, groups, policies and standing approvals that follow from genesis and the
// steps of a lineage so far. An unknown document reads as nil. What cannot follow fails with PROOF_UNDECIDED.
type lineageState struct {
	// By path.
	founded, documents object
	// By path: the change that wrote it last, unless that was rolled back.
	writers map[string]string
	// By path: the highest base revision that a step has named.
	bases map[string]uint64
	// Path and content of each op that people have signed.
	signed  map[string]bool
	changes map[string]takenChange
	// By path: the values that a step of a flag can be made from. No pre-approved change has written them.
	flags map[string][]any
	// By name.
	standing map[string]*signedStanding
}

// signedStanding is a standing approval with its verified approvals, and the risk tier that they were given for.
type signedStanding struct {
	changeID  string
	document  object
	approvals []object
	tier      string
}

type takenChange struct {
	isGranted, isTemporary bool
	// The ops of its rollback.
	undo []object
	// The other paths that its rollback would delete, because it has created them.
	created map[string]bool
}

func newLineageState(genesis object) *lineageState {
	return &lineageState{
		founded: documentsOf(genesis), documents: documentsOf(genesis),
		writers: map[string]string{}, bases: map[string]uint64{}, signed: map[string]bool{}, changes: map[string]takenChange{},
		flags: map[string][]any{}, standing: map[string]*signedStanding{},
	}
}

func documentsOf(genesis object) object {
	documents := object{"/sys/cluster/featureLevel": genesis["featureLevel"]}
	if genesis["readers"] == "members" {
		private := map[string]any{"paths": []any{"/**"}, "people": []any{}, "groups": []any{}, "members": true}
		if login, ok := genesis["login"]; ok {
			private["login"] = login
		}
		documents["/sys/readers/private"] = private
	}
	for list, nameField := range map[string]string{"people": "id", "keys": "keyId", "groups": "name", "nodes": "id"} {
		for _, each := range genesis.objects(list) {
			documents["/sys/"+list+"/"+each.text(nameField)] = map[string]any(each)
		}
	}
	for _, list := range []string{"policies", "schemas"} {
		for _, each := range genesis.objects(list) {
			documents["/sys/"+list+"/"+each.text("name")] = each["document"]
		}
	}
	return documents
}

func (s *lineageState) person(name string) object { return s.documents.object("/sys/people/" + name) }

func (s *lineageState) key(keyID string) object { return s.documents.object("/sys/keys/" + keyID) }

func (s *lineageState) members(group string) []string {
	return s.documents.object("/sys/groups/" + group).texts("members")
}

func (s *lineageState) isInAny(groups []string, person string) bool {
	return some(groups, func(group string) bool { return contains(s.members(group), person) })
}

func (s *lineageState) policies() object {
	policies := object{}
	for path, document := range s.documents {
		if folder, name := splitPath(path); folder == "/sys/policies/" {
			policies[name] = document
		}
	}
	return policies
}

// wasSigned says whether genesis, a step, or the granted rollback plan of a step has this content for the path.
func (s *lineageState) wasSigned(op object) bool {
	path, text := op.text("path"), textOfOp(op)
	return s.signed[text] || s.founded.has(path) && text == textOfOp(opAt(path, s.founded))
}

// takeChange applies a change that has its quorum. granted has the paths whose rollback its rules allow.
func (s *lineageState) takeChange(proposal object, granted []string, parts object) error {
	changeID, ops, bases := proposal.text("changeId"), proposal.objects("ops"), proposal.objects("base")
	if _, isTaken := s.changes[changeID]; isTaken {
		return undecided("The change is there twice.")
	}
	var undo []object
	for i, op := range ops {
		path, named := op.text("path"), bases[i].number("modRevision")
		switch {
		case !isGoverning(path):
			continue
		// The signed base orders the changes of a path, so no node can replay an older one after a newer one.
		case named == 0 && s.documents.has(path), named > 0 && named <= s.bases[path]:
			return undecided("The change is out of order at %s.", path)
		// Rules for rollbacks may ask for other people than those who govern, so a rollback brings nothing new.
		case proposal.text("kind") == "rollback" && !s.wasSigned(op) && (op.text("action") != "delete" || s.founded.has(path)):
			return undecided("The rollback writes what never stood at %s.", path)
		}
		undo = append(undo, opAt(path, s.documents))
		if err := s.write(op); err != nil {
			return err
		}
		if s.writers[path] = changeID; named > 0 {
			s.bases[path] = named
		}
	}
	isCovered := func(op object) bool { return contains(granted, op.text("path")) }
	plan := proposal.object("rollback").objects("ops")
	if len(plan) > 0 {
		ops, undo = append(ops, filtered(plan, isCovered)...), plan
	}
	// Undoing a later change may skip such a one, and then deletes what it created.
	mayBeSkipped := proposal.hasAny("lasts", "stages") || proposal.text("kind") == "emergency"
	created := map[string]bool{}
	for _, base := range bases {
		path, isNew := base.text("path"), base.number("modRevision") == 0
		if mayBeSkipped && isNew {
			ops = append(ops, opAt(path, object{}))
		}
		created[path] = isNew && len(plan) == 0 && isCovered(base) && !isGoverning(path)
	}
	for _, op := range ops {
		s.signed[textOfOp(op)] = true
		if value, isKnown := openedValue(op, parts); isKnown && !proposal.has("standing") {
			s.flags[op.text("path")] = append(s.flags[op.text("path")], value)
		}
	}
	s.changes[changeID] = takenChange{len(granted) > 0, proposal.has("lasts"), filtered(undo, isCovered), created}
	return nil
}

// takeStanding needs no proof of the order: nodes that would replay an older version could as well omit the newer one.
func (s *lineageState) takeStanding(proposal object, approvals []object, tier string) {
	for _, op := range proposal.objects("ops") {
		switch folder, name := splitPath(op.text("path")); {
		case folder != standingFolder:
		case standingForm(op["value"]):
			s.standing[name] = &signedStanding{proposal.text("changeId"), op.object("value"), approvals, tier}
		default:
			delete(s.standing, name)
		}
	}
}

func (s *lineageState) takeRollback(changeID string, paths []string) error {
	change := s.changes[changeID]
	if !change.isGranted {
		return undecided("No earlier step allows this rollback.")
	}
	for _, path := range paths {
		// A choice may have lain over the path. Then the deletion follows when that is undone.
		if change.created[path] {
			s.signed[textOfOp(opAt(path, object{}))] = true
			continue
		}
		op := withPath(change.undo, path)
		// A temporary change also ends if it was extended, or overwritten by a change that was undone.
		if op == nil || s.writers[path] != changeID && !change.isTemporary {
			return undecided("The rollback writes a path that it cannot write.")
		}
		delete(s.writers, path)
		if err := s.write(op); err != nil {
			return err
		}
	}
	return nil
}

func (s *lineageState) write(op object) error {
	path := op.text("path")
	folder, name := splitPath(path)
	kind, before, document := governing[folder], s.documents.object(path), op.object("value")
	switch {
	case op.text("action") == "delete" && kind.finalStatus != "":
		return undecided("%s cannot be deleted.", path)
	case op.text("action") == "delete":
		delete(s.documents, path)
	case !kind.form(op["value"]) || kind.nameField != "" && document.text(kind.nameField) != name:
		return undecided("This version cannot read %s.", path)
	case before != nil && kind.finalStatus != "" && (before.text(kind.fixedField) != document.text(kind.fixedField) ||
		before.text("status") == kind.finalStatus && document.text("status") != kind.finalStatus):
		return undecided("%s changes what is final.", path)
	default:
		s.documents[path] = op["value"]
	}
	return nil
}

// openedValue fails for a deletion, a secret, and a detached value that is not among the parts.
func openedValue(op, parts object) (value any, isKnown bool) {
	if op.has("detached") {
		value, isKnown = parts[op.object("detached").text("digest")]
		return value, isKnown
	}
	return op["value"], op.has("value")
}

// opAt returns the op that writes what stands there.
func opAt(path string, documents object) object {
	if documents.has(path) {
		return object{"action": "put", "path": path, "value": documents[path]}
	}
	return object{"action": "delete", "path": path}
}

func textOfOp(op object) string {
	var content []any
	switch {
	case op.has("value"):
		content = []any{"value", op["value"]}
	case op.has("sealed"):
		content = []any{"sealed", op.object("sealed")["ciphertext"], op.object("sealed")["keyReference"]}
	case op.has("detached"):
		content = []any{"detached", op.object("detached")["digest"]}
	}
	return string(encode(append(content, op["path"])))
}
