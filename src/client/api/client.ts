/** The client. It offers every call of `countersign.v1` and routes each to a node that can answer it. */
import { setMaxListeners } from 'node:events'
import { splitAddress } from '../../base/address.js'
import type { ErrorCode } from '../../base/error-table.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { pushAll } from '../../base/lists.js'
import { isReceiptRestricted } from '../../base/refusals/read-texts.js'
import {
  auditMethods,
  changesMethods,
  clusterMethods,
  configMethods,
  previewWithoutDiff,
  incidentsMethods,
  secretsMethods,
  servicesMethods,
  invitationsMethods,
  newRequestId,
  requestIdOf,
  metricsMethods,
  trialsMethods,
  type Method,
  type Review,
} from '../../wire/index.js'
import { checkArgument } from './arguments/check-argument.js'
import * as forms from './arguments/forms.js'
import { callUntilAnswered, traced, type CallAttempts, type CallPlan } from './calls.js'
import { Connections } from './connections.js'
import { inflateSet } from './inflate.js'
import { LeaderSearch, LeaderProbe } from './leader.js'
import { withPrefetch } from './prefetched.js'
import { openProofs } from './open-proofs.js'
import { ProvenReads, type PlainReads, type ReadFrom } from './proven-reads.js'
import { messageLifeMs, SigningTime } from './signing-time.js'
import { ReroutingSubmitStream } from './submit-stream.js'
import { tellUpstreams } from './tell-upstreams.js'
import type {
  CallOptions,
  ConfigReadOptions,
  ConnectOptions,
  CountersignClient,
  PreviewOptions,
  Read,
  ReviewQuery,
  SignedMessage,
  SubmitResult,
} from './types.js'
import { watch } from './watch.js'
import { standingPrefix, standingWrittenBy } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { watchedIn } from '../../base/prefixes.js'
import type { StandingView } from '../../domain/queries/index.js'
import { asJson } from '../../core/signing/index.js'

const defaults = {
  deadlineMs: 10_000,
  backoffMs: { min: 10, max: 1_000 },
  watchSilenceMs: 15_000,
} as const

/** This leaves time for another node after one that has stopped answering. */
const leaseDeadlineMs = 20_000
const connectedRestMsMax = 6000

const connectionsByClient = new WeakMap<CountersignClient, Connections>()

/** Creates a client. Connections are opened on first use. Throws INPUT_INVALID. */
export function connect(options: ConnectOptions): CountersignClient {
  return openClient(checkArgument(forms.connect, options, 'options')).client
}

export interface OpenedClient {
  readonly client: CountersignClient
  /** Uses the same connections, and verifies nothing. */
  readonly plain: Pick<PlainReads, 'list'>
  /** Starts connecting to the node that the first call will use, while the caller does something else. */
  readonly warm: () => void
  /** Makes local reads share the connection of the first watch. `failed` is called if they have to go elsewhere. */
  readonly planWatch: (failed: () => void) => void
}

