/**
 * Packs receipt files into a set, which holds their common parts once (docs/reference/audit-formats.md#receipt-set). The receipts
 * of one listing mostly repeat genesis, the lineage, and the proof of the same people against the same state.
 */
import { tryParseJson } from '../../../base/parse-json.js'
import type { Steps } from '../../../base/steps.js'
import { isObject } from '../../../base/unknown-json.js'
import { canonicalText } from '../../signing/canonical-json.js'
import type { Json, JsonObject } from '../../signing/json.js'

export interface NamedReceipt {
  readonly changeId: string
  readonly file: Uint8Array
}

/** The member `state` of a receipt. The other fields place its root in the log. */
interface StateJson extends JsonObject {
  readonly records: JsonObject
  readonly nodes: readonly string[]
}

/** The files are trusted: this node has made them, or this edge has verified them. */
export function* packReceipts(receipts: readonly NamedReceipt[]): Steps<Uint8Array> {
  const values = new Values()
  const packed: Json[] = []
  for (const { changeId, file } of receipts) {
    const json = tryParseJson(new TextDecoder().decode(file))
    // The reader then asks for this file by itself, and says what is wrong with it.
    if (!isObject(json)) continue
    const members = Object.entries(json as JsonObject).map(([name, value]) => [
      name,
      name === 'state' ? values.addState(value as StateJson) : values.add(value),
    ])
    packed.push({ changeId, members: Object.fromEntries(members) as JsonObject })
    yield file.length
  }
  const texts = yield* values.texts()
  return Buffer.from(`{"receipts":${canonicalText(packed)},"values":[${texts.join()}]}`)
}

/** Gives each distinct value an index. */
class Values {
  /** By canonical text. For a state, that is the text without its records and nodes. */
  readonly #indexes = new Map<string, number>()
  readonly #states = new Map<number, readonly StateJson[]>()

  add(value: Json): number {
    const text = canonicalText(value)
    const index = this.#indexes.get(text) ?? this.#indexes.size
    this.#indexes.set(text, index)
    return index
  }

  /** Extracts of the same state become one, which proves the records of all. */
  addState(state: StateJson): number {
    const index = this.add({ ...state, records: {}, nodes: [] })
    this.#states.set(index, [...(this.#states.get(index) ?? []), state])
    return index
  }

  *texts(): Steps<readonly string[]> {
    const texts = [...this.#indexes.keys()]
    for (const [index, extracts] of this.#states) {
      const text = canonicalText({
        ...extracts[0],
        records: Object.fromEntries(extracts.flatMap(({ records }) => Object.entries(records))),
        nodes: [...new Set(extracts.flatMap(({ nodes }) => nodes))],
      })
      texts[index] = text
      yield text.length
    }
    return texts
  }
}
