// @integration
/** A restriction that needs more rewrites than one run may propose is finished by running its command again. */
import path from 'node:path'
import t from 'tap'
import { openStates } from '../../../src/core/approval/index.js'
import { defaultChangeLimits } from '../../../src/core/approval/limits.js'
import { loneMachine, tick } from '../lone-machine.js'
import { run } from '../terminal.js'

const services = Array.from(
  { length: defaultChangeLimits.openChangesPerPerson + 10 },
  (_, at) => `svc${at}`,
)
const file = services.map((name) => `${name}:\n  port: 1\n  host: a\n`).join('')
const workingDirectory = t.testdir({ 'all.yaml': file })

const beginnings = {
  'one change': `propose --title All ${services.map((name) => `--set /prod/${name}/port=1`).join(' ')}`,
  'one file': 'import all.yaml --below /prod/',
}

function registration(id: string): string {
  const scope = [`/prod/${id}/**`]
  const person = { id, kind: 'service', displayName: id, status: 'active', scope }
  return `--set /sys/people/${id}=${JSON.stringify(person)}`
}

for (const [name, beginning] of Object.entries(beginnings)) {
  await t.test(`two runs make a cluster private whose services came from ${name}`, async (t) => {
    const dir = path.join(workingDirectory, name)
    await run(['init', '--example', '--dir', dir], { workingDirectory })
    const client = await loneMachine(dir)
    const signed = (line: string, by = 'alice') =>
      run([...line.split(' '), '--dir', dir, '--as', by, '--yes', '--json'], {
        workingDirectory,
        client,
      })
    const open = async () => (await client.listChanges({ states: openStates })).value
    /** Returns the settings that the changes have written. */
    async function approveAll(): Promise<readonly string[]> {
      const changes = (await open()).toReversed()
      const ids = changes.map(({ changeId }) => changeId).join(' ')
      for (const person of ['bob', 'carol']) await signed(`approve ${ids}`, person)
      for (let ticks = 0; ticks < 20 && (await open()).length > 0; ticks++)
        await tick(client, dir, Math.max(Date.now(), client.machine.logTime + 1000))
      t.strictSame(await open(), [])
      return changes.flatMap(({ paths }) => paths).filter((one) => one.endsWith('/port'))
    }
    for (const line of [
      beginning,
      `propose --title Some ${services.slice(0, 55).map(registration).join(' ')}`,
      `propose --title Others ${services.slice(55).map(registration).join(' ')}`,
    ]) {
      t.equal((await signed(line)).exit, 0)
      await approveAll()
    }

    t.match((await signed('propose --private')).json.error, {
      code: 'QUOTA_EXCEEDED',
      details: { next: /approved[^]*run this command again/ },
    })
    const first = await approveAll()
    t.equal((await signed('propose --private')).exit, 0)
    const second = await approveAll()
    t.strictSame(
      [...first, ...second].sort(),
      services.map((one) => `/prod/${one}/port`).sort(),
      'each value is written once',
    )
    t.ok(client.machine.reads.get('/sys/readers/private'))
  })
}
