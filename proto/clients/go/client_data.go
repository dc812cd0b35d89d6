package countersign

import (
	"encoding/base64"
	"regexp"
	"strings"
)

// The client data of a passkey's signature, in its two forms
// (docs/reference/signing.md#passkeys-and-security-keys). encoding/json is not used, because JSON parsers
// disagree about duplicate names and escapes.

const (
	clientSpace  = `[ \t\r\n]*`
	clientChar   = `[ !#-\[\]-~]`
	clientScalar = `"(?:` + clientChar + `|\\/)*"|true|false|null`
)

var (
	clientValue         = clientScalar + `|` + clientObject(clientScalar)
	clientDataPattern   = regexp.MustCompile(`^` + clientSpace + clientObject(clientValue) + clientSpace + `$`)
	clientMemberPattern = regexp.MustCompile(clientMember(clientValue))
)

func clientMember(value string) string {
	return `"(` + clientChar + `*)"` + clientSpace + `:` + clientSpace + `(` + value + `)` + clientSpace
}

func clientObject(value string) string {
	return `\{` + clientSpace + `(?:` + clientMember(value) + `(?:,` + clientSpace + clientMember(value) + `)*)?\}`
}

// isFrom reports whether the client data is that of an assertion for this digest, made on this
// origin and not in a frame.
func isFrom(origin string, digest []byte, clientData string) bool {
	challenge, page := `"`+base64.RawURLEncoding.EncodeToString(digest)+`"`, `"`+origin+`"`
	head := `{"type":"webauthn.get","challenge":` + challenge + `,"origin":` + page
	notFramed := head + `,"crossOrigin":false`
	if clientData == head+"}" || clientData == notFramed+"}" || strings.HasPrefix(clientData, notFramed+",") {
		return true
	}
	if !clientDataPattern.MatchString(clientData) {
		return false
	}
	members := clientMembers(clientData)
	return members["type"] == `"webauthn.get"` && members["challenge"] == challenge && members["origin"] == page &&
		(members["crossOrigin"] == "" || members["crossOrigin"] == "false") && members["topOrigin"] == ""
}

// clientMembers returns the values as JSON text without escapes, or nil if a name occurs twice in
// one object.
func clientMembers(wellFormed string) map[string]string {
	members := map[string]string{}
	for _, found := range clientMemberPattern.FindAllStringSubmatch(wellFormed, -1) {
		name, value := found[1], found[2]
		if members[name] != "" || value[0] == '{' && clientMembers(value) == nil {
			return nil
		}
		members[name] = strings.ReplaceAll(value, `\/`, "/")
	}
	return members
}
