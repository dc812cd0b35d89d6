/**
 * A valid receipt whose lineage goes on with a standing approval and a use of it. It stays valid exactly if these steps
 * are, so the cases compare the verifiers where languages differ: in equality, numbers and regular expressions.
 */
import type { Genesis, Tier } from '../../../src/core/approval/index.js'
import type { Receipt } from '../../../src/core/audit/receipt/index.js'
import { emptyLineage, type ChangeStep } from '../../../src/core/audit/receipt/lineage.js'
import {
  messageDigest,
  pae,
  payloadType,
  signBody,
  type Json,
  type JsonObject,
} from '../../../src/core/signing/index.js'
import { signedStep } from '../../core/audit/receipt/lineage-cases.js'
import {
  day,
  exampleAgent,
  group,
  json,
  keyOf,
  minute,
  monday,
  person,
  policy,
  rule,
  signerOf,
} from '../../support/state-machine/harness.js'
import { ReceiptHarness } from '../../support/state-machine/receipt-harness.js'
import { wrongForms } from './wrong-forms.js'

export interface UseCase {
  readonly name: string
  /** Absent for a generated case, on which the verifiers only have to agree. */
  readonly isValid: boolean | undefined
  readonly make: () => Receipt
}

type Step = Parameters<typeof signedStep>[1] & { readonly tier?: Tier }

/** How a case differs from dave's choice of the value 2, which bob and carol have approved. */
interface Situation {
  readonly minimum?: Genesis['floor']
  readonly document?: JsonObject
  readonly approval?: Step
  readonly between?: Step
  readonly use?: Step
  /** The signed body has this text in place of the value 2. */
  readonly spelled?: string
  readonly isValid?: boolean
}

const valid = (...all: Situation[]): Situation[] => all.map((one) => ({ ...one, isValid: true }))
const invalid = (...all: Situation[]): Situation[] => all.map((one) => ({ ...one, isValid: false }))

/** Returns a situation for each input that must be accepted, and for each that must be refused. */
const split = <T>(make: (input: T) => Situation, accepted: readonly T[], refused: readonly T[]) => [
  ...valid(...accepted.map(make)),
  ...invalid(...refused.map(make)),
]

const path = '/prod/low/a'
const rated = '/prod/low/rated'
const target = '/deployments/test'
const hex16 = 'cd'.repeat(16)
const hex32 = 'ef'.repeat(32)
const safeMax = Number.MAX_SAFE_INTEGER
const three = ['bob', 'carol', 'erin']
const agent = { ...exampleAgent, scope: ['/deployments/**', '/prod/**'] }
const withoutForms = { config: 2, sys: 2, lowRisk: ['/deployments/**', '/prod/low/**'] }
const usualMinimum = { ...withoutForms, lowRiskPipelines: 'allow' } as const

const terms = { people: ['agent'], groups: [], until: monday + day, perDay: 1, stages: 'required' }
const choosing = (...choices: JsonObject[][]): JsonObject => ({
  ...terms,
  groups: ['oncall'],
  choices,
})
const two = (at: string): JsonObject => ({ path: at, values: [2] })
const usualDocument = choosing([two(path)])
const putting = (value: Json, at = path): Step => ({ ops: [{ action: 'put', path: at, value }] })
const upTo = (length: number): number[] => Array.from({ length }, (_, at) => at)

