/** Turns a request into a message that is ready to be signed, based on the current values. */
import { withIdToken } from '../../../base/stored-marks.js'
import {
  features,
  listOfPart,
  abortOnlyPlan,
  hasFeature,
  predates,
  isId,
  isPath,
  pathAdvice,
  type ProposeBody,
  type Tier,
} from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError } from '../../../base/errors.js'
import { failure } from '../../../base/failures.js'
import { isObject } from '../../../base/unknown-json.js'
import { plainWritesOf } from '../../../domain/risk/index.js'
import { decodeDetached, detachedDigest, type Json } from '../../../core/signing/index.js'
import type { DiffView } from '../../../domain/queries/index.js'
import { checkArgument } from '../arguments/check-argument.js'
import * as forms from '../arguments/forms.js'
import { composePropose, type Composed, type ProposeInput } from '../messages.js'
import { diffOps, diffRollbackPlan, type CurrentEntries } from '../../../domain/changes/index.js'
import { requireLevel, readCurrent, readLevel } from '../current-entries.js'
import type { CountersignClient } from '../types.js'
import { maySkipStages, type FolderSource } from './skipped-stages.js'
import { withUsersKept } from './kept-users.js'
import { refuseMalformedFlags } from './malformed-flags.js'
import { refusalOfSecrets } from './plain-secrets.js'
import { choosePlan, dependsOnTier, readStagingRules } from './plan.js'
import { signedReason, titleOf, type ProposalRequest } from './request.js'
import { deploymentAt } from '../../../domain/deployments/index.js'

/** With `list`, the policies are read and the stages that they require are filled in. */
export type ProposalSource = Pick<CountersignClient, 'get' | 'notAfter'> & FolderSource

export interface Proposal {
  readonly message: Composed<ProposeBody>
  /** The reason whose digest the message has. */
  readonly rationale?: string
  readonly diff: readonly DiffView[]
  /** The writes of the change's explicit rollback plan. */
  readonly rollbackDiff: readonly DiffView[]
  /** The change that wrote each path's current value, as the node reports it. */
  readonly writers: ReadonlyMap<string, string>
  /** The detached values of the message, by digest. */
  readonly values: ReadonlyMap<string, Json>
}

/** `changeId` selects an existing change to revise, or fixes the id of a new one. */
export interface ProposalAuthor extends Pick<
  ProposeInput,
  'clusterId' | 'person' | 'keyId' | 'changeId' | 'revision' | 'previousDigest'
> {
  /**
   * Returns the risk tier of a draft, from a preview. It is called only if the required stages depend on the tier.
   * Without an answer, the stages for high risk are filled in.
   */
  readonly rate?: (draft: Composed<ProposeBody>) => Promise<Tier | undefined>
  /**
   * Returns whether a preview accepts a draft without stages. It is called only for what may be the first values of a
   * service. Without it, they get stages.
   */
  readonly isAccepted?: (draft: Composed<ProposeBody>) => Promise<boolean>
}

/** A request of which only the writes are required, with a title or a reason. */
export type ProposalInput = Pick<ProposalRequest, 'ops'> & Partial<ProposalRequest>

/** Reads the current values and rules, and composes a proposal that fits them. Throws INPUT_INVALID. */
export async function composeProposal(
  client: ProposalSource,
  request: ProposalInput,
  author: ProposalAuthor,
): Promise<Proposal> {
  const { asserts = [], dependsOn = [], ...rest } = checkArgument(forms.request, request, 'request')
  const title = titleOf(rest)
  if (title === undefined) {
    throw failure('INPUT_INVALID', '`request.title` is missing.', 'Give a title or a reason.')
  }
  return composeComplete(
    checkArgument(forms.proposalSource, client, 'client'),
    { ...rest, title, asserts, dependsOn },
    checkArgument(forms.author, author, 'author'),
  )
}

