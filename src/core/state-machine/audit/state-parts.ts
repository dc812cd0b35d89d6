/**
 * Encodes the state's records as attachments (detached parts) for the first leaves of an audit log. The format is lines
 * of `["<key>",<record>]` in key order, cut into parts of equal length, even in the middle of a line.
 */
import { compareCodeUnits } from '../../signing/json.js'
import { isProven, type State } from '../state/state.js'

/** No larger than the parts of a command, so that the size limits of storage and transport hold. */
const partBytes = 512 * 1024

export type StatePartRecord = readonly [key: string, value: Uint8Array]

export function encodeStateParts(state: State): readonly Uint8Array[] {
  const records = state
    .tables()
    .filter(({ name }) => isProven(name))
    .flatMap((table) => [...table.records()])
    .sort(([a], [b]) => compareCodeUnits(a, b))
  const lines = records.map(encodeLine)
  const length = lines.reduce((sum, line) => sum + line.length, 0)
  const whole = new Uint8Array(length)
  let at = 0
  for (const line of lines) {
    whole.set(line, at)
    at += line.length
  }
  const parts: Uint8Array[] = []
  for (let from = 0; from < length; from += partBytes) {
    parts.push(whole.slice(from, from + partBytes))
  }
  return parts
}

function encodeLine([key, value]: StatePartRecord): Uint8Array {
  const head = new TextEncoder().encode(`[${JSON.stringify(key)},`)
  const line = new Uint8Array(head.length + value.length + 2)
  line.set(head)
  line.set(value, head.length)
  line.set(lineEnd, head.length + value.length)
  return line
}

const lineEnd = new TextEncoder().encode(']\n')