function values(): Situation[] {
  const under =
    (allowed: JsonObject) =>
    (value: Json): Situation => ({
      document: choosing([{ path, ...allowed }]),
      use: putting(value),
    })
  const range = (type: string, min = -1, max = 20) => under({ type, min, max })
  const listed = [1, false, null, 'é', { a: [0] }]
  const lookalikes = [
    '02',
    '-0',
    '+2',
    '2.0',
    '1e1',
    '0x2',
    '1_0',
    ' 2',
    '2\n',
    '٢',
    '1２',
    '',
    'NaN',
  ]
  return [
    ...split<Json>(under({ values: listed }), listed, [
      true,
      0,
      '1',
      'e\u0301',
      { a: [false] },
      [1],
    ]),
    ...split<Json>(range('integer'), [-1, 0, 20], [-2, 21, 2.5, '2', true, null, [2]]),
    ...split<Json>(
      range('number', 0, 1.5),
      [0, 1e-7, 1.5],
      [-5e-324, 1.5000000000000002, true, '1'],
    ),
    ...split<Json>(range('text'), ['-1', '0', '20'], ['-2', '21', '2.5', 2, true, ...lookalikes]),
    ...split<Json>(
      range('text', -safeMax, safeMax),
      [`${safeMax}`, `${-safeMax}`],
      [
        '9007199254740992',
        '-9007199254740993',
        '18446744073709551618',
        '9'.repeat(5000),
        'Infinity',
      ],
    ),
    ...split(
      (spelled: string) => ({ ...range('integer', 0, safeMax)(2), spelled }),
      [`${safeMax}`],
      ['2.0', '2e0', '-0', '9007199254740992', '1e+21', '1e400'],
    ),
    ...invalid({ ...under({ values: [null] })(null), use: { ops: [{ action: 'delete', path }] } }),
    ...split<JsonObject>(
      (set) => ({
        document: choosing([two('/prod/a'), two('/prod/b')], [two(path)]),
        use: { set },
      }),
      [{ '/prod/a': 2, '/prod/b': 2 }, { [path]: 2 }],
      [{ '/prod/a': 2 }, { '/prod/a': 2, '/prod/b': 3 }, { '/prod/a': 2, [path]: 2 }],
    ),
  ]
}

const formUse = (at: string, prefix: string, use: Step): Situation => ({
  document: { ...terms, forms: [{ path: at, prefix }] },
  use: { by: 'agent', sponsor: 'alice', approvers: ['erin'], ...use },
})

function forms(): Situation[] {
  const tagged = (value: Json): Situation => formUse(path, 'ü.io/a:', putting(value))
  const deployed = (value: Json, end = `/sha256-${hex32}`): Situation =>
    formUse(target, 'a.io/b', putting(value, target + end))
  const withTerms = (use: Step, at = path): Situation =>
    formUse(at, '', { ...putting('v1', at), ...use })
  return [
    ...split(
      (tag: string) => tagged(`ü.io/a:${tag}`),
      ['V1.2_3-x', 'x'.repeat(128)],
      ['', 'x'.repeat(129), 'v1\n', '\nv1', 'v٢', 'é', '\u212a', '1/b', '1@b', '1:b', '1 b'],
    ),
    ...invalid(...['üxio/a:1', ' ü.io/a:1', 'v1', ['ü.io/a:1']].map(tagged), withTerms(putting(1))),
    ...split<Json>(
      (artifact) => deployed({ artifact }),
      ['a.io/b', 'a.io/b:v1'],
      ['a.io/bc', 'a.io/b:', 'a.io/b\n', 'a.io/b:v1\n', 'a.io/b:5000/c', ['a.io/b'], {}, null],
    ),
    ...invalid(
      ...['a.io/b', { Artifact: 'a.io/b' }].map((value) => deployed(value)),
      ...['', `/sha256-${hex16}`, `/sha256-${hex32.toUpperCase()}`, `/a/sha256-${hex32}`].map(
        (end) => deployed({ artifact: 'a.io/b' }, end),
      ),
      formUse(target, '', putting({}, `${target}/sha256-${hex32}`)),
      formUse(path, '', { set: { [path]: 'v1', '/prod/low/b': 'v1' } }),
      { ...withTerms({}), minimum: withoutForms },
      withTerms({}, '/prod/a'),
    ),
    ...split<Step>(
      (use) => withTerms(use),
      [{}, { activate: 'manual' }],
      [{ approvers: [] }, { approvers: ['alice'] }, { approvers: ['erin', 'erin'] }],
    ),
    ...split<Step>(
      (use) => ({ ...withTerms(use, rated), approval: { approvers: three } }),
      [{ tier: 'low' }, { tier: 'medium' }, { tier: 'high', approvers: three }],
      [{}, { tier: 'high', approvers: ['bob', 'carol'] }],
    ),
  ]
}

const stages = [
  { share: 10, bake: '5m' },
  { share: 100, bake: '1h' },
]

