/** The admission policy: what it means, and that no fault in it admits anything. */
import fc from 'fast-check'
import t from 'tap'
import { admissionLimits } from '../../../../src/daemons/kubernetes/admission/limits.js'
import { policySchema } from '../../../../src/daemons/kubernetes/admission/policy-schema.js'
import {
  exceptionFor,
  nextExceptionEndMs,
  readPolicy,
  targetOf,
  usesTarget,
} from '../../../../src/daemons/kubernetes/admission/policy.js'
import { schemaDocument } from '../../../../src/core/approval/index.js'
import '../../../support/property-seed.js'
import { json } from '../../../support/state-machine/harness.js'

const read = (fields: object) => readPolicy(json({ format: 1, namespaces: {}, ...fields }))
const exception = { namespaces: ['kube-system'], images: ['*'], reason: 'Managed for us' }
const kind = { group: 'example.org', kind: 'Task', images: ['spec.image'] }

await t.test('nodes accept its schema', async (t) => {
  t.equal(schemaDocument(json(policySchema), ''), null)
})

await t.test('a namespace has the target of its name, else of the longest pattern', async (t) => {
  const namespaces = { shop: 'prod/shop', 'shop*': 'a', 'shop-pr-*': 'b', '*': 'prod/{namespace}' }
  const { policy, faults } = read({ namespaces })
  t.same(faults, [])
  const targets = ['shop', 'shop-2', 'shop-pr-7', 'bank', 'constructor', 'sha256-a', ''].map(
    (name) => targetOf(policy!, name),
  )
  t.same(targets, ['prod/shop', 'a', 'b', 'prod/bank', 'prod/constructor', null, null])
  t.equal(targetOf(read({ namespaces: { shop: 'a' } }).policy!, 'shop-2'), null)
})

await t.test('without `stale` it keeps to what it knows', async (t) => {
  t.match(read({}).policy, { fail: 'static', staleAfterMs: 600_000 })
})

await t.test('what the schema finds voids the whole policy', async (t) => {
  const { exceptionsMax, kindsMax, namespacesMax, patternsMax } = admissionLimits
  const many = <T>(length: number, item: (n: number) => T) =>
    Array.from({ length }, (_, n) => item(n))
  const sized = (more: number): object[] => [
    { exceptions: many(exceptionsMax + more, () => exception) },
    { exceptions: [{ ...exception, images: many(patternsMax + more, String) }] },
    { warnOnly: many(namespacesMax + more, (n) => `n${n}`) },
    { sharedTargets: many(patternsMax + more, (n) => `t${n}`) },
    { kinds: many(kindsMax + more, (n) => ({ ...kind, kind: `K${n}` })) },
    { namespaces: Object.fromEntries(many(namespacesMax + more, (n) => [`n${n}`, 'prod'])) },
  ]
  for (const fields of sized(0)) t.same(read(fields).faults, [], 'at a limit')
  for (const fields of sized(1)) t.equal(read(fields).policy, null, 'above it')
  const cases = [
    [{ format: 2 }, /^format must be 1/],
    [{ exception: [] }, /^exception is not a known name/],
    [{ stale: { afterMinutes: 4, fail: 'open' } }, /afterMinutes must be at least 5/],
    [{ stale: { afterMinutes: 5, fail: 'Open' } }, /fail must be one of/],
    [{ exceptions: [{ namespaces: ['a'], images: ['*'] }] }, /reason is missing/],
    [{ exceptions: [{ ...exception, expires: '2030' }] }, /expires is not a known name/],
    [{ exceptions: [{ ...exception, until: '2030-01-31' }] }, /until must be a time in UTC such/],
    [{ kinds: [{ group: 'a', kind: 'B' }] }, /with podSpecs; or with images/],
  ] as const
  for (const [fields, fault] of cases) {
    t.equal(read(fields).policy, null)
    t.match(read(fields).faults, [fault])
  }
})

