// @integration
/**
 * Advice about rollbacks, stages and blocked changes works. Each row brings a situation about, takes the command from the
 * printed text, and runs it. Afterwards the named changes must be in their states, and all others as they were.
 */
import assert from 'node:assert/strict'
import t from 'tap'
import { errorTable } from '../../../src/base/error-table.js'
import { exampleTeam } from '../example-team.js'

const team = await exampleTeam(t)
const { reads } = team.client.machine
const minute = 60_000
const operators = (count: number) => [{ count, group: 'operators' }]
const staged = '--stage 10%:5m --stage 100%:15m'
const byTwo = { rollback: { plan: 'inverse', by: operators(2) } }
const withReports = { bake: { for: '15m', reports: { from: ['operators'] } } }

async function printed(line: string): Promise<string> {
  const { stdout, stderr } = await team.cs(line)
  return stdout + stderr
}

/** Runs a command that must succeed, and returns the id of its change. */
async function succeed(line: string): Promise<string> {
  const { json, stdout } = await team.cs(line, '--json')
  assert.ok(json.ok, `${line}: ${stdout}`)
  await team.pass(1)
  return String(json.result['changeId'])
}

async function approve(id: string): Promise<string> {
  for (const person of ['bob', 'carol']) {
    if (reads.change(id)?.state === 'OPEN') await succeed(`approve ${id} --as ${person}`)
  }
  await team.pass(1)
  return id
}

const propose = (options: string): Promise<string> => succeed(`propose --title t ${options}`)
const carry = async (options: string): Promise<string> => approve(await propose(options))

async function put(path: string, document: object): Promise<void> {
  team.write('document.json', JSON.stringify(document))
  await carry(`--set-file ${path}=document.json`)
}

/** A freeze counts from the wall clock, which log time leaves behind here. */
const minutesAhead = (): number =>
  Math.floor((team.client.machine.logTime - Date.now()) / minute) - 1

/** Each situation has a folder and a policy of its own. Its value `a` begins as 1. */
function folder(name: string) {
  const a = `/${name}/a`
  const common = { paths: [`/${name}/**`], propose: { groups: ['operators'] } }
  const ratify = { need: operators(2), within: '1h', else: 'inverse' }
  const rollback = { plan: 'inverse', by: operators(1) }
  return {
    name,
    a,
    rule: (fields: object = {}) =>
      put(`/sys/policies/${name}`, {
        format: 1,
        rules: [
          { id: 'urgent', kind: 'emergency', ...common, need: operators(1), ttl: '1h', ratify },
          { id: 'usual', ...common, need: operators(2), bake: { for: '15m' }, rollback, ...fields },
        ],
      }),
    set: (value: number, options = '') => carry(`--set ${a}=${value} ${options}`.trim()),
    freeze: async () =>
      approve(
        await succeed(
          `freeze add /${name}/ --for ${minutesAhead() + 120}m --reason r --name ${name}`,
        ),
      ),
  }
}

const urgently = '--emergency --reason r'

interface Situation {
  /** What a person reads. */
  readonly text: string
  /** The state of each change that the advice is meant to affect. For a rollout, that may be its own state. */
  readonly states?: Readonly<Record<string, string>>
  /** The refused command, which must work afterwards. */
  readonly retry?: string
  /** What a person types for the words in capitals. */
  readonly fill?: Readonly<Record<string, string>>
}

interface Row {
  readonly rule?: object
  readonly arrange: (at: ReturnType<typeof folder>) => Promise<Situation>
  /** How the advised command begins. */
  readonly follow: string
  readonly as?: string
  /** Set if it proposes something, which is then approved. */
  readonly proposes?: true
  /** A command that must not be advised, because it would be refused or do harm. */
  readonly never?: string
  /** The newest value of `a` in the end. */
  readonly value: number
}

async function shown(id: string, state?: string): Promise<Situation> {
  return { text: await printed(`show ${id}`), states: state === undefined ? {} : { [id]: state } }
}

