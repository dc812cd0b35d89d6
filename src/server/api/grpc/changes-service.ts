import type { ServerDuplexStream, UntypedServiceImplementation } from '@grpc/grpc-js'
import {
  commandBytesMaxFor,
  durationText,
  isAtOrBelow,
  limits,
  type Ms,
} from '../../../core/approval/index.js'
import { toBuffer } from '../../../base/bytes.js'
import { definedFields } from '../../../base/defined-fields.js'
import { CountersignError, type Refusal } from '../../../base/errors.js'
import type { Steps } from '../../../base/steps.js'
import { timeSlices } from '../../../base/time-slices.js'
import type { ChangeFilter, ConfigReads, Consistency, NodePort } from '../../node/ports/index.js'
import {
  isSignatureLength,
  payloadWord,
  verifyPreview,
  verifyStrict,
  type PayloadWord,
  type Verify,
} from '../../../core/signing/index.js'
import type { ChangeView, PreviewView } from '../../../domain/queries/index.js'
import { readReport } from '../../../domain/risk/index.js'
import type { Command } from '../../../core/state-machine/index.js'
import {
  changesMethods,
  previewDiff,
  traceparentHeader,
  type Accepted,
  type ListChangesRequest,
  type NumberedAnswer,
  type NumberedMessage,
  type SignedMessage,
} from '../../../wire/index.js'
import {
  configFor,
  isNoise,
  requireSigned,
  weighMessage,
  type AccessReads,
  type ReaderIdentity,
} from '../access/index.js'
import { answerStanding } from '../answers/index.js'
import {
  changesPage,
  differenceOf,
  readInSlices,
  readPaced,
  type AnsweredCaller,
} from '../reading/index.js'
import { warnedChange, warnedPreview, withServiceWarnings } from '../review-warnings/index.js'
import { withCheck, type Fleet } from '../replicas/index.js'
import * as fields from './fields.js'
import {
  IncomingRequest,
  bidiStream,
  failStream,
  joined,
  logFailure,
  unary,
  type ServiceContext,
} from './handlers.js'
import { detachedPartsMax, keyIdLength, payloadTypeBytesMax } from './limits.js'
import { namedReceipts } from './more-receipts.js'
import { emptyReview, readForReview } from './review-reads.js'
import { fitted, toRefusal } from './to-grpc-status.js'
import { waitingList } from './waiting-list.js'

const defaultLimit = 100
const changeIdLength = 32

