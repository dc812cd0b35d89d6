package countersign

import (
	"fmt"
	"strings"
)

// pastState is people, keys and groups as an activation found them, out of proven records of a
// later state. What is missing, or has an unknown form, reads as nil and sets err.
type pastState struct {
	records object
	index   uint64
	// The first failure. It is PROOF_UNDECIDED, and comes before any that follows from it.
	err error
}

func (s *pastState) person(name string) object {
	return s.document("/sys/people/", name, "id", personForm)
}

func (s *pastState) key(keyID string) object {
	return s.document("/sys/keys/", keyID, "keyId", keyForm)
}

func (s *pastState) members(group string) []string {
	return s.document("/sys/groups/", group, "name", groupForm).texts("members")
}

func (s *pastState) keyTimes(keyID string) object {
	return s.known(s.records["key/"+keyID], keyTimesForm, "the key "+keyID[:8])
}

func (s *pastState) change(changeID string) object {
	return s.known(s.records["change/"+changeID], changeRecord, "the change")
}

// content returns what was written to the path at this revision.
func (s *pastState) content(path string, revision uint64) object {
	if revision == 0 {
		return object{"kind": "deleted"}
	}
	return s.known(asObject(s.write(path, revision))["content"], storedContent, path)
}

func (s *pastState) document(folder, name, nameField string, form form) object {
	content := s.row(folder + name).object("content")
	return s.known(content["value"], func(value any) bool {
		return content.text("kind") == "value" && form(value) && asObject(value).text(nameField) == name
	}, folder+name)
}

func (s *pastState) row(path string) object {
	if entry := s.records["entry/"+path]; s.isOlder(entry) {
		return asObject(entry)
	}
	// It was written since: the first write from then on names the one before it.
	for _, key := range sortedNames(s.records) {
		if !strings.HasPrefix(key, "write/"+path+"@") || s.isOlder(s.records[key]) {
			continue
		}
		if before := s.write(path, s.revision(s.records[key], "previousModRevision")); s.isOlder(before) {
			return asObject(before)
		}
	}
	return nil
}

func (s *pastState) write(path string, revision uint64) any {
	return s.records[fmt.Sprintf("write/%s@%016d", path, revision)]
}

func (s *pastState) isOlder(row any) bool {
	return row != nil && s.revision(row, "modRevision") < s.index
}

func (s *pastState) revision(row any, field string) uint64 {
	return s.known(row, openRecord(fields{field: count}), "a write").number(field)
}

func (s *pastState) known(value any, form form, what string) object {
	if form(value) {
		return asObject(value)
	}
	if s.err == nil {
		s.err = undecided("The receipt has no record of %s that this version can read.", what)
	}
	return nil
}