function times(): Situation[] {
  return [
    ...split(
      (lasts: string) => ({ use: { lasts } }),
      ['1s', '90d'],
      ['0s', '90d1s', '', '2h\n', '٢h', '02h'],
    ),
    ...split<Step>(
      (use) => ({ document: { ...usualDocument, lasts: '2h' }, use }),
      [{ lasts: '120m' }, { lasts: '5m1s', stages }],
      [{}, { lasts: '2h1s' }, { lasts: '5m', stages }],
    ),
    ...split<Step>(
      (use) => ({ document: { ...usualDocument, stages: 'none' }, use }),
      [{ activate: 'auto' }, { asserts: [{ path: '/prod/a', modRevision: 0 }] }],
      [
        { stages },
        { activate: 'manual' },
        { schedule: { notBefore: 0 } },
        { dependsOn: [hex16] },
        { revision: 2, previousDigest: hex32 },
        { asserts: [{ path: `/sys/replaces/${hex16}`, modRevision: 0 }] },
        { rollback: { plan: 'inverse' } },
        { kind: 'rollback', target: { changeId: hex16, contentDigest: hex32 } },
      ],
    ),
    ...split<Step>(
      (step) => ({ between: { ...step, lasts: '1h' } }),
      [putting(json(group('new', [])), '/sys/groups/new'), { rollback: { plan: 'none' } }],
      [
        putting(json(person('frank')), '/sys/people/frank'),
        { kind: 'policy', set: { '/sys/standing/other': null } },
        { kind: 'node', set: { '/sys/nodes/node-3': null } },
        { ...putting(1), rollback: { plan: 'ops', ops: [{ action: 'delete', path }] } },
      ],
    ),
  ]
}

function people(): Situation[] {
  const suspended = (id: string): Step =>
    putting(json(person(id, { status: 'suspended' })), `/sys/people/${id}`)
  const keyFor = (id: string, use: 'approve' | 'propose'): Step =>
    putting(json(keyOf(id, { uses: [use] })), `/sys/keys/${keyOf(id).keyId}`)
  const choiceAt = (at: string): Situation => ({
    document: choosing([two(at)]),
    use: putting(2, at),
  })
  const naming = (name: string, by: string): Situation => ({
    document: { ...usualDocument, people: [name] },
    use: { by },
  })
  return [
    ...valid(naming('erin', 'erin'), naming('agent', 'agent')),
    ...invalid(naming('agent', 'erin'), naming('erin', 'agent'), naming('service', 'service')),
    ...invalid({ between: suspended('alice'), use: { by: 'agent', sponsor: 'erin' } }),
    ...split(
      (between: Step) => ({ between }),
      [suspended('alice'), keyFor('bob', 'approve'), keyFor('dave', 'propose')],
      [suspended('bob'), suspended('dave'), keyFor('bob', 'propose'), keyFor('dave', 'approve')],
    ),
    ...split<Step>(
      (approval) => ({ ...choiceAt(rated), approval }),
      [{ tier: 'medium' }, { approvers: three }],
      [{ tier: 'high' }, {}],
    ),
    ...split<Step>(
      (step) => ({
        minimum: { ...usualMinimum, sys: 3 },
        approval: { approvers: three },
        between: { ...step, approvers: three },
      }),
      [suspended('alice')],
      [suspended('erin')],
    ),
    ...invalid(choiceAt('/nowhere'), choiceAt('/unopened'), {
      between: putting(
        json(policy(rule('new', [path], { keys: 'device-bound' }))),
        '/sys/policies/new',
      ),
    }),
  ]
}

