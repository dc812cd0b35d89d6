// @slow
/** Nobody types what the rules require: commands fill in the stages, and take values from the environment before. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import { Readable } from 'node:stream'
import t, { type Test } from 'tap'
import type { Rule, Tier } from '../../../src/core/approval/index.js'
import {
  composeProposal,
  openRevision,
  type CountersignClient,
} from '../../../src/client/api/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'

const usual = [
  { share: 10, bake: '5m' },
  { share: 100, bake: '15m' },
]
const careful = [
  { share: 1, bake: '30m' },
  { share: 100, bake: '1h' },
]
const tiered = { stages: usual, risk: { high: { stages: careful } } }

/** The example cluster, with further fields for /prod/. Its previews report `rated.tier`. */
async function clusterWith(t: Test, fields: Partial<Rule>) {
  const workingDirectory = t.testdir({ 'shop.env': 'POOL=5\n' })
  await run(['init', '--example'], { workingDirectory })
  const directory = path.join(workingDirectory, '.countersign')
  const lone = await loneMachine(directory)
  const rated: { tier?: Tier } = {}
  const client: CountersignClient = {
    ...lone,
    async preview(message) {
      const { value, revision } = await lone.preview(message)
      const risk = rated.tier === undefined ? null : { tier: rated.tier, scorePpm: 0 }
      return { value: { ...value, risk }, revision }
    },
  }
  const cs = (line: string) => run([...line.split(' '), '--yes'], { workingDirectory, client })
  const propose = async (line: string) => {
    const { json } = await cs(`propose --as alice --title x --json ${line}`)
    if (!json.ok) throw new Error(JSON.stringify(json.error))
    return String(json.result['changeId'])
  }
  const approve = async (id: string) => {
    for (const by of ['bob', 'carol']) await cs(`approve ${id} --as ${by}`)
    return id
  }
  const bodyOf = async (id: string) =>
    openRevision((await lone.getChange(id)).value, lone.machine.status()).body
  const staging = {
    id: 'staging',
    paths: ['/staging/**'],
    notSecret: ['/staging/shop/password', '/staging/shop/token'],
    propose: { groups: ['operators'] },
    need: [{ count: 2, group: 'operators' }],
  }
  const rules = [staging, { id: 'more', paths: ['/prod/shop/**'], ...fields }]
  await writeFile(path.join(workingDirectory, 'more.json'), JSON.stringify({ format: 1, rules }))
  await approve(await propose('--set-file /sys/policies/more=more.json'))
  const pass = (ms: number) =>
    tick(lone, directory, Math.max(Date.now(), lone.machine.logTime) + ms)
  const mcp = (name: string, given: object) => {
    const _meta = {
      'io.modelcontextprotocol/protocolVersion': '2026-07-28',
      'io.modelcontextprotocol/clientCapabilities': {},
    }
    const params = { _meta, name, arguments: given }
    const call = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tools/call', params })
    const input = Readable.from([Buffer.from(`${call}\n`)])
    return run(['mcp', '--as', 'agent'], { workingDirectory, client, input })
  }
  return { cs, mcp, propose, approve, bodyOf, pass, rated, client, lone, workingDirectory }
}

await t.test('the plan follows the risk that the preview gives', async (t) => {
  const { propose, bodyOf, rated } = await clusterWith(t, tiered)
  t.same((await bodyOf(await propose('--set /prod/shop/a=1'))).stages, careful, 'without a report')
  rated.tier = 'medium'
  t.same((await bodyOf(await propose('--set /prod/shop/a=1'))).stages, usual)
  rated.tier = 'high'
  t.same((await bodyOf(await propose('--set /prod/shop/a=1'))).stages, careful)
  t.equal((await bodyOf(await propose('--set /prod/mail/a=1'))).stages, undefined, 'no such rule')
})

await t.test('a layout gets the plan of a rule for another spelling of its mark', async (t) => {
  const { propose, bodyOf } = await clusterWith(t, { paths: ['/prod/db.port'], stages: usual })
  t.same((await bodyOf(await propose('--set /prod/db/~layout={"float":["/port"]}'))).stages, usual)
})

