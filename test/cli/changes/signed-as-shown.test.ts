// @integration
/**
 * What is signed is what was shown: for each command that asks before it signs, something happens between the
 * question and the yes.
 */
import path from 'node:path'
import t from 'tap'
import { stateOldCluster, type RecoverBody } from '../../../src/core/approval/index.js'
import {
  readRestoreFile,
  unsigned,
  writeRestoreFile,
} from '../../../src/tasks/backups/restore-file.js'
import { nodeOf } from '../../support/state-machine/harness.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran, type TerminalOptions } from '../terminal.js'

const workingDirectory = t.testdir({
  'oncall.json': '{"name": "oncall", "purpose": "Who is awake", "members": ["bob"]}',
  'break-glass.yaml': `format: 1
rules:
  - id: break-glass
    kind: emergency
    paths: [/prod/**]
    propose: {groups: [operators]}
    need: [{count: 1, group: operators}]
    ttl: 2h
    ratify: {need: [{count: 2, group: operators}], within: 24h, else: inverse}
`,
  'prod.yaml': `format: 1
rules:
  - id: prod-default
    paths: [/prod/**]
    propose: {groups: [operators]}
    need: [{count: 2, group: operators}]
    bake: {for: 15m}
    rollback: {plan: inverse, by: [{count: 1, group: oncall}]}
`,
})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))

async function cs(line: string, more: Partial<TerminalOptions> = {}): Promise<Ran> {
  return run([...line.split(' '), '--dir', 'c'], { workingDirectory, client, ...more })
}

async function json(line: string): Promise<Ran['json']> {
  return (await cs(`${line} --json --yes`)).json
}

async function propose(line: string): Promise<string> {
  return String((await json(`propose --as alice --title x ${line}`)).result['changeId'])
}

async function activate(line: string): Promise<string> {
  const id = await propose(line)
  for (const by of ['bob', 'carol']) await json(`approve ${id} --as ${by}`)
  return id
}

/** Says yes after something has happened; then, to the next question, what is given. */
function meanwhile(happens: () => Promise<unknown>, then: string) {
  return {
    answers: [
      async () => {
        await happens()
        return 'y'
      },
      then,
    ],
  }
}

async function decisionsOn(id: string): Promise<readonly { person: string; revision: number }[]> {
  const { value } = await client.getChange(id)
  return [...value.decisions].map(({ person, revision }) => ({ person, revision }))
}

await t.test('a change that is revised while somebody reads it', async (t) => {
  for (const word of ['approve', 'reject --reason no', 'withdraw'] as const) {
    const id = await propose('--set /prod/timeout=60')
    const revise = () => json(`revise ${id} --as alice --set /prod/timeout=525600`)
    const by = word === 'withdraw' ? 'alice' : 'bob'
    const no = await cs(`${word} ${id} --as ${by}`, meanwhile(revise, 'n'))
    t.equal(no.exit, 130, word)
    t.equal(no.asked.length, 2, `${word}: asked again`)
    t.match(no.stderr, 'alice changed this while you were reading: 60 -> 525600\n')
    t.same(await decisionsOn(id), [], `${word}: nothing is signed`)
    t.match((await client.getChange(id)).value, { state: 'OPEN', revision: 2 })
  }
})

await t.test('agreeing to the new content signs that content', async (t) => {
  const id = await propose('--set /prod/timeout=60')
  const revise = () => json(`revise ${id} --as alice --set /prod/timeout=61`)
  const yes = await cs(`approve ${id} --as bob`, meanwhile(revise, 'y'))
  t.equal(yes.exit, 0, yes.stderr)
  t.equal(yes.asked.length, 2)
  t.same(await decisionsOn(id), [{ person: 'bob', revision: 2 }])
})

await t.test('a change that is withdrawn while somebody reads it', async (t) => {
  const id = await propose('--set /prod/timeout=60')
  const ran = await cs(
    `approve ${id} --as bob`,
    meanwhile(() => json(`withdraw ${id} --as alice`), 'y'),
  )
  t.equal(ran.exit, 4)
  t.equal(ran.asked.length, 1)
  t.match(ran.stderr, /error NOT_OPEN: .* is WITHDRAWN/)
  t.same(await decisionsOn(id), [])
})

await t.test('a path that somebody writes while the author reads', async (t) => {
  await activate('--set /prod/pool=20')
  const before = (await client.listChanges()).value.length
  const write = () => activate('--set /prod/pool=21')
  const ran = await cs('propose --as alice --title y --set /prod/pool=50', meanwhile(write, 'n'))
  t.equal(ran.exit, 130, ran.stderr)
  t.match(ran.stderr, /alice changed \/prod\/pool while you were reading: 20 -> 21, in change /)
  t.equal((await client.listChanges()).value.length, before + 1, 'nothing is proposed')
})

await t.test('a rollback is proposed for a path that somebody writes by then', async (t) => {
  const id = await activate('--set /prod/other=1')
  const write = () => activate('--set /prod/other=2')
  const ran = await cs(`rollback ${id} --as alice --propose`, meanwhile(write, 'y'))
  t.equal(ran.exit, 4, ran.stderr)
  t.match(ran.stderr, 'alice changed /prod/other while you were reading: 1 -> 2')
  t.match(ran.stderr, 'error ROLLBACK_CONFLICT')
})