/** Returns what carol's inbox says about the change. It must have left bob's once he has signed. */
async function inInbox(id: string, state: string, hasBobSigned = false): Promise<Situation> {
  const linesOf = async (person: string): Promise<string[]> =>
    (await printed(`inbox --as ${person}`))
      .split('\n')
      .filter((line) => line.includes(id.slice(0, 8)))
  if (hasBobSigned) assert.deepEqual(await linesOf('bob'), [])
  return { text: (await linesOf('carol')).join('\n'), states: { [id]: state } }
}

const rows: Readonly<Record<string, Row>> = {
  'an approval is missing': {
    async arrange({ a }) {
      const id = await propose(`--set ${a}=2`)
      await succeed(`approve ${id} --as bob`)
      return shown(id, 'ACTIVE')
    },
    follow: 'approve',
    as: 'carol',
    value: 2,
  },
  'a manual change is approved': {
    async arrange({ set }) {
      return shown(await set(2, '--manual'), 'ACTIVE')
    },
    follow: 'activate ',
    value: 2,
  },
  'a freeze blocks a change': {
    async arrange({ set, freeze }) {
      await freeze()
      return shown(await set(2), 'ACTIVE')
    },
    follow: 'freeze lift',
    proposes: true,
    value: 2,
  },
  'a freeze holds a stage': {
    async arrange({ set, freeze }) {
      const id = await set(2, staged)
      await freeze()
      await team.pass(5 * minute)
      return shown(id, 'everywhere')
    },
    follow: 'freeze lift',
    proposes: true,
    value: 2,
  },
  'a change expires before a freeze ends': {
    async arrange({ set, freeze }) {
      await freeze()
      const situation = await shown(await set(2, '--use 1h'))
      await team.pass(120 * minute)
      return situation
    },
    follow: 'propose --like',
    proposes: true,
    value: 2,
  },
  'a change has expired': {
    async arrange({ a }) {
      const id = await propose(`--set ${a}=2 --open 1m`)
      await team.pass(minute)
      return shown(id)
    },
    follow: 'propose --like',
    proposes: true,
    value: 2,
  },
  'another change came first': {
    async arrange({ a, set }) {
      const id = await propose(`--set ${a}=3`)
      await set(2)
      await team.pass(15 * minute)
      return { text: errorTable.STALE_BASE.sentence, fill: { CHANGE: id } }
    },
    follow: 'propose --like',
    proposes: true,
    value: 3,
  },
  'a rollback has closed the change that waited for the bake time': {
    async arrange({ set }) {
      const first = await set(2)
      const id = await set(3)
      assert.match(await printed(`show ${id}`), /rollback would make this change stale/)
      assert.match(await printed(`rollback ${first}`), new RegExp(`closes .*${id.slice(0, 8)}`))
      return shown(id)
    },
    follow: 'propose --like',
    proposes: true,
    value: 3,
  },
  'a fix waits behind a rollout': {
    async arrange({ set }) {
      const rollout = await set(2, staged)
      const id = await set(3, staged)
      return { ...(await shown(id)), states: { [rollout]: 'ROLLED_BACK', [id]: 'running' } }
    },
    follow: 'revise',
    proposes: true,
    never: 'rollback',
    value: 3,
  },
  'an approved replacement waits for the rollback of a finished rollout': {
    async arrange({ a, set }) {
      const rollout = await set(2, staged)
      const id = await propose(`--set ${a}=3 --replace ${rollout}`)
      await team.pass(5 * minute)
      return {
        ...(await shown(await approve(id))),
        states: { [rollout]: 'ROLLED_BACK', [id]: 'running' },
      }
    },
    follow: 'rollback',
    value: 3,
  },
  'a replacement comes after the bake time of its rollout': {
    async arrange({ a, set }) {
      const id = await propose(`--set ${a}=3 --replace ${await set(2, staged)}`)
      for (const minutes of [5, 15]) await team.pass(minutes * minute)
      return shown(id, 'running')
    },
    follow: 'revise',
    proposes: true,
    never: 'rollback',
    value: 3,
  },
  'a replacement would only restore the old values': {
    async arrange({ a, set }) {
      const id = await set(2, staged)
      return {
        text: await printed(`propose --title t --set ${a}=1 --replace ${id}`),
        states: { [id]: 'ROLLED_BACK' },
      }
    },
    follow: 'rollback',
    value: 1,
  },
  'a replacement would delete what the rollout adds': {
    async arrange({ a, set }) {
      const id = await set(2, `--set ${a}2=1 ${staged}`)
      return {
        text: await printed(`propose --title t --delete ${a}2 --replace ${id}`),
        states: { [id]: 'ROLLED_BACK' },
      }
    },
    follow: 'rollback',
    value: 1,
  },
  'a dependency was closed': {
    async arrange({ a, set }) {
      const other = await propose(`--set ${a}2=1`)
      const id = await set(2, `--depends-on ${other}`)
      await succeed(`withdraw ${other}`)
      return shown(id, 'WITHDRAWN')
    },
    follow: 'withdraw',
    value: 1,
  },
  'a rule has begun to require stages': {
    async arrange({ a, rule }) {
      const id = await propose(`--set ${a}=2`)
      await rule({
        stages: [
          { share: 10, bake: '5m' },
          { share: 100, bake: '15m' },
        ],
      })
      return shown(id, 'running')
    },
    follow: 'revise',
    proposes: true,
    value: 2,
  },
  'a rule has begun to require a ticket': {
    async arrange({ a, rule }) {
      const id = await propose(`--set ${a}=2`)
      await rule({ ticket: 'required' })
      return { ...(await shown(id, 'ACTIVE')), fill: { URL: 'https://tickets.example/1' } }
    },
    follow: 'revise',
    proposes: true,
    value: 2,
  },
  'a new schema refuses the value': {
    async arrange({ a, name }) {
      const id = await propose(`--set ${a}=200`)
      await put(`/sys/schemas/${name}`, { paths: [a], schema: { maximum: 10 } })
      return { ...(await shown(id, 'ACTIVE')), fill: { PATH: a, VALUE: '2' } }
    },
    follow: 'revise',
    proposes: true,
    value: 2,
  },
  'a rule has begun to require a promotion': {
    async arrange({ a, name, rule }) {
      const id = await propose(`--set ${a}=2`)
      await folder('source').rule()
      await rule({ promote: { from: '/source/', to: `/${name}/`, stood: '1m' } })
      await succeed(`approve ${id} --as bob`)
      const situation = await shown(id, 'ACTIVE')
      assert.match(situation.text, /Set it there first/)
      await folder('source').set(2)
      await team.pass(minute)
      return situation
    },
    follow: 'approve',
    as: 'carol',
    never: 'revise',
    value: 2,
  },
  'a change has just taken effect': {
    async arrange({ a }) {
      const id = await propose(`--set ${a}=2`)
      await succeed(`approve ${id} --as bob`)
      return { text: await printed(`approve ${id} --as carol`), states: { [id]: 'ROLLED_BACK' } }
    },
    follow: 'rollback',
    value: 1,
  },
  'the rollback has expired': {
    async arrange({ set }) {
      const id = await set(2)
      await team.pass(15 * minute)
      return { text: await printed(`rollback ${id}`), states: { [id]: 'ROLLED_BACK' } }
    },
    follow: 'rollback',
    proposes: true,
    value: 1,
  },
  'a rejection comes after the rollback has expired': {
    async arrange({ set }) {
      const id = await set(2)
      await team.pass(15 * minute)
      return {
        text: await printed(`reject ${id} --as bob --reason r`),
        states: { [id]: 'ROLLED_BACK' },
      }
    },
    follow: 'rollback',
    proposes: true,
    value: 1,
  },
  'a change has no rollback': {
    async arrange({ set }) {
      const id = await set(2, '--rollback none')
      return {
        text: errorTable.NO_GRANT.sentence,
        fill: { CHANGE: id },
        states: { [id]: 'ROLLED_BACK' },
      }
    },
    follow: 'rollback',
    proposes: true,
    value: 1,
  },
  'a person may not roll back': {
    async arrange({ rule, set }) {
      await put('/sys/groups/awake', { name: 'awake', purpose: 'On call', members: ['bob'] })
      await rule({ rollback: { plan: 'inverse', by: [{ count: 1, group: 'awake' }] } })
      const id = await set(2)
      return { text: await printed(`rollback ${id}`), states: { [id]: 'ROLLED_BACK' } }
    },
    follow: 'rollback',
    proposes: true,
    value: 1,
  },
  'a later change is in the way of a rollback': {
    async arrange({ set }) {
      const id = await set(2)
      await team.pass(15 * minute)
      await set(3)
      return { text: await printed(`rollback ${id}`) }
    },
    follow: 'show',
    never: 'rollback',
    value: 3,
  },
  'an active change depends on the one to roll back': {
    async arrange({ a, set }) {
      const id = await set(2)
      await carry(`--set ${a}2=1 --assert ${a}`)
      return { text: await printed(`rollback ${id}`), states: { [id]: 'ROLLED_BACK' } }
    },
    follow: 'rollback',
    proposes: true,
    value: 1,
  },
  'the later change has been undone by a proposal': {
    rule: { bake: { for: '15m', overlap: 'allow' } },
    async arrange({ set }) {
      const id = await set(2)
      await approve(await succeed(`rollback ${await set(3)} --propose`))
      return { text: await printed(`rollback ${id}`), states: { [id]: 'ROLLED_BACK' } }
    },
    follow: 'rollback',
    proposes: true,
    value: 1,
  },
  'a freeze stops a rollback': {
    async arrange({ name, set }) {
      const id = await set(2)
      const from = team.client.machine.logTime
      await put(`/sys/freezes/${name}`, {
        paths: [`/${name}/**`],
        from,
        until: from + 60 * minute,
        reason: 'r',
        stops: ['rollback'],
      })
      return {
        text: await printed(`rollback ${id}`),
        fill: { NAME: name },
        retry: `rollback ${id}`,
        states: { [id]: 'ROLLED_BACK' },
      }
    },
    follow: 'freeze lift',
    proposes: true,
    value: 1,
  },
  'a change was rolled back before its proposed rollback': {
    async arrange({ set }) {
      const id = await set(2)
      const proposed = await succeed(`rollback ${id} --propose`)
      await succeed(`rollback ${id}`)
      const text = (await printed(`show ${proposed}`)) + errorTable.CHANGE_ROLLED_BACK.sentence
      return { text, fill: { CHANGE: id } }
    },
    follow: 'incident show',
    never: 'propose --like',
    value: 1,
  },
  'an emergency is to be undone': {
    async arrange({ set }) {
      return shown(await set(2, urgently), 'ROLLED_BACK')
    },
    follow: 'rollback',
    proposes: true,
    value: 1,
  },
  'an emergency over a rollout cannot be undone': {
    async arrange({ set }) {
      await set(2, staged)
      return shown(await set(3, urgently))
    },
    follow: 'ratify',
    as: 'carol',
    never: 'rollback',
    value: 3,
  },
  'the emergency under a change has lapsed': {
    async arrange({ a, set }) {
      await set(2, `--set ${a}2=2 ${urgently}`)
      const id = await set(3)
      await team.pass(60 * minute)
      return { text: await printed(`rollback ${id}`) }
    },
    follow: 'rollback',
    proposes: true,
    value: 2,
  },
  'a rollout is paused': {
    async arrange({ set }) {
      const id = await set(2, staged)
      await succeed(`stage pause ${id}`)
      return shown(id, 'running')
    },
    follow: 'stage',
    value: 2,
  },
  'a lapsed emergency has ended a rollout': {
    async arrange({ set }) {
      const id = await set(2, staged)
      await set(3, urgently)
      await team.pass(60 * minute)
      assert.match((await inInbox(id, '')).text, /countersign rollback/)
      return shown(id, 'ROLLED_BACK')
    },
    follow: 'rollback',
    never: 'stage resume',
    value: 1,
  },
  'inbox: a paused rollout': {
    async arrange({ set }) {
      const id = await set(2, staged)
      await succeed(`stage pause ${id}`)
      return inInbox(id, 'running')
    },
    follow: 'stage',
    as: 'carol',
    value: 2,
  },
  'inbox: a rollout that an emergency has paused': {
    async arrange({ set }) {
      const id = await set(2, staged)
      await set(3, urgently)
      return inInbox(id, 'running')
    },
    follow: 'stage',
    as: 'carol',
    value: 3,
  },
  'inbox: a pause lacks a signature': {
    async arrange({ set }) {
      const id = await set(2, staged)
      await succeed(`stage pause ${id} --as bob`)
      return inInbox(id, 'paused', true)
    },
    follow: 'stage',
    as: 'carol',
    rule: byTwo,
    value: 2,
  },
  'inbox: the rollback of a rollout lacks a signature': {
    async arrange({ set }) {
      const id = await set(2, staged)
      await succeed(`rollback ${id} --as bob`)
      return inInbox(id, 'ROLLED_BACK', true)
    },
    follow: 'rollback',
    as: 'carol',
    rule: byTwo,
    value: 1,
  },
  'inbox: a rollback in the bake time lacks a signature': {
    async arrange({ set }) {
      const id = await set(2)
      await succeed(`rollback ${id} --as bob`)
      return inInbox(id, 'ROLLED_BACK', true)
    },
    follow: 'rollback',
    as: 'carol',
    rule: byTwo,
    value: 1,
  },
  'inbox: a stage lacks reports': {
    async arrange({ name, a, set }) {
      await put(`/sys/services/${name}`, { name, reads: [a], calls: [] })
      const id = await set(2, staged)
      assert.equal((await inInbox(id, '')).text, '', 'its time is not over')
      await team.pass(5 * minute)
      await succeed(`stage resume ${id} --as bob`)
      return inInbox(id, 'everywhere', true)
    },
    follow: 'stage',
    as: 'carol',
    rule: withReports,
    value: 2,
  },
}

