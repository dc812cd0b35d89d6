/** Histories that are written by hand, with what the model must say of them. The product has no part in them. */
import t from 'tap'
import { Ledger } from './model/ledger.js'
import { Model } from './model/model.js'
import { ms } from './model/terms.js'
import type { Contents, Deed, Entry, Json, Proposal, Standing, Statement } from './model/terms.js'

type Values = Readonly<Record<string, unknown>>
type Story = readonly Entry[]

const contents = (values: Values): Contents =>
  Object.fromEntries(
    Object.entries(values).map(([path, value]) => [
      path,
      value === null ? null : { value: value as Json },
    ]),
  )

const member = (id: string, kind: string, use: string): [string, object][] => [
  [
    `/sys/people/${id}`,
    { id, kind, status: 'active', ...(kind === 'agent' && { scope: ['/low/**'] }) },
  ],
  [`/sys/keys/${id}`, { keyId: id, person: id, status: 'active', uses: [use] }],
]
const policy = (top: string, group: string, more?: object): Values => ({
  [`/sys/policies/${top}`]: {
    rules: [
      {
        id: top,
        paths: [`/${top}/**`],
        propose: { groups: ['all'] },
        need: [{ count: 2, group }],
        bake: { for: '1d' },
        rollback: { plan: 'inverse', by: [{ count: 1, group: 'leads' }] },
        ...more,
      },
    ],
  },
})

const flag = '/prod/flag'
const size = '/prod/size'
const tag = '/low/tag'
const document = '/sys/standing/it'
const humans = ['ann', 'bob', 'cy', 'dev', 'eve']
const genesis = contents({
  ...Object.fromEntries([
    ...humans.flatMap((id) => member(id, 'human', 'approve')),
    ...['one', 'two'].flatMap((id) => member(id, 'service', 'detect')),
    ...member('ci', 'agent', 'propose'),
  ]),
  '/sys/groups/all': { members: humans },
  '/sys/groups/leads': { members: ['bob', 'cy'] },
  ...policy('sys', 'all'),
  ...policy('prod', 'leads'),
  ...policy('low', 'leads'),
  [flag]: 'on',
  [size]: 2,
})

const deed = (what: Deed['what'], change: number, values: Values): Entry => ({
  deeds: [{ what, change, written: contents(values) }],
})
const sent = (message: Proposal | Statement): Entry => ({
  accepted: { message, keyId: message.by, sheet: () => true },
  deeds: [],
})
const says = (by: string, word: Statement['word'], change: number): Story => [
  sent({ word, by, change }),
]
const at = (time: string): Story => [{ tickTo: ms(time), deeds: [] }]

const set = (
  change: number,
  values: Values,
  more?: Partial<Proposal>,
  approvers = ['bob', 'cy'],
): Story => [
  sent({ word: 'propose', by: 'ann', kind: 'config', change, set: contents(values), ...more }),
  ...approvers.flatMap((by) => says(by, 'approve', change)),
  deed('activate', change, values),
]

const flags = { path: flag, values: ['on', 'off'] }
const sizes = { path: size, min: 2, max: 20, type: 'integer' } as const
const terms = { people: ['dev'], groups: [], until: ms('30d'), perDay: 3, stages: 'none' }
const allow = (more?: Partial<Standing>, change = 1, approvers?: string[]): Story =>
  set(
    change,
    { [document]: { ...terms, ...(!more?.forms && { choices: [[flags], [sizes]] }), ...more } },
    { kind: 'policy' },
    approvers,
  )
const use = (change: number, values: Values, more?: Partial<Proposal>): Story =>
  set(change, values, { by: 'dev', standing: 'it', ...more }, [])
const form = (path: string): Story => allow({ people: ['ci'], forms: [{ path, prefix: 'v' }] })
const deploy = (values: Values, ...approvers: string[]): Story =>
  set(2, values, { by: 'ci', standing: 'it' }, approvers)
const rollBack = (change: number, values: Values): Story => [
  ...says('bob', 'rollback', change),
  deed('roll back', change, values),
]
const ends = (time: string, change: number, values: Values): Story => [
  { ...deed('end', change, values), tickTo: ms(time) },
]
const extending = (extended: number, story: Story): Story =>
  story.map((entry) => ({ ...entry, deeds: entry.deeds.map((one) => ({ ...one, extended })) }))