async function composeComplete(
  client: ProposalSource,
  request: ProposalRequest & { readonly title: string },
  { rate, isAccepted, ...author }: ProposalAuthor,
): Promise<Proposal> {
  const paths = request.ops.map((op) => op.path)
  const bad = [...paths, ...request.asserts.map((each) => each.path)].find(
    (text): boolean => !isPath(text),
  )
  if (bad !== undefined) {
    throw failure('INPUT_INVALID', `"${bad}" is not a path.`, pathAdvice(bad))
  }
  const reading = readCurrent(client, paths)
  const [notAfter, current, asserts, { askedBy, ...accountable }, rollback, rules] =
    await Promise.all([
      client.notAfter(),
      reading,
      assertsOf(client, request),
      accountability(client, request, author.person),
      request.rollback ?? planOfRevocation(client, request, reading),
      readStagingRules(client, request, reading),
    ])
  const { title, dependsOn } = request
  const { idToken } = request
  const reason = signedReason(askedBy === undefined ? request : withAsker(request, askedBy))
  const rationale = idToken === undefined ? reason : (reason ?? 'Asks to join.')
  const signed = idToken === undefined ? reason : withIdToken(rationale ?? '', idToken)
  // Until the last stage, other replicas still run the old values. So even a change without a rollback can be aborted.
  const isRotation = rollback?.plan === 'none'
  const rolloutOf = (stages: ProposeBody['stages']): Pick<ProposeBody, 'stages' | 'rollback'> =>
    definedFields({
      stages,
      rollback: isRotation && stages ? { ...rollback, ...abortOnlyPlan } : rollback,
    })
  // A kill switch must work whatever else is wrong, and its values have been reviewed already.
  const isFresh = request.isEntered === true && (request.standing ?? request.target) === undefined
  const ops = isFresh ? withUsersKept(request, current) : request.ops
  const composeWith = (stages: ProposeBody['stages']) =>
    composePropose({
      ...author,
      notAfter,
      title,
      ops,
      base: current.base,
      ...(asserts.length !== 0 && { asserts }),
      ...(dependsOn.length !== 0 && { dependsOn }),
      ...(request.deployment !== undefined && { deploy: request.deployment.body }),
      ...definedFields(request, ['notBefore', 'activate', 'open', 'use', 'ticket', 'standing']),
      ...(request.isPermanent !== true && definedFields(request, ['lasts'])),
      ...rolloutOf(stages),
      ...(request.emergency === true && { kind: 'emergency' }),
      ...(request.target !== undefined && { kind: 'rollback', target: request.target }),
      ...definedFields({
        rationale: signed,
        requestedBy: request.requestedBy,
        origin: request.origin,
      }),
      ...accountable,
    })
  const draft = composeWith(choosePlan(request, rules, undefined))
  // The writes of a rollback are in the log already.
  const fresh = request.target === undefined ? draft.body : { ...draft.body, ops: [] }
  const secret = await refusalOfSecrets(client, plainWritesOf(fresh, draft.detached), request)
  if (secret !== null) throw CountersignError.fromRefusal(secret)
  if (isFresh) await refuseMalformedFlags(client, ops, request.copied)
  const tier = dependsOnTier(rules) ? await rate?.(draft) : undefined
  let message = tier === undefined ? draft : composeWith(choosePlan(request, rules, tier))
  if (isAccepted && message.body.stages && (await maySkipStages(client, request, rules, current))) {
    const plain = composeWith(undefined)
    if (await isAccepted(plain)) message = plain
  }
  // A lower level would take these, but could not abort the stages, or would skip the rules for the members of a list.
  const hasParts = request.target === undefined && request.ops.some(isSealedPart)
  if (hasParts || (isRotation && message.body.stages))
    await requireLevel(client, features.rotations)
  return { message, ...definedFields({ rationale }), ...differencesOf(message, current) }
}

const isSealedPart = (op: ProposalRequest['ops'][number]): boolean =>
  'sealed' in op && listOfPart(op.path) !== undefined

/** Derives the diffs from the bytes to be signed, not from the input, so that the author reviews what is signed. */
function differencesOf(
  { body, detached }: Composed<ProposeBody>,
  current: CurrentEntries,
): Omit<Proposal, 'message'> {
  const values = new Map<string, Json>()
  for (const bytes of detached) {
    const part = decodeDetached(bytes)
    if (part.kind === 'ok') values.set(detachedDigest(bytes), part.value)
  }
  return {
    values,
    diff: diffOps({ ops: body.ops, values }, current),
    rollbackDiff: diffRollbackPlan({ body, values }),
    writers: new Map([...current.entries].map(([path, { changeId }]) => [path, changeId])),
  }
}

