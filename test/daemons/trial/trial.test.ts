/** What a trial concludes from its runs. A table stands in for the program: the value of MODE picks what it does. */
import t from 'tap'
import { markSealed } from '../../../src/client/api/secrets/sealed-mark.js'
import type { OpenedRevision } from '../../../src/client/api/index.js'
import { writeFinding } from '../../../src/domain/checks/index.js'
import { programOfExec } from '../../../src/daemons/trial/exec-program.js'
import type {
  TrialFailure,
  Observation,
  TrialReply,
  ObservedStep,
} from '../../../src/daemons/trial/observation.js'
import type { Sandbox } from '../../../src/daemons/sandbox/index.js'
import { TrialSteps } from '../../../src/daemons/trial/steps.js'
import { Trial, type TrialOptions, type TrialResult } from '../../../src/daemons/trial/trial.js'
import { tryRevision } from '../../../src/daemons/trial/try-revision.js'
import type { Json } from '../../../src/core/signing/index.js'

const described: Parameters<typeof programOfExec>[0] = {
  service: 'shop',
  prefix: '/shop/',
  command: ['server'],
  allowed: [],
  inherited: {},
  workingDirectory: '/srv/shop',
  startMs: undefined,
  health: new URL('http://127.0.0.1:8080/'),
  requests: [],
  hidden: [],
  copies: [],
}
const program = programOfExec(described)

const valid: ObservedStep = { name: 'validator', output: '', tookMs: 10 }
const ended: TrialFailure = { kind: 'ended', clause: 'server ends with exit code 1' }
const late: TrialFailure = { kind: 'late', clause: 'its health check gets no answer after 30 s' }

const starts = (
  step: Partial<ObservedStep> = {},
  reply: Partial<TrialReply> = {},
): Observation => ({
  steps: [valid, { name: 'start', output: 'WARNING: pid 17 has no cache', tookMs: 200, ...step }],
  replies: step.failure
    ? []
    : [{ request: 'GET /cart', status: 'answers 200', severity: 0, body: 'empty', ...reply }],
})

const modes = {
  well: () => starts(),
  other: () => starts({ output: 'WARNING: pid 4 has no cache\nUsing 12 workers' }),
  warns: () => starts({ output: 'WARNING: pid 4 has no cache\nwarning: MODE is deprecated' }),
  invalid: () => ({ steps: [{ ...valid, output: 'bad MODE', failure: ended }], replies: [] }),
  exits: () =>
    starts({ output: 'WARNING: pid 9 has no cache\nMODE must be short', failure: ended }),
  lonely: () => starts({ output: 'Error: connect ECONNREFUSED 127.0.0.1:5432', failure: ended }),
  deaf: () => starts({ tookMs: 30_000, failure: late }),
  slow: () => starts({ tookMs: 25_000 }),
  large: () => starts({ failure: { kind: 'limited', clause: 'it needs more memory' } }),
  faulty: () => starts({}, { status: 'answers 500', severity: 2 }),
  proxies: () => starts({}, { status: 'answers 502', httpStatus: 502, severity: 2 }),
  full: () => starts({}, { body: 'full' }),
  random: (run: number) => starts({}, { body: `instance ${run}` }),
  random2: (run: number) => starts({}, { body: `instance ${run}` }),
} satisfies Record<string, (run: number) => Observation>

type Mode = keyof typeof modes
type Settings = Readonly<Record<string, Json>>

const valuesOf = (settings: Settings): Map<string, Json> =>
  new Map(Object.entries(settings).map(([name, value]) => [`/shop/${name}`, value]))

async function tried(
  active: Settings,
  proposed: Settings,
  isRequired = false,
): Promise<TrialResult & { runs: number }> {
  let runs = 0
  const counts = { hosts: 0, certificates: 0, files: 0, folders: 0 }
  const trial = new Trial(
    {
      program,
      isRequired,
      signal: new AbortController().signal,
      progress: () => undefined,
      observe: ({ tried: { variables } }) =>
        Promise.resolve({
          ...modes[variables['MODE'] as Mode](++runs),
          standIns: { unseen: [], assumed: [], counts },
        }),
    },
    valuesOf(active),
  )
  return { ...(await trial.with('this', valuesOf(proposed))), runs }
}

