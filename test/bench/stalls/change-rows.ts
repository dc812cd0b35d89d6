/** The rows that write: signed messages of every kind, over gRPC and HTTP, and the background work that they cause. */
import { randomBytes } from 'node:crypto'
import path from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { limits } from '../../../src/core/approval/index.js'
import {
  composeAck,
  composeCheck,
  composeComment,
  composeReport,
  composeSamples,
  composeStage,
  sign,
  signForPreview,
  type SignedMessage,
} from '../../../src/client/api/index.js'
import {
  encodeDetached,
  envelopeToJson,
  payloadType,
  signBody,
  toBase64,
  type Signer,
} from '../../../src/core/signing/index.js'
import { generateSigner, readKeyFile } from '../../../src/core/signing/key-file.js'
import { proposal, withdrawal } from '../messages.js'
import { exporterToken } from './large-cluster.js'
import { largePath, largeValue, smallPath } from './large-state.js'
import { fresh, until, type Row, type ClusterDriver, type Values } from './cluster-driver.js'

/** The prefix that all watchers of the benchmark watch. */
export const watchedPrefix = '/prod/watched/'
/** Changes under this prefix can be rolled back, by a person or by the detectors. */
const guardedPrefix = '/prod/guarded/'
export const poster = 'detector-node-1'

const metric = { unit: '1/s', direction: 'up', critical: 'no', interval: '1s' }
const by = [
  { count: 2, group: 'detectors' },
  { count: 1, group: 'operators' },
]
const guarded = {
  id: 'guarded',
  paths: [`${guardedPrefix}**`],
  bake: { for: '5m', watch: ['errors'] },
  rollback: { plan: 'inverse', by },
}

/** The documents that the rows need. */
export const governance: Values = {
  '/sys/policies/guarded': { format: 1, rules: [guarded] },
  '/sys/signals/errors': {
    ...metric,
    name: 'errors',
    threshold: { milli: 500, of: 2, samples: 3 },
    sources: [{ id: 'probe', kind: 'push', posters: [poster] }],
  },
  '/sys/signals/load': {
    ...metric,
    name: 'load',
    sources: [{ id: 'collector', kind: 'otlp', query: 'load' }],
  },
}

export const many = <T>(length: number, make: (n: number) => T): T[] =>
  Array.from({ length }, (_, n) => make(n))
const newValue = (): number => Date.now()

export const keyOfNode = (driver: ClusterDriver, node: string, name: string): Promise<Signer> =>
  readKeyFile(path.join(driver.cluster.running.file.directory, 'nodes', node, `${name}.key.pem`))

function proposed(name: string, values: () => Values): Row {
  return {
    name: `propose ${name}, with its risk report`,
    covers: ['Changes.Propose', 'analysis'],
    run: async (driver) => {
      await driver.reported(await driver.propose(values()))
      await driver.act('withdraw')
    },
  }
}

function approved(name: string, values: () => Values): Row {
  return {
    name: `approve ${name}`,
    covers: ['Changes.Decide'],
    before: async (driver) => driver.reported(await driver.propose(values())),
    run: (driver) => driver.approve(),
  }
}

const one = (): Values => ({ [smallPath(5)]: newValue() })
const twoHundred = (): Values =>
  Object.fromEntries(many(200, (n) => [smallPath(1000 + n), newValue()] as const))
const tenLarge = (): Values =>
  Object.fromEntries(many(10, (n) => [largePath(n), largeValue(newValue())] as const))

const asJson = ({ envelope, detached }: SignedMessage): RequestInit => ({
  method: 'POST',
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ envelope: envelopeToJson(envelope), detached: detached.map(toBase64) }),
})

const forPreview = async (driver: ClusterDriver, values: Values): Promise<SignedMessage> =>
  signForPreview(await driver.compose(values), driver.people.signers.alice)

async function attachRisk(driver: ClusterDriver): Promise<void> {
  const key = await keyOfNode(driver, driver.follower.id, 'analyser')
  const { changeId, revision, contentDigest } = await driver.change('bob')
  const part = encodeDetached({}, randomBytes(16).toString('hex'))
  const body = {
    v: 1,
    clusterId: driver.people.clusterId,
    person: 'analyser',
    keyId: key.keyId,
    notAfter: Date.now() + 3_600_000,
    changeId,
    revision,
    contentDigest,

    basedOn: (await driver.status()).indexes.applied,
    tier: 'high',
    reportDigest: part.digest,
  }
  const envelope = signBody(payloadType('risk'), body, key)
  await driver.client.attachRisk({ envelope, detached: [part.bytes] })
}