await t.test('what it cannot find voids only that entry', async (t) => {
  for (const wrong of [
    { until: '2030-02-30T00:00:00Z' },
    { until: 'until further notice' },
    { images: ['registry.k8s.io*'] },
    { images: ['*/pause'] },
    { namespaces: ['Kube-System'] },
    { reason: ' ' },
  ]) {
    const { policy, faults } = read({ exceptions: [{ ...exception, ...wrong }, exception] })
    t.match(faults, [`exceptions[0].${Object.keys(wrong).join()} `])
    t.equal(policy?.exceptions.length, 1)
  }
  const mapped = read({ namespaces: { shop: '/prod/shop', '*': 'dev' } })
  t.match(mapped.faults, [/^namespaces.shop must be a target/])
  t.equal(targetOf(mapped.policy!, 'shop'), null, 'it does not get the target of a wider pattern')
  t.equal(targetOf(mapped.policy!, 'other'), 'dev')
  for (const kinds of [
    [{ ...kind, images: ['spec.steps[0].image'] }],
    [kind, kind],
    [{ ...kind, group: 'apps', kind: 'Deployment' }],
  ]) {
    const { policy, faults } = read({ kinds })
    t.equal(faults.length, kinds.length)
    t.equal(policy?.kinds.size, 0)
  }
})

await t.test('an exception covers its images in its namespaces, and no look-alike', async (t) => {
  const images = ['registry.k8s.io/*', 'busybox:*', 'exact:1', 'pinned@*']
  const { policy } = read({ exceptions: [{ ...exception, namespaces: ['kube-*'], images }] })
  const covers = (image: string, namespace = 'kube-system') =>
    exceptionFor(policy!, namespace, image) !== null
  const covered = ['registry.k8s.io/a/b:1', 'busybox:1.36', 'exact:1', 'pinned@sha256:1']
  t.same(
    covered.filter((image) => covers(image)),
    covered,
  )
  const others = [
    'registry.k8s.io.example/a',
    'busybox:5000/a',
    'busybox2:1',
    'exact:10',
    'pinned:1',
  ]
  t.same(
    others.filter((image) => covers(image)),
    [],
  )
  t.notOk(covers('exact:1', 'shop'))
})

await t.test('an exception covers every spelling of its images, and no other image', async (t) => {
  const digest = `@sha256:${'a'.repeat(64)}`
  const hub = (rest: string) =>
    ['', 'library/', 'docker.io/', 'docker.io/library/', 'index.docker.io/library/'].map(
      (start) => `${start}redis${rest}`,
    )
  const elsewhere = ['quay.io/redis:7', 'localhost/redis:7', 'a/redis:7', 'docker.io.test/redis:7']
  const cases: readonly (readonly [patterns: string[], covered: string[], others: string[]])[] = [
    [hub(':7'), hub(':7'), [...hub(''), ...hub(':7.2'), ...hub(`:7${digest}`), ...elsewhere]],
    [
      [...hub(''), ...hub(':latest')],
      [...hub(''), ...hub(':latest')],
      [...hub(':7'), ...hub(digest)],
    ],
    [hub(':*'), [...hub(''), ...hub(`:7${digest}`)], ['redis:5000/a', 'redis/a:7', ...elsewhere]],
    [[...hub('@*'), ...hub('@sha256:*')], hub(digest), [...hub(''), ...hub(':7')]],
    [['redis/*', 'index.docker.io/redis/*'], ['redis/a', 'docker.io/redis/a:1'], hub(':7')],
    [['library/*', 'docker.io/library/*'], hub(':7'), elsewhere],
    [['docker.io/*'], [...hub(''), 'a/redis:7'], ['quay.io/a', 'localhost/a', 'b:1/a', 'Host/a']],
    [['localhost/*'], ['localhost/a'], ['localhost', 'localhost:1/a', 'docker.io/localhost/a']],
    [['quay.io/*'], ['quay.io/a'], ['quay.io', 'docker.io/quay.io/a']],
    [['b:5000/a'], ['b:5000/a:latest'], ['b:5000/library/a', 'b:5000/a:1']],
  ]
  for (const [patterns, covered, others] of cases) {
    for (const pattern of patterns) {
      const { policy } = read({ exceptions: [{ ...exception, images: [pattern] }] })
      const covers = (image: string) => exceptionFor(policy!, 'kube-system', image) !== null
      t.same([...covered, ...others].filter(covers), covered, pattern)
    }
  }
})

