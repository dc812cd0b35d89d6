/** Calls every route and method that a node or an edge registers, for the tests that look for leaks. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Client, credentials, Metadata, Server, type ServiceError } from '@grpc/grpc-js'
import protoLoader, { type ServiceDefinition } from '@grpc/proto-loader'
import type { FastifyInstance } from 'fastify'
import t from 'tap'
import type { SignedMessage } from '../../../../src/client/api/index.js'
import { envelopeToJson, toBase64 } from '../../../../src/core/signing/index.js'
import { changesMethods, configMethods } from '../../../../src/wire/index.js'
import { repositoryRoot } from '../../../support/repository.js'

/** What the requests ask about. */
export interface Subjects {
  readonly ca: Buffer
  readonly changeIds: readonly string[]
  /** The last change. It writes `/prod/last`, and ends the streams. */
  readonly last: string
  readonly prefixes: readonly string[]
  readonly paths: readonly string[]
  readonly logPaths: readonly string[]
  readonly messages: readonly SignedMessage[]
}

export interface Place {
  readonly url: string
  readonly grpc: string
  /** The session of a login, which every route gets. */
  readonly cookie?: string
}

/** Those in `telling` show a hidden word to a reader with the right, which proves that the request reaches the data. */
type Table<Request> = Readonly<
  Record<'telling' | 'others', Readonly<Record<string, readonly Request[]>>>
>

const routesServed = new Set<string>()
let methodsServed = (): readonly string[] => []

/** Call this before the servers start. Test files can share a process, so it notes only those of the calling file. */
export function noteWhatIsServed(): void {
  const noteRoutes = (message: unknown): void => {
    const { fastify } = message as { readonly fastify: FastifyInstance }
    fastify.addHook('onRoute', ({ method, url }) => {
      // The page's files are the same in every cluster.
      if (url.startsWith('/page/')) return
      for (const one of [method].flat()) if (one !== 'HEAD') routesServed.add(`${one} ${url}`)
    })
  }
  routesServed.clear()
  subscribe('fastify.initialization', noteRoutes)
  t.teardown(() => void unsubscribe('fastify.initialization', noteRoutes))
  const registered = t.capture(
    Server.prototype,
    'register',
    Reflect.get(Server.prototype, 'register'),
  )
  methodsServed = () => registered().map(({ args }) => args[0])
}

const protoRoot = path.join(repositoryRoot, 'proto')
const protoFiles = (await readdir(path.join(protoRoot, 'countersign/v1'))).map(
  (name) => `countersign/v1/${name}`,
)
const definitions = await protoLoader.load(protoFiles, { includeDirs: [protoRoot] })

function methodOf(name: string): ServiceDefinition[string] {
  const [service = '', method = ''] = name.split('/')
  return (definitions[`countersign.v1.${service}`] as ServiceDefinition)[
    method
  ] as ServiceDefinition[string]
}

/** For each route, what replaces its parameter or follows it. */
function routesFor({ changeIds, prefixes, paths, logPaths }: Subjects): Table<string> {
  const plain = ['']
  const resources = [...logPaths, ...logPaths.map(encodeURIComponent)]

  return {
    telling: {
      'GET /config/*': [...prefixes, ...paths, '/prod/shop/?tree', '/?since=0'].map((each) =>
        each.slice(1),
      ),
      'GET /changes': plain,
      'GET /changes/:changeId': changeIds.flatMap((id) => [id, id.slice(0, 6)]),
      'GET /receipts/:changeId': changeIds,
      'GET /incidents': plain,
      'GET /incidents/:changeId': changeIds,
      'GET /incidents/:changeId/signals': changeIds,
      'GET /values': [
        ...prefixes.map((prefix) => `?prefix=${prefix}`),
        '?q=cana',
        '?q=cana&in=values',
      ],
      'GET /values/current': paths.map((each) => `?path=${each}`),
      'GET /values/entries': prefixes.map((prefix) => `?prefix=${prefix}&limit=200`),
      'GET /values/history': paths.map((each) => `?path=${each}`),
      'GET /search': ['?q=cana', '?q=shop'],
      'GET /waiting': ['?person=bob'],
      'GET /rollbacks': plain,
      'GET /related': [
        ...prefixes.map((prefix) => `?path=${prefix}`),
        ...changeIds.map((id) => `?change=${id}`),
      ],
      'GET /timeline': plain,
      'GET /tlog/*': resources,
      'GET /tlog/witnessed/*': resources,
    },
    others: {
      'POST /previews': plain,
      'GET /standing': plain,
      'GET /flags': ['', '?q=cana'],
      'GET /secrets/exposures': prefixes.map((prefix) => `?prefix=${prefix}&withKeyFolders=true`),
      'GET /secrets/copies': changeIds.map((id) => `?changeId=${id}`),
      'GET /services': plain,
      'GET /service': ['?name=shop'],
      'GET /passkeys': ['?person=bob'],
      'GET /changes/:changeId/adoption': changeIds,
      ...Object.fromEntries(
        [
          'GET /',
          'GET /verify',
          'OPTIONS /',
          ...['/healthz', '/healthz/', '/readyz', '/readyz/'].flatMap((probe) => [
            `GET ${probe}`,
            `OPTIONS ${probe}`,
          ]),
          'GET /status',
          'GET /metrics',
          'GET /events',
          'GET /genesis',
          'GET /example',
          'GET /freezes',
          'GET /deployments',
          'GET /tlog/checkpoint',
          'GET /tlog/witnessed/checkpoint',
          'GET /login',
          'POST /login',
          'DELETE /login',
          'POST /login/start',
          'POST /login/verify',
          'GET /join-requests',
          'POST /join-requests',
          'GET /invitations',
          'POST /invitations',
          'POST /messages',
          'POST /reports',
          'POST /v1/metrics',
        ].map((route) => [route, plain]),
      ),
    },
  }
}

