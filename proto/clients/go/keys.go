package countersign

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/x509"
	"encoding/binary"
	"encoding/hex"
	"math/big"
	"regexp"
	"strconv"
	"strings"
)

// The registered keys of people: plain ones, passkeys and security keys
// (docs/reference/signing.md#passkeys-and-security-keys).

const (
	flagPresent        = 0x01
	flagBackupEligible = 0x08
	flagBackedUp       = 0x10
	flagAttested       = 0x40
	flagExtensions     = 0x80
)

var (
	// The first byte of a signature.
	authenticatorKinds = map[string]byte{"webauthn-es256": 1, "webauthn-ed25519": 2, "sk-ssh-ed25519": 3, "sk-ssh-es256": 4}
	p256Prefix         = fromHex("3059301306072a8648ce3d020106082a8648ce3d03010703420004")
	originPattern      = regexp.MustCompile(`^(https?)://([^:]+)(?::([1-9][0-9]{0,4}))?$`)

	domain               = matching(`([a-z0-9-]+\.)*[0-9]*[a-z-][a-z0-9-]*`, 253)
	sshAuthenticator     = record(fields{"rpId": matching(`ssh:[!-~]*`, 253), "deviceBound": oneOf("yes", "no")})
	passkeyAuthenticator = record(
		fields{"rpId": domain, "deviceBound": oneOf("yes", "no"), "origins": setOf(anyText, 1, 16, ""), "credentialId": base64Of(1, 1023)},
		func(passkey object) bool {
			return every(passkey.texts("origins"), func(origin string) bool { return isOriginUnder(origin, passkey.text("rpId")) })
		},
	)
)

// keyIDOf returns "" if the nodes would not register this key. The id covers all that its
// signatures are checked against.
func keyIDOf(key object) string {
	algorithm, spki, authenticator := key.text("algorithm"), key.text("publicKey"), key["authenticator"]
	switch {
	case isES256(key) && p256Key(spki) == nil, !isES256(key) && ed25519Key(spki) == nil:
		return ""
	case algorithm == "ed25519" && !key.has("authenticator"):
		return hex.EncodeToString(sum(decodeBase64(spki)))
	case authenticatorKinds[algorithm] == 0:
		return ""
	case isPasskey(key) && passkeyAuthenticator(authenticator), !isPasskey(key) && sshAuthenticator(authenticator):
		return digest("key", encode(map[string]any{"algorithm": algorithm, "authenticator": authenticator, "publicKey": spki}))
	}
	return ""
}

func isES256(key object) bool       { return strings.HasSuffix(key.text("algorithm"), "-es256") }
func isPasskey(key object) bool     { return strings.HasPrefix(key.text("algorithm"), "webauthn-") }
func isDeviceBound(key object) bool { return key.object("authenticator").text("deviceBound") == "yes" }

// isSignedBy takes a key that has an id.
func isSignedBy(key object, message, signature []byte) bool {
	// A long message may be signed by its hash, because an ssh-agent takes no long ones.
	if len(message) > 128*1024 && isSignedBy(key, shortened(message), signature) {
		return true
	}
	if key.text("algorithm") != "ed25519" {
		if message = signedByAuthenticator(key, message, signature); message == nil {
			return false
		}
		signature = signature[1:65]
	}
	if isES256(key) {
		return verifyP256(p256Key(key.text("publicKey")), message, signature)
	}
	return verifyEd25519(ed25519Key(key.text("publicKey")), message, signature)
}

// signedByAuthenticator returns what the core of the signature has to cover, or nil if the rest
// does not fit the key or the message.
//
//	kind (1) | core (64) | n (2) | authenticator data (n) | client data
func signedByAuthenticator(key object, message, signature []byte) []byte {
	if len(signature) < 67 || signature[0] != authenticatorKinds[key.text("algorithm")] {
		return nil
	}
	length := int(binary.BigEndian.Uint16(signature[65:]))
	if length < 37 || length > 512 || len(signature) < 67+length {
		return nil
	}
	authenticator, data, clientData := key.object("authenticator"), signature[67:67+length], signature[67+length:]
	flags, challenge := data[32], sum(message)
	isOwnPage := func(origin string) bool { return isFrom(origin, challenge, string(clientData)) }
	switch {
	case !bytes.Equal(data[:32], sum([]byte(authenticator.text("rpId")))),
		flags&(flagPresent|flagAttested) != flagPresent,
		(flags&flagExtensions != 0) != (length > 37),
		flags&(flagBackedUp|flagBackupEligible) == flagBackedUp,
		flags&flagBackupEligible != 0 && isDeviceBound(key):
		return nil
	case !isPasskey(key) && length == 37 && len(clientData) == 0:
		return bytes.Join([][]byte{data, challenge}, nil)
	case isPasskey(key) && len(clientData) <= 1024 && some(authenticator.texts("origins"), isOwnPage):
		return bytes.Join([][]byte{data, sum(clientData)}, nil)
	}
	return nil
}

func isOriginUnder(origin, rpID string) bool {
	found := originPattern.FindStringSubmatch(origin)
	if found == nil {
		return false
	}
	scheme, host := found[1], found[2]
	port, _ := strconv.Atoi(found[3])
	return domain(host) && strings.HasSuffix("."+host, "."+rpID) && port <= 65535 &&
		(scheme == "https" && port != 443 || scheme == "http" && port != 80 && strings.HasSuffix("."+host, ".localhost"))
}

func p256Key(spkiBase64 string) *ecdsa.PublicKey {
	spki := decodeBase64(spkiBase64)
	if !bytes.HasPrefix(spki, p256Prefix) {
		return nil
	}
	parsed, _ := x509.ParsePKIXPublicKey(spki)
	key, _ := parsed.(*ecdsa.PublicKey)
	return key
}

// verifyP256 takes only the lower of the two values of s, so that a signature has one form.
func verifyP256(key *ecdsa.PublicKey, message, signature []byte) bool {
	r, s := new(big.Int).SetBytes(signature[:32]), new(big.Int).SetBytes(signature[32:])
	return s.Cmp(new(big.Int).Rsh(elliptic.P256().Params().N, 1)) <= 0 && ecdsa.Verify(key, sum(message), r, s)
}
