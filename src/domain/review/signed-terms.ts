/**
 * Words each signed field of a proposal, for the terminal, the page and MCP. The types demand a row for every field, so
 * that nobody signs one that nothing shows.
 */
import {
  clockPath,
  findLackedSecrets,
  isAbortOnly,
  keepsOldSecret,
  isSealedJson,
  kindOfPath,
  limits,
  replacedAt,
  replacedBy,
} from '../../core/approval/index.js'
import type { Op, OriginReport, ProposeBody } from '../../core/approval/index.js'
import { counted } from '../../base/wording.js'
import { requestSummaryText } from '../rollouts/index.js'
import { membersOf } from '../../base/unknown-json.js'
import { lapseTexts } from '../deployments/words/index.js'
import { canonicalText, sha256OfText, type Json } from '../../core/signing/index.js'
import type { SignedRevision } from '../differences/index.js'
import {
  changeMark,
  escapeLine,
  joinPhrases,
  phrase,
  type Phrase,
  type TimeText,
} from '../wording/index.js'
import { stageText } from '../rollouts/words/index.js'

export interface SignedTerm {
  /** Set for the terms that a short review joins or leaves out. */
  readonly kind?: 'first-stage' | 'later-stage' | 'sealed-text' | 'sealed-json'
  readonly name: string
  readonly lines: readonly Phrase[]
}

export interface TermContext {
  readonly body: ProposeBody
  readonly timeText: TimeText
  /** Formats the times that a document has in milliseconds, in the reader's time zone. */
  readonly momentText: TimeText
  /** The title of the change that a rollback undoes. */
  readonly targetTitle?: string | undefined
  /** What the reader's own clone says about the commits that the change deploys. */
  readonly deploymentNotes?: readonly SignedTerm[]
}

/** These two also cover the members of a union, such as the kinds of a stage. */
type Field<T> = T extends unknown ? keyof T : never
type Value<T, F> = T extends unknown ? (F extends keyof T ? NonNullable<T[F]> : never) : never

/** Stands in place of a wording: where the field is shown instead, or why it need not be. */
type Exemption = string

interface Row<V> {
  readonly shown: ((value: V, context: TermContext) => readonly SignedTerm[]) | Exemption
  /** The field's name in the difference between two revisions, and the text that is compared. The caller escapes it. */
  readonly compared: readonly [name: string, text: ComparedText<V>] | Exemption
}

type ComparedText<V> = (
  value: V,
  context: SignedRevision & Pick<TermContext, 'timeText'>,
) => string | undefined

const inHeading = 'It is in the heading.'
const withAuthor = 'It is in the line of the author.'
const neverChanges = 'A change keeps it in every revision.'
const inRevisionSentence = 'The sentence about a new revision says it.'
const ownTerm = 'It has a term of its own.'
const followsFromId = 'The nodes take only that of the change with this id, which is shown.'

const replacementText =
  'An approval also asks to roll that change back first. The old values below are those from before it: replicas have them until this change reaches them, and after its rollback.'

function exempt(why: Exemption): Row<unknown> {
  return { shown: why, compared: why }
}

