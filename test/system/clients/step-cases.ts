/**
 * A valid receipt with one needless step added to its lineage. It stays valid exactly if that step is, so these cases
 * compare how the verifiers check authors, rules and documents.
 */
import {
  boundBy,
  effectiveRules,
  epochPath,
  governedBy,
  rulesDigest,
  type ProposeBody,
} from '../../../src/core/approval/index.js'
import type { Receipt } from '../../../src/core/audit/receipt/index.js'
import type { JsonObject } from '../../../src/core/signing/index.js'
import { signedStep, withSteps } from '../../core/audit/receipt/lineage-cases.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { breakGlass } from '../../support/state-machine/emergencies.js'
import {
  exampleAgent,
  group,
  json,
  keyOf,
  minute,
  opsOf,
  person,
  policy,
  rule,
  type HarnessOptions,
} from '../../support/state-machine/harness.js'
import { wrongForms } from './wrong-forms.js'

type NamedReceipt = readonly [name: string, make: () => Receipt]

const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
const need = (count: number, name: string) => [{ count, group: name }]
const rules = policy(
  rule('z-shop', ['/shop/**', '/prod/**/a*z'], {
    note: 'Not signed',
    propose: { groups: ['leads', 'importers'], agents: 'sponsored' },
    need: need(3, 'operators'),
    origins: [
      { from: 'staging', stood: '1h', need: need(2, 'operators') },
      { from: 'staging', stood: '1m', need: need(2, 'leads') },
    ],
  }),
  rule('a-undo', ['/shop/*', '/sys/groups/*'], { kind: 'rollback', need: need(2, 'leads') }),
  rule('flags', ['/flags/**'], { need: need(1, 'operators') }),
)
const options: HarnessOptions = {
  humans,
  people: [
    ...humans.map((id) => person(id)),
    person('importer', { kind: 'service' }),
    { ...exampleAgent, sponsor: 'erin', scope: ['/prod/**', '/shop/a'] },
  ],
  groups: [
    group('importers', ['importer']),
    group('leads', ['alice', 'bob', 'carol']),
    group('oncall', ['alice', 'bob']),
  ],
  policies: [
    { name: 'break-glass', document: breakGlass },
    { name: 'more', document: rules },
  ],
  genesis: { floor: { config: 2, sys: 2, lowRisk: ['/flags/**'] } },
}

export async function withOneMoreStep(): Promise<readonly NamedReceipt[]> {
  const harness = new ReceiptHarness(options, 11)
  harness.tick(minute)
  const receipt = await harness.receipt(harness.activated({ '/prod/limit': 1 }))
  const named = (name: string, fields: Parameters<typeof signedStep>[1]): NamedReceipt => [
    `one more step: ${name}`,
    () => withSteps(receipt, signedStep(harness, fields)),
  ]
  const governed = governedBy(harness.genesis)
  return [
    ...situations.map((given) => {
      const { by, approvers, paths, kind, sponsor, stood } = given
      const fields = { ...fieldsOfKind[kind], ...(stood !== null && fromStaging(stood)) }
      const bound = effectiveRules(governed, { kind, paths }).map((one) =>
        boundBy(one, fields.origin),
      )
      return named(JSON.stringify(given), {
        by,
        approvers,
        kind,
        ...fields,
        ...(sponsor !== null && { sponsor }),
        ops: opsOf(Object.fromEntries(paths.map((path) => [path, null]))),
        named: { rulesDigest: rulesDigest(bound) },
      })
    }),
    ...[{}, { secrets: ['/shop/key'] }].map((more) => {
      const { origin, asserts = [] } = fromStaging('2h')
      const paths = ['/shop/a']
      const bound = effectiveRules(governed, { kind: 'config', paths }).map((one) =>
        boundBy(one, origin),
      )
      return named(`fewer approvals for an origin with ${JSON.stringify(more)}`, {
        by: 'importer',
        approvers: ['bob', 'carol'],
        kind: 'config',
        origin: { ...origin!, ...more },
        asserts,
        ops: opsOf({ '/shop/a': null }),
        named: { rulesDigest: rulesDigest(bound) },
      })
    }),
    ...Object.entries(documents).flatMap(([path, document]) =>
      [['as it is', document] as const, ['deleted', null] as const, ...wrongForms(document)].map(
        ([name, value]) => named(`${path} ${name}`, { set: { [path]: value } }),
      ),
    ),
    ...[0, 7].map((modRevision) =>
      named(`in the epoch of revision ${modRevision}`, {
        set: { '/prod/other': 1 },
        asserts: [{ path: epochPath, modRevision }],
      }),
    ),
  ]
}

