/** Finds the standing approvals that cover a request. Whether one is still in force is for the nodes to say. */
import {
  allowsValue,
  coversOps,
  durationMs,
  isId,
  isStepOn,
  isSystemPath,
  mayUse,
  sharesPath,
  standingPrefix,
  standingWrittenBy,
  stepsIn,
  type Group,
  type Id,
  type Op,
  type Person,
  type StandingApproval,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { isStepOf, stepOf, stepsAmong } from '../../../domain/flags/index.js'
import { actionsText, choosersText } from '../../../domain/governance/index.js'
import { outdatedStepsText } from '../../../domain/flags/words/index.js'
import { compareCodeUnits } from '../../../core/signing/index.js'
import type { ProposedOp } from '../messages.js'
import { entriesAt } from '../current-entries.js'
import type { CountersignClient } from '../types.js'
import { titleOf, titleOfWrites, type ProposalRequest } from './request.js'
import { readFlagAt, type FlagSource } from './stored-flag.js'

export interface NamedStanding {
  readonly name: Id
  /** The change that put the document. */
  readonly changeId: string
  readonly document: StandingApproval
}

export interface FoundUses<Request> {
  /** The approvals that cover the request, each with the request as its use. The best one comes first. */
  readonly uses: readonly { readonly approval: NamedStanding; readonly request: Request }[]
  /** A sentence on each approval that nearly covers it. Safe to print. */
  readonly misses: readonly string[]
}

export async function readStandingApprovals(
  client: Pick<CountersignClient, 'list'>,
): Promise<readonly NamedStanding[]> {
  const { value: entries } = await client.list(standingPrefix)
  return entries.flatMap(({ path, changeId, content }) => {
    const document = standingWrittenBy([{ ...content, path }])
    const name = path.slice(standingPrefix.length)
    return document === undefined || !isId(name) ? [] : { name, changeId, document }
  })
}

/** A caller that shows the node's warning about outdated steps turns `namesOutdated` off. */
export async function findUses<Request extends ProposalRequest>(
  client: FlagSource & Pick<CountersignClient, 'list'>,
  request: Request,
  person: Id,
  { namesOutdated = true } = {},
): Promise<FoundUses<Request>> {
  const paths = request.ops.map(({ path }) => path).sort(compareCodeUnits)
  const isPossible = request.target === undefined && !paths.some(isSystemPath)
  const all = isPossible ? await readStandingApprovals(client) : []
  const near = all.filter(({ document }) => sharesPath(document, paths))
  const uses: { approval: NamedStanding; request: Request }[] = []
  const misses: string[] = []
  for (const approval of near.sort((a, b) => rankOf(a.document) - rankOf(b.document))) {
    const { name, document } = approval
    const ops = coveredOps(document, request.ops) ?? (await asStep(client, document, request.ops))
    const isNamed = await namesPerson(client, document, person)
    const miss = (why: string): number => misses.push(`The standing approval ${name} ${why}.`)
    const unfit = whyTermsDiffer(document, request)
    if (ops === undefined) {
      const outdated = request.ops.find((op) => hasOutdatedStep(document, op))
      if (isNamed && !outdated) miss(`only lets you ${actionsText(document)}`)
      if (isNamed && outdated && namesOutdated) misses.push(outdatedStepsText(name, outdated.path))
    } else if (!isNamed) miss(`is only for ${choosersText(document)}`)
    else if (unfit !== undefined) miss(unfit)
    else uses.push({ approval, request: requestOfUse(approval, { ...request, ops }) })
  }
  return { uses, misses }
}

/** Returns the ops if they write one of the approval's shares, and alter nothing else in the flag. */
async function asStep(
  source: FlagSource,
  approval: StandingApproval,
  ops: readonly ProposedOp[],
): Promise<readonly ProposedOp[] | undefined> {
  const [op, other] = ops
  if (op === undefined || !('value' in op) || other !== undefined) return undefined
  // A kill switch must not wait for the flag's history.
  const steps = stepsIn(approval).filter(
    (one) => one.path === op.path && isStepOn(one, op.value, op.value),
  )
  const flag = steps.length === 0 ? undefined : await readFlagAt(source, op.path)
  if (flag?.path !== op.path || flag.lacksRules) return undefined
  return steps.some((one) => isStepOn(one, flag.value, op.value)) ? ops : undefined
}

/** Reports whether the approval has a copy with the percentage that the op writes, but with other rules around it. */
function hasOutdatedStep({ choices = [] }: StandingApproval, op: ProposedOp): boolean {
  const wanted = 'value' in op ? stepOf(op.path, op.value) : undefined
  if (wanted === undefined) return false
  const steps = choices
    .flat()
    .flatMap((one) =>
      one.path === op.path && 'values' in one ? (stepsAmong(one.path, one.values) ?? []) : [],
    )
    .filter(({ percent }) => percent === wanted.percent)
  return steps.length > 0 && !steps.some((step) => isStepOf(step, wanted.value))
}

/** A choice needs nobody else, and one without `lasts` adds no end that the author has not asked for. */
function rankOf({ forms, lasts }: StandingApproval): number {
  return (forms === undefined ? 0 : 2) + (lasts === undefined ? 0 : 1)
}

export function requestOfUse<Request extends ProposalRequest>(
  { name, document }: Pick<NamedStanding, 'name' | 'document'>,
  request: Request,
): Request & { readonly title: string } {
  return {
    ...request,
    standing: name,
    title: titleOf(request) ?? titleOfWrites(request.ops),
    ...definedFields({ lasts: request.lasts ?? document.lasts }),
    ...(document.stages === 'none' && { isUnstaged: true }),
  }
}

/** Returns the ops as the approval covers them. A typed `5` or `false` also stands for that text, as in a .env file. */
function coveredOps(
  approval: StandingApproval,
  given: readonly ProposedOp[],
): readonly ProposedOp[] | undefined {
  const puts = given
    .filter((op) => 'value' in op)
    .map(({ action, path, value }) => ({ action, path, value }) satisfies Op)
    .sort((a, b) => compareCodeUnits(a.path, b.path))
  if (puts.length < given.length) return undefined
  const spellings = (approval.choices ?? [[]]).map((choice) =>
    puts.map((op, at) => {
      const allowed = choice[at]
      const { value } = op
      if (typeof value === 'object' || (allowed && allowsValue(allowed, value))) return op
      return { ...op, value: String(value) }
    }),
  )
  return [puts, ...spellings].find((ops) => coversOps(approval, ops))
}

async function namesPerson(
  client: Pick<CountersignClient, 'get'>,
  approval: StandingApproval,
  person: Id,
): Promise<boolean> {
  const groupPath = (name: Id): string => `/sys/groups/${name}`
  const personPath = `/sys/people/${person}`
  const entries = await entriesAt(client, [personPath, ...approval.groups.map(groupPath)])
  const valueAt = (path: string): unknown => {
    const content = entries.get(path)?.content
    return content?.kind === 'value' ? content.value : undefined
  }
  // The nodes have validated the documents, so the casts are safe.
  return mayUse(approval, person, {
    person: () => valueAt(personPath) as Person | undefined,
    group: (name) => valueAt(groupPath(name)) as Group | undefined,
  })
}

/** The result completes "The standing approval NAME ...". */
function whyTermsDiffer(
  { lasts, forms }: StandingApproval,
  request: ProposalRequest & { readonly replaces?: string },
): string | undefined {
  if (request.emergency === true)
    return 'needs no emergency for these values, unless it is suspended or frozen'
  if (request.rollback !== undefined) return 'covers no rollback plan of your own'
  if (lasts !== undefined) {
    const isLonger =
      request.isPermanent === true || durationMs(request.lasts ?? lasts) > durationMs(lasts)
    if (isLonger) return `covers these values for at most ${lasts}`
  }
  if (forms !== undefined) return undefined
  const { stages, isPlanCopied, notBefore, open, use, replaces, activate, dependsOn } = request
  if (stages !== undefined && isPlanCopied !== true) return 'covers no stages of your own'
  const isTimed = (notBefore ?? open ?? use ?? replaces) !== undefined
  return isTimed || activate === 'manual' || dependsOn.length > 0
    ? 'covers only changes that take effect at once'
    : undefined
}
