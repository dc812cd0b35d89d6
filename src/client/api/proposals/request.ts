/** A change as its author describes it, before anything is read from the cluster. */
import {
  epochPath,
  isLayoutPath,
  limits,
  replacedAt,
  type Hex16,
  type Ms,
  type Op,
  type ProposeBody,
  type Tier,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { promotedIn } from '../../../base/stored-marks.js'
import { badInput } from '../../../base/failures.js'
import { counted, firstFew } from '../../../base/wording.js'
import { falseAlarmsIn, withFalseAlarms, withoutFalseAlarms } from '../../../domain/risk/index.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import type { ChangeView } from '../../../domain/queries/index.js'
import { stepText } from '../../../domain/flags/words/index.js'
import type { ProposedOp, ProposeInput } from '../messages.js'
import type { OpenedRevision } from '../../../domain/changes/index.js'

export interface ProposalRequest {
  readonly ops: readonly ProposedOp[]
  readonly title?: string
  /** The full reason. Its first line is the default title. */
  readonly reason?: string
  /** The ID token of a person who asks to join after a login. It becomes the last line of the reason. */
  readonly idToken?: string
  /** False alarms of the secret scanner. They become lines of the reason. */
  readonly notSecret?: readonly FalseAlarm[]
  /** The author has just entered the values, so a likely secret or a malformed flag is refused, whatever the rules say. */
  readonly isEntered?: boolean
  /** With `isEntered`: the paths whose values are taken from another change, so that the log has them already. */
  readonly copied?: readonly string[]
  /** The https URL of the change's ticket. */
  readonly ticket?: string
  /** The name of the standing approval that it uses. */
  readonly standing?: string
  /** Makes it a temporary change, which ends this long after it takes effect. */
  readonly lasts?: string
  /** It has no end, whatever `lasts` of an earlier revision or of a standing approval says. */
  readonly isPermanent?: boolean
  /** Paths that the change relies on. A missing revision is looked up. */
  readonly asserts: readonly { readonly path: string; readonly modRevision?: number }[]
  readonly dependsOn: readonly Hex16[]
  readonly deployment?: { readonly body: NonNullable<ProposeBody['deploy']> }
  readonly notBefore?: Ms
  /** The stages of a rollout. Default: those that the rules require. Without any, all readers get the change at once. */
  readonly stages?: NonNullable<ProposeBody['stages']>
  /** Fills in no stages. The nodes accept that for a rewrite, and to undo a rollback. */
  readonly isUnstaged?: boolean
  /** Other changes are proposed with it. Only one could hold a service's first values, so all get stages. */
  readonly isOneOfSeveral?: boolean
  /** The stages are those of an earlier revision. If the rules require more, they are extended instead of refused. */
  readonly isPlanCopied?: boolean
  /** The risk tier of the revision that this one replaces. Stages are filled in for at least this tier. */
  readonly earlierTier?: Tier
  readonly activate?: 'auto' | 'manual'
  readonly open?: string
  readonly use?: string
  readonly rollback?: ProposeBody['rollback']
  /** A break-glass change: the emergency rules apply, and it must be ratified afterwards. */
  readonly emergency?: true
  /** The change that this one rolls back. */
  readonly target?: ProposeBody['target']
  /** Proof that another cluster approved the change. */
  readonly origin?: NonNullable<ProposeInput['origin']>
  readonly sponsor?: string
  /** Accounts of the people who started the pipeline, such as `github:bob`. Their owners count as authors. */
  readonly requestedBy?: readonly string[]
  readonly provenance?: Partial<NonNullable<ProposeBody['provenance']>>
}

interface FalseAlarm {
  readonly path: string
  /** A mark that is copied from an earlier revision holds only for the value that it was made for. */
  readonly value?: Json
}

/** Returns the reason as it is signed, with a line for each false alarm among the writes. */
export function signedReason({
  reason,
  notSecret = [],
  ops,
  rollback,
}: ProposalRequest): string | undefined {
  if (notSecret.length === 0) return reason
  const writes = [...(rollback?.ops ?? []), ...ops].filter((op) => 'value' in op)
  const written = new Map(writes.map(({ path, value }) => [path, value]))
  const paths = notSecret.flatMap(({ path, value }) => {
    const now = written.get(path)
    if (now === undefined) return []
    return value === undefined || canonicalText(value) === canonicalText(now) ? path : []
  })
  return withFalseAlarms(reason, paths)
}

function falseAlarmsOf({ body, values, rationale }: OpenedRevision): readonly FalseAlarm[] {
  const marked = falseAlarmsIn(rationale)
  return [...body.ops, ...(body.rollback?.ops ?? [])].flatMap((op) => {
    if (!marked.has(op.path) || op.action === 'delete' || 'sealed' in op) return []
    const value = 'value' in op ? op.value : values.get(op.detached.digest)
    return value === undefined ? [] : { path: op.path, value }
  })
}

/** Returns the title, or else the first line of the reason, cut to 200 bytes of UTF-8 and between words if possible. */
export function titleOf(request: Pick<ProposalRequest, 'title' | 'reason'>): string | undefined {
  if (request.title !== undefined) return request.title
  const line = request.reason
    ?.split('\n')
    .map((each) => each.trim())
    .find((each) => each !== '')
  if (line === undefined || Buffer.byteLength(line) <= titleBytesMax) return line
  let kept = ''
  for (const character of line) {
    if (Buffer.byteLength(`${kept}${character}…`) > titleBytesMax) break
    kept += character
  }
  return `${kept.replace(/\s+\S*$/, '')}…`
}

const { titleBytesMax } = limits

type Write = Pick<Op, 'action' | 'path'>

/** A layout only says how a file is written, so no title counts it as a value. */
const valuesOf = <One extends Write>(ops: readonly One[], action: Op['action']): readonly One[] =>
  ops.filter((op) => op.action === action && !isLayoutPath(op.path))

/** Deletions come first, so that a title which is cut still has them. */
function titleOfBoth(deleted: string, verb: 'Set' | 'Update', written: string, end = ''): string {
  const others = written === '' ? '' : `, and ${verb.toLowerCase()} ${written}`
  const start = deleted === '' ? `${verb} ${written}` : `Delete ${deleted}${others}`
  return titleOf({ reason: start + end }) ?? ''
}

/** The default title of the use of a standing approval. */
export function titleOfWrites(ops: readonly (Op | ProposedOp)[]): string {
  const writes = ops.flatMap((op) => {
    if (op.action === 'delete') return []
    if (!('value' in op)) return op.path
    const text =
      typeof op.value === 'object'
        ? stepText(op.path, op.value)
        : canonicalText(op.value).replace(/^"([\w.:/@-]+)"$/, '$1')
    return text === undefined ? op.path : `${op.path} to ${text}`
  })
  const deleted = ops.flatMap(({ action, path }) => (action === 'delete' ? path : []))
  return titleOfBoth(deleted.join(', '), 'Set', writes.join(', '))
}

const namedMax = 3

/** The default title of edited values. It names them after the folder that has them all, and quotes none. */
export function titleOfEdits(ops: readonly Write[]): string {
  const deleted = valuesOf(ops, 'delete')
  const written = valuesOf(ops, 'put')
  const values = [...deleted, ...written]
  const folder = commonFolderOf(values.length > 0 ? values : ops)
  if (values.length === 0) return titleOfBoth('', 'Update', 'the order and quotes', ` in ${folder}`)
  const namesOf = (some: readonly Write[]): string =>
    firstFew(some, namedMax, ({ path }) => path.slice(folder.length))
  return titleOfBoth(namesOf(deleted), 'Update', namesOf(written), ` in ${folder}`)
}

function commonFolderOf(ops: readonly Write[]): string {
  let folder = ops[0]?.path.replace(/[^/]*$/, '') ?? '/'
  while (folder.length > 1 && ops.some(({ path }) => !path.startsWith(folder)))
    folder = folder.replace(/[^/]*\/$/, '')
  return folder
}

/** Adds to a default title that names no values, such as that of an import, how many are deleted. */
export function withDeletions(title: string, ops: readonly Write[]): string {
  const { length } = valuesOf(ops, 'delete')
  return length === 0 ? title : `${title} and delete ${counted(length, 'value')}`
}

/** Turns an existing revision into a request, as the starting point for a next revision or a similar change. */
export function requestOf(opened: OpenedRevision, opsAreReplaced: boolean): ProposalRequest {
  const { body, values, rationale } = opened
  const notSecret = falseAlarmsOf(opened)
  // A default title names the values, so it would misstate other ones.
  const isOutdated =
    opsAreReplaced && body.standing !== undefined && body.title === titleOfWrites(body.ops)
  // Other values are no promotion of the same changes.
  const earlierSources = opsAreReplaced ? promotedIn(rationale ?? '') : []
  return {
    ops: opsAreReplaced ? [] : opsOfRevision(body, values),
    ...(!isOutdated && { title: body.title }),
    ...definedFields({ reason: withoutFalseAlarms(rationale) }),
    ...(notSecret.length > 0 && { notSecret }),
    ...definedFields(opened, ['idToken']),
    // Drop the asserted revisions, so that they are read again. The restore epoch is asserted automatically.
    // A copy is based on the current values, so it replaces no rollout.
    asserts: (body.asserts ?? []).flatMap(({ path }) =>
      path === epochPath || replacedAt(path) !== undefined ? [] : { path },
    ),
    dependsOn: (body.dependsOn ?? []).filter((id) => !earlierSources.includes(id)),
    ...(body.deploy !== undefined && { deployment: { body: body.deploy } }),
    ...(body.schedule !== undefined && { notBefore: body.schedule.notBefore }),
    ...(body.stages !== undefined && { stages: body.stages, isPlanCopied: true }),
    ...definedFields(body, [
      'activate',
      'open',
      'use',
      'rollback',
      'target',
      'ticket',
      'lasts',
      'sponsor',
      'requestedBy',
      'provenance',
    ]),
  }
}

/** The tier that a change got may be higher than a preview says, for example if its risk report came too late. */
export function earlierTierOf({
  tier,
  explanation,
}: Pick<ChangeView, 'tier' | 'explanation'>): Pick<ProposalRequest, 'earlierTier'> {
  const isTooBold = explanation.blocked.some(({ code }) => code === 'STAGES_REQUIRED')
  return isTooBold && tier !== 'none' ? { earlierTier: tier } : {}
}

function opsOfRevision(body: ProposeBody, values: ReadonlyMap<string, Json>): ProposedOp[] {
  return body.ops.map((op): ProposedOp => {
    if (op.action === 'delete') return { action: 'delete', path: op.path }
    if ('sealed' in op) return { action: 'put', path: op.path, sealed: op.sealed }
    if ('value' in op) return { action: 'put', path: op.path, value: op.value }
    const value = values.get(op.detached.digest)
    if (value === undefined) {
      throw badInput(
        `The large value of ${op.path} is no longer stored.`,
        'Set it again with --set-file.',
      )
    }
    return { action: 'put', path: op.path, value, detach: true }
  })
}
