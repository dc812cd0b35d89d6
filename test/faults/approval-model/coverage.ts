/** Compares what the histories have got accepted with what the real decoders know. */
import { bodyForms } from '../../../src/approval/bodies/decode-body.js'
import { proposeBody } from '../../../src/approval/bodies/propose.js'
import { policyDocument } from '../../../src/approval/documents/policy.js'
import { listLeafFields, type Check } from '../../../src/approval/forms/shape.js'
import type { Outcome, Step } from './history.js'
import { exceptions } from './model/exceptions.js'
import type { Ledger } from './model/ledger.js'
import type { Deed } from './model/terms.js'

const deeds: readonly Deed['what'][] = [
  'activate',
  'roll back',
  'lapse',
  'widen',
  'freeze',
  'heal',
  'ratify',
  'alarm',
  'restore',
]

/** A decoder names the words that it takes when it refuses another. */
const wordsOf = (check: Check): readonly string[] =>
  /must be one of (.*)/.exec(check('?', '')?.message ?? '')?.[1]?.split(', ') ?? []

export class Coverage {
  /** What no history has shown yet. */
  readonly missing = new Set([
    ...Object.keys(bodyForms).map((word) => `message ${word}`),
    ...deeds.map((what) => `deed ${what}`),
    ...listLeafFields(policyDocument, 'policy').flatMap(([field, check]) => [
      field,
      ...wordsOf(check).map((word) => `${field}=${word}`),
    ]),
    ...listLeafFields(proposeBody).flatMap(([field, check]) =>
      field === '.kind'
        ? wordsOf(check).map((kind) => `kind ${kind}`)
        : `proposal ${/\w+/.exec(field)?.[0] ?? ''}`,
    ),
  ])

  /** The exceptions of the newest level that no history has needed yet. Some take thousands. */
  readonly unneeded = new Set(
    Object.entries(exceptions).flatMap(([name, { levels }]) =>
      levels[1] === Infinity ? name : [],
    ),
  )

  noteProposal(body: Uint8Array): void {
    if (this.missing.size === 0) return
    for (const field of Object.keys(JSON.parse(Buffer.from(body).toString()) as object))
      this.missing.delete(`proposal ${field}`)
  }

  /** A kind of change or a field of a rule counts once a change has taken effect with it. */
  noteStep({ word }: Step, outcome: Outcome, { changes, excuses }: Ledger): void {
    for (const name of excuses.used) this.unneeded.delete(name)
    if (this.missing.size === 0) return
    if (outcome.refusal === null) this.missing.delete(`message ${word}`)
    for (const { what, change } of outcome.deeds) {
      const { proposal, activated } = changes.get(change) ?? {}
      this.missing.delete(`deed ${what}`)
      this.missing.delete(`kind ${proposal?.kind ?? ''}`)
      this.#noteFields('policy', { format: 1, rules: activated?.rules })
    }
  }

  #noteFields(at: string, value: unknown): void {
    this.missing.delete(at)
    if (typeof value === 'string') this.missing.delete(`${at}=${value}`)
    if (typeof value !== 'object' || value === null) return
    for (const [name, inner] of Object.entries(value))
      this.#noteFields(Array.isArray(value) ? `${at}[]` : `${at}.${name}`, inner)
  }
}
