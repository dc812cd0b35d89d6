import t from 'tap'
import { analysesWith } from '../../../../src/server/node/analysis/analyses.js'
import {
  assess,
  type RiskEdit,
  type PastChange,
  type RiskReport,
} from '../../../../src/domain/risk/index.js'
import type { Json, JsonObject } from '../../../../src/core/signing/index.js'
import {
  approvalOf,
  definition,
  definitionWith,
  imageOf,
  objectOf,
  shopPath,
  shopRelease,
  web,
} from '../../../support/shop-release.js'
import { viewOf } from '../view.js'

type Objects = readonly JsonObject[]

function reportOn(edits: readonly RiskEdit[], history: readonly PastChange[] = []): RiskReport {
  const current = edits.flatMap(({ path, before }) => (before ? [[path, before] as const] : []))
  const change = { changeId: 'a'.repeat(32), title: 'Release', author: 'pipeline', dependsOn: [] }
  const configuration = viewOf(Object.fromEntries(current))
  return assess(
    { ...change, edits, now: 0, configuration, open: [], history },
    analysesWith([]),
    '',
  )
}

const release = (
  before: Objects | undefined,
  after: Objects,
  commit = 'b'.repeat(40),
): RiskEdit => ({
  path: shopPath,
  before: before && shopRelease(before, 'a'.repeat(40)),
  after: shopRelease(after, commit),
})
const approval = (name: string, target?: string): RiskEdit => {
  const [path, after] = approvalOf(name, target)
  return { path, before: undefined, after }
}
const said = ({ findings }: RiskReport): string[] =>
  findings.map(({ severity, ruleId }) => `${severity} ${ruleId}`)

const rbac = '.rbac.authorization.k8s.io'
const role = (...rules: readonly (readonly [verbs: string, resources: string])[]): JsonObject =>
  objectOf(`Role${rbac}`, 'web', {
    rules: rules.map(([verbs, resources]) => ({
      apiGroups: [''],
      verbs: verbs.split(' '),
      resources: resources.split(' '),
    })),
  })
const binding = (name: string): JsonObject =>
  objectOf(`RoleBinding${rbac}`, 'web', {
    roleRef: { kind: 'ClusterRole', name },
    subjects: [{ kind: 'ServiceAccount', name: 'web' }],
  })
const service = (app: string): JsonObject =>
  objectOf('Service', 'web', { spec: { selector: { app } } })
const secured = (securityContext: Json): JsonObject => web({ container: { securityContext } })
const secret = (...keys: readonly string[]): JsonObject =>
  objectOf('Secret', 'db', { type: 'Opaque', data: Object.fromEntries(keys.map((k) => [k, ''])) })

await t.test('new images alone have no finding, however many there are', async (t) => {
  const names = Array.from({ length: 25 }, (_, at) => `part${at}`)
  const bumped = names.map((name) => web({ name, container: { image: imageOf(`${name}:1.4.0`) } }))
  const before = names.map((name) => web({ name }))
  const report = reportOn([release(before, bumped), ...names.map((n) => approval(`${n}:1.4.0`))])
  t.match(report, { tier: 'low', rating: 'unknown', basis: { paths: 26 } })
  t.same(said(report), [])
})

await t.test('the schema of a CRD is no finding, and is not called evaluated', async (t) => {
  t.same(said(reportOn([release(undefined, [definition(3000)])])), [])
  const report = reportOn([release([definition(3000)], [definition(3000, 'integer')])])
  t.same([said(report), report.rating], [[], 'unknown'])
})