function methodsFor({ changeIds, last, prefixes, paths, messages }: Subjects): Table<object> {
  const submits = messages.map((message) =>
    methodOf('Changes/Propose').requestDeserialize(
      Buffer.from(changesMethods.propose.request.encode(message)),
    ),
  )
  const byChange = changeIds.map((changeId) => ({ changeId, level: 'certified', lineage: true }))
  const byPath = paths.map((each) => ({ path: each }))
  const getFirst = methodOf('Config/Get').requestSerialize({ path: paths[0], local: true })
  return {
    telling: {
      'Config/Get': byPath,
      'Config/History': byPath,
      'Config/List': prefixes.flatMap((prefix) => [
        { prefix },
        { prefix, receipts: 'certified', lineage: true },
      ]),
      'Config/Watch': ['', 'certified'].map((receipts) => ({
        prefix: '/',
        afterRevision: 1,
        receipts,
        everyStage: true,
      })),
      'Changes/Get': byChange,
      'Changes/GetReview': changeIds.flatMap((id) =>
        [id, id.slice(0, 8)].map((idPrefix) => ({ idPrefix, withReceipts: true })),
      ),
      'Changes/List': [{ withDifference: true }],
      'Changes/ListWaiting': [{ person: 'bob' }],
      'Changes/Preview': submits,
      'Audit/GetReceipt': [
        ...byChange,
        // Each change also travels behind one that everybody may read.
        ...[false, true].flatMap((asSet) =>
          byChange.map((one) => ({ ...one, changeId: last, moreChangeIds: [one.changeId], asSet })),
        ),
      ],
      'Incidents/List': [{}],
      'Incidents/Timeline': [{}],
      'Incidents/Get': byChange,
      'Cluster/Status': [{}],
    },
    others: {
      'Calls/Stream': [
        { calls: [{ number: 1, method: '/countersign.v1.Config/Get', request: getFirst }] },
      ],
      'Config/Turn': paths.map((path) => ({ unit: 'shop-1', reads: [path] })),
      'Config/Adoption': [{ paths }, ...changeIds.map((id) => ({ changeIds: [id] }))],
      'Changes/ProposeStream': submits,
      'Changes/ListStanding': [{}],
      'Changes/ListRelated': [
        ...paths.map((path) => ({ path })),
        ...changeIds.map((changeId) => ({ changeId })),
      ],
      'Secrets/ListExposures': paths.map((prefix) => ({ prefix, withKeyFolders: true })),
      'Secrets/FindCopies': changeIds.map((changeId) => ({ changeId })),
      'Services/List': [{}],
      'Services/Get': [{ name: 'shop' }],
      'Trials/Simulate': [{ unit: 'u1', folders: ['/prod/flags/'] }],
      'Trials/Lease': [{ program: 'web', reads: ['/'] }],
      ...Object.fromEntries(
        ['Propose', 'Decide', 'Comment', 'Stage', 'Withdraw', 'Activate', 'Rollback'].map(
          (name, at) => [`Changes/${name}`, submits.slice(at, at + 1)],
        ),
      ),
      ...Object.fromEntries(
        [
          'Config/Report',
          'Audit/GetCheckpoint',
          'Cluster/GetHealing',
          'Cluster/ReportBackup',
          'Cluster/ReportCourier',
          'Signals/List',
          'Signals/Post',
          'Invitations/GetFiles',
          'Invitations/HandIn',
          'Invitations/ListRequests',
          'Invitations/LeaveCertificate',
          'Invitations/Record',
          'Invitations/ListRecords',
          'Changes/Acknowledge',
          'Changes/AttachRisk',
          'Changes/ReportCheck',
        ].map((name) => [name, [{}]]),
      ),
    },
  }
}

/** Adds what the text holds in base64, at any depth. */
function decoded(text: string): string {
  const runs = text.match(/[A-Za-z0-9+/]{24,}/g) ?? []
  return [text, ...runs.map((one) => decoded(Buffer.from(one, 'base64').toString('latin1')))].join(
    '\n',
  )
}

/** A stream is read until it has told of the last change. */
const isCaughtUp = (text: string, last: string): boolean =>
  text.includes('/prod/last') || text.includes(last)