async function addKey(
  driver: ClusterDriver,
  person: string,
  use: 'propose' | 'check',
  signer: Signer,
): Promise<void> {
  const { keyId } = signer
  const head = { clusterId: driver.people.clusterId, person, keyId }
  const ack = (): SignedMessage => sign(composeAck(head), signer)
  await driver.carry({
    [`/sys/keys/${keyId}`]: {
      keyId,
      person,
      status: 'active',
      uses: [use],
      algorithm: 'ed25519',
      publicKey: toBase64(signer.publicKeySpki),
      proof: envelopeToJson(ack().envelope),
    },
  })
  await driver.client.acknowledge(ack())
}

function passedCheck(): Row {
  const signer = generateSigner()
  const person = 'analyser'
  const name = 'staging'
  const prefix = '/prod/checked/'
  return {
    name: 'pass a check that has read all values',
    covers: ['Changes.ReportCheck'],
    before: async (driver) => {
      await addKey(driver, person, 'check', signer)
      const rule = { id: 'checked', paths: [`${prefix}**`], checks: [{ name, by: [person] }] }
      await driver.carry({
        '/sys/policies/checked': { format: 1, rules: [{ ...rule, note: fresh() }] },
      })
      await driver.reported(await driver.propose({ [fresh(prefix)]: 1 }))
    },
    run: async (driver) => {
      const head = { clusterId: driver.people.clusterId, person, keyId: signer.keyId }
      const change = await driver.change('bob')
      const basedOn = (await driver.status()).indexes.applied
      const result = composeCheck({ ...head, change, name, outcome: 'pass', basedOn, reads: ['/'] })
      await driver.client.reportCheck(sign(result, signer))
    },
  }
}

function commented(): Row {
  return {
    name: 'comment on a change, with the longest text',
    covers: ['Changes.Comment'],
    before: async (driver) => driver.reported(await driver.propose(one())),
    run: async (driver) => {
      const signer = driver.people.signers.bob
      const head = { clusterId: driver.people.clusterId, person: 'bob', keyId: signer.keyId }
      const change = await driver.change('bob')
      const comment = 'x'.repeat(limits.commentBytesMax)
      await driver.client.comment(sign(composeComment({ ...head, change, comment }), signer))
      await driver.act('withdraw')
    },
  }
}

async function postErrors(driver: ClusterDriver, value: number): Promise<void> {
  const key = await keyOfNode(driver, 'node-1', 'detector')
  const head = { clusterId: driver.people.clusterId, person: poster, keyId: key.keyId }
  const samples = [{ signal: 'errors', source: 'probe', at: Date.now(), value }]
  const message = sign(composeSamples({ ...head, samples }), key)
  for (const { client } of driver.nodes) await driver.client.postSamples(client, message)
  await delay(900)
}