await t.test('propose, preview, import and MCP show the plan that they fill in', async (t) => {
  const { cs, bodyOf, mcp } = await clusterWith(t, { stages: usual })
  const shown = /first to +10 % of the replicas for 5m, then to all replicas for 15m/
  t.match((await cs('propose --as alice --title x --set /prod/shop/a=1')).stderr, shown)
  t.match((await cs('preview --as alice --set /prod/shop/a=1')).stdout, shown)
  t.match((await cs('preview --as alice --set /prod/shop/a=1 --json')).json.result, {
    verdict: 'accepted',
    stages: usual,
  })
  const imported = await cs('import shop.env --below /prod/shop/ --as alice')
  t.match(imported.stderr, shown)
  t.same((await bodyOf(/change (\w+)/.exec(imported.stdout)?.[1] ?? '')).stages, usual)

  const given = { title: 'x', reason: 'y', set: { '/prod/shop/b': 1 } }
  const { stdout } = await mcp('preview_change', given)
  t.match(stdout, '"stages":["10 % of the replicas for 5m","all replicas for 15m"]')
})

await t.test('a typed plan stays if it is careful enough, and is refused otherwise', async (t) => {
  const { cs, propose, bodyOf, rated } = await clusterWith(t, tiered)
  const typed = '--set /prod/shop/a=1 --stage 5%:5m --stage 100%:15m'
  rated.tier = 'low'
  t.match((await bodyOf(await propose(typed))).stages, [{ share: 5 }, { share: 100 }])
  rated.tier = 'high'
  const { exit, stderr } = await cs(`propose --as alice --title x ${typed}`)
  t.equal(exit, 4)
  t.match(stderr, /STAGES_REQUIRED.*more\/more.* at high risk: 1%:30m 100%:1h\n/)
  t.match(stderr, 'Leave the stages out')
})

await t.test('one revision mends a change whose risk turned out higher', async (t) => {
  const { cs, propose, approve, bodyOf, pass, rated, lone } = await clusterWith(t, tiered)
  rated.tier = 'low'
  const id = await propose('--set /prod/shop/a=1 --stage 10%:45m --stage 100%:15m')
  // No report arrives, so the change counts as high risk.
  await pass(1000)
  await pass(5 * 60_000)
  t.match((await cs(`show ${id}`)).stdout, /STAGES_REQUIRED.*countersign revise/s)
  t.equal((await cs(`revise ${id} --as alice`)).exit, 0)
  t.same((await bodyOf(id)).stages, [{ share: 1, bake: '45m' }, careful[1]])
  await pass(1000)
  await pass(5 * 60_000)
  await approve(id)
  t.equal((await lone.getChange(id)).value.state, 'ACTIVE')
  const bold = await cs(
    `propose --as alice --like ${id} --set /prod/shop/b=1 --stage 100%:1m --json`,
  )
  t.match(bold.json.error, { code: 'STAGES_REQUIRED' }, 'a typed plan is not extended')
})

await t.test('the library fills in the plan that does for every risk', async (t) => {
  const { lone } = await clusterWith(t, tiered)
  const ops = [{ action: 'put', path: '/prod/shop/a', value: 1 }] as const
  const request = { title: 'x', ops, asserts: [], dependsOn: [] }
  const author = {
    clusterId: lone.machine.status().clusterId,
    person: 'alice',
    keyId: '0'.repeat(64),
  }
  t.same((await composeProposal(lone, request, author)).message.body.stages, careful)
  const emergency = await composeProposal(lone, { ...request, emergency: true }, author)
  t.equal(emergency.message.body.stages, undefined)
})

