/**
 * Routes for reviewing and signing in the browser. A change is served with its signed bytes and the previous values at
 * its paths, so that the client can compute the diff without trusting this node. The response contains values, so only
 * callers that may read the configuration on this port get it.
 */
import type { FastifyInstance, FastifyRequest, RouteShorthandOptions } from 'fastify'
import {
  commandBytesMaxFor,
  limits,
  linesAt,
  type Group,
  type Id,
} from '../../../../core/approval/index.js'
import { definedFields } from '../../../../base/defined-fields.js'
import { CountersignError } from '../../../../base/errors.js'
import { unlessRefused } from '../../../../base/failures.js'
import type { Preview } from '../../../../client/api/index.js'
import { paced } from '../../../../base/pacing.js'
import type { Steps } from '../../../../base/steps.js'
import { timeSlices } from '../../../../base/time-slices.js'
import type { ConfigCallers } from '../../../node/config/index.js'
import type { ConfigReads } from '../../../node/ports/index.js'
import {
  envelopeFromJson,
  envelopeToJson,
  fromBase64,
  payloadWord,
  toBase64,
  verifyPreview,
  verifyStrict,
  type Envelope,
  type Json,
  type PayloadWord,
} from '../../../../core/signing/index.js'
import type {
  ChangeView,
  CommentView,
  EntryView,
  TrialView,
} from '../../../../domain/queries/index.js'
import type { CheckResultView, CheckView } from '../../../../core/state-machine/index.js'
import { isNoise, requireSigned, weighMessage, type AccessReads } from '../../access/index.js'
import {
  admit,
  Encoded,
  fromThrown,
  pageOnly,
  readFor,
  refuseOtherPages,
  senderOf,
  sendJson,
} from '../../http/index.js'
import { changesPage, readInSlices } from '../../reading/index.js'
import { warnedChange, withServiceWarnings } from '../../review-warnings/index.js'
import type { Fleet } from '../../replicas/index.js'
import { messageBytesMax, proposalBytesMax } from '../limits.js'
import type { ReaderOf } from '../page/page-reader.js'
import type { SignedMessage } from '../../../../wire/index.js'

/** A signed message as JSON: `envelope` in DSSE form, and the parts that it names by digest in base64. */
type SignedJson<T> = Omit<T, 'envelope' | 'detached'> & {
  readonly envelope: Json
  readonly detached: readonly string[]
}

type ResultsJson<View> = Omit<View, 'results'> & {
  readonly results: readonly SignedJson<CheckResultView>[]
}

export interface ChangeAnswer {
  readonly change: Omit<
    ChangeView,
    'revisions' | 'decisions' | 'actions' | 'reports' | 'checks' | 'trials' | 'comments'
  > & {
    readonly [K in 'revisions' | 'decisions' | 'actions' | 'reports']: readonly SignedJson<
      ChangeView[K][number]
    >[]
  } & {
    readonly checks?: readonly ResultsJson<CheckView>[]
    readonly trials?: readonly ResultsJson<TrialView>[]
    readonly comments?: readonly SignedJson<CommentView>[]
  }
  /** The current entries at the change's paths or, once it is active, the entries that it replaced. */
  readonly before: readonly Pick<EntryView, 'path' | 'modRevision' | 'content' | 'changeId'>[]
  /** The members of each group in the change's rules, limited to the caller and the people who have signed. */
  readonly groups: Readonly<Record<Id, readonly Id[]>>
  readonly revision: number
}

/** An item of `details.candidates` in UNKNOWN_CHANGE, when several ids begin with the given digits. */
export type ChangeCandidate = Pick<
  ChangeView,
  'changeId' | 'title' | 'state' | 'author' | 'openedAt' | 'end'
>

const changeSchema = {
  params: {
    type: 'object',
    properties: { changeId: { type: 'string', pattern: '^[0-9a-f]{4,32}$' } },
  },
  querystring: {
    type: 'object',
    additionalProperties: false,
    properties: { asker: { type: 'string', pattern: '^[a-z0-9][a-z0-9-]{0,62}$' } },
  },
} as const

