package countersign

import (
	"bytes"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"fmt"
	"os"
	"strings"

	pb "example.com/countersign/countersignv1"
)

// Signer is a person with one of their Ed25519 keys.
type Signer struct {
	person, keyID string
	key           crypto.Signer
}

// NewSigner takes an ed25519.PrivateKey, or a key in an agent or in hardware that signs like one.
func NewSigner(person string, key crypto.Signer) (*Signer, error) {
	public, ok := key.Public().(ed25519.PublicKey)
	if !ok {
		return nil, refuse("KEY_FILE", "The key of %s is not an Ed25519 key.", person)
	}
	return &Signer{person, hex.EncodeToString(sum(ed25519Prefix, public)), key}, nil
}

// LoadSigner reads a key file without a passphrase. It fails with KEY_FILE.
func LoadSigner(person, file string) (*Signer, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, &Error{Code: "KEY_FILE", Message: fmt.Sprintf("The key cannot be read: %v.", err), cause: err}
	}
	if info, err := os.Stat(file); err == nil && !isPrivate(file, info) {
		return nil, refuse("KEY_FILE", "Other users can access %s. Run `chmod 600` on it.", file)
	}
	if block, _ := pem.Decode(data); block != nil && block.Type == "PRIVATE KEY" {
		parsed, _ := x509.ParsePKCS8PrivateKey(block.Bytes)
		if key, ok := parsed.(crypto.Signer); ok {
			return NewSigner(person, key)
		}
	}
	return nil, refuse("KEY_FILE", "%s is not a PKCS#8 key without a passphrase. Pass any other key to NewSigner.", file)
}

// Person returns the id of the person who signs.
func (s *Signer) Person() string { return s.person }

// sign adds the fields that name the signer to body.
func (s *Signer) sign(word string, body object) (*pb.Envelope, error) {
	body["v"], body["person"], body["keyId"] = 1, s.person, s.keyID
	data, err := CanonicalJSON(body)
	if err != nil {
		return nil, err
	}
	signature, err := s.key.Sign(rand.Reader, pae(payloadType(word), data), crypto.Hash(0))
	if err != nil {
		return nil, fmt.Errorf("the key of %s did not sign: %w", s.person, err)
	}
	return &pb.Envelope{PayloadType: payloadType(word), Body: data, Signature: signature, KeyId: s.keyID}, nil
}

// ClusterIDOf returns the id of the cluster that this genesis.json founded.
func ClusterIDOf(genesis []byte) string {
	return digest("genesis", bytes.TrimSpace(bytes.TrimPrefix(genesis, []byte("\ufeff"))))
}

func payloadType(word string) string { return "application/vnd.countersign." + word + ".v1+json" }

// pae returns the bytes that are signed and hashed (DSSE).
func pae(payloadType string, body []byte) []byte {
	return fmt.Appendf(nil, "DSSEv1 %d %s %d %s", len(payloadType), payloadType, len(body), body)
}

func shortened(message []byte) []byte {
	return pae("application/vnd.countersign.sha256", []byte(hex.EncodeToString(sum(message))))
}

func digest(word string, body []byte) string {
	return digestOf(&pb.Envelope{PayloadType: payloadType(word), Body: body})
}

func digestOf(envelope *pb.Envelope) string {
	return hex.EncodeToString(sum(pae(envelope.GetPayloadType(), envelope.GetBody())))
}

// bodyOf returns the body of a well-formed message of this type, else nil. It says nothing about the signature.
func bodyOf(envelope *pb.Envelope, word string) object {
	if envelope.GetPayloadType() != payloadType(word) || len(envelope.Body) > proposalBytesMax {
		return nil
	}
	body, ok := decodeCanonical(envelope.Body, documentDepthMax)
	if !ok || !bodyForms[word](body) || asObject(body).text("keyId") != envelope.KeyId || !isWithinLimits(asObject(body), len(envelope.Body)) {
		return nil
	}
	return asObject(body)
}

// isWithinLimits lets only a change of settings be large.
func isWithinLimits(body object, size int) bool {
	paths := body.column("ops", "path")
	if len(paths) == 0 || some(paths, func(path string) bool { return strings.HasPrefix(path, "/sys/") }) {
		return len(paths) <= 256 && size <= bodyBytesMax
	}
	parts := 0
	for _, op := range append(body.objects("ops"), body.object("rollback").objects("ops")...) {
		if op.has("detached") {
			parts++
		}
	}
	return parts <= 512
}

func sum(parts ...[]byte) []byte {
	hash := sha256.Sum256(bytes.Join(parts, nil))
	return hash[:]
}

func randomID() (string, error) {
	var id [16]byte
	_, err := rand.Read(id[:])
	return hex.EncodeToString(id[:]), err
}
