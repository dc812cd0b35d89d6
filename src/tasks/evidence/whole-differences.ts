/** Keeps the old and the new value of every path that a row writes, which the row's own difference only sums up. */
import { isRedactedContent, redactedText } from '../../base/redacted.js'
import { escapeLine, revealingJson } from '../../domain/wording/index.js'
import type { WrittenContent } from '../../domain/differences/index.js'

/** Characters of all values in `differences.csv`. Exceeded: further values are only in the proof. See docs/reference/limits.md#evidence. */
const valuesLengthMax = 128_000_000

export interface PathWrite {
  readonly path: string
  readonly content: WrittenContent
  readonly previousModRevision: number | undefined
}

/** A side is JSON, or a remark in brackets. */
export type WholeDifference = Readonly<Record<'path' | 'before' | 'after', string>>

const notSet = '(not set)'

export class WholeDifferences {
  readonly #latest = new Map<string, { readonly revision: number; readonly text: string }>()
  #room = valuesLengthMax

  /** Takes the writes in the order of the log. A receipt has no old values, so those come from earlier rows. */
  add(written: readonly PathWrite[], revision: number): readonly WholeDifference[] {
    return written.map(({ path, content, previousModRevision }) => {
      const known = this.#latest.get(path)
      const isKnown = known !== undefined && known.revision === previousModRevision
      const earlier = isKnown ? known.text : '(not in this list)'
      const after = this.#textOf(content)
      this.#latest.set(path, { revision, text: after })
      return { path: escapeLine(path), before: previousModRevision === 0 ? notSet : earlier, after }
    })
  }

  #textOf(content: WrittenContent): string {
    if (content.kind === 'deleted') return notSet
    if (content.kind === 'sealed') return isRedactedContent(content) ? redactedText : '(sealed)'
    if (!('value' in content)) return '(signed, but not in the proof)'
    const text = revealingJson(JSON.stringify(content.value))
    if (text.length > this.#room) return '(only in the proof)'
    this.#room -= text.length
    return text
  }
}
