package countersign

import "encoding/json"

// Write is a path with its new content. Exactly one of Value, Sealed and Deleted is set.
type Write struct {
	Path string
	// Value is canonical JSON.
	Value   json.RawMessage
	Sealed  *Sealed
	Deleted bool
}

// Sealed is an encrypted value (docs/guides/secrets.md). This client does not open it.
type Sealed struct {
	Ciphertext   string `json:"ciphertext"`
	KeyReference string `json:"keyReference"`
}

func sealedIn(content object) *Sealed {
	return &Sealed{content.text("ciphertext"), content.text("keyReference")}
}

// openParts returns the values of the well-formed detached parts, by the digest of their bytes.
func openParts(parts [][]byte) object {
	values := object{}
	for _, data := range parts {
		if part, ok := decodeCanonical(data, valueDepthMax+1); ok && partForm(part) {
			values[digest("detached", data)] = asObject(part)["value"]
		}
	}
	return values
}

// writesOf fails if a detached value is not among the parts.
func writesOf(ops []object, parts object) (writes []Write, ok bool) {
	for _, op := range ops {
		write, part := Write{Path: op.text("path")}, op.object("detached").text("digest")
		switch {
		case op.text("action") == "delete":
			write.Deleted = true
		case op.has("sealed"):
			write.Sealed = sealedIn(op.object("sealed"))
		case op.has("value"):
			write.Value = encode(op["value"])
		case parts.has(part):
			write.Value = encode(parts[part])
		default:
			return nil, false
		}
		writes = append(writes, write)
	}
	return writes, true
}
