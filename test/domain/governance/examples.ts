/** Documents of every kind that together hold every field, and the edits that leave them valid. */
import type { DocumentName } from '../../../src/core/approval/documents/registry.js'
import { decodeDocument, pathOf } from '../../../src/core/approval/index.js'
import { describeDocuments } from '../../../src/domain/governance/describe.js'
import type { DescriptionContext, Sentence } from '../../../src/domain/wording/sentence.js'
import { canonicalText, decodePersonKey, type Json } from '../../../src/core/signing/index.js'
import { clusterId, keyOf, nodeOf } from '../../core/approval/example.js'
import { berlin } from '../../support/berlin.js'

export const context: DescriptionContext = {
  timeText: (ms) => `t${ms}`,
  defaults: { open: '72h', use: '24h' },
}

export function describe(path: string, before: unknown, after: unknown): readonly Sentence[] {
  const edit = { path, before: before as Json | undefined, after: after as Json | undefined }
  return describeDocuments([edit], context).get(path) ?? []
}

/** Each sentence as one line, after what it weakens. */
export const lines = (sentences: readonly Sentence[] = []): readonly string[] =>
  sentences.map(({ text, weakens }) => (weakens === undefined ? text : `[${weakens}] ${text}`))

export const line = (count: number, group: string) => ({ count, group })

export const ordinary = {
  id: 'checkout',
  note: 'Money',
  kind: 'ordinary',
  paths: ['/prod/**'],
  propose: { groups: ['devs'], agents: 'never' },
  need: [line(2, 'ops')],
  veto: [line(2, 'sre')],
  distinct: 'global',
  keys: 'device-bound',
  risk: { medium: { need: [line(3, 'ops')] }, high: { need: [line(2, 'security')] } },
  windows: [
    { days: ['mon', 'tue'], from: '8h', to: '15h' },
    { days: ['wed'], from: '9h', to: '16h', zone: berlin },
  ],
  open: '2h',
  use: '2h',
  weakeningDelay: '2h',
  bake: { for: '2h', watch: ['errors'] },
  rollback: { plan: 'inverse', by: [line(2, 'detectors'), line(2, 'oncall')], freeze: '2h' },
  origins: [{ from: 'eu', stood: '2h', need: [line(2, 'owners')] }],
  checks: [{ name: 'nginx', by: ['runner', 'spare'] }],
  secrets: 'sealed',
  notSecret: ['/prod/demo/**'],
  ticket: ['https://tracker.example/browse/'],
  notify: ['payments', 'security'],
}

const stages = [
  { labels: [{ name: 'canary', value: 'yes' }], bake: '2h' },
  { share: 10, bake: '2h' },
  { share: 100, bake: '2h' },
]

export const staged = {
  id: 'staged',
  paths: ['/prod/**'],
  stages,
  risk: { medium: { stages }, high: { stages } },
  promote: { from: '/staging/', to: '/prod/', stood: '2h', except: ['/prod/url'] },
  bake: {
    for: '2h',
    reports: { from: ['units'], relays: ['edges'], applied: 95 },
    overlap: 'allow',
  },
}

export const emergency = {
  id: 'glass',
  kind: 'emergency',
  paths: ['/prod/**'],
  propose: { groups: ['ops'] },
  need: [line(2, 'ops')],
  ttl: '2h',
  rollback: { plan: 'none' },
  ratify: { need: [line(2, 'ops')], within: '2h', else: 'inverse' },
}

const key = { ...keyOf('bob', ['approve', 'propose']), proof: {} }
const authenticator = { rpId: 'ssh:', deviceBound: 'yes' }
const hardware = { algorithm: 'sk-ssh-ed25519', publicKey: key.publicKey, authenticator } as const
const decoded = decodePersonKey(hardware as never)
export const hardwareKey = {
  ...key,
  ...hardware,
  keyId: decoded.kind === 'ok' ? decoded.keyId : '',
}
const { logKey, cosignerKey } = nodeOf('eu-1')
const person = { id: 'bob', displayName: 'Bob', status: 'active' }

