/** Compares what the histories have got accepted with what the real decoders know. */
import { bodyForms } from '../../../src/core/approval/bodies/decode-body.js'
import { proposeBody } from '../../../src/core/approval/bodies/propose.js'
import { policyDocument } from '../../../src/core/approval/documents/policy.js'
import { readersRow } from '../../../src/core/approval/documents/readers.js'
import { standingRow } from '../../../src/core/approval/documents/standing.js'
import { listLeafFields, type FormCheck } from '../../../src/core/approval/forms/shape.js'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import type { Outcome, Step } from './history.js'
import { exceptions, standingExceptions } from './model/exceptions.js'
import type { Ledger } from './model/ledger.js'
import { isChangePath, type Contents, type Deed } from './model/terms.js'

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
const wordsOf = (check: FormCheck): readonly string[] =>
  /must be one of (.*)/.exec(check('?', '')?.message ?? '')?.[1]?.split(', ') ?? []

const fieldsOf = (document: FormCheck, name: string): readonly string[] =>
  listLeafFields(document, name).flatMap(([field, check]) => [
    field,
    ...wordsOf(check).map((word) => `${field}=${word}`),
  ])

/** What the histories of one family should show, and the exceptions that they should need. */
interface Goals {
  readonly shown: readonly string[]
  readonly excused: readonly string[]
}

export const ofStanding: Goals = {
  shown: [
    'proposal standing',
    'proposal lasts',
    'end after stamp',
    'end after withdraw',
    ...['NOT_COVERED', 'SUSPENDED', 'QUOTA_EXCEEDED', 'FROZEN'].map((code) => `use ${code}`),
    ...fieldsOf(standingRow.check(featureLevelMax), 'standing'),
  ],
  excused: Object.keys(standingExceptions),
}

export const ofTrials: Goals = {
  shown: ['pass', 'fail', 'inconclusive', 'NOT_A_CHECKER', 'that activates', 'after a restore'].map(
    (one) => `trial ${one}`,
  ),
  excused: [],
}

export const ofReaders: Goals = {
  shown: [
    ...fieldsOf(readersRow.check(featureLevelMax), 'readers'),
    ...['after approve', 'after stamp', 'after rollback'].map((when) => `login ${when}`),
    'redaction after approve',
    ...['SPLITS_CHANGE', 'TRANSITION_NOT_ALLOWED', 'UNKNOWN_CHANGE'].map(
      (code) => `redaction ${code}`,
    ),
  ],
  excused: [],
}

function listsIn(
  contents: Contents,
): readonly { readonly paths: readonly string[]; readonly login?: object }[] {
  return Object.entries(contents).flatMap(([path, content]) =>
    path.startsWith('/sys/readers/') && content && 'value' in content
      ? (content.value as { paths: string[] })
      : [],
  )
}

const ofAllElse: Goals = {
  shown: [
    ...Object.keys(bodyForms).map((word) => `message ${word}`),
    ...deeds.map((what) => `deed ${what}`),
    ...fieldsOf(policyDocument, 'policy'),
    ...listLeafFields(proposeBody).flatMap(([field, check]) =>
      field === '.kind'
        ? wordsOf(check).map((kind) => `kind ${kind}`)
        : `proposal ${/\w+/.exec(field)?.[0] ?? ''}`,
    ),
  ].filter((one) => !ofStanding.shown.includes(one)),
  excused: Object.entries(exceptions).flatMap(([name, { levels }]) =>
    levels[1] === Infinity && !(name in standingExceptions) ? name : [],
  ),
}

export class Coverage {
  /** What no history has shown yet. */
  readonly missing: Set<string>
  /** The exceptions of the newest level that no history has needed yet. Some take thousands. */
  readonly unneeded: Set<string>

  constructor({ shown, excused }: Goals = ofAllElse) {
    this.missing = new Set(shown)
    this.unneeded = new Set(excused)
  }

  noteProposal(body: Uint8Array): void {
    if (this.missing.size === 0) return
    for (const field of Object.keys(JSON.parse(Buffer.from(body).toString()) as object))
      this.missing.delete(`proposal ${field}`)
  }

  /** A kind of change or a field of a document counts once a change has taken effect with it. */
  noteStep(step: Step, outcome: Outcome, { changes, excuses, wasRestored }: Ledger): void {
    for (const name of excuses.used) this.unneeded.delete(name)
    if (this.missing.size === 0) return
    if (outcome.refusal === null) this.missing.delete(`message ${step.word}`)
    else if ('standing' in step) this.missing.delete(`use ${outcome.refusal.code}`)
    if ('program' in step) {
      this.missing.delete(`trial ${outcome.refusal?.code ?? step.outcome ?? ''}`)
      if (outcome.deeds.length > 0)
        this.missing.delete(wasRestored ? 'trial after a restore' : 'trial that activates')
    }
    if (step.word === 'propose' && outcome.refusal) this.#noteLists(step.set, outcome.refusal.code)
    for (const { what, change, written } of outcome.deeds) {
      this.#noteLists(written, `after ${step.word}`)
      for (const list of listsIn(written)) this.#noteFields('readers', list)
      const { proposal, activated, uses } = changes.get(change) ?? {}
      this.missing.delete(`deed ${what}`)
      this.missing.delete(`kind ${proposal?.kind ?? ''}`)
      this.missing.delete(`${what} after ${step.word}`)
      this.#noteFields('standing', uses?.terms)
      this.#noteFields('policy', { format: 1, rules: activated?.rules })
    }
  }

  #noteLists(contents: Contents, how: string): void {
    for (const { paths, login } of listsIn(contents)) {
      if (login) this.missing.delete(`login ${how}`)
      if (paths.some(isChangePath)) this.missing.delete(`redaction ${how}`)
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
