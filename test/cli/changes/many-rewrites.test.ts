// @integration
/** A series that needs more rewrites than one run may propose is finished by running its command again. */
import { writeFile } from 'node:fs/promises'
import path from 'node:path'
import t, { type Test } from 'tap'
import { limits, openStates } from '../../../src/core/approval/index.js'
import { editGenesis } from '../../support/older-cluster.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir()
/** More than the eight folders that the nodes name one by one. */
const some = 12
const beginnings = ['one change', 'one file'] as const

function registration(id: string): string {
  const scope = [`/prod/${id}/**`]
  const person = { id, kind: 'service', displayName: id, status: 'active', scope }
  return `--set /sys/people/${id}=${JSON.stringify(person)}`
}

let clusters = 0

async function setup(
  t: Test,
  beginning: (typeof beginnings)[number],
  count: number,
  quota: number,
) {
  const name = `cluster${++clusters}`
  const dir = path.join(workingDirectory, name)
  await run(['init', '--example', '--dir', dir], { workingDirectory })
  await editGenesis(dir, (genesis) => ({
    ...genesis,
    limits: { ...genesis.limits, openChangesPerPerson: quota },
  }))
  const client = await loneMachine(dir)
  const cli = (line: string, by = 'alice') =>
    run([...line.split(' '), '--dir', dir, '--as', by, '--yes'], { workingDirectory, client })
  const signed = (line: string, by?: string) => cli(`${line} --json`, by)
  const open = async () => (await client.listChanges({ states: openStates })).value.toReversed()
  const openIds = async () => (await open()).map(({ changeId }) => changeId)
  /** Returns the settings that the changes have written. */
  async function approveAll(): Promise<readonly string[]> {
    const changes = await open()
    const ids = changes.map(({ changeId }) => changeId).join(' ')
    for (const person of ['bob', 'carol']) await signed(`approve ${ids}`, person)
    for (let ticks = 0; ticks < 20 && (await open()).length > 0; ticks++)
      await tick(client, dir, Math.max(Date.now(), client.machine.logTime + 1000))
    t.strictSame(await open(), [])
    return changes.flatMap(({ paths }) => paths).filter((one) => one.endsWith('/port'))
  }
  const services = Array.from({ length: count }, (_, at) => `svc${at}`)
  const ports = services.map((one) => `/prod/${one}/port`).sort()
  const file = services.map((one) => `${one}:\n  port: 1\n  host: a\n`).join('')
  await writeFile(path.join(workingDirectory, `${name}.yaml`), file)
  for (const line of [
    beginning === 'one file'
      ? `import ${name}.yaml --below /prod/`
      : `propose --title All ${ports.map((one) => `--set ${one}=1`).join(' ')}`,
    `propose --title Some ${services
      .slice(0, count / 2)
      .map(registration)
      .join(' ')}`,
    `propose --title Others ${services
      .slice(count / 2)
      .map(registration)
      .join(' ')}`,
  ]) {
    t.equal((await signed(line)).exit, 0)
    await approveAll()
  }
  const commands = {
    '--private': 'propose --private',
    '--rewrite': `propose ${services.map((one) => `--rewrite /prod/${one}/`).join(' ')}`,
  }
  const isPrivate = (): boolean => client.machine.reads.get('/sys/readers/private') !== undefined
  return { cli, signed, open, openIds, approveAll, ports, commands, isPrivate }
}

for (const option of ['--private', '--rewrite'] as const) {
  for (const beginning of beginnings) {
    await t.test(`${option} writes each value once, if they came from ${beginning}`, async (t) => {
      const cluster = await setup(t, beginning, some, 9)
      const { signed, openIds, approveAll } = cluster
      const command = cluster.commands[option]

      const { error } = (await signed(command)).json
      const waiting = await openIds()
      t.equal(waiting.length, 9)
      t.match(error, {
        code: 'QUOTA_EXCEEDED',
        message: 'You may have 9 open changes',
        details: { waiting, next: /approved[^]*run this command again/ },
      })
      t.match((await signed(command)).json.error, {
        code: 'QUOTA_EXCEEDED',
        details: { next: /run this command again/ },
      })
      t.strictSame(await openIds(), waiting)
      const first = await approveAll()

      t.equal((await signed(command)).exit, 0)
      const rest = await openIds()
      t.match((await signed(command)).json.result, { unchanged: true })
      t.strictSame(await openIds(), rest, 'a run before the approvals repeats nothing')
      t.strictSame([...first, ...(await approveAll())].sort(), cluster.ports)
      t.equal(cluster.isPrivate(), option === '--private')
    })
  }

  await t.test(`${option} adds only what is missing, whoever proposed the rest`, async (t) => {
    const { cli, signed, open, ports, commands } = await setup(t, 'one change', 4, 3)
    const { stderr } = await cli(commands[option])
    const ids = (await open()).map(({ changeId }) => `${changeId.slice(0, 4)}\\w*`).join(' ')
    t.match(stderr, /this run proposes 3 of [45] changes/)
    t.match(stderr, new RegExp(`countersign approve ${ids}`))
    t.equal((await signed(commands[option], 'bob')).exit, 0)
    const written = (await open()).flatMap(({ paths }) => paths)
    t.strictSame(written.filter((one) => one.endsWith('/port')).sort(), ports)
  })
}

await t.test('a finished series of --rewrite can be proposed anew', async (t) => {
  const { signed, approveAll, ports, commands } = await setup(t, 'one change', 4, 3)
  for (const round of ['first', 'second']) {
    const written: string[] = []
    for (const code of ['QUOTA_EXCEEDED', undefined]) {
      const { exit, json } = await signed(commands['--rewrite'])
      t.equal(exit === 0 ? undefined : json.error.code, code)
      written.push(...(await approveAll()))
    }
    t.strictSame(written.sort(), ports, round)
    await signed(`propose --title Edit --set /prod/svc3/port=${round.length}`)
    await approveAll()
  }
})

await t.test('an open change of another value, or of more, stands for no rewrite', async (t) => {
  const { signed, open } = await setup(t, 'one change', 2, 9)
  await signed('propose --title Other --set /prod/svc0/port=2')
  await signed('propose --rewrite /prod/')
  t.equal((await signed('propose --rewrite /prod/svc0/ --rewrite /prod/svc1/')).exit, 0)
  t.equal((await open()).length, 4)
})

await t.test('a layout that would wait for too many changes is left to the next run', async (t) => {
  const count = limits.dependsOnMax + 2
  const { signed, approveAll, isPrivate } = await setup(t, 'one file', count, 100)
  t.match((await signed('propose --private')).json.error, {
    code: 'QUOTA_EXCEEDED',
    details: { waiting: { length: count }, next: /run this command again/ },
  })
  await approveAll()
  t.equal((await signed('propose --private')).exit, 0)
  await approveAll()
  t.ok(isPrivate())
})
