// @integration
/** Commands know one feature level. At every stored level a team can still read, roll back, repair and raise it. */
import path from 'node:path'
import t, { type Test } from 'tap'
import { lowerLevel } from '../../support/older-cluster.js'
import type { StatusView } from '../../../src/client/api/index.js'
import { featureLevelMax, featureLevelPath } from '../../../src/core/approval/index.js'
import { raiseCommand } from '../../../src/domain/wording/index.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'

const need = [{ count: 2, group: 'operators' }]
const policyOf = (paths: readonly string[], more = {}): string =>
  JSON.stringify({
    format: 1,
    rules: [{ id: 'more', paths, propose: { groups: ['operators'] }, need, ...more }],
  })

async function clusterAt(t: Test, level: number, how: { readonly isUnstated?: boolean } = {}) {
  const workingDirectory = t.testdir({
    'many.env': Array.from({ length: 300 }, (_, n) => `A${1000 + n}=1\n`).join(''),
    'list.yaml': 'users: [{name: a, password: green-tea-1}]\n',
    'schema.yaml': '{paths: [/prod/shop], schema: {type: object}}',
  })
  const directory = path.join(workingDirectory, '.countersign')
  await run(['init', '--example'], { workingDirectory })
  await lowerLevel(directory, level, how)
  const lone = await loneMachine(directory)
  const status = () => Promise.resolve({ featureLevel: level } as StatusView)
  const client = how.isUnstated === true ? { ...lone, status } : lone
  const cli = async (line: string, by = 'alice') => {
    const words = (line.match(/"[^"]* [^"]*"|\S+/g) ?? []).map((word) => word.replace(/^"|"$/g, ''))
    return (await run([...words, '--as', by, '--yes', '--json'], { workingDirectory, client })).json
  }
  async function carry(line: string): Promise<string> {
    const proposed = await cli(line)
    if (!proposed.ok) throw new Error(`${line}: ${proposed.error.message}`)
    const id = String(proposed.result['changeId'])
    for (const by of ['bob', 'carol']) await cli(`approve ${id}`, by)
    await tick(client, directory)
    t.equal((await client.getChange(id)).value.state, 'ACTIVE', line)
    return id
  }
  const valueAt = async (at: string) => (await client.get(at)).value.content
  return { cli, carry, valueAt }
}

for (let level = 1; level < featureLevelMax; level++) {
  await t.test(`a cluster at level ${level} can be used and raised`, async (t) => {
    const { cli, carry, valueAt } = await clusterAt(t, level)
    await carry('propose --title First --set /prod/a=1')
    const second = await carry('propose --title Second --set /prod/a=2')
    await carry(`rollback ${second} --propose`)
    t.match(await valueAt('/prod/a'), { value: 1 })
    for (const line of [
      'get /prod/a',
      `show ${second}`,
      'list /prod/',
      'history /prod/a',
      'changes',
      'people',
    ])
      t.match(await cli(line), { ok: true }, line)
    await carry(`propose --title Repair --set /sys/policies/nodes=${policyOf(['/sys/nodes/**'])}`)
    await carry(raiseCommand.replace('countersign ', ''))
    t.match(await valueAt(featureLevelPath), { value: featureLevelMax })
  })
}

const tooLow = (level: number) => ({
  code: 'FEATURE_LEVEL',
  message: `The cluster's feature level ${level} is too low for this. Raise it: ${raiseCommand}`,
})

await t.test(
  'a cluster that 0.6 founded is at level 18, although its genesis says 16',
  async (t) => {
    const { cli, carry, valueAt } = await clusterAt(t, 18, { isUnstated: true })
    t.match(await valueAt(featureLevelPath), { value: 16 })
    const first = await carry('propose --title First --set /prod/a=1')
    await carry('propose --title Second --set /prod/a=2')
    await carry('propose --title Schema --set-file /sys/schemas/shop=schema.yaml')
    await carry(
      'propose --title Auditors --set /sys/groups/auditors={"name":"auditors","purpose":"x","members":["alice"]}',
    )
    t.match(await cli(`redact ${first} --reason Pasted`), { ok: true })
    t.match((await cli('propose --safe-defaults')).error, tooLow(18))
  },
)

const set = 'propose --title x --set /prod/a=1'

for (const [level, lines] of [
  [9, [`propose --title x --set /sys/policies/p=${policyOf(['/x/**'], { keys: 'device-bound' })}`]],
  [
    13,
    [
      `${set} --ticket https://tickets.example/1`,
      'comment CHANGE Why',
      'import many.env --below /prod/many/',
    ],
  ],
  [
    15,
    [
      `${set} --for 1h`,
      `${set} --stage 10%:5m --stage 100%:5m --rollback none`,
      'allow off --by operators --set /prod/b=0',
      'services retire shop',
      'import list.yaml --below /prod/shop/ --seal-secrets shop',
      'propose --title x --set-file /sys/schemas/shop=schema.yaml',
    ],
  ],
  [17, ['propose --private', 'redact CHANGE --reason Pasted']],
  [18, ['propose --safe-defaults']],
] as const) {
  await t.test(`what level ${level} lacks ends in one error`, async (t) => {
    const { cli, carry } = await clusterAt(t, level)
    await cli('sealed key shop')
    await carry('propose --title Shop --set-file /sys/services/shop=shop.service.json')
    const open = String((await cli('propose --title Open --set /prod/c=1')).result['changeId'])
    for (const line of lines)
      t.match((await cli(line.replace('CHANGE', open))).error, tooLow(level), line)
    const invalid = `propose --title x --set /sys/policies/p=${policyOf(['/x/**'], { typo: 1 })}`
    t.not((await cli(invalid)).error.code, 'FEATURE_LEVEL', 'no level would help')
  })
}
