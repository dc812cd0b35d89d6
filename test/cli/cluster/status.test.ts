// @integration
/** `status` at a terminal of 80 columns, also when nodes are down. */
import path from 'node:path'
import t from 'tap'
import { featureLevelMax } from '../../../src/core/approval/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import type { StatusView } from '../../../src/client/api/index.js'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example'], { workingDirectory })
const lone = await loneMachine(path.join(workingDirectory, '.countersign'))
const addresses = [1, 2, 3].map((number) => `127.0.41.${number}:7200`)

let options: readonly string[] = []
let ongoingIncidents: StatusView['ongoingIncidents'] = []
let rollouts: StatusView['rollouts'] = []
let joined: readonly string[] = []
let featureLevel: number = featureLevelMax
let builds: readonly Pick<StatusView, 'version' | 'commit'>[] = []

/** A node without a role does not answer. */
function statusWith(...roles: readonly StatusView['role'][]) {
  const status = (address?: string): Promise<StatusView> => {
    const at = addresses.indexOf(address ?? '')
    const role = roles[at]
    if (role === undefined) return Promise.reject(new CountersignError('UNREACHABLE', 'No answer.'))
    const nodeId = `node-${at + 1}`
    const members = [nodeId, ...joined].map((id) => ({ nodeId: id, role: 'voter' }))
    return Promise.resolve({
      ...lone.machine.status(),
      ...(builds[at] ?? { version: '0.4.0', commit: 'a'.repeat(40) }),
      nodeId,
      role,
      term: 2,
      ready: true,
      clusterName: 'example',
      auditLog: null,
      featureLevel,
      members,
      peers: [],
      misplaced: [],
      certificates: [],
      leaderId: roles.includes('leader') ? 'node-1' : null,
      away: [],
      isolated: [],
      health: [],
      badSignals: [],
      ongoingIncidents,
      rollouts,
      timeHeldBack: null,
      clockProblem: null,
      setBack: [],
      copies: [],
      voters: ['node-1', 'node-2', 'node-3'],
    } as unknown as StatusView)
  }
  return run(['status', ...options], {
    workingDirectory,
    client: { ...lone, addresses, status },
    isTerminal: true,
    environment: { NO_COLOR: '1' },
  })
}

await t.test('the nodes stay in a table', async (t) => {
  const cases = [
    ['leader', 'follower', 'follower'],
    ['leader', 'follower'],
    ['preCandidate'],
  ] as const
  for (const roles of cases) {
    const { stdout, stderr } = await statusWith(...roles)
    t.match(stdout, /\n\nNODE +ADDRESS .* STATE\n(?:\S+ +127\.0\.41\.\d:7200 .*\n){3}\n/, stderr)
  }
})

await t.test('a lost majority is told apart from an election, in plain words', async (t) => {
  const alone = (await statusWith('preCandidate')).stdout
  t.match(alone, /node-1 +\S+ +electing/)
  t.match(alone, 'No majority: 1 of 3 nodes in contact, 2 needed.\n  Bring back node-2 or node-3.')
  t.match((await statusWith('candidate', 'follower')).stdout, /^UNAVAILABLE: No leader: /)
})

await t.test('the verdict sets the exit code only with --check', async (t) => {
  t.teardown(() => {
    options = []
  })
  t.match(await statusWith('preCandidate'), { exit: 0 })
  options = ['--check']
  t.match(await statusWith('leader', 'follower', 'follower'), { exit: 0, stdout: /^Healthy\./ })
  t.match(await statusWith('leader', 'follower'), { exit: 1, stdout: /^DEGRADED: No contact/ })
  t.match(await statusWith('preCandidate'), { exit: 8 })
})