await t.test('environments are compared, and values are promoted', async (t) => {
  const promote = { from: '/staging/', to: '/prod/', stood: '1h' }
  const { cs, propose, approve, bodyOf, pass, lone } = await clusterWith(t, { promote })
  const activate = async (line: string) => approve(await propose(line))
  await activate('--set /staging/shop/same=1 --set /staging/shop/old=1 --set /staging/shop/pool=1')
  await pass(1000)
  const first = await activate('--promote /prod/shop/')
  t.equal((await lone.getChange(first)).value.state, 'APPROVED', 'it waits for the hour')
  await pass(2 * 3_600_000)
  t.equal((await lone.getChange(first)).value.state, 'ACTIVE')
  await activate(
    '--set /staging/shop/pool=2 --set /staging/shop/password=correct-horse --set /staging/mail/a=1 --delete /staging/shop/old',
  )

  const { stdout } = await cs('diff /prod/ /staging/')
  t.match(stdout, /~ \/prod\/shop\/pool .*\n +- 1\n +\+ 2\n4 of 5 paths differ/)
  t.notMatch(stdout, 'correct-horse')
  t.match((await cs('diff /prod/shop --json')).json.result, {
    from: '/staging/shop/',
    to: '/prod/shop/',
    same: 1,
    sealed: [],
    differences: ['old', 'password', 'pool'].map((name) => ({ path: `/prod/shop/${name}` })),
  })

  const { stderr } = await cs(
    'propose --as alice --title x --promote /staging/ --leave-out /prod/mail/ --leave-out /prod/shop/old',
  )
  t.match(stderr, /AGE +REQUIRED\n\/staging\/shop\/password and 1 more +\d+s +1h\n/)
  const refused = await cs('propose --as alice --title x --promote /staging/')
  t.match(refused, { exit: 2, stderr: '--leave-out /prod/mail/a --leave-out /prod/shop/old' })
  t.match(refused.stderr, /kept \(use --delete\): \/prod\/shop\/old\n/)
  t.match(stderr, /left out: \/prod\/mail\/a\n/)
  t.same((await bodyOf(await propose('--promote /prod/shop/pool'))).ops, [
    { action: 'put', path: '/prod/shop/pool', value: 2 },
  ])
  for (const [line, message] of [
    ['propose --as alice --title x --promote /prod/shop/same', /nothing to promote/],
    [
      'propose --as alice --title x --promote /lab/',
      /No rule promotes.*from \/staging\/ to \/prod\//s,
    ],
    ['diff /prod/ staging', /"staging" is not a prefix/],
    ['diff /prod/ --revision 1', /--revision/],
    [`diff ${first} /prod/`, /is not a prefix/],
  ] as const) {
    const ran = await cs(line)
    t.equal(ran.exit, 2, line)
    t.match(ran.stderr, message)
  }
})

await t.test(
  'a change is promoted with its deletions and its reason, and nothing else',
  async (t) => {
    const { cs, propose, approve, bodyOf, mcp } = await clusterWith(t, {})
    const activate = async (line: string) => approve(await propose(line))
    const set = (side: string, values: string) => values.replace(/\S+/g, `--set /${side}/shop/$&`)
    const pathsOf = async (line: string) =>
      (await bodyOf(await propose(line))).ops.map(({ path }) => path.slice('/prod/shop/'.length))
    await activate(set('prod', 'host=live url=live pool=1 old=1'))
    await activate(set('staging', 'host=try url=try pool=1 old=1'))
    const promote = { from: '/staging/', to: '/prod/', stood: '1h', except: ['/prod/*/url'] }
    const rules = [{ id: 'a', paths: ['/prod/**'], promote }]
    await activate(`--set /sys/policies/promote=${JSON.stringify({ format: 1, rules })}`)
    const source = await activate(
      `${set('staging', 'host=try url=new pool=2 debug=1')} --delete /staging/shop/old --reason Load`,
    )
    t.same(await pathsOf('--promote /prod/ --leave-out /prod/shop/old'), ['debug', 'pool'])
    t.same(await pathsOf('--promote /prod/shop/host'), ['host'])
    t.same(await pathsOf(`--promote ${source} --leave-out /staging/shop/debug`), ['old', 'pool'])

    const change = await propose(`--promote ${source.slice(0, 8)}`)
    const { stdout } = await cs(`show ${change}`)
    t.match(stdout, new RegExp(`Promotes change ${source}: x\\n.*Load`))
    t.match(stdout, /Promoted from change \w+\. 3 values must have been in force for 1h/)
    t.match(
      (await mcp('explain_change', { change })).stdout,
      /leaves out values.*promotedFrom.*must have been in force/,
    )

    const later = await activate(set('staging', 'pool=3'))
    t.same(await pathsOf(`--promote ${later} --promote ${source}`), ['debug', 'old', 'pool'])
    await t.rejects(propose(`--promote ${source}`), /later change has replaced .staging.shop.pool/)
    await t.rejects(propose(`--promote ${later} --leave-out /prod/shop/pol`), /names nothing/)
    await t.rejects(propose(`--promote ${change}`), /Only an active change/)
    await t.rejects(propose('--leave-out /prod/a'), /needs --promote/)
  },
)