const refused = 'Error: connect ECONNREFUSED 127.0.0.1:5432'
const rows: readonly (readonly [Mode, Mode, TrialResult['outcome'], RegExp, ...string[]])[] = [
  ['well', 'other', 'pass', /^shop starts with this\.$/],
  ['well', 'warns', 'pass', /starts/, 'warning at /shop/MODE: warning: MODE is deprecated'],
  ['exits', 'warns', 'pass', /starts/],
  ['well', 'invalid', 'fail', /validator of shop refuses/, 'error at /shop/MODE: bad MODE'],
  ['lonely', 'invalid', 'fail', /validator of shop refuses/, 'error at /shop/MODE: bad MODE'],
  ['well', 'exits', 'fail', /does not start/, 'error at /shop/MODE: MODE must be short'],
  ['well', 'deaf', 'fail', /does not start with this: its health check/],
  ['slow', 'deaf', 'inconclusive', /nearly as long/],
  ['well', 'large', 'inconclusive', /more memory/],
  ['well', 'lonely', 'inconclusive', /for lack of/, `warning at /shop/MODE: ${refused}`],
  [
    'lonely',
    'exits',
    'inconclusive',
    /^Cannot tell: .* active values too/,
    'warning at /shop/MODE: MODE must be short',
    `note: With the active values: ${refused}`,
  ],
  [
    'well',
    'faulty',
    'fail',
    /a request fails/,
    'error: GET /cart answers 500. With the active values it answers 200.',
  ],
  [
    'well',
    'proxies',
    'inconclusive',
    /the trial lacks/,
    'warning: GET /cart answers 502. With the active values it answers 200.',
  ],
  [
    'faulty',
    'well',
    'pass',
    /starts/,
    'note: GET /cart answers 200. With the active values it answers 500.',
  ],
  [
    'well',
    'full',
    'pass',
    /starts/,
    'warning: GET /cart gives "full", and with the active values "empty".',
  ],
  ['random', 'random2', 'pass', /starts/],
]

for (const [active, proposed, outcome, sentence, ...findings] of rows) {
  await t.test(`from ${active} to ${proposed}: ${outcome}`, async (t) => {
    const result = await tried({ MODE: active }, { MODE: proposed })
    t.match(result, { outcome, sentence })
    t.strictSame(result.findings.map(writeFinding), findings)
  })
}

await t.test('nothing fails in a way in which the active values fail too', async (t) => {
  for (const MODE of Object.keys(modes))
    t.not((await tried({ MODE, POOL: 1 }, { MODE, POOL: 2 })).outcome, 'fail', MODE)
})

await t.test('first values can pass, and cannot fail', async (t) => {
  t.match(await tried({}, { MODE: 'well' }), { outcome: 'pass', runs: 1 })
  t.match(await tried({}, { MODE: 'exits' }), {
    outcome: 'inconclusive',
    sentence: /no active values/,
  })
})

await t.test('values that the service would refuse, or already has, are not run', async (t) => {
  const well = { MODE: 'well' }
  t.match(await tried(well, { ...well, LD_PRELOAD: 'a.so' }), { outcome: 'fail', runs: 0 })
  t.match(await tried({ ...well, POOL: 1 }, { ...well, POOL: '1' }), {
    outcome: 'pass',
    sentence: /^Nothing was run/,
    runs: 0,
  })
})

await t.test(
  'a new secret is not called tried, and no rule keeps it from replacing the old',
  async (t) => {
    const having = (ciphertext: string, MODE = 'well'): Settings => ({
      MODE,
      PASSWORD: markSealed({ ciphertext, keyReference: 'kms/shop' }),
    })
    t.match(await tried(having('AAAA'), having('BBBB')), { outcome: 'inconclusive', runs: 0 })
    const longer = having(btoa(`\n--- \n${'B'.repeat(80)}`))
    t.match(await tried(having('AAAA'), longer), { outcome: 'inconclusive' }, 'whatever its length')
    t.match(await tried(having('AAAA'), having('BBBB'), true), {
      outcome: 'pass',
      sentence: /^Not tried/,
      findings: [{ level: 'warning' }],
    })
    t.match(await tried(having('AAAA'), having('BBBB', 'other')), {
      remarks: [/1 secret/, /on trust: \/shop\/PASSWORD/],
    })
    t.match(await tried(having('AAAA'), having('BBBB', 'exits'), true), { outcome: 'fail' })
  },
)