const ofWeb: readonly (readonly [string, JsonObject, ...string[]])[] = [
  ['half of the replicas', web({ spec: { replicas: 5 } })],
  ['fewer than half', web({ spec: { replicas: 4 } }), 'medium release.replicas'],
  ['no replicas', web({ spec: { replicas: 0 } }), 'medium release.replicas'],
  ['no probe', web({ container: { readinessProbe: undefined } }), 'medium release.safeguard'],
  ['no limits', web({ container: { resources: undefined } }), 'medium release.safeguard'],
  ['another command', web({ container: { command: ['/bin/sh'] } }), 'medium release.command'],
  ['an argument', web({ container: { args: ['migrate'] } }), 'medium release.command'],
  ['an option', web({ container: { args: ['--color=blue'] } }), 'low release.command'],
  [
    'a hook',
    web({ container: { lifecycle: { postStart: { exec: { command: ['/bin/sh'] } } } } }),
    'medium release.command',
  ],
  [
    'another container',
    web({ pod: { initContainers: [{ name: 'setup', image: imageOf('web:1.3.0') }] } }),
    'medium release.command',
  ],
  ['privileged', secured({ privileged: true }), 'high release.privileges'],
  ['SYS_ADMIN', secured({ capabilities: { add: ['SYS_ADMIN'] } }), 'high release.privileges'],
  ['NET_RAW', secured({ capabilities: { add: ['NET_RAW'] } }), 'medium release.privileges'],
  ['a low port', secured({ capabilities: { add: ['NET_BIND_SERVICE'] } })],
  ['the host network', web({ pod: { hostNetwork: true } }), 'high release.privileges'],
  [
    'a host path',
    web({ pod: { volumes: [{ name: 'root', hostPath: { path: '/etc' } }] } }),
    'high release.privileges',
  ],
  ['an account', web({ pod: { serviceAccountName: 'ops' } }), 'medium release.privileges'],
  [
    'a selector, which its own pods no longer meet',
    web({ spec: { selector: { matchLabels: { app: 'web', tier: 'front' } } } }),
    'high release.selector',
    'medium reference.mismatch',
  ],
  [
    'another registry',
    web({ container: { image: imageOf('web:1.3.0', 'ghcr.io') } }),
    'medium release.registry',
  ],
]

const ofOthers: readonly (readonly [string, Objects, Objects, ...string[]])[] = [
  ['a workload goes', [web({ name: 'cart' })], [], 'medium release.removed'],
  ['a Service goes', [service('web')], [], 'medium release.removed'],
  ['a claim goes', [objectOf('PersistentVolumeClaim', 'data')], [], 'high release.removed'],
  ['a namespace goes', [objectOf('Namespace', 'shop')], [], 'high release.removed'],
  ['a CRD goes', [definition(1)], [], 'high release.removed'],
  ['a version ends', [definitionWith({})], [definitionWith({}, false)], 'medium release.removed'],
  ['a job goes', [{ ...web({ name: 'migrate' }), apiVersion: 'batch/v1', kind: 'Job' }], []],
  ['a Secret is new', [], [secret('password')]],
  ['a Secret gets a key', [secret('password')], [secret('password', 'token')]],
  [
    'a generated ConfigMap gets another name',
    [objectOf('ConfigMap', 'web-8f2h4k6m9t', { data: { color: 'red' } })],
    [objectOf('ConfigMap', 'web-c7b5d2g44h', { data: { color: 'blue' } })],
  ],
  ['a role is regrouped', [role(['get', 'pods'], ['list', 'pods'])], [role(['get list', 'pods'])]],
  ['a role is narrowed', [role(['*', 'pods'])], [role(['get', 'pods'])]],
  ['a role grows', [role(['get', 'pods'])], [role(['get', 'pods secrets'])], 'medium release.rbac'],
  ['a new role has a wildcard', [], [role(['*', 'pods'])], 'high release.rbac'],
  ['a binding is new', [], [binding('view')], 'medium release.rbac'],
  ['a binding to an administrator', [], [binding('cluster-admin')], 'high release.rbac'],
]

await t.test('each harmful edit has one finding, and a harmless one none', async (t) => {
  for (const [name, after, ...found] of ofWeb) {
    t.same(said(reportOn([release([web()], [after])])), found, name)
  }
  for (const [name, before, after, ...found] of ofOthers) {
    t.same(said(reportOn([release([web(), ...before], [web(), ...after])])), found, name)
  }
  const both = [web(), web({ name: 'cart' })]
  const moved = reportOn([release([...both, service('web')], [...both, service('cart')])])
  t.same(said(moved), ['medium release.selector'])
})

await t.test('the rights of a first release are medium', async (t) => {
  const first = [secured({ privileged: true }), binding('cluster-admin')]
  t.equal(reportOn([release(undefined, first)]).tier, 'medium')
})

await t.test('a role with too many grants to compare counts as sweeping', async (t) => {
  const words = Array.from({ length: 300 }, (_, at) => `w${at}`).join(' ')
  t.match(reportOn([release([web()], [web(), role([words, words])])]).findings[0], {
    severity: 'high',
    message: /too many rights/,
  })
})