/** Returns an OTLP request with as many points as a collector sends at once by default. */
function exported(): RequestInit {
  const dataPoints = [{ timeUnixNano: `${Date.now()}000000`, asDouble: 1 }]
  const metrics = many(8192, (n) => ({
    name: n === 0 ? 'load' : `other.${n}`,
    gauge: { dataPoints },
  }))
  return {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Bearer ${exporterToken}` },
    body: JSON.stringify({ resourceMetrics: [{ scopeMetrics: [{ metrics }] }] }),
  }
}

/** Returns a relay's batch of as many replicas as a report holds. */
async function replicasBatch(driver: ClusterDriver, batch: number): Promise<SignedMessage> {
  const key = await keyOfNode(driver, 'node-1', 'detector')
  const head = { clusterId: driver.people.clusterId, person: poster, keyId: key.keyId }
  const source = { source: randomBytes(16).toString('hex'), at: Date.now(), everyMs: 60_000 }
  const units = many(500, (n) => ({ unit: `u-${batch}-${n}`, reads: ['/prod/'], revision: 1 }))
  return sign(composeReport({ ...head, ...source, relays: units.length, units }), key)
}

export const changeRows: readonly Row[] = [
  proposed('one value', one),
  proposed('200 values', twoHundred),
  proposed('ten large values', tenLarge),
  approved('one value', one),
  approved('200 values', twoHundred),
  approved('ten large values', tenLarge),
  approved('a value that all watchers get', () => ({ [fresh(watchedPrefix)]: 1 })),
  approved('a large value that all watchers get', () => ({
    [fresh(watchedPrefix)]: largeValue(1),
  })),
  {
    name: 'change a policy',
    covers: [],
    run: async (driver) => {
      const rule = { id: 'other', paths: ['/prod/other/**'], bake: { for: '1s' } }
      await driver.reported(
        await driver.propose({
          '/sys/policies/other': { format: 1, rules: [{ ...rule, note: fresh() }] },
        }),
      )
      await driver.approve()
    },
  },
  {
    name: 'preview one value',
    covers: ['Changes.Preview'],
    run: async (driver) => driver.client.preview(await forPreview(driver, one())),
  },
  {
    name: 'preview ten large values over HTTP',
    covers: ['POST /previews'],
    run: async (driver) => driver.get('/previews', asJson(await forPreview(driver, tenLarge()))),
  },
  {
    name: 'propose ten large values over HTTP, and withdraw',
    covers: ['POST /messages', 'Changes.Withdraw'],
    run: async (driver) => {
      const answer = await driver.get('/messages', asJson(await driver.proposal(tenLarge())))
      await driver.act('withdraw', (JSON.parse(answer) as { changeId: string }).changeId)
    },
  },
  {
    name: '500 changes on a stream, 50 at a time, with their notices',
    covers: [
      'Changes.ProposeStream',
      'Peer.Exchange',
      'engine',
      'node',
      'notifier',
      'notifications',
    ],
    run: async (driver) => {
      const { people, client, cluster } = driver
      const notices = cluster.notices()
      const stream = client.proposeStream()
      for (let round = 0; round < 10; round += 1) {
        await Promise.all(
          many(50, async () => {
            const made = proposal(people, { path: fresh(), modRevision: 0, value: 1 })
            await stream.submit(made.message)
            await stream.submit(withdrawal(people, made))
          }),
        )
      }
      await stream.end()
      // A change that is withdrawn within seconds may cause no notice.
      await driver.propose({ [fresh()]: 1 })
      await until('a notice has come', () => cluster.notices() > notices)
    },
  },
  {
    name: 'attach a risk report',
    covers: ['Changes.AttachRisk'],
    before: async (driver) => driver.reported(await driver.propose({ [fresh()]: 1 })),
    run: attachRisk,
  },
  {
    name: 'add a key, and acknowledge it',
    covers: ['Changes.Acknowledge'],
    run: (driver) => addKey(driver, 'pipeline', 'propose', generateSigner()),
  },
  passedCheck(),
  commented(),
  {
    name: 'activate by hand',
    covers: ['Changes.Activate'],
    before: (driver) => driver.carry({ [fresh()]: 1 }, { activate: 'manual' }),
    run: (driver) => driver.act('activate'),
  },
  {
    name: 'roll back by hand',
    covers: ['Changes.Rollback'],
    before: (driver) => driver.carry({ [fresh(guardedPrefix)]: 1 }),
    run: (driver) => driver.act('rollback'),
  },
  {
    name: 'bad samples, blame, and the automatic rollback',
    covers: ['Signals.Post', 'signals', 'watched-metrics', 'detector', 'incidents'],
    before: async (driver) => {
      for (let sample = 0; sample < 4; sample += 1) await postErrors(driver, 0)
      await driver.carry({ [fresh(guardedPrefix)]: 1 })
    },
    run: (driver) =>
      until('the change is rolled back', async () => {
        await postErrors(driver, 10)
        return (await driver.change('bob')).state === 'ROLLED_BACK'
      }),
  },
  {
    name: 'pause a change that goes out in stages, and roll it back',
    covers: ['Changes.Stage'],
    before: (driver) => {
      const stages = [10, 100].map((share) => ({ share, bake: '1h' }))
      return driver.carry({ [fresh(guardedPrefix)]: 1 }, { stages })
    },
    run: async (driver) => {
      const change = await driver.change('alice')
      const pause = composeStage({ ...driver.head('alice'), action: 'pause', change })
      await driver.client.stage(sign(pause, driver.people.signers.alice))
      await driver.act('rollback')
    },
  },
  {
    name: 'take in 8,192 points of OpenTelemetry',
    covers: ['POST /v1/metrics'],
    run: (driver) => driver.get('/v1/metrics', exported()),
  },
  {
    name: 'reports of 10,000 units, and how many run a change',
    covers: [
      'Config.Report',
      'POST /reports',
      'Config.Adoption',
      'Config.Turn',
      'GET /changes/:changeId/adoption',
      'units',
      'replicas',
    ],
    before: (driver) => driver.carry(one()),
    run: async (driver) => {
      for (let batch = 1; batch < 20; batch += 1) {
        await driver.client.report(await replicasBatch(driver, batch))
      }
      const body = JSON.stringify(envelopeToJson((await replicasBatch(driver, 0)).envelope))
      await driver.get('/reports', { method: 'POST', body })
      await driver.client.adoption({ changeIds: [driver.changeId] })
      await driver.get(`/changes/${driver.changeId}/adoption`)
      const replica = { person: poster, relay: '', unit: 'u-1-1', reads: ['/prod/'] }
      await driver.client.turn({
        ...replica,
        running: 1,
        revision: 1,
        waitedMs: 0,
        isInPlace: false,
      })
    },
  },
]