export function changesService(
  context: ServiceContext & { readonly submitStreamWindow: number; readonly units: Fleet },
  node: NodePort,
  reads: AccessReads,
  reader: ReaderIdentity,
): UntypedServiceImplementation {
  const methods = changesMethods
  const { skippedStages } = context.units
  const checkedNode = (): Pick<NodePort, 'submit'> =>
    skippedStages === undefined ? node : withCheck(node, skippedStages)
  const submitting = (name: keyof typeof typesOf): ReturnType<typeof unary> =>
    unary(
      context,
      methods[name],
      async (message) =>
        submit(checkedNode(), context, await commandOf(node, message, typesOf[name])),
      ({ envelope }) => envelope,
    )

  async function getChange(
    request: { readonly changeId: string; readonly asker: string },
    how: { readonly consistency: Consistency; readonly caller: AnsweredCaller },
  ): Promise<{ readonly change: ChangeView; readonly revision: number }> {
    const id = fields.changeId(request.changeId)
    const asker = fields.optionalId(request.asker, 'asker')
    const { value, revision } = await readPaced(
      reads,
      how,
      (state: ConfigReads) =>
        state.change(id, asker, 'all', context.wallMs()) ??
        (state.isShortIdTaken(id) ? 'taken' : 'free'),
    )
    if (typeof value === 'string') {
      throw new CountersignError('UNKNOWN_CHANGE', `There is no change ${id}.`, {
        details: { changeId: id, ...(value === 'taken' && { isShortIdTaken: true }) },
      })
    }
    const warned = await readInSlices(
      reads,
      { ...how, consistency: 'local' },
      (now: () => ConfigReads) => warnedChange(now, context.units, value, reads.filter().seesAllOf),
    )
    return { change: await withServiceWarnings(context.units, warned.value, id), revision }
  }

  return {
    propose: submitting('propose'),
    decide: submitting('decide'),
    comment: submitting('comment'),
    withdraw: submitting('withdraw'),
    activate: submitting('activate'),
    rollback: submitting('rollback'),
    stage: submitting('stage'),
    acknowledge: submitting('acknowledge'),
    attachRisk: submitting('attachRisk'),
    reportCheck: submitting('reportCheck'),
    proposeStream: bidiStream(context, methods.proposeStream, (call) => {
      serveSubmitStream(call, { ...context, node: checkedNode(), keys: node })
    }),
    get: unary(context, methods.get, (request, caller) =>
      getChange(request, { consistency: fields.consistency(request), caller }),
    ),
    getReview: unary(context, methods.getReview, async ({ idPrefix, ...request }, caller) => {
      const changeId = await onlyIdWith(reads, fields.idPrefix(idPrefix), caller)
      if (changeId === undefined) return emptyReview
      const found = await getChange(
        { ...request, changeId },
        { consistency: 'linearizable', caller },
      )
      const { value: added } = await readInSlices(
        reads,
        { consistency: 'local', caller },
        (now: () => ConfigReads) => readForReview(now, found.change),
      )
      const changeIds = request.withReceipts ? added.writers : []
      const wanted = { changeIds, level: 'certified', lineage: false, local: false } as const
      const named = await namedReceipts(context, configFor(node, reader), wanted)
      const receipts = named.map(({ changeId, file }) => ({ changeId, receipt: file }))
      const rest = methods.getReview.response.encode({ ...emptyReview, ...found, receipts })
      return joined([...added.parts, rest])
    }),
    list: unary(context, methods.list, async (request, caller) => {
      const filter = filterOf(request)
      const { response } = methods.list
      const how = { consistency: fields.consistency(request), caller }
      const { value, revision } = await readInSlices(reads, how, (now: () => ConfigReads) =>
        changesPage(now, filter, (summary) => {
          const row = request.withDifference
            ? { ...summary, difference: differenceOf(now(), summary) }
            : summary
          const part = response.encode({ changes: [row], revision: 0, next: 0 })
          return { openedIndex: summary.openedIndex, part }
        }),
      )
      const next = value.length < filter.limit ? 0 : (value.at(-1)?.openedIndex ?? 0)
      const end = response.encode({ changes: [], revision, next })
      return joined([...value.map(({ part }) => part), end])
    }),
    listWaiting: unary(context, methods.listWaiting, (request, caller) => {
      const query = {
        person: fields.optionalId(request.person, 'person') ?? '',
        limit: fields.limit(request.limit, defaultLimit),
        consistency: fields.consistency(request),
        caller,
      }
      const isKnown = reader.person !== null && reader.notCounted() === null
      const name = isKnown ? `person ${reader.person}` : ''
      return waitingList({ node: reads, name }, query, context.wallMs())
    }),
    listRelated: unary(context, methods.listRelated, async (request, caller) => {
      const to =
        request.path === ''
          ? { changeId: fields.changeId(request.changeId) }
          : { path: fields.prefix(request.path) }
      const how = { consistency: fields.consistency(request), caller }
      const found = await readPaced(reads, how, (state: ConfigReads) => state.related(to))
      return { related: found.value, revision: found.revision }
    }),
    listStanding: unary(context, methods.listStanding, async (request, caller) => {
      const how = { consistency: fields.consistency(request), caller }
      const { endsUnder } = request
      if (endsUnder !== undefined) {
        const found = await readInSlices(reads, how, (now: () => ConfigReads) =>
          encodeEnds(now(), fields.prefix(endsUnder)),
        )
        return joined([found.value, encodeStanding({ revision: found.firstRevision })])
      }
      const { approvals, temporary, revision } = await answerStanding(
        { node: reads, wallMs: context.wallMs },
        how,
        {
          approval: (row) => encodeStanding({ approvals: [row] }),
          temporary: (row) => encodeStanding({ temporary: [row] }),
        },
      )
      return joined([...approvals, ...temporary, encodeStanding({ revision })])
    }),
    preview: unary(context, methods.preview, async (message, caller) => {
      const command = await commandOf(node, message, allTypes, verifyPreview)
      const how = { consistency: 'linearizable', caller } as const
      const { value: found, revision } = await readPaced(reads, how, (state: ConfigReads) =>
        state.preview(command, context.wallMs()),
      )
      const { value } = await readInSlices(
        reads,
        { consistency: 'local', caller },
        (now: () => ConfigReads) =>
          warnedPreview(now, context.units, found, message.envelope, reads.filter().seesAllOf),
      )
      // Risk analysis is expensive, so it runs only for a proposal that would be accepted.
      const isAccepted = value.result.kind === 'accepted'
      const risk = isAccepted ? await reads.previewRisk(command) : null
      // The review of services uses all that the author may read, and a preview can name any author.
      const isReviewed = isAccepted && reads.seesAsSignerOf(command)
      const warned = isReviewed ? await withServiceWarnings(context.units, value, command) : value
      const diff = await timeSlices.run(encodeDiff(value))
      const tier = readReport(risk)?.tier ?? 'low'
      const refusal =
        isAccepted &&
        skippedStages &&
        (await timeSlices.run(skippedStages.refusalOf(command, tier)))
      const result = refusal ? ({ kind: 'refused', refusal } as const) : warned.result
      const preview = { ...explainedPreview({ ...warned, result }, context.wallMs()), diff: [] }
      return joined([...diff, methods.preview.response.encode({ preview, risk, revision })])
    }),
  }
}