await t.test('only a few logs are read, and those of errors first', async (t) => {
  const sandbox: Sandbox = {
    start: () => ({
      ended: Promise.resolve({ code: 1 }),
      output: () => '',
      stdout: () => '',
      kill: () => undefined,
    }),
    request: async () => ({ error: 'refused' }),
    listen: () => Promise.resolve(),
    read: async (log) => log,
    hasProcesses: async () => false,
    starvedMs: () => 0,
    exceeded: () => undefined,
    close: async () => undefined,
  }
  const logs = [...Array.from({ length: 2000 }, (_, at) => `/logs/${at}.log`), '/logs/error.log']
  const { signal } = new AbortController()
  const options = { program, variables: {}, logs, signal, waiting: () => undefined }
  const { steps } = await new TrialSteps(sandbox, options).run('start')
  const read = steps[0]?.output.trim().split('\n')
  t.same([read?.length, read?.[0]], [32, '/logs/error.log'])
})

await t.test('a change fails after a pending end only if it is to blame', async (t) => {
  const counts = { hosts: 0, certificates: 0, files: 0, folders: 0 }
  const options: TrialOptions = {
    program,
    isRequired: true,
    signal: new AbortController().signal,
    progress: () => undefined,
    observe: ({ tried: { variables } }) =>
      Promise.resolve({
        ...modes[Number(variables['SOFT']) > Number(variables['HARD']) ? 'exits' : 'other'](),
        standIns: { unseen: [], assumed: [], counts },
      }),
  }
  const ops = [{ action: 'put', path: '/shop/SOFT', value: 50 }]
  const revision = { body: { ops }, values: new Map() } as unknown as OpenedRevision
  const fails = /^shop does not start with this after it ends/
  const warns = { outcome: 'pass', findings: [{ level: 'warning', message: fails }] }
  for (const [what, HARD, isCertain, expected] of [
    ['it fits', 60, true, { outcome: 'pass', findings: { length: 0 } }],
    ['it needs the temporary value', 20, true, { outcome: 'fail', sentence: fails }],
    ['it may never meet that end', 20, false, warns],
    ['the end fails without it too', 5, true, warns],
  ] as const) {
    const later = [{ when: 'after it ends', isCertain, values: valuesOf({ SOFT: 10, HARD }) }]
    const active = valuesOf({ SOFT: 10, HARD: 90 })
    t.match(
      await tryRevision(options, { opened: revision, earlier: [], active, later }),
      expected,
      what,
    )
  }
})

await t.test('a trial says that it cannot compare a secret with its copy', async (t) => {
  const sharing = programOfExec({ ...described, shared: ['/shared/'] })
  const secret = (ciphertext: string): Json => markSealed({ ciphertext, keyReference: 'kms/shop' })
  const active = valuesOf({ MODE: 'well', KEY: secret('AAAA') })
  const counts = { hosts: 0, certificates: 0, files: 0, folders: 0 }
  const options: TrialOptions = {
    program: sharing,
    isRequired: false,
    signal: new AbortController().signal,
    progress: () => undefined,
    observe: () => Promise.resolve({ ...starts(), standIns: { unseen: [], assumed: [], counts } }),
  }
  const unknown = { outcome: 'inconclusive', sentence: /cannot compare secrets/ }
  for (const copy of [secret('BBBB'), 'plain']) {
    const copied = new Map(active).set('/shared/KEY', copy)
    const more = new Map(copied).set('/shop/POOL', 2)
    t.match(await new Trial(options, active).with('this', copied), unknown)
    t.match(await new Trial(options, active).with('this', more), unknown)
    t.match(await new Trial(options, copied).with('this', more), { outcome: 'pass' })
  }
})

await t.test('a standing approval with nothing to try says so', async (t) => {
  const options: TrialOptions = {
    program,
    isRequired: false,
    signal: new AbortController().signal,
    progress: () => undefined,
    observe: () => Promise.reject(new Error('Nothing is to be run.')),
  }
  const terms = { people: ['dave'], groups: [], until: 1, perDay: 1, stages: 'none' }
  for (const allowed of [
    { path: '/other/on', values: [false, true] },
    { path: '/shop/flags/absent', variant: 'on', percents: [10] },
  ]) {
    const value = { ...terms, choices: [[allowed]] }
    const ops = [{ action: 'put', path: '/sys/standing/steps', value }]
    const opened = { body: { ops }, values: new Map() } as unknown as OpenedRevision
    t.match(await tryRevision(options, { opened, earlier: [], active: valuesOf({}), later: [] }), {
      outcome: 'pass',
      sentence: /^Nothing was run, because today no alternative changes a value/,
    })
  }
})