export function openClient(options: ConnectOptions): OpenedClient {
  const addresses = [...new Set(options.addresses)]
  if (addresses.length === 0) {
    throw new CountersignError('INPUT_INVALID', 'At least one address of a node is needed.')
  }
  for (const address of addresses) splitAddress(address)
  const proofs = options.trust === undefined ? null : openProofs(options.trust)
  const { deadlineMs = defaults.deadlineMs, tracing, addressesNow = () => addresses } = options
  const closing = new AbortController()
  // Every watch and every wait listens to this signal, and Node.js warns above ten listeners.
  setMaxListeners(0, closing.signal)
  const shared = options.connectionsOf && connectionsByClient.get(options.connectionsOf)
  const connections = shared ?? new Connections(options)
  const search = new LeaderSearch(addressesNow)
  const { leader } = options
  if (leader !== undefined && search.isGiven(leader)) search.hinted(leader, 0)
  const attempts: CallAttempts = {
    connections,
    search,
    backoffMs: options.backoffMs ?? defaults.backoffMs,
    leaderProbe: new LeaderProbe({ connections, search, closed: closing.signal }),
  }
  // The leader has no room for a connection from every replica. Leases use their own, which a resting replica can close.
  let leaseConnections: Connections | undefined
  const leasing = (): CallAttempts => ({
    ...attempts,
    connections: (leaseConnections ??= new Connections(options)),
  })

  function call<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    how: Pick<CallPlan, 'target' | 'isWrite' | 'isLongPoll' | 'isSearch'>,
    callOptions: PreviewOptions = {},
    requestId = newRequestId(),
  ): Promise<Response> {
    const { signal, readToken } = callOptions
    return traced({ name: method.path.slice(1), requestId, tracing }, (traceparent) =>
      callUntilAnswered(how.isLongPoll === true ? leasing() : attempts, method, request, {
        target: how.target,
        isWrite: how.isWrite,
        isLongPoll: how.isLongPoll === true,
        isSearch: how.isSearch === true,
        deadlineMs: callOptions.deadlineMs ?? deadlineMs,
        signal: signal === undefined ? closing.signal : AbortSignal.any([closing.signal, signal]),
        traceparent,
        ...(readToken !== undefined && { readToken }),
      }),
    )
  }

  const proposeStream = () =>
    new ReroutingSubmitStream(attempts, { deadlineMs, closed: closing.signal })

  const submit =
    (method: Method<SignedMessage, SubmitResult>) =>
    async (message: SignedMessage, callOptions?: CallOptions): Promise<SubmitResult> => {
      const requestId = requestIdOf(checkArgument(forms.signed, message, 'message').envelope)
      const how = { target: 'leader', isWrite: true } as const
      return { ...(await call(method, message, how, callOptions, requestId)), requestId }
    }

  function read<Request extends { readonly local: boolean }, Response>(
    method: Method<Request, Response>,
    request: Request,
    { address, ...readOptions }: ReadFrom,
    how: Pick<CallPlan, 'isSearch'> = {},
  ): Promise<Response> {
    const target = address !== undefined ? { address } : request.local ? 'local' : 'leader'
    return call(method, request, { ...how, target, isWrite: false }, readOptions)
  }

  function ask<Request, Response>(
    method: Method<Request, Response>,
    request: Request,
    address: string | undefined,
    callOptions: CallOptions | undefined,
  ): Promise<Response> {
    const target = address === undefined ? 'any' : { address }
    return call(method, request, { target, isWrite: false }, callOptions)
  }

  async function lease<Request, Response extends { readonly askAgainMs: number }>(
    method: Method<Request, Response>,
    request: Request,
    callOptions: CallOptions | undefined,
  ): Promise<Response> {
    const how = { target: 'leader', isWrite: false, isLongPoll: true } as const
    const longer = { deadlineMs: leaseDeadlineMs, ...callOptions }
    const answer = await call(method, request, how, longer).catch((thrown: unknown) => {
      if (callOptions?.signal?.aborted !== true) leaseConnections?.dropAll()
      throw thrown
    })
    if (answer.askAgainMs > connectedRestMsMax) leaseConnections?.dropAll()
    return answer
  }

  const isLocal = options.local ?? false
  const readerOf = ({ reader = options.reader }: ConfigReadOptions) => (reader ? { reader } : {})
  const plain: PlainReads = {
    async get(path, from) {
      const request = { path, local: from.local ?? isLocal, ...readerOf(from) }
      const { entry, revision } = await read(configMethods.get, request, from)
      return { value: entry, revision }
    },
    async list(prefix, from, receipts) {
      const local = from.local ?? isLocal
      // A leader that works on a long page would be suspected of being frozen.
      const longPage = local && from.limit === undefined
      const proof = receipts && {
        receipts,
        deflate: true,
        lineage: proofs?.requiresLineage === true,
      }
      const range = { prefix, ...definedFields(from, ['within']) }
      let receiptSet: Uint8Array | undefined
      const list = await allPages(from.limit, async (limit, _before, after) => {
        const request = { ...range, local, limit, after, longPage, ...proof, ...readerOf(from) }
        const page = await read(configMethods.list, request, from)
        receiptSet ??= inflateSet(page).receiptSet
        return { items: page.entries, revision: page.revision, next: page.next }
      })
      const value = from.within ? watchedIn(range, list.value) : list.value
      return { ...list, value, ...(receiptSet && { receiptSet }) }
    },
    receipts([changeId, ...moreChangeIds], from, asSet = false) {
      const lineage = from.lineage ?? proofs?.requiresLineage === true
      const request = { changeId, level: from.level, local: from.local ?? isLocal, lineage }
      return read(
        auditMethods.getReceipt,
        { ...request, moreChangeIds, asSet, deflate: asSet },
        from,
      ).then(inflateSet)
    },
    isRetryable: (code) => errorTable[code].retryable,
  }
  const proven = proofs && new ProvenReads({ reads: plain, proofs, addressesNow, deadlineMs })
  const reads: Pick<PlainReads, 'get' | 'list'> = proven ?? plain

  const status: CountersignClient['status'] = (address, callOptions) =>
    ask(clusterMethods.status, {}, address, callOptions)
  const { clusterAhead = () => undefined } = options
  const signingTime = new SigningTime({ addressesNow, status, clusterAhead })

  const client: CountersignClient = {
    propose: submit(changesMethods.propose),
    decide: submit(changesMethods.decide),
    comment: submit(changesMethods.comment),
    withdraw: submit(changesMethods.withdraw),
    activate: submit(changesMethods.activate),
    rollback: submit(changesMethods.rollback),
    stage: submit(changesMethods.stage),
    acknowledge: submit(changesMethods.acknowledge),
    attachRisk: submit(changesMethods.attachRisk),
    reportCheck: submit(changesMethods.reportCheck),
    proposeStream,

    async preview(message, callOptions) {
      const how = { target: 'leader', isWrite: false } as const
      const { preview, risk, revision } = await (callOptions?.withoutDiff === true
        ? call(previewWithoutDiff, message, how, callOptions)
        : call(changesMethods.preview, message, how, callOptions))
      return { value: { diff: [], ...preview, risk }, revision }
    },

    async getChange(changeId, readOptions = {}) {
      const request = {
        changeId,
        local: readOptions.local ?? false,
        asker: readOptions.asker ?? '',
      }
      const { change, revision } = await read(changesMethods.get, request, readOptions)
      return { value: change, revision }
    },

    listChanges: (query = {}) =>
      allPages(query.limit, async (limit, before: number) => {
        const request = {
          states: query.states ?? [],
          prefix: query.prefix ?? '',
          author: query.author ?? '',
          idPrefix: query.idPrefix ?? '',
          ...(query.withDifference === true && { withDifference: true }),
          limit,
          before,
          local: query.local ?? false,
        }
        const { changes, revision, next } = await read(changesMethods.list, request, query)
        return { items: changes, revision, next }
      }),

    async listWaiting(query) {
      const request = { person: query.person, limit: query.limit ?? 0, local: query.local ?? false }
      const { revision, ...value } = await read(changesMethods.listWaiting, request, query)
      return { value, revision }
    },

    async listServices(readOptions = {}) {
      const request = { local: readOptions.local ?? false }
      const { revision, ...value } = await read(servicesMethods.list, request, readOptions)
      return { value, revision }
    },

    async getService(query) {
      const request = { name: query.name, unit: query.unit ?? '', local: query.local ?? false }
      const { revision, ...value } = await read(servicesMethods.get, request, query)
      return { value, revision }
    },

    async listExposures(prefix, query = {}) {
      const { withKeyFolders = false, local = false } = query
      const request = { prefix, withKeyFolders, local }
      const { revision, ...value } = await read(secretsMethods.listExposures, request, query, {
        isSearch: true,
      })
      return { value, revision }
    },

    async findCopies(changeId, query = {}) {
      const request = { changeId, before: query.before ?? 0, local: query.local ?? false }
      const { revision, ...value } = await read(secretsMethods.findCopies, request, query, {
        isSearch: true,
      })
      return { value, revision }
    },

    async listRelated(query) {
      const to = 'path' in query ? { path: query.path } : { changeId: query.changeId }
      const request = { path: '', changeId: '', ...to, local: query.local ?? false }
      const { related, revision } = await read(changesMethods.listRelated, request, query)
      return { value: related, revision }
    },

    async listStanding({ endsUnder, ...readOptions } = {}) {
      const request = { local: readOptions.local ?? false, ...(endsUnder && { endsUnder }) }
      const { revision, ends, ...value } = await read(
        changesMethods.listStanding,
        request,
        readOptions,
      )
      value.approvals.forEach(checkDocument)
      return { value: ends.length === 0 ? value : { ...value, ends }, revision }
    },

    listIncidents: (query = {}) =>
      allPages(query.limit, async (limit, before) => {
        const request = { limit, before, local: query.local ?? false }
        const { incidents, revision, next } = await read(incidentsMethods.list, request, query)
        return { items: incidents, revision, next }
      }),
    async timeline(query) {
      const { prefix = '/', from, limit, before = 0, local = false } = query
      const request = { prefix, from, limit, before, local }
      const { revision, ...value } = await read(incidentsMethods.timeline, request, query)
      return { value, revision }
    },
    async getIncident(changeId, readOptions = {}) {
      const request = { changeId, local: readOptions.local ?? false }
      const { incident, revision } = await read(incidentsMethods.get, request, readOptions)
      return { value: incident, revision }
    },

    async getHealing(readOptions = {}) {
      const request = { local: readOptions.local ?? false }
      const { healing, revision } = await read(clusterMethods.getHealing, request, readOptions)
      return { value: healing, revision }
    },

    get: (path, readOptions = {}) => reads.get(path, readOptions),
    list: (prefix, readOptions = {}) =>
      reads.list(prefix, readOptions).catch(async (thrown: unknown) => {
        const error = CountersignError.from(thrown)
        // A replica that cannot verify its first values never watches or reports, so no node would know of it.
        if (error.code === 'UNPROVEN' && !isReceiptRestricted(error))
          await tellUpstreams(client, [{ kind: 'stuck' }], readOptions.signal)
        throw thrown
      }),

    history: (path, query = {}) =>
      allPages(query.limit, async (limit, before) => {
        const from = before === 0 ? (query.before ?? 0) : before
        const request = { path, local: query.local ?? false, limit, before: from }
        const { items, revision } = await read(configMethods.history, request, query)
        // The size limit can make a page shorter than `limit`, so only an empty page marks the end.
        return { items, revision, next: items.at(-1)?.modRevision ?? 0 }
      }),

    watch(watchOptions) {
      // Without a `reader`, staged rollouts treat the whole service as one replica, as the nodes do.
      const { consumer, reader = options.reader ?? (consumer ? { unit: consumer } : undefined) } =
        watchOptions
      return watch({
        ...watchOptions,
        ...(reader && { reader }),
        attempts,
        proofs,
        silenceMs: options.watchSilenceMs ?? defaults.watchSilenceMs,
        closed: closing.signal,
        snapshot: async () => {
          const { prefix, within, signal } = watchOptions
          const how = definedFields({ reader, within, signal })
          const list = await (proven?.snapshot(prefix, how) ?? plain.list(prefix, how))
          return { ...list, value: watchedIn(watchOptions, list.value) }
        },
      })
    },

    receipt: async (changeId, { level = 'certified', ...readOptions } = {}) =>
      (await plain.receipts([changeId], { ...readOptions, level })).receipt,

    checkpoint: (address, { known = 0, size = 0, readers = [], ...callOptions } = {}) =>
      ask(auditMethods.getCheckpoint, { known, size, readers }, address, callOptions),

    notAfter: async () => (await signingTime.now()) + messageLifeMs,
    status,
    async reportCourier(address, report, callOptions) {
      await ask(clusterMethods.reportCourier, report, address, callOptions)
    },
    async reportBackup(address, report, callOptions) {
      await ask(clusterMethods.reportBackup, report, address, callOptions)
    },

    signals: (address, { name, samples, ...callOptions } = {}) =>
      ask(metricsMethods.list, { name: name ?? '', samples: samples ?? 0 }, address, callOptions),
    postSamples: (address, { envelope }, callOptions) =>
      // Not treated as a write, because the node ignores repeated samples.
      ask(metricsMethods.post, envelope, address, callOptions),

    async report(report, callOptions) {
      // Not treated as a write, because a repeated report changes nothing.
      await ask(configMethods.report, report, undefined, callOptions)
    },
    turn: (question, callOptions) => ask(configMethods.turn, question, undefined, callOptions),
    leaseTrials: (request, callOptions) => lease(trialsMethods.lease, request, callOptions),
    simulate: (request, callOptions) => lease(trialsMethods.simulate, request, callOptions),
    async adoption({ changeIds = [], paths = [] }, readOptions = {}) {
      const request = { changeIds, paths, local: readOptions.local ?? false }
      const { adoptions, revision } = await read(configMethods.adoption, request, readOptions)
      return { value: adoptions, revision }
    },

    // None is treated as a write, because repeating it changes nothing.
    mailbox: {
      handIn: (address, request, callOptions) =>
        ask(invitationsMethods.handIn, { json: JSON.stringify(request) }, address, callOptions),
      list: async (address, query, callOptions) =>
        (await ask(invitationsMethods.listRequests, query, address, callOptions)).requests,
      page: async (address, callOptions) =>
        (await ask(invitationsMethods.getFiles, { onlyAddresses: true }, address, callOptions))
          .page,
      members: (address, callOptions) =>
        ask(invitationsMethods.getFiles, { onlyAddresses: true }, address, callOptions),
      async record(address, record, callOptions) {
        await ask(invitationsMethods.record, { json: JSON.stringify(record) }, address, callOptions)
      },
      records: async (address, query, callOptions) =>
        (await ask(invitationsMethods.listRecords, query, address, callOptions)).records,
      async leaveCertificate(address, certificate, callOptions) {
        await ask(invitationsMethods.leaveCertificate, { certificate }, address, callOptions)
      },
    },

    get addresses() {
      return [...addressesNow()]
    },
    get leader() {
      return search.leader ?? undefined
    },
    connectToAll: () => connections.warm(search.addresses),

    close() {
      closing.abort()
      if (shared === undefined) connections.close()
      leaseConnections?.close()
    },
  }
  connectionsByClient.set(client, connections)
  // A verifying client returns no value that it has not proven itself.
  if (proofs === null) Object.assign(client, withPrefetch({ ...client }, getReview))

  function getReview({ asker = '', ...query }: ReviewQuery): Promise<Review> {
    return call(changesMethods.getReview, { ...query, asker }, { target: 'leader', isWrite: false })
  }

  const warm: OpenedClient['warm'] = () => {
    connections.warm([search.forAny()])
  }
  return { client, plain, warm, planWatch: (failed) => void search.planWatch(failed) }
}

