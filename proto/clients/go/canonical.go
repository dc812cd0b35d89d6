package countersign

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"regexp"
	"sort"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

const (
	safeIntegerMax   = 1<<53 - 1
	valueDepthMax    = 32
	documentDepthMax = 64
)

// A pair of surrogates, a lone one, or the beginning of any other escape.
var escapes = regexp.MustCompile(`(?i)\\ud[89ab]..\\ud[c-f]..|(\\ud[89a-f])|\\.`)

// CanonicalJSON returns the bytes that the nodes would write for a value: RFC 8785 over I-JSON.
// It takes what json.Marshal takes, and fails with VALUE_NOT_CANONICAL.
func CanonicalJSON(value any) ([]byte, error) {
	data, err := json.Marshal(value)
	if err != nil {
		return nil, refuse("VALUE_NOT_CANONICAL", "The value is not JSON: %v.", err)
	}
	// encoding/json would put U+FFFD there, and the caller would sign another text.
	hasLoneSurrogate := some(escapes.FindAllSubmatch(data, -1), func(found [][]byte) bool { return found[1] != nil })
	if hasLoneSurrogate || !utf8.Valid(data) || !hasOnlyUTF8(reflect.ValueOf(value), 4*documentDepthMax) {
		return nil, refuse("VALUE_NOT_CANONICAL", "A string is not UTF-8, or has a lone surrogate.")
	}
	var decoded any
	if json.Unmarshal(data, &decoded) != nil || !isIJSON(decoded, documentDepthMax) {
		return nil, refuse("VALUE_NOT_CANONICAL", "A number is beyond 2^53-1, or the value is nested too deep. Write large numbers as strings.")
	}
	return encode(decoded), nil
}

// hasOnlyUTF8 looks at the strings that json.Marshal may write. depthLeft ends cycles.
func hasOnlyUTF8(value reflect.Value, depthLeft int) bool {
	var inner []reflect.Value
	switch value.Kind() {
	case reflect.String:
		return utf8.ValidString(value.String())
	case reflect.Pointer, reflect.Interface:
		inner = append(inner, value.Elem())
	case reflect.Slice, reflect.Array:
		for i := 0; i < value.Len() && value.Type().Elem().Kind() != reflect.Uint8; i++ {
			inner = append(inner, value.Index(i))
		}
	case reflect.Map:
		for _, key := range value.MapKeys() {
			inner = append(inner, key, value.MapIndex(key))
		}
	case reflect.Struct:
		for i := 0; i < value.NumField(); i++ {
			if field := value.Type().Field(i); (field.IsExported() || field.Anonymous) && field.Tag.Get("json") != "-" {
				inner = append(inner, value.Field(i))
			}
		}
	}
	return depthLeft > 0 && every(inner, func(each reflect.Value) bool { return hasOnlyUTF8(each, depthLeft-1) })
}

// decodeCanonical fails unless encoding the value again gives the same bytes. json.Unmarshal alone
// keeps the last of two equal names, rounds numbers and replaces lone surrogates.
func decodeCanonical(data []byte, depthMax int) (value any, ok bool) {
	ok = json.Unmarshal(data, &value) == nil && isIJSON(value, depthMax) && bytes.Equal(encode(value), data)
	return value, ok
}

// decodeBase64 returns nil for what decoders forgive: line breaks, missing padding, loose last bits.
func decodeBase64(text string) []byte {
	data, err := base64.StdEncoding.Strict().DecodeString(text)
	if err != nil || strings.ContainsAny(text, "\r\n") {
		return nil
	}
	return data
}

func isIJSON(value any, depthLeft int) bool {
	switch value := value.(type) {
	case float64:
		return math.Abs(value) <= safeIntegerMax
	case []any:
		return depthLeft > 0 && every(value, func(each any) bool { return isIJSON(each, depthLeft-1) })
	case map[string]any:
		for _, each := range value {
			if !isIJSON(each, depthLeft-1) {
				return false
			}
		}
		return depthLeft > 0
	}
	return true
}

// encode takes what json.Unmarshal gives.
func encode(value any) []byte { return appendValue(nil, value) }

func appendValue(out []byte, value any) []byte {
	switch value := value.(type) {
	case bool:
		return strconv.AppendBool(out, value)
	case float64:
		if value == 0 {
			return append(out, '0')
		}
		// encoding/json writes numbers as ECMAScript does, but for -0. It fails only on NaN and infinity.
		number, _ := json.Marshal(value)
		return append(out, number...)
	case string:
		return appendString(out, value)
	case []any:
		out = append(out, '[')
		for i, each := range value {
			if i > 0 {
				out = append(out, ',')
			}
			out = appendValue(out, each)
		}
		return append(out, ']')
	case map[string]any:
		out = append(out, '{')
		for i, name := range sortedNames(value) {
			if i > 0 {
				out = append(out, ',')
			}
			out = appendValue(append(appendString(out, name), ':'), value[name])
		}
		return append(out, '}')
	}
	return append(out, "null"...)
}

func appendString(out []byte, text string) []byte {
	out = append(out, '"')
	for _, c := range []byte(text) {
		if c >= ' ' && c != '"' && c != '\\' {
			out = append(out, c)
		} else if i := strings.IndexByte("\"\\\b\f\n\r\t", c); i >= 0 {
			out = append(out, '\\', `"\bfnrt`[i])
		} else {
			out = fmt.Appendf(out, `\u%04x`, c)
		}
	}
	return append(out, '"')
}

// sortedNames are in the order of UTF-16 code units, which puts emoji before U+E000.
func sortedNames[T any](members map[string]T) []string {
	names := make([]string, 0, len(members))
	for name := range members {
		names = append(names, name)
	}
	sort.Slice(names, func(i, j int) bool {
		a, b := utf16.Encode([]rune(names[i])), utf16.Encode([]rune(names[j]))
		for len(a) > 0 && len(b) > 0 && a[0] == b[0] {
			a, b = a[1:], b[1:]
		}
		return len(b) > 0 && (len(a) == 0 || a[0] < b[0])
	})
	return names
}