export function addChangeRoute(
  server: FastifyInstance,
  { of: readerOf, callers }: { readonly callers: ConfigCallers; readonly of: ReaderOf },
  replicas: Fleet,
  wallMs: () => number,
): void {
  server.get<{ Params: { changeId: string }; Querystring: { asker?: string } }>(
    '/changes/:changeId',
    { schema: changeSchema, config: pageOnly },
    async (request, reply) => {
      admit(request, callers)
      const { changeId } = request.params
      const { value } = await readInSlices(
        readerOf(request).node,
        readFor(reply),
        (now: () => ConfigReads) =>
          changeAnswer(
            now,
            replicas,
            changeId,
            { asker: request.query.asker, nowMs: wallMs() },
            readerOf(request).node.filter().seesAllOf,
          ),
      )
      const change = await withServiceWarnings(replicas, value.change, value.change.changeId)
      return sendJson(reply, { ...value, change })
    },
  )
}

/** Throws UNKNOWN_CHANGE. */
function* changeAnswer(
  now: () => ConfigReads,
  replicas: Fleet,
  given: string,
  { asker, nowMs }: { readonly asker: Id | undefined; readonly nowMs: number },
  maySee: (path: string) => boolean,
): Steps<Omit<ChangeAnswer, 'before'> & { readonly before: Encoded }> {
  const found = given.length === 32 ? [] : yield* candidatesFor(now, given)
  const changeId = found[0]?.changeId ?? given
  const change =
    found.length > 1 ? undefined : yield* paced(() => now().change(changeId, asker, 'all', nowMs))
  if (change === undefined) throw unknownChange(given, found)
  const groups = groupsAround(now(), change, asker)
  const revision = now().status().appliedIndex
  const before = yield* entriesBefore(now, change, revision)
  const warned = yield* warnedChange(now, replicas, change, maySee)
  yield 0
  return { change: shown(warned), before, groups, revision }
}

/** Proposers choose the ids of their changes, so many ids may share a prefix. */
const candidatesMax = 20

function candidatesFor(
  now: () => ConfigReads,
  idPrefix: string,
): Steps<readonly ChangeCandidate[]> {
  return changesPage(now, { idPrefix, limit: candidatesMax }, (summary) => {
    const { changeId, title, state, author, openedAt, end } = summary
    return { changeId, title, state, author, openedAt, ...(end && { end }) }
  })
}

function unknownChange(changeId: string, candidates: readonly ChangeCandidate[]): CountersignError {
  if (candidates.length === 0) {
    const message = `There is no change ${changeId}.`
    return new CountersignError('UNKNOWN_CHANGE', message, { details: { changeId } })
  }
  const message = `Several change ids begin with ${changeId}. Give more digits.`
  return new CountersignError('UNKNOWN_CHANGE', message, { details: { changeId, candidates } })
}

/** A client needs these memberships to compute the effect of one more signature. */
function groupsAround(
  reads: ConfigReads,
  { rules, decisions, actions, explanation, review, wayBack: rollback }: ChangeView,
  asker: Id | undefined,
): ChangeAnswer['groups'] {
  const people = new Set([asker, ...[...decisions, ...actions].map(({ person }) => person)])
  const lines = [
    ...rules.flatMap(({ rule }) => [linesAt(rule, 'high'), rule.veto]),
    explanation.seats,
    review?.seats,
    ...(rollback?.by.map(({ lines }) => lines) ?? []),
  ]
  const names = new Set(lines.flatMap((each = []) => each.map(({ group }) => group)))
  return Object.fromEntries(
    [...names].map((name) => {
      const content = reads.get(`/sys/groups/${name}`, 'tree')?.content
      const group = content !== undefined && 'value' in content ? content.value : null
      const { members = [] } = (group ?? {}) as Partial<Group>
      return [name, members.filter((member) => people.has(member))]
    }),
  )
}

