package countersign

import "time"

// object is a decoded JSON object. Signed JSON is not read into structs, because encoding/json
// matches their names without regard to case. A member that is absent, or of another type, reads as
// the zero value: check the form first.
type object map[string]any

func asObject(value any) object {
	members, _ := value.(map[string]any)
	return members
}

func (o object) has(name string) bool {
	_, ok := o[name]
	return ok
}

// with returns a copy that has this member.
func (o object) with(name string, value any) object {
	copied := object{}
	for key, each := range o {
		copied[key] = each
	}
	copied[name] = value
	return copied
}

func (o object) hasAny(names ...string) bool { return some(names, o.has) }

func (o object) text(name string) string {
	text, _ := o[name].(string)
	return text
}

func (o object) number(name string) uint64 {
	number, _ := o[name].(float64)
	return uint64(number)
}

// time reads milliseconds since the Unix epoch.
func (o object) time(name string) time.Time {
	if ms, ok := o[name].(float64); ok {
		return time.UnixMilli(int64(ms))
	}
	return time.Time{}
}

func (o object) object(name string) object { return asObject(o[name]) }

func (o object) list(name string) []any {
	list, _ := o[name].([]any)
	return list
}

func (o object) objects(name string) []object { return mapped(o.list(name), asObject) }

func (o object) texts(name string) []string {
	return mapped(o.list(name), func(each any) string {
		text, _ := each.(string)
		return text
	})
}

// column returns one member of each object of a list.
func (o object) column(list, name string) []string {
	return mapped(o.objects(list), func(each object) string { return each.text(name) })
}

// agrees compares members that are strings or numbers.
func (o object) agrees(other object, names ...string) bool {
	return every(names, func(name string) bool { return o[name] == other[name] })
}

func mapped[T, U any](list []T, convert func(T) U) []U {
	converted := make([]U, len(list))
	for i, each := range list {
		converted[i] = convert(each)
	}
	return converted
}

func filtered[T any](list []T, holds func(T) bool) (kept []T) {
	for _, each := range list {
		if holds(each) {
			kept = append(kept, each)
		}
	}
	return kept
}

func some[T any](list []T, holds func(T) bool) bool {
	for _, each := range list {
		if holds(each) {
			return true
		}
	}
	return false
}

func every[T any](list []T, holds func(T) bool) bool {
	return !some(list, func(each T) bool { return !holds(each) })
}

func contains(list []string, wanted string) bool {
	return some(list, func(each string) bool { return each == wanted })
}