await t.test('a person gets the first 1,000 differences, and --json all', async (t) => {
  const { lone, workingDirectory } = await clusterWith(t, { stages: usual })
  const entry = {
    content: { kind: 'value', value: 1 },
    createRevision: 1,
    modRevision: 1,
    changeId: '',
  } as const
  const many = Array.from({ length: 1001 }, (_, n) => ({ ...entry, path: `/a/${n}` }))
  const list = (prefix: string) =>
    Promise.resolve({ value: prefix === '/a/' ? many : [], revision: 1 })
  const options = { workingDirectory, client: { ...lone, list } }
  const { stdout } = await run(['diff', '/a/', '/b/'], options)
  t.equal(stdout.match(/^- \/a\//gm)?.length, 1000)
  t.match(stdout, '1001 of 1001 paths differ\nOnly the first 1000')
  t.match((await run(['diff', '/a/', '/b/', '--json'], options)).json.result, {
    differences: { length: 1001 },
  })
})

await t.test('a promotion takes the mark of a false alarm along', async (t) => {
  const promote = { from: '/staging/', to: '/prod/', stood: '1h' }
  const { cs, propose, approve } = await clusterWith(t, { promote })
  await approve(
    await propose(
      '--set /staging/shop/api_key=public-1 --set /staging/shop/token=public-2 --not-secret /staging/shop/api_key',
    ),
  )
  await t.rejects(propose('--promote /prod/shop/'), /plain text at \/prod\/shop\/token\./)
  const { stdout } = await cs(
    `show ${await propose('--promote /prod/shop/ --not-secret /prod/shop/token')}`,
  )
  t.same(stdout.match(/(?<=Not a secret: ).*/g), ['/prod/shop/token', '/prod/shop/api_key'])
})

await t.test('a list that differs by environment is copied only on purpose', async (t) => {
  const { cs, propose, approve, bodyOf } = await clusterWith(t, {
    need: [{ count: 2, group: 'operators' }],
  })
  const set = async (...pairs: string[]) =>
    approve(await propose(pairs.map((pair) => `--set ${pair}`).join(' ')))
  await set('/staging/shop/own=["staging",1]', '/staging/shop/same=[1]')
  await set('/prod/shop/own=["prod",1]', '/prod/shop/same=[1]')
  const promote = { from: '/staging/', to: '/prod/', stood: '1m' }
  const rules = [{ id: 'promote', paths: ['/prod/shop/**'], promote }]
  await set(`/sys/policies/promote=${JSON.stringify({ format: 1, rules })}`)
  const edit = await set('/staging/shop/own=["staging",2]', '/staging/shop/same=[2]')
  const { stderr } = await cs(`propose --as alice --promote ${edit}`)
  t.match(stderr, ': /prod/shop/own differed from its source before this change')
  const pathsWith = async (more: string) =>
    (await bodyOf(await propose(`--promote ${edit} ${more}`))).ops.map((op) => op.path)
  t.same(await pathsWith('--leave-out /prod/shop/own'), ['/prod/shop/same'])
  t.same(await pathsWith('--promote /prod/shop/own'), ['/prod/shop/own', '/prod/shop/same'])
})

await t.test(
  'only the first values of a service get no stages, whoever composes them',
  async (t) => {
    const { propose, approve, bodyOf, mcp, workingDirectory } = await clusterWith(t, {
      stages: usual,
    })
    const shop = {
      id: 'shop',
      displayName: 'shop',
      kind: 'service',
      status: 'active',
      scope: ['/prod/shop/**'],
    }
    await writeFile(path.join(workingDirectory, 'shop.json'), JSON.stringify(shop))
    await approve(await propose('--set-file /sys/people/shop=shop.json'))
    const { stdout } = await mcp('preview_change', {
      title: 'x',
      reason: 'y',
      set: { '/prod/shop/b': 1 },
    })
    t.match(stdout, '"needs"')
    t.notMatch(stdout, 'of the replicas')
    const typed = await propose('--set /prod/shop/a=1 --stage 10%:5m --stage 100%:15m')
    t.same((await bodyOf(typed)).stages, usual, 'typed stages stay')
    t.equal((await bodyOf(await approve(await propose('--set /prod/shop/a=1')))).stages, undefined)
    t.same((await bodyOf(await propose('--set /prod/shop/b=1'))).stages, usual)
  },
)
