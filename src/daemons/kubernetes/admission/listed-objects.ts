/**
 * Reads the output of `kubectl get -o json` one object at a time. With its indentation, the pods of a large cluster are
 * longer than a string can be.
 */
import { badInput } from '../../../base/failures.js'
import { isObject, listOf, membersOf } from '../../../base/unknown-json.js'
import { admissionLimits } from './limits.js'

export type KubernetesObject = Readonly<Record<string, unknown>> & {
  readonly apiVersion: string
  readonly kind: string
}

const next = 'Give it the output of: kubectl get pods,deployments,cronjobs -A -o json'

/** Throws INPUT_INVALID, also after the last object if the text is cut off. `source` names the input in errors. */
export async function* listedObjects(
  chunks: AsyncIterable<Uint8Array>,
  source: string,
): AsyncGenerator<KubernetesObject> {
  const splitter = new Splitter(source)
  let count = 0
  for await (const chunk of chunks) {
    for (const text of splitter.take(chunk)) {
      count += 1
      yield objectOf(parse(text, source), `Item ${count} of ${source}`)
    }
  }
  const whole = parse(splitter.rest(), source)
  const { items } = membersOf(whole)
  if (count === 0 && items === undefined) yield objectOf(whole, source)
  else if (!Array.isArray(items) || listOf(items).length !== count) {
    throw badInput(`${source} is not a list of Kubernetes objects.`, next)
  }
}

function parse(text: Uint8Array, source: string): unknown {
  try {
    return JSON.parse(new TextDecoder().decode(text))
  } catch {
    // The parser's message quotes the text, which may hold secrets.
    throw badInput(`${source} is not complete JSON in UTF-8.`, next)
  }
}

function objectOf(json: unknown, place: string): KubernetesObject {
  if (
    isObject(json) &&
    typeof json['apiVersion'] === 'string' &&
    typeof json['kind'] === 'string'
  ) {
    return json as KubernetesObject
  }
  throw badInput(`${place} has no apiVersion and kind.`, next)
}

const quote = 0x22
const backslash = 0x5c
const openList = 0x5b
const closeList = 0x5d
const openObject = 0x7b
const closeObject = 0x7d
const placeholder = Buffer.from('0')

/** Cuts the objects out of the lists of the outermost object, and leaves a placeholder for each. */
class Splitter {
  readonly #source: string
  readonly #outer = new Pieces()
  #item: Pieces | null = null
  #depth = 0
  #isInList = false
  #isInString = false
  #isEscaped = false

  constructor(source: string) {
    this.#source = source
  }

  /** Returns the items that end in this chunk. */
  take(chunk: Uint8Array): readonly Uint8Array[] {
    const items: Uint8Array[] = []
    let from = 0
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at]
      if (this.#isInString) {
        this.#isInString = this.#isEscaped || byte !== quote
        this.#isEscaped = !this.#isEscaped && byte === backslash
      } else if (byte === quote) {
        this.#isInString = true
      } else if (byte === openList || byte === openObject) {
        this.#depth += 1
        if (this.#depth === 2) this.#isInList = byte === openList
        if (this.#depth !== 3 || !this.#isInList) continue
        this.#keep(chunk.subarray(from, at))
        this.#keep(placeholder)
        this.#item = new Pieces()
        from = at
      } else if (byte === closeList || byte === closeObject) {
        this.#depth -= 1
        if (this.#depth !== 2 || this.#item === null) continue
        this.#keep(chunk.subarray(from, at + 1))
        items.push(this.#item.joined())
        this.#item = null
        from = at + 1
      }
    }
    this.#keep(chunk.subarray(from))
    return items
  }

  rest(): Uint8Array {
    return this.#outer.joined()
  }

  #keep(piece: Uint8Array): void {
    const { listedBytesMax } = admissionLimits
    if ((this.#item ?? this.#outer).add(piece) <= listedBytesMax) return
    throw badInput(`${this.#source} has an object of more than ${listedBytesMax} bytes.`, next)
  }
}

class Pieces {
  readonly #pieces: Uint8Array[] = []
  #bytes = 0

  /** Copies the piece, so that it does not keep its whole chunk in memory. Returns the bytes so far. */
  add(piece: Uint8Array): number {
    this.#pieces.push(Buffer.from(piece))
    return (this.#bytes += piece.length)
  }

  joined(): Uint8Array {
    return Buffer.concat(this.#pieces)
  }
}