await t.test(
  'a revision that somebody else makes while the author writes the next one',
  async (t) => {
    const id = await propose('--set /prod/timeout=60')
    const ran = await cs(
      `revise ${id} --as alice --title better`,
      meanwhile(() => json(`revise ${id} --as alice --set /prod/timeout=70`), 'y'),
    )
    t.equal(ran.exit, 0, ran.stderr)
    t.match(ran.stderr, 'alice changed this while you were reading: 60 -> 70')
    const { result } = await json(`show ${id}`)
    t.match(result, { signed: { revision: 3, title: 'better', ops: [{ value: 70 }] } })
  },
)

await t.test('a person joins the group as it is by then', async (t) => {
  for (const name of ['dave', 'erin']) await json(`key new --as ${name}`)
  const join = (name: string) => `person add ${name} --as alice --group operators`
  const ran = await cs(
    join('dave'),
    meanwhile(async () => {
      const { result } = await json(join('erin'))
      for (const by of ['bob', 'carol'])
        await json(`approve ${String(result['changeId'])} --as ${by}`)
    }, 'y'),
  )
  t.equal(ran.exit, 0, ran.stderr)
  const [last] = (await client.listChanges()).value
  const { result } = await json(`show ${String(last?.changeId)}`)
  const { ops } = result['signed'] as { ops: readonly { path: string; value: object }[] }
  t.match(ops.find(({ path: at }) => at === '/sys/groups/operators')?.value, {
    members: ['alice', 'bob', 'carol', 'dave', 'erin'],
  })
})

await t.test('what is signed for a preview counts for nothing else', async (t) => {
  const seen: Parameters<typeof client.preview>[0][] = []
  const spying = {
    ...client,
    preview: (message: Parameters<typeof client.preview>[0]) => {
      seen.push(message)
      return client.preview(message)
    },
  }
  const line = 'propose --as alice --title x --set /prod/declined=1'
  const no = await cs(line, { client: spying, answers: ['n'] })
  t.equal(no.exit, 130)
  const [message] = seen
  if (message === undefined) throw new Error('there was no preview')
  await t.rejects(client.propose(message), { code: 'BAD_SIGNATURE' })
})

await t.test('scripts say which content they mean', async (t) => {
  const id = await propose('--set /prod/timeout=60')
  const { result } = await json(`show ${id}`)
  const { shortCode, change } = result as { shortCode: string; change: { contentDigest: string } }
  await json(`revise ${id} --as alice --set /prod/timeout=525600`)
  for (const code of [shortCode, change.contentDigest]) {
    const { error } = await json(`approve ${id} --as bob --fingerprint ${code}`)
    t.match(error, {
      code: 'CONTENT_MISMATCH',
      message: /alice changed it since: 60 -> 525600/,
      details: { next: /countersign show/ },
    })
  }
  t.same(await decisionsOn(id), [])
  const now = (await json(`show ${id}`)).result['shortCode']
  t.match((await json(`approve ${id} --as bob --fingerprint ${String(now)}`)).result, {
    revision: 2,
  })
})

await t.test('rules that change while somebody reads', async (t) => {
  const id = await propose('--set /prod/timeout=60')
  await activate('--set-file /sys/groups/oncall=oncall.json')
  const change = () => activate('--set-file /sys/policies/prod=prod.yaml')
  const ran = await cs(`approve ${id} --as bob`, meanwhile(change, 'n'))
  t.equal(ran.exit, 130)
  t.match(ran.stderr, /policies for this change were updated while you were reading/)
  t.same(await decisionsOn(id), [])
})

await t.test(
  'a rollback of a value that an emergency has overwritten by the time of the yes',
  async (t) => {
    await activate('--set-file /sys/policies/break-glass=break-glass.yaml')
    const id = await activate('--set /prod/a=1 --set /prod/b=1')
    const overwrite = async () => {
      const emergency = await propose('--emergency --reason Down --set /prod/b=2')
      await json(`approve ${emergency} --as carol`)
    }
    const ran = await cs(`rollback ${id} --as bob`, meanwhile(overwrite, 'y'))
    t.equal(ran.exit, 4, ran.stderr)
    t.match(ran.stderr, 'error ROLLBACK_CONFLICT: A later change has written /prod/b')
    t.match((await client.getChange(id)).value, { state: 'ACTIVE' })
  },
)

await t.test('a restore file that is replaced or signed while somebody reads it', async (t) => {
  const file = path.join(workingDirectory, 'c', 'restore.json')
  const hex = '0'.repeat(64)
  const { clusterId } = client.machine.status()
  const restore = (reason: string) => {
    const body: RecoverBody = {
      v: 1,
      clusterId,
      epoch: 1,
      origin: `example/${hex}`,
      size: 1,
      root: hex,
      post: hex,
      revision: 1,
      logTime: 0,
      index: 1_000_000_000,
      term: 2,
      featureLevel: 8,
      at: 0,
      nodes: [nodeOf('node-4')],
      reason: stateOldCluster(reason, 'lives'),
    }
    return writeRestoreFile(file, unsigned(body))
  }
  const signatures = async () => (await readRestoreFile(file)).signed.signatures.length
  await restore('fire')
  const other = await cs(
    'restore sign --as alice',
    meanwhile(() => restore('flood'), 'y'),
  )
  t.equal(other.exit, 4)
  t.match(other.stderr, 'was replaced by another document while you were reading')
  t.equal(await signatures(), 0)
  const both = meanwhile(() => json('restore sign --as bob'), 'y')
  t.equal((await cs('restore sign --as alice', both)).exit, 0)
  t.equal(await signatures(), 2, 'none is lost')
  const wrong = await json('restore sign --as carol --fingerprint 0000-0000-0000-0000')
  t.match(wrong.error, { code: 'CONTENT_MISMATCH' })
})