/** Terms and differences are listed in this order, but the terms of `originFields` come first. */
const rows: { readonly [F in keyof ProposeBody]-?: Row<Value<ProposeBody, F>> } = {
  v: exempt('It has one value.'),
  clusterId: exempt('A revision of another cluster is refused before anything is shown.'),
  keyId: exempt('The nodes take only a key of the author, who is shown.'),
  notAfter: exempt('It has done its work once the proposal is in the log.'),
  previousDigest: exempt('The nodes take only that of the revision before.'),
  changeId: { shown: inHeading, compared: neverChanges },
  kind: {
    // The heading names the kind.
    shown: (kind, { body }) => {
      const texts = kind === 'emergency' ? lapseTexts(body.base) : []
      return texts.length === 0
        ? []
        : [{ name: 'emergency', lines: ['If it is not ratified in time:', ...texts] }]
    },
    compared: neverChanges,
  },
  revision: { shown: inHeading, compared: inRevisionSentence },
  base: { shown: 'It gives the old values of the diff.', compared: inRevisionSentence },
  person: {
    shown: (_, { body }) => term('author', authorPhrase(body)),
    compared: inRevisionSentence,
  },
  title: { shown: inHeading, compared: ['title', String] },
  rationaleDigest: {
    shown: 'The reason itself is shown.',
    compared: ['reason', (digest, { rationale }) => rationale ?? digest],
  },
  ticket: {
    shown: (ticket, { body }) =>
      term('ticket', [{ as: 'ticket', text: escapeLine(ticket) }, ` ${claimOf(body.person)}`]),
    compared: ['ticket', String],
  },
  sponsor: { shown: withAuthor, compared: ['asked by', String] },
  requestedBy: {
    // Nodes cannot verify who started a job. They only prevent the named people from approving.
    shown: (accounts, { body }) => {
      const these = accounts.length === 1 ? 'this account' : 'one of these accounts'
      return term(
        'started by',
        `${accounts.map(escapeLine).join(', ')}, as ${escapeLine(body.person)} claims. A person who is registered with ${these} cannot approve.`,
      )
    },
    compared: ['requested by', (accounts) => accounts.join(', ')],
  },
  provenance: { shown: withAuthor, compared: ['written by', json] },
  standing: {
    shown: (standing) => term('under', phrase`the standing approval ${name(standing)}`),
    compared: ['standing approval', String],
  },
  lasts: {
    shown: (lasts) =>
      term('ends', `${lasts} after it takes effect; the earlier values then return by themselves`),
    compared: ['ends after', String],
  },
  activate: {
    shown: (how) =>
      how === 'manual' ? term('activation', 'manual, with `countersign activate`') : [],
    compared: ['activation', (how) => (how === 'manual' ? 'by hand' : undefined)],
  },
  schedule: {
    shown: (schedule, { timeText }) =>
      term('not before', wordFields(schedule, { notBefore: timeText })),
    compared: ['not before', ({ notBefore }, { timeText }) => timeText(notBefore)],
  },
  stages: {
    shown: (stages) =>
      stages.flatMap((stage, at) =>
        term(
          at === 0 ? 'first to' : 'then to',
          wordFields(stage, {
            share: () => stageText(stage),
            labels: () => stageText(stage),
            bake: (bake) => ` for ${bake}`,
          }),
        ).map((one): SignedTerm => ({ ...one, kind: at === 0 ? 'first-stage' : 'later-stage' })),
      ),
    compared: ['stages', json],
  },
  open: {
    shown: (open) => term('open', `at most ${open} to collect approvals`),
    compared: ['open for', String],
  },
  use: {
    shown: (use) => term('use', `at most ${use} to activate after approval`),
    compared: ['usable for', String],
  },
  rollback: {
    shown: (rollback, { body }) => {
      const plan = wordFields(rollback, {
        plan: String,
        until: (until) =>
          isAbortOnly(body)
            ? ', only until the last stage begins; after that, none'
            : `, for ${until} at most`,
        triggers: (metrics) => `, also by the metrics ${metrics.map(escapeLine).join(', ')}`,
        ops: 'They are shown and compared like those of the change.',
      })
      const keepsSecret =
        rollback.plan === 'inverse' && keepsOldSecret(body) && body.ops.some((op) => 'sealed' in op)
      return keepsSecret
        ? term('rollback', plan, 'Its author says that a secret which it replaces stays valid.')
        : term('rollback', plan)
    },
    compared: ['rollback', ({ ops: _ops, ...rest }) => json(rest)],
  },
  dependsOn: {
    shown: (ids) => term('depends on', joinPhrases(ids.map(wholeId))),
    compared: ['only after', (ids) => ids.join(', ')],
  },
  asserts: {
    shown: (asserts) =>
      asserts.flatMap((asserted) => {
        const replaced = replacedAt(asserted.path)
        if (replaced !== undefined && replaced === replacedBy({ asserts })) {
          return term('replaces', phrase`${wholeId(replaced)}. ${replacementText}`)
        }
        return term(
          'relies on',
          wordFields(asserted, { path: code, modRevision: (index) => ` at index ${index}` }),
        )
      }),
    compared: ['relies on', json],
  },
  ops: {
    // The diff shows the values. These terms show the times in them as dates.
    shown: (_, context) => [...freezeTerms(context), ...clockTerms(context)],
    compared: 'The writes are compared path by path.',
  },
  deploy: {
    shown: (deploy, { body, deploymentNotes = [] }) => {
      const lines = wordFields(deploy, {
        repository: code,
        from: (commit) => phrase`${code(commit)} ..`,
        to: code,
        artifact: (digest) => phrase`artifact ${code(digest)}`,
      })
      return [{ name: 'deploys', lines: [...lines, claimOf(body.person)] }, ...deploymentNotes]
    },
    compared: ['deployment', json],
  },
  target: {
    shown: (target, { targetTitle }) =>
      term('rolls back', [
        wordFields(target, {
          changeId: (id) => phrase`change ${wholeId(id)}`,
          contentDigest: followsFromId,
        }),
        targetTitle === undefined ? '' : phrase` "${name(targetTitle)}"`,
      ]),
    compared: ['takes back', json],
  },
  origin: {
    shown: (origin, { body }) => [
      ...term(
        'origin',
        wordFields(origin, {
          from: escapeLine,
          changeId: (id) => `: change ${id}`,
          contentDigest: followsFromId,
          stood: (stood) =>
            body.kind === 'rollback' && stood === '0s'
              ? ', rolled back there'
              : `, active there for ${stood}`,
          // The nodes check the proof when the change is proposed.
          proofDigest: () => ' (verified, except that no other change has written its paths there)',
          secrets: ownTerm,
          report: ownTerm,
        }),
      ),
      ...originReportTerms(origin.report),
      ...originSecretTerms(body),
    ],
    compared: ['proven by', json],
  },
}