/** For a reader who may not see the last change: the page's first event, or the position after a keep-alive. */
const isWhole = (text: string): boolean =>
  text.endsWith('\n\n') &&
  (text.includes('event: snapshot') || text.split('event: position').length > 2)

async function askRoute(
  { messages, last }: Subjects,
  { url: base, cookie }: Place,
  route: string,
  fill: string,
  token?: string,
): Promise<string> {
  const [method = '', pattern = ''] = route.split(' ')
  const headers = {
    ...(method === 'POST' && { 'content-type': 'application/json' }),
    ...(cookie !== undefined && { cookie }),
    ...(fill.includes('since') && { accept: 'text/event-stream' }),
    ...(token !== undefined && { authorization: `Bearer ${token}`, 'countersign-token': token }),
  }
  const bodies = messages.map(({ envelope, detached }) =>
    JSON.stringify({ envelope: envelopeToJson(envelope), detached: detached.map(toBase64) }),
  )
  let text = ''
  for (const body of method === 'POST' ? bodies : [null]) {
    const response = await fetch(base + pattern.replace(/:\w+|\*|$/, fill), {
      method,
      headers,
      body,
    })
    const isStream = response.headers.get('content-type')?.includes('event-stream') === true
    text += JSON.stringify([...response.headers])
    for await (const chunk of response.body ?? []) {
      text += Buffer.from(chunk as Uint8Array).toString('latin1')
      if (isStream && (isCaughtUp(text, last) || isWhole(text))) break
    }
  }
  return text
}

function hasCaughtUp(bytes: Buffer): boolean {
  const message = configMethods.watch.response.decode(bytes)
  return message.kind === 'progress' && message.caughtUp === true
}

/** On the wire every kind of method is a stream in both directions. */
export async function askMethod(
  { ca, last }: Subjects,
  address: string,
  name: string,
  request: object,
  token?: string,
): Promise<string> {
  const channel = new Client(address, credentials.createSsl(ca), {
    'grpc.use_local_subchannel_pool': 1,
  })
  const { path: where, requestSerialize } = methodOf(name)
  const metadata = new Metadata()
  if (token !== undefined) metadata.set('authorization', `Bearer ${token}`)
  const call = channel.makeBidiStreamRequest(
    where,
    requestSerialize,
    (bytes) => bytes.toString('latin1'),
    metadata,
  )
  let text = ''
  call.on('data', (part: string) => {
    text += part
    // A watch says when it has sent all that this reader may see.
    const isOver = name === 'Config/Watch' && hasCaughtUp(Buffer.from(part, 'latin1'))
    if (isOver || isCaughtUp(text, last)) call.cancel()
  })
  call.end({ ...request, local: true })
  await once(call, 'end').catch((thrown: unknown) => {
    const { message, metadata: trailers } = thrown as ServiceError
    text += `${message} ${Object.values(trailers.getMap()).join(' ')}`
  })
  channel.close()
  return text
}

/** A refusal for too many requests would hide the real answer. */
async function answersTo<Request>(
  requests: readonly Request[],
  ask: (request: Request) => Promise<string>,
): Promise<string> {
  let all = ''
  for (const request of requests) {
    let answer = await ask(request)
    while (/Too many .*Wait \d+/.test(answer)) answer = await delay(200).then(() => ask(request))
    all += decoded(answer)
  }
  return all
}

/** Yields the name of each route and method, with all that it has answered. */
export async function* askEverything(
  subjects: Subjects,
  place: Place,
  token: string | undefined,
  which: 'telling' | 'all' = 'all',
): AsyncIterable<readonly [name: string, answers: string]> {
  const rowsOf = <Request>({ telling, others }: Table<Request>) =>
    Object.entries({ ...telling, ...(which === 'all' && others) })
  for (const [route, fills] of rowsOf(routesFor(subjects)))
    yield [route, await answersTo(fills, (fill) => askRoute(subjects, place, route, fill, token))]
  for (const [name, requests] of rowsOf(methodsFor(subjects)))
    yield [
      name,
      await answersTo(requests, (one) => askMethod(subjects, place.grpc, name, one, token)),
    ]
}

/** Returns the first match with some text around it. */
export function leakIn(text: string, word: RegExp): string | undefined {
  const at = text.search(word)
  return at < 0 ? undefined : text.slice(Math.max(0, at - 80), at + 50)
}

export async function testThatNoneIsForgotten(subjects: Subjects): Promise<void> {
  const routes = routesFor(subjects)
  const methods = methodsFor(subjects)
  await t.test('every route and method that a server has is called below', async (t) => {
    t.same([...routesServed].sort(), Object.keys({ ...routes.telling, ...routes.others }).sort())
    // Peers need the certificate of a node. Health and reflection know nothing of the state.
    const served = methodsServed().filter((name) => !/^\/grpc\.|\.Peer\//.test(name))
    const called = Object.keys({ ...methods.telling, ...methods.others }).map(
      (name) => methodOf(name).path,
    )
    t.same([...new Set(served)].sort(), called.sort())
  })
}