const on = { [flag]: 'on' }
const off = { [flag]: 'off' }
const freeze = set(8, {
  '/sys/freezes/it': {
    paths: ['/prod/**'],
    from: 0,
    until: ms('9d'),
    stops: ['ordinary', 'rollback'],
  },
})
const incident = [allow(), use(2, off), says('one', 'detect', 2), says('two', 'detect', 2)].flat()
const offForAnHour = [...set(2, off, { lasts: '1h' }), ...at('0s')]
const covered = [...offForAnHour, ...set(3, { [flag]: 'half' })]
const stacked = (lasts: string): Story => [
  ...offForAnHour,
  ...set(3, { [flag]: 'half' }, { lasts }),
  ...at('0s'),
]

const steps = allow({ choices: [[{ path: flag, variant: 'on', percents: [50] }]] })
const flagOf = (value: number, percent?: number): Values => ({
  [flag]: {
    variants: { on: value, off: 0 },
    otherwise: 'off',
    ...(percent !== undefined && { rules: [{ percent, variant: 'on' }] }),
  },
})

const accepted: Readonly<Record<string, readonly Story[]>> = {
  'a listed value and one of a range': [allow(), use(2, off), use(3, { [size]: 20 })],
  'the count begins again each day': [allow({ perDay: 1 }), use(2, off), at('1d'), use(3, on)],
  'a renewal ends a suspension': [allow(), says('bob', 'reject', 1), allow({}, 2), use(3, off)],
  'the way back after an incident': [incident, use(3, on)],
  'a rollback under a choice': [
    allow(),
    set(2, { [size]: 30 }),
    use(3, { [size]: 9 }),
    rollBack(2, { [size]: 2 }),
  ],
  'a step goes with its base': [steps, set(2, flagOf(1)), use(3, flagOf(1, 50)), rollBack(2, on)],
  'a form with one human': [form(tag), deploy({ [tag]: 'v2' }, 'bob')],
  'an end during a freeze': [offForAnHour, freeze, ends('1h', 2, on)],
  'an end suspends nothing': [allow(), offForAnHour, ends('1h', 2, on), use(3, off)],
  'an end spares a later write': [covered, ends('1h', 2, {}), at('2h')],
  'a rollback skips an ended value': [covered, ends('1h', 2, {}), rollBack(3, on)],
  'a value comes back and still ends': [stacked('1m'), ends('1m', 3, off), ends('1h', 2, on)],
  'an extension': [
    offForAnHour,
    extending(2, set(3, off, { lasts: '2h' })),
    at('0s'),
    at('1h'),
    ends('2h', 3, on),
  ],
  'an early end by a named person': [
    allow(),
    use(2, off, { lasts: '1h' }),
    says('dev', 'withdraw', 2),
    ends('1m', 2, on),
  ],
}