const fields = Object.keys(rows) as readonly (keyof ProposeBody)[]
const originFields: typeof fields = ['person', 'requestedBy', 'ticket', 'target', 'origin']

/** Says who proposed the change, and what it goes back to. */
export function originTerms(context: TermContext): readonly SignedTerm[] {
  return fieldTerms(originFields, context)
}

/** Words every other field that is not in the heading or the diff. */
export function conditionTerms(context: TermContext): readonly SignedTerm[] {
  const others = fields.filter((field) => !originFields.includes(field))
  return [...fieldTerms(others, context), ...sealedTerms(context)]
}

export function fieldTerms(chosen: typeof fields, context: TermContext): readonly SignedTerm[] {
  return chosen.flatMap((field) => {
    const { shown } = rows[field] as Row<unknown>
    const value = context.body[field]
    return value === undefined || typeof shown === 'string' ? [] : shown(value, context)
  })
}

/** Returns the text of each field by which revisions are compared, or undefined for a field that is not set. */
export function comparedTexts(
  revision: SignedRevision,
  timeText: TimeText,
): ReadonlyMap<string, string | undefined> {
  const texts = fields.flatMap((field) => {
    const { compared } = rows[field] as Row<unknown>
    const value = revision.body[field]
    if (typeof compared === 'string') return []
    const [label, toText] = compared
    const text = value === undefined ? undefined : toText(value, { ...revision, timeText })
    return [[label, text] as const]
  })
  return new Map(texts)
}

/** Words the fields that are set, in the order of `wording`, which must name every field of a nested object. */
function wordFields<T extends object>(
  nested: T,
  wording: NoInfer<{ readonly [F in Field<T>]: ((value: Value<T, F>) => Phrase) | Exemption }>,
): readonly Phrase[] {
  const all = wording as Readonly<Record<string, ((value: unknown) => Phrase) | Exemption>>
  return Object.entries(all).flatMap(([field, word]) => {
    const value = membersOf(nested)[field]
    return value === undefined || typeof word === 'string' ? [] : [word(value)]
  })
}

function originReportTerms(report: OriginReport | undefined): readonly SignedTerm[] {
  if (report === undefined) return []
  const lines = wordFields(report, {
    replicas: (counts) =>
      wordFields(counts, {
        applied: (count) => `${count} of `,
        reached: (count) => `${counted(count, 'replica')} ran it, `,
        failed: (count) => `${count} failed`,
      }),
    requests: (requests) => `with the change, ${requestSummaryText(requests)}`,
    requestsBefore: (requests) => `before it, ${requestSummaryText(requests)}`,
    leftOut: (paths) =>
      `not carried${paths.length < limits.originLeftOutMax ? '' : ', perhaps among others'}: ${paths.map(escapeLine).join(', ')}`,
  })
  const all = [
    ...(report.replicas === undefined ? ['no replica reported on it'] : []),
    ...lines,
    ...(report.replicas !== undefined && report.requests === undefined
      ? ['no counts of requests']
      : []),
    "(the courier's word from when it proposed this; not verified)",
  ]
  return [{ name: 'there', lines: all }]
}

