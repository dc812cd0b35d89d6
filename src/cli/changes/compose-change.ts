/** From a request to a message that is ready to be signed, based on the current values. */
import { isPath, type Op, type ProposeBody } from '../../approval/index.js'
import {
  composePropose,
  diffOps,
  diffWayBack,
  messageLifeMs,
  readCurrent,
  type Composed,
  type CountersignClient,
  type CurrentEntries,
  type OpenedRevision,
  type ProposeInput,
} from '../../client/index.js'
import { decodeDetached, detachedDigest, type Json } from '../../signing/index.js'
import type { DiffView } from '../../state-machine/index.js'
import { titleOf, type ChangeRequest } from './change-request.js'
import { badInput, usage } from '../failures.js'
import { momentText } from '../parse-moment.js'
import type { Reviewed } from '../present/review.js'
import { findChangeIds } from './open-change.js'
import type { Author } from '../session.js'

export interface ComposedChange {
  readonly message: Composed<ProposeBody>
  readonly reviewed: Reviewed
  /** The revision that it replaces. */
  readonly previous?: OpenedRevision
}

/** `next`: a further revision of a change that exists, or a new one with an id of its own. */
export async function composeChange(
  client: CountersignClient,
  request: ChangeRequest,
  author: Author,
  next?: Pick<ProposeInput, 'changeId' | 'revision' | 'previousDigest'>,
): Promise<ComposedChange> {
  if (request.ops.length === 0) {
    throw usage('Nothing to change was given.', 'Add --set, --delete or --file.')
  }
  const title = titleOf(request)
  if (title === undefined) {
    throw usage(
      'A title is missing.',
      'Add --title "...", or --reason "...": its first line becomes the title.',
    )
  }
  if (request.emergency === true && request.reason === undefined) {
    throw usage(
      'An emergency change needs a reason.',
      'Add --reason "...". The people who ratify it will read it.',
    )
  }
  const paths = request.ops.map((op) => op.path)
  const bad = [...paths, ...request.asserts.map((each) => each.path)].find(isNoPath)
  if (bad !== undefined) {
    throw badInput(
      `"${bad}" is not a path.`,
      'A path looks like /prod/payments/timeout_ms: letters, digits and . _ ~ - in each segment.',
    )
  }
  const [notAfter, current, dependsOn, asserts, accountable] = await Promise.all([
    client.notAfter(),
    readCurrent(client, paths),
    findChangeIds(client, request.dependsOn),
    assertsOf(client, request),
    accountability(client, request, author.person),
  ])
  refusePassed(request, notAfter - messageLifeMs)
  const message = composePropose({
    ...author,
    ...next,
    notAfter,
    title,
    ops: request.ops,
    base: current.base,
    ...(asserts.length === 0 ? {} : { asserts }),
    ...(dependsOn.length === 0 ? {} : { dependsOn }),
    ...(request.deployment === undefined ? {} : { deploy: request.deployment.body }),
    ...(request.notBefore === undefined ? {} : { notBefore: request.notBefore }),
    ...(request.stages === undefined ? {} : { stages: request.stages }),
    ...(request.activate === undefined ? {} : { activate: request.activate }),
    ...(request.open === undefined ? {} : { open: request.open }),
    ...(request.use === undefined ? {} : { use: request.use }),
    ...(request.rollback === undefined ? {} : { rollback: request.rollback }),
    ...(request.emergency === true ? { kind: 'emergency' } : {}),
    ...(request.target === undefined ? {} : { kind: 'rollback', target: request.target }),
    ...(request.reason === undefined ? {} : { rationale: request.reason }),
    ...accountable,
  })
  return { message, reviewed: reviewOf(message, current, request) }
}

/** Where the cluster's time is ahead, a start that is to come has passed already. */
function refusePassed({ notBefore }: ChangeRequest, clusterMs: number): void {
  if (notBefore === undefined || notBefore <= Date.now() || notBefore > clusterMs) return
  throw badInput(
    `The cluster's time is ahead: it is already ${momentText(clusterMs)} there. The change would not wait until ${momentText(notBefore)}.`,
    "Set the cluster's time back first: `countersign clock set-back`.",
  )
}

/** What the author reads before signing is taken from the bytes to be signed, not from the input. */
function reviewOf(
  message: Composed<ProposeBody>,
  current: CurrentEntries,
  { reason, deployment }: ChangeRequest,
): Reviewed {
  const values = new Map<string, Json>()
  for (const bytes of message.detached) {
    const part = decodeDetached(bytes)
    if (part.kind === 'ok') values.set(detachedDigest(bytes), part.value)
  }
  const ops: readonly Op[] = message.body.ops
  const diff: readonly DiffView[] = diffOps({ ops, values }, current)
  return {
    body: message.body,
    contentDigest: message.digest,
    diff,
    rollbackDiff: diffWayBack({ body: message.body, values }),
    missing: [],
    ...(reason === undefined ? {} : { rationale: reason }),
    ...(deployment?.risk === undefined ? {} : { deploymentRisk: deployment.risk }),
  }
}

async function assertsOf(
  client: CountersignClient,
  request: ChangeRequest,
): Promise<{ readonly path: string; readonly modRevision: number }[]> {
  const written = new Set(request.ops.map((op) => op.path))
  const twice = request.asserts.find(({ path }) => written.has(path))
  if (twice !== undefined) {
    throw badInput(
      `${twice.path} is both written and asserted.`,
      'Remove the assert. Every path that a change writes is checked anyway.',
    )
  }
  const unknown = request.asserts.filter(({ modRevision }) => modRevision === undefined)
  if (request.asserts.length === 0) return []
  const { base } = await readCurrent(
    client,
    unknown.map(({ path }) => path),
  )
  const found = new Map(base.map(({ path, modRevision }) => [path, modRevision]))
  return request.asserts.map(({ path, modRevision }) => ({
    path,
    modRevision: modRevision ?? found.get(path) ?? 0,
  }))
}

/** An agent must name who asked and what wrote the change; a human need not. */
async function accountability(
  client: CountersignClient,
  request: ChangeRequest,
  person: string,
): Promise<{ sponsor?: string; provenance?: NonNullable<ProposeBody['provenance']> }> {
  const document = await personDocument(client, person)
  const agent = document?.['kind'] === 'agent'
  const registered = document?.['sponsor']
  const sponsor =
    request.sponsor ?? (agent && typeof registered === 'string' ? registered : undefined)
  const { provenance } = request
  if (!agent && provenance === undefined) return sponsor === undefined ? {} : { sponsor }
  if (provenance?.model === undefined) {
    throw usage(
      `${person} is an agent: say which model wrote the change.`,
      'Add --model <name>. --tool and --prompt-file are optional.',
    )
  }
  return {
    ...(sponsor === undefined ? {} : { sponsor }),
    provenance: {
      model: provenance.model,
      promptDigest: provenance.promptDigest ?? 'none',
      tool: provenance.tool ?? 'countersign-cli',
    },
  }
}

async function personDocument(
  client: CountersignClient,
  person: string,
): Promise<Readonly<Record<string, Json>> | undefined> {
  const { entries } = await readCurrent(client, [`/sys/people/${person}`])
  const content = entries.get(`/sys/people/${person}`)?.content
  if (content?.kind !== 'value') return undefined
  const { value } = content
  return typeof value === 'object' && value !== null && !Array.isArray(value)
    ? (value as Readonly<Record<string, Json>>)
    : undefined
}

function isNoPath(text: string): boolean {
  return !isPath(text)
}