const rejected: readonly (readonly [kind: string, ...Story[]])[] = [
  ['standing approval without the quorum of its paths', allow({}, 1, ['dev', 'eve'])],
  ['use of a value that nobody signed', steps, set(2, flagOf(1)), use(3, flagOf(1, 51))],
  [
    'step with rules that nobody signed',
    steps,
    set(2, flagOf(1)),
    set(3, flagOf(2)),
    use(4, flagOf(1, 50)),
  ],
  [
    'step gives its base more than it had',
    steps,
    set(2, flagOf(1), { lasts: '1h' }),
    use(3, flagOf(1, 50)),
  ],
  ['standing approval too long', allow({ until: ms('91d') })],
  ['standing approval reaches the rules', allow({ choices: [[{ ...flags, path: document }]] })],
  [
    'standing approval reaches a layout',
    allow({ choices: [[{ ...flags, path: '/prod/~layout' }]] }),
  ],
  [
    'standing approval reaches a one-way path',
    allow(),
    set(2, { '/sys/services/it': { oneWay: [flag] } }),
    use(3, off),
  ],
  ['use without a standing approval', allow(), set(2, { [document]: null }), use(3, off)],
  ['use of a value that nobody signed', allow(), use(2, { [flag]: 'half' })],
  ['use of a value that nobody signed', allow(), use(2, { [size]: 21 })],
  ['use of a value that nobody signed', allow(), use(2, { [size]: '3' })],
  ['use of a value that nobody signed', allow(), use(2, { [flag]: null })],
  ['use of a value that nobody signed', allow({ choices: [[flags, sizes]] }), use(2, off)],
  ['use of a value that nobody signed', form(tag), deploy({ [tag]: 'v2/other' }, 'bob')],
  ['use with terms of its own', allow(), use(2, off, { plan: contents({ [flag]: 'half' }) })],
  ['use by somebody who is not named', allow(), use(2, off, { by: 'eve' })],
  ['use by somebody who is not named', allow({ people: ['one'] }), use(2, off, { by: 'one' })],
  ['use after the expiry', allow(), at('30d'), use(2, off)],
  ['use once too often', allow({ perDay: 1 }), use(2, off), use(3, on)],
  ['use for too long', allow({ lasts: '1h' }), use(2, off)],
  [
    'use without the quorum of today',
    allow(),
    set(2, { '/sys/groups/leads': { members: ['bob'] } }),
    use(3, off),
  ],
  [
    'use without the quorum of today',
    allow(),
    set(2, { '/sys/keys/cy': { status: 'revoked' } }),
    use(3, off),
  ],
  [
    'ticket passed by a choice',
    allow(),
    set(2, policy('prod', 'leads', { ticket: 'required' })),
    use(3, off),
  ],
  ['freeze passed', allow(), freeze, use(2, off)],
  ['use while suspended', allow(), use(2, off), says('bob', 'reject', 1), use(3, on)],
  ['use while suspended', allow(), use(2, off), rollBack(2, on), use(3, off)],
  ['use while suspended', incident, use(3, { [size]: 3 })],
  ['use while suspended', incident, use(3, on), use(4, off)],
  [
    'use while suspended',
    allow(),
    [{ ...deed('restore', 0, {}), restoredBy: humans }],
    use(2, off),
  ],
  ['form without a human', form(tag), deploy({ [tag]: 'v2' })],
  ['temporary value outlasts its end', offForAnHour, at('1h')],
  ['temporary value outlasts its end', offForAnHour, ends('1h', 2, {})],
  ['end before its time', offForAnHour, ends('59m', 2, on)],
  ['end before its time', offForAnHour, says('ann', 'withdraw', 2), ends('1m', 2, on)],
  ['extension with other values', offForAnHour, extending(2, set(3, on, { lasts: '2h' }))],
  [
    'extension by another authority',
    allow(),
    offForAnHour,
    extending(2, use(3, off, { lasts: '1s' })),
  ],
  ['end that nobody signed', set(2, off), ends('1h', 2, on)],
  ['end undoes a later write', covered, ends('1h', 2, on)],
  ['end undoes a later write', offForAnHour, set(3, off), ends('1h', 2, on)],
  ['end invents a value', stacked('2h'), ends('1h', 2, {}), ends('2h', 3, off)],
  ['rollback invents a value', covered, ends('1h', 2, {}), rollBack(3, off)],
  [
    'lasting change depends on a temporary one',
    offForAnHour,
    set(3, { [size]: 3 }, { dependsOn: 2 }),
  ],
]

async function objectionsTo(stories: readonly Story[], level = 16): Promise<readonly string[]> {
  const minimum = { config: 2, sys: 2, lowRisk: ['/low/**'], lowRiskPipelines: 'allow' }
  const nothing = (): Promise<never[]> => Promise.resolve([])
  const model = new Model(
    new Ledger(
      { ...genesis, ...contents({ '/sys/cluster/featureLevel': level }) },
      { floor: minimum, coolOff: '0s', createdAt: 0 },
      [],
    ),
    {
      settings: nothing,
      file: nothing,
      spellings: () => [],
    },
  )
  for (const entry of stories.flat()) await model.follow(entry)
  return [...new Set(model.faults.map(({ kind }) => kind))]
}

await t.test('the model accepts honest uses and ends', async (t) => {
  for (const [name, stories] of Object.entries(accepted))
    t.strictSame(await objectionsTo(stories), [], name)
})

await t.test('the model names each broken promise', async (t) => {
  for (const [kind, ...stories] of rejected) t.strictSame(await objectionsTo(stories), [kind], kind)
})

await t.test(
  'from level 17 on, the model keeps a switch through the trouble of others',
  async (t) => {
    const both = [...allow(), ...set(2, { [flag]: 'half', [size]: 30 })]
    const whole = rollBack(2, { ...on, [size]: 2 })
    const spared = [both, use(3, off, { lasts: '1h' }), at('0s'), rollBack(2, { [size]: 2 })]
    t.strictSame(await objectionsTo([incident, use(3, { [size]: 3 })], 17), [])
    t.strictSame(await objectionsTo([both, whole, use(3, off)], 17), [])
    t.strictSame(await objectionsTo([allow(), use(2, off), rollBack(2, on), use(3, off)], 17), [
      'use while suspended',
    ])
    t.strictSame(await objectionsTo([both, use(3, off), whole], 17), ['rollback undoes a switch'])
    t.strictSame(await objectionsTo([...spared, ends('1h', 3, on)], 17), [])
    t.strictNotSame(await objectionsTo([...spared, ends('1h', 3, { [flag]: 'half' })], 17), [])
  },
)