await t.test(
  'no node answers: the progress is erased, and both ways to start are named',
  async (t) => {
    const { stderr } = await statusWith()
    t.match(stderr, 'asking every node ...\r\u001b[Kerror: None of the 3 nodes answers')
    t.match(stderr, /`countersign node --config .*`countersign up`/s)
  },
)

await t.test('a member that cluster.json lacks is named, with what to do', async (t) => {
  t.teardown(() => {
    joined = []
  })
  joined = ['node-3']
  t.notMatch((await statusWith('leader', 'follower')).stdout, 'cluster.json', 'a silent node')
  joined = ['node-3', 'node-4']
  t.match(
    (await statusWith('leader', 'follower')).stdout,
    /cluster\.json lacks, and that were not asked: node-4\n {2}They are listed by themselves/,
  )
})

await t.test(
  'a cluster below the newest level is told to raise it, and below 18 it is not healthy',
  async (t) => {
    t.teardown(() => {
      featureLevel = featureLevelMax
    })
    t.notMatch((await statusWith('leader')).stdout, 'Raising')
    featureLevel = 18
    t.match(
      (await statusWith('leader', 'follower', 'follower')).stdout,
      /^Healthy[^]*Feature level 19 adds/,
    )
    featureLevel = 17
    const { stdout } = await statusWith('leader', 'follower', 'follower')
    t.match(stdout, /^The nodes work, but weaker rules hold at feature level 17\./)
    t.notMatch(stdout, 'Healthy')
    t.match(
      stdout,
      `countersign propose --set /sys/cluster/featureLevel=${featureLevelMax} --title`,
    )
  },
)

await t.test('nodes with different builds are named, and the cluster stays healthy', async (t) => {
  t.teardown(() => {
    builds = []
    options = []
  })
  const ask = () => statusWith('leader', 'follower', 'follower')
  options = ['--check']
  t.notMatch((await ask()).stdout, 'builds')

  const commit = '0123456789abcdef'.repeat(2)
  builds = [{ version: '0.4.0', commit: `${commit}-dirty` }]
  t.match(await ask(), {
    exit: 0,
    stdout:
      /different builds.*\n {2}node-1: 0\.4\.0, commit 0123456789ab-dirty\n {2}node-2, node-3: 0\.4\.0, commit a{12}\n/,
  })

  builds = [{ version: '0.4.0', commit }, { version: '0.2.0' }, { version: '0.4.0', commit }]
  t.match((await ask()).stdout, '  node-2: 0.2.0, commit not reported\n')
  options = ['--json']
  const { result } = JSON.parse((await ask()).stdout) as {
    readonly result: { readonly builds: unknown }
  }
  t.strictSame(result.builds, [
    { version: '0.4.0', commit, nodes: ['node-1', 'node-3'] },
    { version: '0.2.0', commit: null, nodes: ['node-2'] },
  ])
})

await t.test('a rollout comes with its rollback, unless no command can work', async (t) => {
  rollouts = [
    { changeId: 'b'.repeat(32), title: 'Pool', state: 'running', stage: 0, stages: 2, share: 10 },
  ]
  t.teardown(() => {
    rollouts = []
  })
  t.match((await statusWith('leader', 'follower')).stdout, 'countersign rollback bbbbbbbb')
  t.notMatch((await statusWith('preCandidate')).stdout, 'countersign rollback')
})

await t.test(
  'an incident is named once, with a command that works, and fails no check',
  async (t) => {
    const cs = (line: string) => run(line.split(' '), { workingDirectory, client: lone })
    const proposed = await cs(
      'propose --as alice --title Po\u202eol --set /prod/pool=2 --yes --json',
    )
    const changeId = String(proposed.json.result['changeId'])
    for (const by of ['bob', 'carol']) await cs(`approve ${changeId} --as ${by} --yes`)
    ongoingIncidents = [
      { changeId, title: 'Po\u001bol', state: 'unblamed', since: 1, failing: 2, silent: 1 },
    ]
    t.teardown(() => {
      ongoingIncidents = []
      options = []
    })
    options = ['--check']
    const { exit, stdout } = await statusWith('leader', 'follower', 'follower')
    t.equal(exit, 0)
    t.match(stdout, /^An incident is not over[^]*\nThe nodes work, but an incident is not over/)
    t.equal(stdout.match(/has 2 failing replicas and 1 silent replica/g)?.length, 1)
    t.match(stdout, 'Po\\u{202e}ol')
    const [, advised = ''] = /`countersign\s([^`]+)`/.exec(stdout) ?? []
    t.match(await cs(advised.replace(/\s+/g, ' ')), { exit: 0, stdout: /Po.*ol/ })
    options = ['--json']
    const { result } = (await statusWith('leader', 'follower', 'follower')).json
    t.match(result, {
      ongoingIncidents,
      verdict: { state: 'healthy', notes: [{ kind: 'incident' }] },
    })
  },
)