/** Returns undefined unless exactly one change has such an id. A whole id is not looked for, because that is a search. */
async function onlyIdWith(
  reads: AccessReads,
  idPrefix: string,
  caller: AnsweredCaller,
): Promise<string | undefined> {
  if (idPrefix.length === changeIdLength) return idPrefix
  const { value: found } = await readInSlices(
    reads,
    { consistency: 'linearizable', caller },
    (now: () => ConfigReads) => changesPage(now, { idPrefix, limit: 2 }, (summary) => summary),
  )
  return found.length === 1 ? found[0]?.changeId : undefined
}

const { response: standingList } = changesMethods.listStanding

const encodeStanding = (part: Partial<ReturnType<typeof standingList.decode>>): Uint8Array =>
  standingList.encode({ approvals: [], temporary: [], ends: [], revision: 0, ...part })

function* encodeEnds(reads: ConfigReads, prefix: string): Steps<Uint8Array> {
  const ends = yield* reads.pendingEnds((path) => isAtOrBelow(path, prefix))
  return encodeStanding({ ends })
}

function* encodeDiff({ diff }: PreviewView): Steps<readonly Uint8Array[]> {
  const parts: Uint8Array[] = []
  for (const item of diff) {
    const part = previewDiff.encode({ diff: [item] })
    parts.push(part)
    yield part.length
  }
  return parts
}

function explainedPreview(preview: PreviewView, nodeClock: number): PreviewView {
  const { result } = preview
  if (result.kind === 'accepted') return preview
  return { ...preview, result: { ...result, refusal: explainLifetime(result.refusal, nodeClock) } }
}

function filterOf(request: ListChangesRequest): ChangeFilter {
  const author = fields.optionalId(request.author, 'author')
  const states = fields.states(request.states)
  return {
    ...(states.length !== 0 && { states }),
    ...(request.prefix !== '' && { prefix: fields.prefix(request.prefix) }),
    ...definedFields({ author }),
    ...(request.idPrefix !== '' && { idPrefix: fields.idPrefix(request.idPrefix) }),
    limit: fields.limit(request.limit, defaultLimit),
    ...(request.before !== 0 && { before: request.before }),
  }
}

async function submit(
  node: Pick<NodePort, 'submit'>,
  { gate, callers, wallMs }: Pick<ServiceContext, 'gate' | 'callers' | 'wallMs'>,
  command: Command,
): Promise<Accepted> {
  const keyId = command.kind === 'submit' ? command.envelope.keyId : ''
  gate.admitSigner(keyId)
  const refund = callers.takeMessage(keyId)
  const result = await node.submit(command)
  // An attacker can forge or replay a message, so neither counts against the person whom it names.
  if (result.repeated || (result.kind === 'refused' && isNoise(result.refusal.code))) refund()
  if (result.kind === 'accepted') {
    const { changeId, revision, state, index, activatedAt, repeated } = result
    return { index, repeated, ...definedFields({ changeId, revision, state, activatedAt }) }
  }
  const { code, message, details } = explainLifetime(result.refusal, wallMs())
  if (!result.repeated) gate.signedRefusal(keyId, code)
  // A recorded refusal is an audited log entry. Tell the caller its index.
  const recorded = { logIndex: result.index, repeated: result.repeated }
  throw new CountersignError(code, message, {
    details: result.index === 0 ? { ...details } : { ...details, ...recorded },
  })
}