function shown({ checks, trials, comments, ...change }: ChangeView): ChangeAnswer['change'] {
  return {
    ...change,
    revisions: change.revisions.map(withText),
    decisions: change.decisions.map(withText),
    actions: change.actions.map(withText),
    reports: change.reports.map(withText),
    ...(comments && { comments: comments.map(withText) }),
    ...(trials && {
      trials: trials.map((trial) => ({ ...trial, results: trial.results.map(withText) })),
    }),
    ...(checks && {
      checks: checks.map((check) => ({ ...check, results: check.results.map(withText) })),
    }),
  }
}

function withText<
  T extends { readonly envelope: Envelope; readonly detached: readonly Uint8Array[] },
>(signed: T): SignedJson<T> {
  const { envelope, detached, ...rest } = signed
  return { ...rest, envelope: envelopeToJson(envelope), detached: detached.map(toBase64) }
}

/** Encodes one entry per step, because each may be large. Writes after `revision` do not affect the result. */
function* entriesBefore(
  now: () => ConfigReads,
  { paths, activation }: ChangeView,
  revision: number,
): Steps<Encoded> {
  const asOf = activation?.index ?? revision + 1
  const encoded: Buffer[] = []
  for (const path of paths) {
    yield 0
    const entry = entryBefore(now(), path, asOf, activation === undefined)
    if (entry === undefined) continue
    yield 0
    const json = Buffer.from(JSON.stringify(entry))
    encoded.push(json)
    yield json.length
  }
  return new Encoded(encoded)
}

function entryBefore(
  reads: ConfigReads,
  path: string,
  before: number,
  mayBeCurrent: boolean,
): ChangeAnswer['before'][number] | undefined {
  const entry = mayBeCurrent ? reads.get(path, 'tree') : undefined
  if (entry !== undefined && entry.modRevision < before) return entry
  const [row] = reads.history(path, { limit: 1, before })
  if (row === undefined || row.content.kind === 'deleted') return undefined
  return { path, modRevision: row.modRevision, content: row.content, changeId: row.changeId }
}

/**
 * Accepts signed messages over HTTP, so that people can propose and decide in a browser. The signature authenticates
 * the sender, and a login counts for nothing here. This port only verifies that a registered key signed the message. The
 * leader checks everything else, as it does for every message.
 */
export interface MessagesPort {
  readonly callers: ConfigCallers
  /** Forwards the message to the leader. Rejects if the leader refuses it. */
  readonly submit: (message: SignedMessage) => Promise<object>
  /** Returns how the leader would respond to the message, and its risk. `readToken` is the caller's token. */
  readonly preview: (message: SignedMessage, readToken?: string) => Promise<Preview>
  /** The rate limit on unauthenticated messages from one reader, or else from one address. */
  readonly noise: { waitMs(address: string): number; charge(address: string): void }
}

/** The message types that this port accepts: proposals, actions and comments on changes, and key acknowledgements. */
const acceptedTypes: readonly PayloadWord[] = [
  ...(['propose', 'approve', 'reject', 'revoke', 'ratify', 'withdraw'] as const),
  ...(['activate', 'rollback', 'stage', 'comment', 'ack'] as const),
]

/** Detached parts: one per op's value, one for the reason, and one for a proof from another cluster. */
const partsMax = limits.opsMax + 2

/** There is no diff here, because the page computes it from the bytes that it signs. */
export type PreviewAnswer = Pick<
  Preview,
  'result' | 'rules' | 'explanation' | 'wayBack' | 'risk' | 'warnings' | 'timing' | 'forecast'
>

const messageSchema = {
  body: {
    type: 'object',
    additionalProperties: false,
    required: ['envelope'],
    properties: {
      envelope: { type: 'object' },
      detached: { type: 'array', maxItems: partsMax, items: { type: 'string' }, default: [] },
    },
  },
} as const