async function assertsOf(
  client: ProposalSource,
  request: ProposalRequest,
): Promise<{ readonly path: string; readonly modRevision: number }[]> {
  const written = new Set(request.ops.map((op) => op.path))
  const deleted = new Set(request.ops.flatMap((op) => (op.action === 'delete' ? op.path : [])))
  // A deletion is written again by asserting that its path is missing.
  const twice = request.asserts.find(
    ({ path, modRevision }) => written.has(path) && !(deleted.has(path) && modRevision === 0),
  )
  if (twice !== undefined) {
    throw failure(
      'INPUT_INVALID',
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

/**
 * Disables rollback for a change that revokes a deployment or replaces a secret. Otherwise a rollback, which needs fewer
 * people, could bring either back. With the features `safeguards` and `retiredSecrets` the nodes enforce this themselves.
 * A lower level gets no error here, because a revocation must never wait for a raise.
 */
async function planOfRevocation(
  client: ProposalSource,
  { ops, lasts, standing }: ProposalRequest,
  reading: Promise<CurrentEntries>,
): Promise<ProposeBody['rollback']> {
  const { entries } = await reading
  const isRotation = ops.some((op) => {
    const old = entries.get(op.path)?.content
    if (old === undefined || op.action === 'delete') return false
    if (old.kind !== 'sealed') return 'sealed' in op
    return !('sealed' in op) || op.sealed.ciphertext !== old.ciphertext
  })
  if (isRotation && (lasts ?? standing) === undefined) {
    const level = await readLevel(client)
    if (!predates(level, 'rotations') && !hasFeature(level, 'retiredSecrets'))
      return { plan: 'none' }
  }
  if (!ops.some(({ action, path }) => action === 'delete' && deploymentAt(path))) return undefined
  const level = await readLevel(client)
  return predates(level, 'safeguards') && !predates(level, 'rollback')
    ? { plan: 'none' }
    : undefined
}

function withAsker(request: ProposalRequest, asker: string): ProposalRequest {
  const claim = `The author claims that ${asker} asked for this change.`
  return {
    ...request,
    reason: request.reason === undefined ? claim : `${request.reason}\n${claim}`,
  }
}

/**
 * Returns the sponsor and provenance of a proposal. An agent must state both; a human need not. `askedBy` is a name that
 * was given as the sponsor, and that the nodes would refuse as such.
 */
async function accountability(
  client: ProposalSource,
  request: ProposalRequest,
  person: string,
): Promise<Pick<ProposeBody, 'sponsor' | 'provenance'> & { readonly askedBy?: string }> {
  const document = await personDocument(client, person)
  const agent = document?.['kind'] === 'agent'
  const registered = typeof document?.['sponsor'] === 'string' ? document['sponsor'] : undefined
  const { sponsor = registered } = request
  const isClaim = sponsor !== registered
  const people = definedFields({
    sponsor: registered,
    askedBy: isClaim && sponsor !== person ? sponsor : undefined,
  })
  if (request.sponsor !== undefined) await refuseUnfitSponsor(client, request.sponsor)
  const { provenance } = request
  if (!agent && provenance === undefined) return people
  if (provenance?.model === undefined) {
    throw failure(
      'USAGE',
      `${person} is registered as a pipeline or AI agent: say which model wrote the change.`,
      'Add --model <name>. --tool and --prompt-file are optional.',
      { missingOption: 'model' },
    )
  }
  return {
    ...people,
    provenance: {
      model: provenance.model,
      promptDigest: provenance.promptDigest ?? 'none',
      tool: provenance.tool ?? 'countersign-cli',
    },
  }
}

/** Approvers see the sponsor's name, so it must be an active human who can answer for the change. */
async function refuseUnfitSponsor(client: ProposalSource, sponsor: string): Promise<void> {
  const document = isId(sponsor) ? await personDocument(client, sponsor) : undefined
  if (document?.['kind'] === 'human' && document['status'] === 'active') return
  throw failure(
    'INPUT_INVALID',
    `The sponsor "${sponsor}" is ${document === undefined ? 'not a person of this cluster' : 'not an active human'}.`,
    'Name an active human: `countersign people` lists them.',
  )
}

async function personDocument(
  client: ProposalSource,
  person: string,
): Promise<Readonly<Record<string, Json>> | undefined> {
  const { entries } = await readCurrent(client, [`/sys/people/${person}`])
  const content = entries.get(`/sys/people/${person}`)?.content
  if (content?.kind !== 'value') return undefined
  const { value } = content
  return isObject(value) ? value : undefined
}
