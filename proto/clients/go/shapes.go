package countersign

import (
	"math"
	"regexp"
	"strings"
)

// A form says whether a decoded JSON value has it. forms.go is built from the parts in this file.
type form = func(value any) bool

// fields are the members of a record. A name that ends in "?" is optional.
type fields map[string]form

const unbounded = math.MaxInt

func (f fields) and(more fields) fields {
	for name, form := range f {
		more[name] = form
	}
	return more
}

// record is an object with these fields and no others.
func record(known fields, conditions ...func(object) bool) form {
	hasFields := openRecord(known, conditions...)
	return func(value any) bool {
		for name := range asObject(value) {
			if strings.HasSuffix(name, "?") || known[name] == nil && known[name+"?"] == nil {
				return false
			}
		}
		return hasFields(value)
	}
}

// openRecord may have other fields too.
func openRecord(known fields, conditions ...func(object) bool) form {
	return func(value any) bool {
		members := asObject(value)
		for name, form := range known {
			member, ok := members[strings.TrimSuffix(name, "?")]
			if ok && !form(member) || !ok && !strings.HasSuffix(name, "?") {
				return false
			}
		}
		return members != nil && every(conditions, func(holds func(object) bool) bool { return holds(members) })
	}
}

func listOf(element form, least, most int) form {
	return func(value any) bool {
		list, ok := value.([]any)
		return ok && len(list) >= least && len(list) <= most && every(list, element)
	}
}

// uniqueListOf has no two strings alike, or no two objects alike in the field by.
func uniqueListOf(element form, least, most int, by string) form {
	isList := listOf(element, least, most)
	return func(value any) bool {
		seen := map[string]bool{}
		for _, key := range keysOf(value, by) {
			seen[key] = true
		}
		return isList(value) && len(seen) == len(value.([]any))
	}
}

// setOf is a unique list that is sorted.
func setOf(element form, least, most int, by string) form {
	isList := listOf(element, least, most)
	return func(value any) bool { return isList(value) && rises(keysOf(value, by)) }
}

func keysOf(list any, by string) []string {
	if by == "" {
		return object{"": list}.texts("")
	}
	return object{"": list}.column("", by)
}

func rises[T string | uint64](keys []T) bool {
	for i := 1; i < len(keys); i++ {
		if keys[i-1] >= keys[i] {
			return false
		}
	}
	return true
}

func either(forms ...form) form {
	return func(value any) bool { return some(forms, func(form form) bool { return form(value) }) }
}

func integer(least, most float64) form {
	return func(value any) bool {
		number, ok := value.(float64)
		return ok && number == math.Trunc(number) && number >= least && number <= most
	}
}

func anyNumber(value any) bool {
	_, ok := value.(float64)
	return ok
}

func textThat(holds func(string) bool) form {
	return func(value any) bool {
		text, ok := value.(string)
		return ok && holds(text)
	}
}

// text is counted in bytes of UTF-8.
func text(least, most int) form {
	return textThat(func(text string) bool { return len(text) >= least && len(text) <= most })
}

func oneOf(words ...string) form {
	return textThat(func(text string) bool { return contains(words, text) })
}

func matching(pattern string, most int) form {
	compiled := regexp.MustCompile("^(?:" + pattern + ")$")
	return textThat(func(text string) bool { return len(text) <= most && compiled.MatchString(text) })
}

func base64Of(least, most int) form {
	return textThat(func(text string) bool {
		data := decodeBase64(text)
		return data != nil && len(data) >= least && len(data) <= most
	})
}

func anyValue(value any) bool { return isIJSON(value, valueDepthMax) }