/** The most items that a node returns in one page. */
const pageMax = 1000

interface Page<T> {
  readonly items: readonly T[]
  readonly revision: number
  /** The cursor of the next page: a number or a path. It is 0 or empty after the last page. */
  readonly next: number | string
}

/** Fetches and joins the pages of a list. The result has the revision of the first page; later pages may be newer. */
async function allPages<T>(
  limit: number | undefined,
  fetchPage: (limit: number, before: number, after: string) => Promise<Page<T>>,
): Promise<Read<readonly T[]>> {
  const items: T[] = []
  let revision: number | undefined
  let before = 0
  let after = ''
  for (;;) {
    const left = (limit ?? Number.POSITIVE_INFINITY) - items.length
    const page = await fetchPage(Math.max(1, Math.min(pageMax, left)), before, after)
    revision ??= page.revision
    pushAll(items, page.items.slice(0, Math.max(0, left)))
    const isEnd = page.items.length === 0 || page.next === 0 || page.next === ''
    if (isEnd || items.length >= (limit ?? Number.POSITIVE_INFINITY)) {
      return { value: items, revision }
    }
    if (typeof page.next === 'number') before = page.next
    else after = page.next
  }
}

/**
 * The outcome of submitting a message. A call that resolves is `committed`: the message is in the log and took effect.
 * A call that rejects either had no effect (`refused`) or may have had one (`unknown`). After `unknown`, send the same
 * bytes again until the outcome is known. They take effect at most once (docs/reference/protocol.md#retries), so sending again is
 * always safe; signing again is not.
 */
export type SubmitOutcome = 'committed' | 'refused' | 'unknown'

/**
 * Classifies the error of a rejected submission. Anything but a `CountersignError` says nothing about the cluster, so
 * it is `unknown`.
 */
export function outcomeOfRejection(thrown: unknown): Exclude<SubmitOutcome, 'committed'> {
  if (!(thrown instanceof CountersignError)) return 'unknown'
  return leavesUnknown.has(thrown.code) ? 'unknown' : 'refused'
}

/** CANCELLED is included because the message may have been in flight when the caller gave up. */
const leavesUnknown: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNKNOWN_OUTCOME',
  'NO_QUORUM',
  'CANCELLED',
  'INTERNAL',
])

/** The names and paths of a valid document are safe to print. */
function checkDocument({ document }: StandingView): void {
  if (standingWrittenBy([{ path: standingPrefix, value: asJson(document) }])) return
  throw new CountersignError('CONTENT_MISMATCH', 'The node sent a malformed standing approval.')
}