function commandIn({ text, fill = {} }: Situation, beginning: string): string {
  const command = new RegExp(`countersign (${beginning}.*?)(?:[.,;] | \\(|\`|$)`, 'm').exec(
    text,
  )?.[1]
  assert.ok(command !== undefined, `"${beginning}" is not advised in:\n${text}`)
  return command.replace(/\b[A-Z]+\b/g, (word) => fill[word] ?? word)
}

for (const [at, [name, row]] of Object.entries(rows).entries()) {
  await t.test(name, async (t) => {
    const place = folder(`case${at}`)
    await place.rule(row.rule)
    await place.set(1)
    await team.pass(15 * minute)
    const situation = await row.arrange(place)
    if (row.never !== undefined) t.notMatch(situation.text, `countersign ${row.never}`)
    const before = reads.changes({ prefix: `/${place.name}/`, limit: 100 })

    const id = await succeed(`${commandIn(situation, row.follow)} --as ${row.as ?? 'alice'}`)
    if (row.proposes) await approve(id)
    if (situation.retry !== undefined) await succeed(situation.retry)

    t.same(reads.get(place.a, 'tree')?.content, { kind: 'value', value: row.value })
    for (const { changeId, state } of before) {
      const now = reads.change(changeId)
      const wanted = situation.states?.[changeId] ?? state
      t.equal(wanted === wanted.toLowerCase() ? now?.rollout?.state : now?.state, wanted)
    }
  })
}