await t.test('a fault says what to write', async (t) => {
  const within = (fields: object) => ({ exceptions: [{ ...exception, ...fields }] })
  const cases = [
    ...['2030-01-31', '2030-01-31T18:00:00+01:00', '2030-01-31 18:00:00Z', 2030].map(
      (until) => [within({ until }), 'until must be a time in UTC such as 2030-'] as const,
    ),
    [within({ images: '*' }), 'images must be a list of images such as [redis:7'],
    [within({ namespaces: [] }), 'at least 1 item (write a list of namespaces such as'],
    [{ exceptions: exception }, 'exceptions must be a list such as [{namespaces'],
    [{ namespaces: ['shop'] }, 'with their targets, such as {shop: prod/shop}'],
    [{ namespaces: { shop: null } }, 'namespaces.shop must be a target such as'],
    [{ warnOnly: true }, "or ['*'] for all"],
    [{ warnOnly: ['Shop'] }, 'warnOnly[0] must be a namespace such as'],
    [{ sharedTargets: 'platform' }, 'a list of targets such as [platform]'],
    [{ sharedTargets: ['platform/*'] }, 'sharedTargets[0] must be a target such as'],
    [{ stale: { afterMinutes: '10m', fail: 'open' } }, 'a number of minutes such as 10'],
    [{ kinds: [{ ...kind, images: 'spec.image' }] }, 'must be a list of fields such as'],
  ] as const
  for (const [fields, fault] of cases) t.match(read(fields).faults, { length: 1, 0: fault })
  t.match(readPolicy([]).faults, ['it must be a policy such as {format: 1'])
  const { policy } = read({ warnOnly: ['*a', 'b'], sharedTargets: ['{namespace}', 'b'] })
  t.same([policy?.warnOnly, policy?.sharedTargets], [['b'], ['b']], 'only that item is left out')
})

await t.test('the next end is that of an exception that has not ended', async (t) => {
  const exceptions = [2032, 2030, 2031].map((year) => ({
    ...exception,
    until: `${year}-01-01T00:00:00Z`,
  }))
  const { policy } = read({ exceptions: [exception, ...exceptions] })
  const next = (year: number) => nextExceptionEndMs(policy!, Date.UTC(year, 0))
  t.same([2029, 2030, 2032].map(next), [Date.UTC(2030, 0), Date.UTC(2031, 0), Infinity])
})

await t.test('it uses a target that is shared, or that a namespace has', async (t) => {
  const namespaces = { shop: 'eu/shop', 'a-*': '{namespace}/{namespace}', '*': 'prod/{namespace}' }
  const { policy } = read({ namespaces, sharedTargets: ['platform'] })
  const used = ['eu/shop', 'prod/bank', 'a-1/a-1', 'platform']
  const others = ['prod/shop', 'prod', 'eu', 'a-1/a-2', 'b/b', 'prod/a-1', 'prod/bank/eu']
  t.same(
    [...used, ...others].filter((target) => usesTarget(policy!, target)),
    used,
  )
})

await t.test('any JSON is read without an exception being thrown', async (t) => {
  const field = fc.constantFrom('namespaces', 'stale', 'exceptions', 'kinds', 'warnOnly')
  fc.assert(
    fc.property(field, fc.jsonValue(), (name, value) => {
      const { policy, faults } = read({ [name]: value })
      return policy === null ? faults.length > 0 : policy.fail === 'static'
    }),
  )
  t.pass()
})