function originSecretTerms(body: ProposeBody): readonly SignedTerm[] {
  const lacked = new Set(findLackedSecrets(body))
  return (body.origin?.secrets ?? []).flatMap((path) =>
    term(
      'own secret',
      lacked.has(path)
        ? phrase`${code(path)} is missing. The change waits until somebody adds it with \`countersign revise --seal\`, which ends all approvals.`
        : phrase`${code(path)} was added here by ${escapeLine(body.person)}`,
    ),
  )
}

function authorPhrase({ person, sponsor, provenance }: ProposeBody): Phrase {
  // A pipeline is an agent without a model. Its sponsor answers for it, and need not have started the job.
  const role = /^none\b/.test(provenance?.model ?? '') ? 'sponsored' : 'asked'
  const parts: Phrase[] = [escapeLine(person)]
  if (sponsor !== undefined) parts.push(`${role} by ${escapeLine(sponsor)}`)
  if (provenance !== undefined) {
    parts.push(
      wordFields(provenance, {
        model: (model) => (model === 'none' ? '' : phrase`written by ${name(model)} `),
        tool: (tool) => phrase`through ${name(tool)}`,
        promptDigest: 'It says what the author used. Nothing reads it.',
      }),
    )
  }
  return parts.length === 1 ? joinPhrases(parts) : [joinPhrases(parts), ` ${claimOf(person)}`]
}

/** Marks what only the author has signed, and nobody has verified. */
function claimOf(person: string): string {
  return `(as ${escapeLine(person)} claims)`
}

function freezeTerms({ body: { ops, rollback }, momentText }: TermContext): readonly SignedTerm[] {
  return [...ops, ...(rollback?.ops ?? [])].flatMap((op, at) => {
    const isFreeze = kindOfPath(op.path) === 'freeze' && 'value' in op
    const { from, until } = membersOf(isFreeze ? op.value : null)
    if (typeof from !== 'number' || typeof until !== 'number') return []
    const when = at < ops.length ? '' : ', after a rollback'
    return [...term('frozen from', momentText(from) + when), ...term('until', momentText(until))]
  })
}

export function clockTerms({ body, momentText }: TermContext): readonly SignedTerm[] {
  return body.ops.flatMap((op) => {
    if (op.path !== clockPath || !('value' in op) || typeof op.value !== 'number') return []
    return term(
      'clock',
      `The cluster's time goes back to ${momentText(op.value)}.`,
      'Deadlines and waits follow the new time. Nothing that has ended reopens.',
    )
  })
}

/** Reviewers cannot read sealed values, but can compare their fingerprints with the author. */
function sealedTerms({ body: { ops, rollback } }: TermContext): readonly SignedTerm[] {
  const listSealed = (list: readonly Op[], where: string): SignedTerm[] =>
    list.flatMap((op) => {
      if (!('sealed' in op)) return []
      const isJson = isSealedJson(op.sealed.ciphertext)
      return term('sealed', [
        `${escapeLine(op.path)}${where}: `,
        wordFields(op.sealed, {
          ciphertext: (text) => `fingerprint ${sha256OfText(text).slice(0, 16)}`,
          keyReference: (key) => `, key ${escapeLine(key)}`,
        }),
        isJson ? '. It is JSON, so it can hide further settings' : '',
      ]).map((one): SignedTerm => ({ ...one, kind: isJson ? 'sealed-json' : 'sealed-text' }))
    })
  return [...listSealed(ops, ''), ...listSealed(rollback?.ops ?? [], ' in the rollback plan')]
}

function term(label: string, ...lines: readonly Phrase[]): readonly SignedTerm[] {
  return [{ name: label, lines }]
}

/** Authors choose change ids, so two can share a prefix. */
function wholeId(id: string): Phrase {
  return changeMark(id, id)
}

function code(text: string): Phrase {
  return { as: 'code', text: escapeLine(text) }
}

function name(text: string): Phrase {
  return { as: 'name', text: escapeLine(text) }
}

function json(value: object): string {
  return canonicalText(value as Json)
}