const typesOf = {
  propose: ['propose'],
  decide: ['approve', 'reject', 'revoke', 'ratify'],
  comment: ['comment'],
  withdraw: ['withdraw'],
  activate: ['activate'],
  rollback: ['rollback'],
  stage: ['stage'],
  acknowledge: ['ack'],
  attachRisk: ['risk'],
  reportCheck: ['check'],
} as const satisfies Record<string, readonly PayloadWord[]>

/** The stream and previews accept every message type. */
const allTypes: readonly PayloadWord[] = Object.values(typesOf).flat()

/**
 * Checks the type and sizes of a signed message. The state machine checks its content. Throws TOO_LARGE, BODY_INVALID,
 * VALUE_NOT_CANONICAL, UNKNOWN_KEY, BAD_SIGNATURE or BAD_TYPE.
 */
async function commandOf(
  keys: Pick<NodePort, 'read'>,
  message: SignedMessage,
  words: readonly PayloadWord[],
  verify: Verify = verifyStrict,
): Promise<Command> {
  const { envelope, detached } = message
  if (envelope.type.length > payloadTypeBytesMax) throw badType('an unknown type', words)
  const word = payloadWord(envelope.type)
  const bodyBytesMax = word === 'propose' ? limits.largeBodyBytesMax : limits.bodyBytesMax
  withinLimit('body', envelope.body.length, bodyBytesMax)
  withinLimit('detached', detached.length, detachedPartsMax)
  const bytes = detached.reduce((sum, part) => sum + part.length, envelope.body.length)
  withinLimit('command', bytes, commandBytesMaxFor(envelope.body))
  if (envelope.keyId.length !== keyIdLength) {
    throw new CountersignError('BODY_INVALID', 'key_id is not 32 bytes in lower-case hex.', {
      details: { field: 'key_id' },
    })
  }
  if (!isSignatureLength(envelope.signature.length)) {
    const message = 'signature is not 64 bytes, nor that of a passkey or security key.'
    throw new CountersignError('BAD_SIGNATURE', message, {
      details: { field: 'signature', bytes: envelope.signature.length },
    })
  }
  if (word === null) throw badType('an unknown type', words)
  if (!words.includes(word)) throw badType(`a message of type ${word}`, words)
  // A node that lags behind must not refuse a new key.
  if (weighMessage(message) === 'costly')
    await requireSigned(keys, envelope, verify, 'linearizable')
  return { kind: 'submit', envelope, detached }
}

function withinLimit(field: string, size: number, limit: number): void {
  if (size <= limit) return
  throw new CountersignError('TOO_LARGE', `${field} is ${size}, above the limit of ${limit}.`, {
    details: { field, size, limit },
  })
}

function badType(what: string, words: readonly PayloadWord[]): CountersignError {
  return new CountersignError(
    'BAD_TYPE',
    `This call accepts ${words.join(', ')}, but got ${what}.`,
    { details: { takes: words } },
  )
}

/** Synchronized clocks differ by less than this. */
const clocksDifferMs = 5 * 60_000

/**
 * Explains a refusal that is due to a message's `notAfter`. The state machine has no clock, so it knows only that the
 * message and log time disagree. This node's clock shows which of the two is wrong.
 */
export function explainLifetime(refusal: Refusal, nodeClock: Ms): Refusal {
  const { code, details } = refusal
  const { notAfter, logTime } = details ?? {}
  const isOfTime =
    code === 'EXPIRED' || (code === 'BODY_INVALID' && details?.['field'] === 'notAfter')
  if (!isOfTime || typeof notAfter !== 'number' || typeof logTime !== 'number') return refusal
  const [message, next] = explained({ notAfter, logTime, nodeClock })
  return { code, message, details: { ...details, nodeClock, next } }
}

