/**
 * Keeps redacted content out of the rows. The head of the proof has the receipt of each redaction, so an exporter cannot
 * hide a change that nobody has redacted.
 */
import { changesRedactedBy, documentsIn, type ProposeBody } from '../../core/approval/index.js'
import type { Receipt } from '../../core/audit/receipt/index.js'
import { redactedContent } from '../../base/redacted.js'
import { canonicalText, sha256OfText } from '../../core/signing/index.js'
import { openParts } from '../../domain/changes/index.js'
import { valueIn, writtenAt } from '../../domain/differences/index.js'
import type { PathWrite } from './whole-differences.js'

export class Redactions {
  readonly changeIds = new Set<string>()
  /** The log index of the latest redaction. */
  #index = 0
  /** The digests of the values that a change in the list shows. */
  readonly #shown = new Set<string>()

  /** `receipt` must have been checked. */
  add({ revision, parts, leaf }: Receipt): void {
    const { ops } = JSON.parse(new TextDecoder().decode(revision.body)) as ProposeBody
    const entries = [...writtenAt(ops, openParts(parts))].flatMap(([path, content]) =>
      'value' in content ? { path, content } : [],
    )
    const changeIds = documentsIn('readers', entries).flatMap(changesRedactedBy)
    for (const changeId of changeIds) this.changeIds.add(changeId)
    if (changeIds.length > 0) this.#index = Math.max(this.#index, Number(leaf['ri']))
  }

  /** Takes the changes in the order of the log. */
  ofChange(changeId: string, written: readonly PathWrite[]): readonly PathWrite[] {
    if (this.changeIds.has(changeId)) return written.map(hidden)
    for (const write of this.#index === 0 ? [] : written) this.#shown.add(digestOf(write))
    return written
  }

  /**
   * A receipt does not say whose value a rollback restored. None restores a value that is redacted already, so only
   * those from before a redaction must hide what no other row shows.
   */
  ofRollback(written: readonly PathWrite[], index: number): readonly PathWrite[] {
    if (index > this.#index) return written
    return written.map((write) => (this.#shown.has(digestOf(write)) ? write : hidden(write)))
  }
}

const hidden = (write: PathWrite): PathWrite =>
  valueIn(write.content) === undefined ? write : { ...write, content: redactedContent }

const digestOf = ({ path, content }: PathWrite): string =>
  sha256OfText(canonicalText([path, valueIn(content) ?? null]))