interface Body {
  readonly envelope: Json
  readonly detached: readonly string[]
}

/** A preview reveals information about values, so the caller must also be admitted by `readers`. */
export function addMessageRoutes(
  server: FastifyInstance,
  node: AccessReads,
  port: MessagesPort,
  readers: { readonly callers: ConfigCallers; readonly of: ReaderOf },
): void {
  const { submit, preview } = port
  const guarded = {
    ...senderChecks(port, readers.of),
    schema: messageSchema,
    bodyLimit: proposalBytesMax,
    config: pageOnly,
  }
  server.post<{ Body: Body }>('/messages', guarded, async ({ body }) => {
    const message = await inOwnSlice(() => messageIn(body, acceptedTypes))
    // Without this check, any caller of this port could use up the rate limit that the leader applies to this node.
    await requireSigned(node, message.envelope, verifyStrict, 'local')
    return submit(message)
  })
  server.post<{ Body: Body }>('/previews', guarded, async (request): Promise<PreviewAnswer> => {
    admit(request, readers.callers)
    const message = await inOwnSlice(() => messageIn(request.body, ['propose']))
    await requireSigned(node, message.envelope, verifyPreview, 'local')
    const seen = await preview(message, readers.of(request).token)
    const { result, rules, risk } = seen
    return {
      result,
      rules,
      risk,
      ...definedFields(seen, ['explanation', 'wayBack', 'warnings', 'timing', 'forecast']),
    }
  })
}

/** The checks of every route that takes something signed. */
export function senderChecks(
  { callers, noise }: MessagesPort,
  readerOf: ReaderOf,
): RouteShorthandOptions {
  // Many people can share an address, so a stranger's forgeries must not count against known readers.
  const senders = new WeakMap<FastifyRequest, string>()
  return {
    // These checks run before the body is read.
    onRequest: (request, _reply, done) => {
      admit(request, callers, 'http.messages')
      refuseOtherPages(request)
      const sender = readerOf(request).name ?? senderOf(request)
      senders.set(request, sender)
      refuseNoisy(noise.waitMs(sender))
      done()
    },
    onError: (request, _reply, thrown, done) => {
      if (isNoise(fromThrown(thrown).code)) noise.charge(senders.get(request) ?? request.ip)
      done()
    },
  }
}

/** Runs `work` in its own event-loop iteration. Parsing, decoding and forwarding a megabyte are each slow. */
async function inOwnSlice<T>(work: () => T): Promise<T> {
  await timeSlices.next()
  const result = work()
  await timeSlices.next()
  return result
}

function refuseNoisy(waitMs: number): void {
  if (waitMs === 0) return
  const message = `Too many messages without a valid signature. Wait ${waitMs} ms.`
  throw new CountersignError('RATE_LIMITED', message, { details: { retryAfterMs: waitMs } })
}

function messageIn(body: Body, accepted: readonly PayloadWord[]): SignedMessage {
  const { envelope } = unlessRefused(envelopeFromJson(body.envelope))
  const word = payloadWord(envelope.type)
  if (word === null || !accepted.includes(word)) {
    throw new CountersignError('BAD_TYPE', `This route accepts only ${accepted.join(', ')}.`)
  }
  if (word !== 'propose') requireWithin(JSON.stringify(body).length, messageBytesMax)
  const detached = body.detached.map((text) => {
    const part = fromBase64(text)
    if (part !== null) return part
    throw new CountersignError('BODY_INVALID', 'A detached part is not strict base64.')
  })
  const bytes = detached.reduce((sum, part) => sum + part.length, envelope.body.length)
  requireWithin(bytes, commandBytesMaxFor(envelope.body))
  weighMessage({ envelope, detached })
  return { envelope, detached }
}

function requireWithin(size: number, limit: number): void {
  if (size <= limit) return
  const message = `The message has ${size} bytes, and the limit is ${limit}.`
  throw new CountersignError('TOO_LARGE', message, { details: { size, limit } })
}
