/** The admission policy: what it means, and that no fault in it admits anything. */
import fc from 'fast-check'
import t from 'tap'
import { admissionLimits } from '../../../src/daemons/admission/limits.js'
import { policySchema } from '../../../src/daemons/admission/policy-schema.js'
import { exceptionFor, readPolicy, targetOf } from '../../../src/daemons/admission/policy.js'
import { schemaDocument } from '../../../src/approval/index.js'
import '../../support/property-seed.js'
import { json } from '../../support/state-machine/harness.js'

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
    [{ exceptions: [{ ...exception, until: '2030-01-31' }] }, /until must have at least 20/],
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

await t.test('any JSON is read without an exception being thrown', async (t) => {
  const field = fc.constantFrom('namespaces', 'stale', 'exceptions', 'kinds')
  fc.assert(
    fc.property(field, fc.jsonValue(), (name, value) => {
      const { policy, faults } = read({ [name]: value })
      return policy === null ? faults.length > 0 : policy.fail === 'static'
    }),
  )
  t.pass()
})