interface Situation {
  readonly by: string
  readonly approvers: readonly string[]
  readonly paths: readonly string[]
  readonly kind: 'config' | 'rollback' | 'emergency'
  readonly sponsor: string | null
  /** How long the change has been active in the cluster that it comes from. */
  readonly stood: string | null
}

const usual: Situation = {
  by: 'alice',
  approvers: ['bob', 'carol', 'dave'],
  paths: ['/shop/a'],
  kind: 'config',
  sponsor: null,
  stood: null,
}

/** Each of these is valid, with no approval to spare. */
const holding: readonly Partial<Situation>[] = [
  { paths: ['/prod/b/c/a-z'] },
  { paths: ['/flags'], approvers: ['bob'] },
  { by: 'agent', sponsor: 'alice' },
  { by: 'importer', stood: '1h', approvers: ['dave', 'erin'] },
  { by: 'importer', stood: '60s', approvers: ['bob', 'carol'] },
  { kind: 'emergency', paths: ['/prod/a'], approvers: ['bob'] },
  { kind: 'rollback', by: 'dave', approvers: ['bob', 'carol'] },
  { kind: 'rollback', paths: ['/prod/a'], approvers: ['dave', 'erin'] },
]

const variations: readonly Partial<Situation>[] = [
  {},
  ...['alice', 'dave', 'agent', 'importer'].map((by) => ({ by })),
  ...['bob', 'dave', 'bob carol', 'dave erin', 'bob carol dave', 'bob carol erin'].map((names) => ({
    approvers: names.split(' '),
  })),
  ...[
    '/flags',
    '/prod/az',
    '/prod/a',
    '/prod/azy',
    '/shop/a/b',
    '/sys/groups/new',
    '/flags /prod/a',
    '/prod/a /shop/a',
    '/nowhere /shop/a',
  ].map((names) => ({ paths: names.split(' ') })),
  ...(['config', 'rollback', 'emergency'] as const).map((kind) => ({ kind })),
  ...[null, 'bob', 'dave', 'importer'].map((sponsor) => ({ sponsor })),
  ...[null, '59s', '60s', '1h'].map((stood) => ({ stood })),
]

const situations = holding.flatMap((one) =>
  variations.map((other): Situation => ({ ...usual, ...one, ...other })),
)

const elsewhere = { changeId: 'cd'.repeat(16), contentDigest: 'ef'.repeat(32) }

const fieldsOfKind: Readonly<Record<Situation['kind'], Terms>> = {
  config: {},
  rollback: { target: elsewhere },
  emergency: { rationaleDigest: elsewhere.contentDigest },
}

type Terms = Pick<ProposeBody, 'target' | 'rationaleDigest' | 'origin' | 'asserts'>

const fromStaging = (stood: string): Terms => ({
  origin: { ...elsewhere, from: 'staging', stood, proofDigest: elsewhere.contentDigest },
  asserts: [{ path: '/sys/federation/staging', modRevision: 1 }],
})

const documents = {
  '/sys/people/frank': json(person('frank', { accounts: ['github:frank', 'gitlab:f[bot]'] })),
  '/sys/people/helper': json({ ...exampleAgent, id: 'helper', accounts: ['github:helper'] }),
  [`/sys/keys/${keyOf('frank').keyId}`]: json(keyOf('frank')),
  '/sys/groups/new': json(group('new', humans)),
  '/sys/policies/new': json(
    policy(rule('a', ['/new/a'], { note: 'é'.repeat(1000) }), rule('b', ['/new/b'])),
  ),
} as Readonly<Record<string, JsonObject>>