export const examples: Readonly<Record<DocumentName, readonly (readonly [string, unknown])[]>> = {
  person: [
    ['bob', { ...person, kind: 'human', accounts: ['github:bob'] }],
    ['bob', { ...person, kind: 'service', node: 'node-1' }],
    [
      'bob',
      {
        ...person,
        kind: 'agent',
        sponsor: 'al',
        scope: ['/prod/**'],
        quota: { open: 2, perDay: 2 },
      },
    ],
  ],
  key: [
    [key.keyId, key],
    [hardwareKey.keyId, hardwareKey],
  ],
  group: [['ops', { name: 'ops', purpose: 'Operators', members: ['al', 'bob'] }]],
  policy: [
    ['prod', { format: 1, rules: [ordinary, emergency] }],
    ['staged', { format: 1, rules: [staged] }],
  ],
  freeze: [['x', { paths: ['/prod/**'], from: 2, until: 5, stops: ['rollback'], reason: 'Sale' }]],
  schema: [['x', { paths: ['/prod/**'], schema: { type: 'integer', maximum: 2 } }]],
  node: [['node-1', nodeOf('node-1')]],
  service: [
    [
      'shop',
      {
        name: 'shop',
        reads: ['/prod/**'],
        oneWay: ['/prod/db'],
        signals: ['errors'],
        calls: [{ service: 'ledger', timeoutMs: '/prod/db', retries: 2, milliCalls: 2, pool: 2 }],
        capacity: { servers: 2, microsPerRequest: 2 },
        milliRequestsPerSecond: 2,
        recipient: 'age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p',
      },
    ],
  ],
  signal: [
    [
      'errors',
      {
        name: 'errors',
        unit: '1/s',
        direction: 'up',
        critical: 'yes',
        interval: '5s',
        threshold: { milli: 2, of: 2, samples: 5 },
        sources: [
          { id: 'prom', kind: 'prometheus', query: 'errors', units: { total: 'sum', by: 'pod' } },
          { id: 'pushed', kind: 'push', posters: ['shop'] },
        ],
      },
    ],
  ],
  readers: [
    ['private', { paths: ['/**'], people: [], groups: [], members: true }],
    [
      'staff',
      {
        paths: ['/a'],
        people: [],
        groups: [],
        login: {
          issuer: 'https://login.example',
          clientId: 'c',
          groups: ['eng'],
          groupsClaim: 'roles',
        },
      },
    ],
    ['x', { paths: ['/prod/**'], people: ['bob'], groups: ['ops'] }],
  ],
  federation: [
    [
      'eu',
      {
        name: 'eu',
        clusterId,
        epoch: 2,
        need: 2,
        after: '2h',
        since: 2,
        nodes: [{ id: 'eu-1', logKey, cosignerKey }],
        people: [
          { person: 'bob', ...hardware },
          { person: 'al', publicKey: keyOf('al', ['approve']).publicKey },
          { person: 'cy', algorithm: 'ed25519', publicKey: keyOf('cy', ['approve']).publicKey },
        ],
        carry: [{ from: '/prod/', to: '/prod/', except: ['/prod/*/URL'] }],
      },
    ],
  ],
  featureLevel: [['featureLevel', 2]],
  auditFrom: [['auditFrom', 2]],
  cosignQuorum: [],
  automation: [['automation', 'on']],
  autopilot: [
    [
      'autopilot',
      { standby: ['node-4'], after: '2h', by: [line(2, 'detectors')], safe: ['isolate'] },
    ],
  ],
  standing: [
    [
      'routine',
      {
        people: ['alice', 'bob'],
        groups: ['oncall'],
        until: 2,
        perDay: 10,
        stages: 'none',
        lasts: '2h',
        choices: [
          [
            { path: '/prod/level', values: ['debug', 'two words'] },
            { path: '/prod/replicas', min: 2, max: 20, type: 'integer' },
          ],
          [{ path: '/prod/flag', values: [false] }],
          [{ path: '/prod/flag', variant: 'on', percents: [10, 50] }],
        ],
      },
    ],
    [
      'images',
      {
        people: ['ci'],
        groups: [],
        until: 2,
        perDay: 10,
        stages: 'required',
        forms: [
          { path: '/deployments/staging/shop', prefix: 'registry.example/shop' },
          { path: '/staging/shop/tag', prefix: 'v' },
        ],
      },
    ],
  ],
  isolated: [['isolated', [{ node: 'node-1', symptoms: ['slow'], reason: 'Disk' }]]],
  clock: [['clock', 2]],
  noiseAcknowledged: [['noiseAcknowledged', 2]],
}

export const documents = Object.entries(examples).flatMap(([kind, some]) =>
  some.map(([name, value]) => ({
    kind: kind as DocumentName,
    path: pathOf({ kind: kind as DocumentName, name }),
    value: value as Json,
  })),
)

export const isValid = (path: string, value: Json): boolean =>
  decodeDocument({ action: 'put', path, value }).kind === 'ok'

type Steps = readonly (string | number)[]

export interface FieldEdit {
  readonly steps: Steps
  /** Undefined removes the field or the item. */
  readonly value: Json | undefined
}

/** Names a place as `fieldsOf` does, such as `.rules[].need[].count`. */
export const fieldAt = (steps: Steps): string =>
  steps.map((step) => (typeof step === 'number' ? '[]' : `.${step}`)).join('')

export function placesIn(value: Json, steps: Steps = []): readonly Steps[] {
  if (typeof value !== 'object' || value === null) return [steps]
  const inner = Object.entries<Json>(value as Record<string, Json>).flatMap(([name, member]) =>
    placesIn(member, [...steps, Array.isArray(value) ? Number(name) : name]),
  )
  return [steps, ...inner]
}

export function edited(whole: Json, { steps: [step, ...steps], value }: FieldEdit): Json {
  if (step === undefined) return value as Json
  if (typeof whole !== 'object' || whole === null || !(step in whole)) return whole
  const entries = Object.entries<Json>(whole as Record<string, Json>).flatMap(([name, member]) => {
    const now =
      name === String(step) ? (edited(member, { steps, value }) as Json | undefined) : member
    return now === undefined ? [] : [[name, now] as const]
  })
  return Array.isArray(whole) ? entries.map(([, member]) => member) : Object.fromEntries(entries)
}

// prettier-ignore
const others: readonly (Json | undefined)[] = [
  '+03:00', 'sat>=04-01T02:00Z',
  undefined, 1, 3, '1h', '3h', '9h', '20h', '2s', 'other', 'Other text', '/prod/a/**', '/other/', 'github:other', 'wed',
  'rule', 'sponsored', 'rollback', 'emergency', 'suspended', 'revoked', 'service', 'human', 'check', 'learner', 'down',
  'no', 'otlp', 'max', 'off', 'replace', 'other:1', 'a'.repeat(32), 'a'.repeat(64), nodeOf('other').logKey,
]

/** Lists the edits of one field or item that leave the document valid. */
export function editsOf(path: string, whole: Json): readonly FieldEdit[] {
  const text = canonicalText(whole)
  return placesIn(whole)
    .flatMap((steps) => others.map((value) => ({ steps, value })))
    .filter(({ steps, value }) => steps.length > 0 || value !== undefined)
    .filter((edit) => {
      const now = edited(whole, edit)
      return isValid(path, now) && canonicalText(now) !== text
    })
}
