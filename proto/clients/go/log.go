package countersign

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math/bits"
	"regexp"
	"strconv"
	"strings"
)

// Proofs of the audit log: checkpoints with their signatures, leaves in a tree, records in a state
// (docs/reference/audit-formats.md).

const (
	decimalPattern = `(0|[1-9][0-9]{0,15})`
	hashPattern    = `[A-Za-z0-9+/]{42}[AEIMQUYcgkosw048]=`
	proofBytesMax  = 1 << 20
	logKey         = 0x01
	cosignerKey    = 0x04
)

// Nodes write neither an `extra` line nor extensions of a checkpoint.
var proofPattern = regexp.MustCompile(`^c2sp\.org/tlog-proof@v1\nindex ` + decimalPattern + `\n((?:` + hashPattern + `\n)*)\n` +
	`(([^\x00-\x1f]+)\n` + decimalPattern + `\n(` + hashPattern + `)\n)\n((?:— [^\pZ\x{85}+\x00-\x1f]+ [A-Za-z0-9+/=]+\n)+)$`)

// proof is C2SP tlog-proof: the place of a leaf, and the signed checkpoint that it leads to.
type proof struct {
	index, size  uint64
	path         []string
	text, origin string
	root         []byte
	signatures   []noteSignature
}

type noteSignature struct {
	name             string
	keyID, signature []byte
}

func parseProof(file string) (*proof, error) {
	malformed := refuse("PROOF_MALFORMED", "The proof in the receipt is malformed.")
	found := proofPattern.FindStringSubmatch(file)
	if found == nil || len(file) > proofBytesMax {
		return nil, malformed
	}
	p := &proof{path: strings.Fields(found[2]), text: found[3], origin: found[4], root: decodeBase64(found[6])}
	// The pattern takes only numbers that fit.
	p.index, _ = strconv.ParseUint(found[1], 10, 64)
	p.size, _ = strconv.ParseUint(found[5], 10, 64)
	for words := strings.Fields(found[7]); len(words) > 0; words = words[3:] {
		data := decodeBase64(words[2])
		if len(data) <= 4 || len(p.signatures) == 100 {
			return nil, malformed
		}
		p.signatures = append(p.signatures, noteSignature{words[1], data[:4], data[4:]})
	}
	return p, nil
}

// check requires that one of the leaders has signed the tree, that a majority of the voters among
// the nodes has cosigned it, and that it has the leaf.
func (p *proof) check(leaf any, origin string, leaders, nodes []object) error {
	if p.origin != origin {
		return invalid("The checkpoint belongs to another cluster.")
	}
	signed, cosigned, voters := 0, 0, 0
	for _, node := range leaders {
		if err := p.count(&signed, origin, logKey, node.text("logKey")); err != nil {
			return err
		}
	}
	for _, node := range nodes {
		if node.text("role") != "voter" {
			continue
		}
		voters++
		if err := p.count(&cosigned, origin+"/node/"+node.text("id"), cosignerKey, node.text("cosignerKey")); err != nil {
			return err
		}
	}
	switch {
	case !p.includes(leaf, p.index, p.path):
		return invalid("The leaf is not in the log.")
	case signed == 0:
		return undecided("No known node has signed the checkpoint.")
	case cosigned <= voters/2:
		return undecided("Only %d of %d nodes have cosigned the checkpoint.", cosigned, voters)
	}
	return nil
}

// count adds one to signers if this key has signed. One bad signature of a known key spoils the
// checkpoint, also beside good ones.
func (p *proof) count(signers *int, name string, keyType byte, spki string) error {
	key, found := ed25519Key(spki), 0
	keyID := sum([]byte(name), []byte{'\n', keyType}, key)[:4]
	for _, each := range p.signatures {
		if each.name != name || !bytes.Equal(each.keyID, keyID) {
			continue
		}
		if !p.isSigned(keyType, key, each.signature) {
			return invalid("The signature of %s on the checkpoint is not valid.", name)
		}
		found = 1
	}
	*signers += found
	return nil
}

func (p *proof) isSigned(keyType byte, key, signature []byte) bool {
	if keyType == logKey {
		return verifyEd25519(key, []byte(p.text), signature)
	}
	if len(signature) < 8 {
		return false
	}
	seconds := binary.BigEndian.Uint64(signature)
	return seconds < 1<<63 && verifyEd25519(key, fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", seconds, p.text), signature[8:])
}

// includes is RFC 9162, 2.1.3.2.
func (p *proof) includes(leaf any, index uint64, path []string) bool {
	if index >= p.size {
		return false
	}
	node, last := sum([]byte{0}, encode(leaf)), p.size-1
	for _, sibling := range mapped(path, decodeBase64) {
		if last == 0 {
			return false
		}
		if index%2 == 1 || index == last {
			node = sum([]byte{1}, sibling, node)
			for index%2 == 0 && index != 0 {
				index, last = index>>1, last>>1
			}
		} else {
			node = sum([]byte{1}, node, sibling)
		}
		index, last = index>>1, last>>1
	}
	return last == 0 && bytes.Equal(node, p.root)
}

// mapHolds says whether the state map with this root has all the records. The nodes are those on
// the ways to them.
func mapHolds(root []byte, nodes [][]byte, records object) bool {
	byHash := map[string][]byte{}
	for _, node := range nodes {
		if len(node) >= 2 && len(node) == 2+32*bits.OnesCount16(binary.BigEndian.Uint16(node)) {
			byHash[string(sum([]byte{0x11}, node))] = node
		}
	}
	for key, value := range records {
		if !leadsTo(root, byHash, []byte(key), encode(value)) {
			return false
		}
	}
	return true
}

func leadsTo(at []byte, nodes map[string][]byte, key, value []byte) bool {
	lengths := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(nil, uint32(len(key))), uint32(len(value)))
	position := sum(key)
	leaf := sum([]byte{0x10}, position, sum(lengths, key, value))
	for depth := 0; !bytes.Equal(at, leaf); depth++ {
		node := nodes[string(at)]
		if node == nil || depth == 2*len(position) {
			return false
		}
		nibble := position[depth/2] >> (4 - 4*(depth%2)) & 0x0f
		bitmap, child := binary.BigEndian.Uint16(node), uint16(1)<<nibble
		if bitmap&child == 0 {
			return false
		}
		at = node[2+32*bits.OnesCount16(bitmap&(child-1)):][:32]
	}
	return true
}