await t.test('what does not belong to a release is a finding', async (t) => {
  const own = release([web()], [web()])
  for (const other of [approval('miner:1'), approval('web:1.3.0', 'prod/bank')]) {
    t.same(said(reportOn([own, other])), ['medium release.other-image'])
  }
  t.same(said(reportOn([{ path: shopPath, before: undefined, after: { format: 2 } }])), [
    'medium release.invalid',
  ])
})

await t.test('after a rollback, only the same images or objects count against it', async (t) => {
  const old = [web(), web({ name: 'cart' }), definition(1)]
  const editsOf = (cart: string, commit: string): RiskEdit[] => {
    const bumped = ['web:1.4.0', cart].map((image) =>
      web({ name: image.replace(/:.*/, ''), container: { image: imageOf(image) } }),
    )
    const after = [...bumped, definition(1)]
    return [release(old, after, commit), approval('web:1.4.0'), approval(cart)]
  }
  const edits = editsOf('cart:1.4.0', 'c'.repeat(40))
  const history: PastChange[] = [
    { changeId: 'b'.repeat(32), author: 'pipeline', activatedAt: 0, edits, outcome: 'rolled-back' },
  ]
  const next = (cart: string): string[] => said(reportOn(editsOf(cart, 'd'.repeat(40)), history))
  t.same(next('cart:1.4.1'), ['low history.ended-badly'])
  t.same(next('cart:1.4.0'), ['high values.failed-before', 'medium release.failed-images'])
})

await t.test('what cannot be applied, or harms by being applied, has a finding', async (t) => {
  const job = (image: string, hook?: string): JsonObject =>
    objectOf('Job.batch', 'migrate', {
      metadata: { name: 'migrate', annotations: hook ? { 'helm.sh/hook': hook } : {} },
      spec: { template: { spec: { containers: [{ name: 'main', image: imageOf(image) }] } } },
    })
  const twice = (value: string) =>
    web({
      container: {
        env: [
          { name: 'A', value: 'a' },
          { name: 'A', value },
        ],
      },
    })
  const ports = [{ containerPort: 80 }, { containerPort: 80, protocol: 'TCP' }]
  const recreating = (more = {}) => web({ spec: { strategy: { type: 'Recreate', ...more } } })
  const set = (spec: JsonObject) => objectOf('StatefulSet.apps', 'db', { spec })
  const claim = (storage: string) =>
    objectOf('PersistentVolumeClaim', 'data', { spec: { resources: { requests: { storage } } } })
  const sealed = (color: string) => objectOf('ConfigMap', 'a', { immutable: true, data: { color } })
  const cases: readonly (readonly [JsonObject | undefined, JsonObject, ...string[]])[] = [
    [undefined, job('a', 'pre-delete'), 'medium release.hook'],
    [undefined, job('a', 'post-rollback'), 'medium release.hook'],
    [undefined, job('a', 'test'), 'low release.hook'],
    [job('a', 'pre-delete'), job('a', 'pre-delete, pre-upgrade'), 'medium release.hook'],
    [job('a', 'pre-upgrade'), job('b', 'pre-upgrade')],
    [job('a'), job('b'), 'high release.immutable'],
    [web(), web({ spec: { replicas: null } }), 'medium release.replicas'],
    [web(), twice('b'), 'medium release.duplicate'],
    [web(), twice('$(A):b'), 'high release.duplicate'],
    [web(), web({ container: { ports } }), 'high release.duplicate'],
    [web(), recreating(), 'medium release.strategy'],
    [undefined, recreating()],
    [undefined, recreating({ rollingUpdate: {} }), 'high release.strategy'],
    [set({}), set({ podManagementPolicy: 'Parallel' }), 'high release.immutable'],
    [set({}), set({ podManagementPolicy: 'OrderedReady' })],
    [claim('1Gi'), claim('900Mi'), 'high release.immutable'],
    [claim('900Mi'), claim('1Gi')],
    [sealed('red'), sealed('blue'), 'high release.immutable'],
  ]
  for (const [before, after, ...found] of cases) {
    const all = said(reportOn([release(before && [before], [after])]))
    t.same(
      all.filter((one) => one.includes(' release.')),
      found,
    )
  }
})