await t.test(
  'a replacement takes over the other values, and says so to its approvers',
  async (t) => {
    const { a, rule, set } = folder('replaced')
    await rule()
    await set(100)
    await team.pass(15 * minute)
    const rollout = await set(200, `--set ${a}2=7 ${staged}`)
    const fix = await propose(`--set ${a}=300 --replace ${rollout.slice(0, 8)}`)
    await succeed(`revise ${fix} --set ${a}=400`)
    const sheet = await printed(`approve ${fix} --as bob`)
    t.match(sheet, new RegExp(`replaces +${rollout}\\. An approval also asks to roll`))
    t.notMatch(await printed(`rollback ${rollout}`), 'closes')
    await succeed(`approve ${fix} --as carol`)
    t.match(reads.list('/replaced/', { limit: 9 }, 'tree'), [
      { content: { value: 400 } },
      { content: { value: 7 } },
    ])
    t.match(reads.get(a)?.content, { value: 100 })
    t.match(
      await printed(`propose --title t --set ${a}=5 --replace ${rollout}`),
      'it is ROLLED_BACK',
    )
  },
)

await t.test('the replacement of a rotation gives up its rollback too', async (t) => {
  const { rule, set } = folder('rotated')
  await rule()
  const fix = await set(2, `--replace ${await set(1, `--rollback none ${staged}`)}`)
  await team.pass(5 * minute)
  t.match(reads.change(fix), { rollout: { state: 'everywhere' }, wayBack: { state: 'closed' } })
})
