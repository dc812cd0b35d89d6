package countersign

import (
	"bytes"
	"crypto/ed25519"
	"encoding/hex"
	"math/big"
	"sync"
	"sync/atomic"
)

// Ed25519 by the rules of the nodes, which are stricter than those of crypto/ed25519
// (docs/reference/signing.md#signatures-and-keys).

var (
	fieldPrime  = bigHex("7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffed")
	groupOrder  = bigHex("1000000000000000000000000000000014def9dea2f79cd65812631a5cf5d3ed")
	smallOrderY = mapped([]string{
		"0", "1",
		"7fffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffec",
		"05fc536d880238b13933c6d305acdfd5f098eff289f4c345b027b2c28f95e826",
		"7a03ac9277fdc74ec6cc392cfa53202a0f67100d760b3cba4fd84d3d706a17c7",
	}, bigHex)
	ed25519Prefix = fromHex("302a300506032b6570032100")

	// The same few keys sign again and again, and the check of one costs ten signatures.
	soundKeys     sync.Map
	soundKeyCount atomic.Int64
)

const soundKeysMax = 1024

// verifyEd25519 leaves S < L to crypto/ed25519.
func verifyEd25519(key, message, signature []byte) bool {
	return len(key) == ed25519.PublicKeySize && len(signature) == ed25519.SignatureSize &&
		isSound(key) && isSound(signature[:32]) && ed25519.Verify(key, message, signature)
}

// ed25519Key returns the 32 bytes of a public key, or nil if the nodes would not register it.
func ed25519Key(spkiBase64 string) []byte {
	spki := decodeBase64(spkiBase64)
	if !bytes.HasPrefix(spki, ed25519Prefix) {
		return nil
	}
	key := spki[len(ed25519Prefix):]
	if _, known := soundKeys.Load(spkiBase64); known {
		return key
	}
	if !isPrimeOrder(key) {
		return nil
	}
	if soundKeyCount.Add(1) <= soundKeysMax {
		soundKeys.Store(spkiBase64, true)
	}
	return key
}

// isPrimeOrder says whether L times the point is the neutral element, by the ladder of RFC 7748
// section 5. The standard library has no such check. A y that is not on the curve lands on its
// twist, which has no point of order L.
func isPrimeOrder(point []byte) bool {
	if len(point) != ed25519.PublicKeySize || !isSound(point) {
		return false
	}
	one, y := big.NewInt(1), yOf(point)
	u := times(plus(one, y), new(big.Int).ModInverse(minus(plus(fieldPrime, one), y), fieldPrime))
	low, high := xz{one, new(big.Int)}, xz{u, one}
	for bit := groupOrder.BitLen() - 1; bit >= 0; bit-- {
		if groupOrder.Bit(bit) == 1 {
			high, low = ladderStep(high, low, u)
		} else {
			low, high = ladderStep(low, high, u)
		}
	}
	return low.z.Sign() == 0
}

type xz struct{ x, z *big.Int }

// ladderStep returns 2p and p + q. u is the difference of the two.
func ladderStep(p, q xz, u *big.Int) (doubled, added xz) {
	a, b := plus(p.x, p.z), minus(p.x, p.z)
	aa, bb := times(a, a), times(b, b)
	da, cb := times(minus(q.x, q.z), a), times(plus(q.x, q.z), b)
	e, sum, difference := minus(aa, bb), plus(da, cb), minus(da, cb)
	return xz{times(aa, bb), times(e, plus(aa, times(big.NewInt(121665), e)))},
		xz{times(sum, sum), times(u, times(difference, difference))}
}

func plus(a, b *big.Int) *big.Int  { return new(big.Int).Add(a, b) }
func minus(a, b *big.Int) *big.Int { return new(big.Int).Sub(a, b) }

func times(a, b *big.Int) *big.Int {
	product := new(big.Int).Mul(a, b)
	return product.Mod(product, fieldPrime)
}

// isSound says whether a point is encoded canonically and is not of small order.
func isSound(point []byte) bool {
	y := yOf(point)
	return y.Cmp(fieldPrime) < 0 && every(smallOrderY, func(small *big.Int) bool { return y.Cmp(small) != 0 })
}

func yOf(point []byte) *big.Int {
	var bigEndian [32]byte
	for i, each := range point {
		bigEndian[31-i] = each
	}
	bigEndian[0] &= 0x7f
	return new(big.Int).SetBytes(bigEndian[:])
}

// bigHex and fromHex take constants, and text whose form was checked.
func bigHex(digits string) *big.Int {
	number, _ := new(big.Int).SetString(digits, 16)
	return number
}

func fromHex(digits string) []byte {
	data, _ := hex.DecodeString(digits)
	return data
}