function documents(): Situation[] {
  const besides = (...more: JsonObject[]): Situation => ({ document: choosing([two(path)], more) })
  const bounds = { path, min: 1, max: 1, type: 'integer' }
  const form = formUse(path, 'v', putting('v1'))
  const whole = { ...choosing([two(path)], [two('/prod/a'), bounds]), lasts: '1h' }
  return [
    ...split(
      (at: string) => besides(two(at)),
      ['/system', '/prod/~sealed'],
      ['/sys', '/sys/groups/a', target, '/prod/~layout', '/prod/~sealed/a', '/prod/*'],
    ),
    ...split<Json[]>(
      (listed) => besides({ path, values: listed }),
      [[1, true], [{ ciphertext: '' }, { '~sealed': 1 }, { '~sealed': 'a', b: 1 }], upTo(32)],
      [[1, 1], [[{ ciphertext: null, keyReference: null }]], [{ a: { '~sealed': '' } }], upTo(33)],
    ),
    ...split<JsonObject>(
      (fields) => besides({ ...bounds, ...fields }),
      [{}, { min: 0.5, type: 'number' }],
      [{ min: 0.5 }, { min: 2 }, { min: true, type: 'number' }, { values: [1] }],
    ),
    ...split(
      (count: number) => besides(...upTo(count).map((at) => two(`/prod/${100 + at}`))),
      [63],
      [64],
    ),
    ...invalid(
      { ...form, document: { ...form.document, choices: [[two(path)]] } },
      { ...form, document: { ...form.document, groups: ['oncall'] } },
      { ...form, document: { ...form.document, stages: 'none' } },
      { approval: { set: { '/sys/standing/a': usualDocument, '/sys/standing/b': null } } },
      { approval: { kind: 'rollback', target: { changeId: hex16, contentDigest: hex32 } } },
    ),
    ...[...wrongForms(whole)].map(([, document]) => ({ document, use: { lasts: '1s' } })),
    ...[...wrongForms(form.document ?? {})].map(([, document]) => ({ ...form, document })),
  ]
}

export async function useCases(): Promise<readonly UseCase[]> {
  const usual = await founded(usualMinimum)
  const cases: UseCase[] = []
  for (const { isValid, ...given } of [values, forms, times, people, documents].flatMap((list) =>
    list(),
  )) {
    const { harness, receipt } = given.minimum === undefined ? usual : await founded(given.minimum)
    cases.push({
      name: `a use: ${JSON.stringify(given)}`,
      isValid,
      make: () => ({ ...receipt, lineage: { ...emptyLineage, after: stepsOf(harness, given) } }),
    })
  }
  return cases
}

async function founded(minimum: Genesis['floor']) {
  const humans = ['alice', 'bob', 'carol', 'dave', 'erin']
  const need = (count: number) => [{ count, group: 'operators' }]
  const document = policy(
    rule('deployments', ['/deployments/**']),
    rule('rated', [rated], { risk: { medium: { need: need(2) }, high: { need: need(3) } } }),
    { id: 'unopened', paths: ['/unopened'], need: need(2) },
  )
  const harness = new ReceiptHarness(
    {
      humans,
      people: [...humans.map((id) => person(id)), agent, person('service', { kind: 'service' })],
      groups: [group('oncall', ['agent', 'dave'])],
      governance: { need: need(minimum.sys) },
      policies: [{ name: 'more', document }],
      genesis: { floor: minimum },
    },
    16,
  )
  harness.tick(minute)
  return { harness, receipt: await harness.receipt(harness.activated({ '/prod/limit': 1 })) }
}

function stepsOf(harness: ReceiptHarness, situation: Situation): readonly ChangeStep[] {
  const { document = usualDocument, approval, between, use, spelled } = situation
  const last = ratedStep(harness, {
    by: 'dave',
    standing: 'a',
    set: { [path]: 2 },
    approvers: [],
    ...use,
  })
  return [
    ratedStep(harness, { kind: 'policy', set: { '/sys/standing/a': document }, ...approval }),
    ...(between === undefined ? [] : [ratedStep(harness, between)]),
    spelled === undefined ? last : respelled(last, spelled),
  ]
}

/** A lineage takes the tier of any report that all approvers have signed for. */
function ratedStep(harness: ReceiptHarness, { tier, ...fields }: Step): ChangeStep {
  if (tier === undefined) return signedStep(harness, fields)
  const signer = signerOf('service')
  const report = {
    v: 1,
    clusterId: harness.clusterId,
    person: 'service',
    keyId: signer.keyId,
    notAfter: monday,
    changeId: hex16,
    revision: 1,
    contentDigest: hex32,
    basedOn: 1,
    tier,
    reportDigest: hex32,
  }
  const risk = signBody(payloadType('risk'), report, signer)
  const named = { riskDigest: messageDigest(risk.type, risk.body) }
  return { ...signedStep(harness, { ...fields, named }), risk }
}

function respelled({ revision, ...step }: ChangeStep, spelled: string): ChangeStep {
  const body = Buffer.from(
    Buffer.from(revision.body).toString().replace('"value":2', `"value":${spelled}`),
  )
  const signature = signerOf('dave').sign(pae(revision.type, body))
  return { ...step, revision: { ...revision, body, signature } }
}