function explained(times: Record<'notAfter' | 'logTime' | 'nodeClock', Ms>): [string, string] {
  const { notAfter, logTime, nodeClock } = times
  const cluster = `the cluster's time is ${timeText(logTime)}`
  if (notAfter > logTime) {
    return [
      `The message is valid until ${timeText(notAfter)}, more than 30 days ahead: ${cluster}.`,
      'Set the clock of the machine that signed it, and sign again.',
    ]
  }
  const expired = `The message expired at ${timeText(notAfter)}, and ${cluster}`
  const aheadMs = logTime - nodeClock
  if (aheadMs > clocksDifferMs) {
    return [
      `${expired}. That is ${spanText(aheadMs)} ahead of this node's clock, because the clocks of the nodes were wrong earlier.`,
      'Set it back with `countersign clock set-back`. Until then, sign with a program that uses the time of the cluster, such as the command line.',
    ]
  }
  return [
    `${expired}. This node's clock agrees. The message was signed long ago, or by a clock that is ${spanText(logTime - notAfter)} or more behind.`,
    'Check the clock of the machine that signed it, and sign again.',
  ]
}

/** Rounds down to minutes, so that the text does not change with every retry. */
const spanText = (ms: Ms): string => durationText(Math.max(60_000, ms - (ms % 60_000)))

function timeText(ms: Ms): string {
  if (Math.abs(ms) > 8.64e15) return String(ms)
  return new Date(ms).toISOString().replace(/\.\d+Z$/, 'Z')
}

const method = changesMethods.proposeStream

/**
 * Serves ProposeStream. Messages are submitted as they arrive and answered as they complete. Reading pauses while too
 * many are unanswered or the caller does not read its responses, so that backpressure reaches the caller and memory
 * stays bounded.
 */
function serveSubmitStream(
  call: ServerDuplexStream<Buffer, Buffer>,
  context: ServiceContext & {
    readonly node: Pick<NodePort, 'submit'>
    readonly keys: Pick<NodePort, 'read'>
    readonly submitStreamWindow: number
  },
): void {
  const peer = call.getPeer()
  let unanswered = 0
  let isHalfClosed = false
  let isOver = false

  call.on('data', (bytes: Buffer) => {
    if (isOver) return
    let request: NumberedMessage
    try {
      request = method.request.decode(bytes)
    } catch (error) {
      // A request that cannot be decoded has no number to respond to, so the whole stream fails.
      context.gate.chargeNoise(peer, CountersignError.from(error).code)
      end(error)
      return
    }
    unanswered += 1
    if (unanswered >= context.submitStreamWindow) call.pause()
    void answerTo(request)
  })
  call.on('end', () => {
    isHalfClosed = true
    endWhenDone()
  })
  call.on('cancelled', () => {
    isOver = true
  })
  call.on('drain', resumeReading)

  async function answerTo({ number, message }: NumberedMessage): Promise<void> {
    let result: NumberedAnswer['result']
    const arrival = new IncomingRequest(() => call.metadata.get(traceparentHeader)[0])
    arrival.began(method.path.slice(1), message.envelope, context.tracing)
    try {
      const accepted = await context.gate.pass(peer, async () => {
        context.refuse?.()
        return submit(context.node, context, await commandOf(context.keys, message, allTypes))
      })
      result = { kind: 'accepted', accepted }
      arrival.ended()
    } catch (error) {
      arrival.ended(CountersignError.from(error).code)
      logFailure(context.logger, { path: method.path, requestId: arrival.id }, error)
      result = { kind: 'refused', refusal: fitted(toRefusal(error)) }
    }
    unanswered -= 1
    if (isOver) return
    call.write(toBuffer(method.response.encode({ number, result })))
    resumeReading()
    endWhenDone()
  }

  function resumeReading(): void {
    const hasRoom = unanswered < context.submitStreamWindow && !call.writableNeedDrain
    if (hasRoom && !isOver) call.resume()
    else call.pause()
  }

  function endWhenDone(): void {
    if (!isHalfClosed || unanswered > 0 || isOver) return
    isOver = true
    call.end()
  }

  function end(error: unknown): void {
    isOver = true
    failStream(call, error)
  }
}
