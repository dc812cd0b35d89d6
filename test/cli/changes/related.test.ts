// @integration
/** An author picks ids that tie changes together. Another person's decision covers only what it names, or what is the same deed. */
import path from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { linkedId, partIds } from '../../../src/core/approval/index.js'
import { ignoreFailure } from '../../../src/base/failures.js'
import {
  composePropose,
  nextRevisionOf,
  openRevision,
  readCurrent,
  requestOf,
  sign,
  type ProposedOp,
  type ProposeInput,
} from '../../../src/client/api/index.js'
import type { ChangeView } from '../../../src/domain/queries/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { readKeyFile } from '../../../src/core/signing/key-file.js'
import { casesOf } from '../../support/property-seed.js'
import { loneMachine, tick, type LoneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
const directory = path.join(workingDirectory, '.countersign')
await run(['init', '--example'], { workingDirectory })
const key = await readKeyFile(path.join(directory, 'people/alice.key.pem'))

let client: LoneMachine

type Draft = Partial<ProposeInput> & Pick<ProposeInput, 'ops'>
const put = (at: string, value: Json): ProposedOp => ({ action: 'put', path: at, value })
const as = (person: string, line: string): Promise<Ran> =>
  run([...line.split(' '), '--as', person], { workingDirectory, client, answers: ['y'] })
const viewOf = async (id: string): Promise<ChangeView> => (await client.getChange(id)).value

async function propose(draft: Draft): Promise<string> {
  const { clusterId } = client.machine.status()
  const { base } = await readCurrent(
    client,
    draft.ops.map((op) => op.path),
  )
  const head = { clusterId, person: 'alice', keyId: key.keyId, title: 'A small fix', base }
  const message = composePropose({ ...head, ...draft })
  await client.propose(sign(message, key))
  return message.body.changeId
}

async function carry(...ops: readonly ProposedOp[]): Promise<void> {
  const id = await propose({ ops })
  for (const person of ['bob', 'carol']) await as(person, `approve ${id} --yes --json`)
}

const rule = { propose: { groups: ['operators'] }, need: [{ count: 2, group: 'operators' }] }
const policy = (id: string, ...paths: string[]): ProposedOp =>
  put(`/sys/policies/${id}`, { format: 1, rules: [{ id, paths, ...rule }] })

async function startCluster(): Promise<void> {
  client = await loneMachine(directory, { certifies: false })
  await tick(client, directory)
  await carry(policy('more', '/deployments/**', '/mail/**', '/staging/**', '/till/**'))
}

/** Runs a command as bob, and returns the changes for which it has sent a signature. */
async function signedBy(line: string): Promise<readonly string[]> {
  const { appliedIndex } = client.machine.status()
  await as('bob', line)
  const rows = client.machine.reads.changes({ limit: 100 }).toReversed()
  const views = await Promise.all(rows.map(({ changeId }) => viewOf(changeId)))
  return views
    .filter(({ decisions }) => decisions.some(({ index }) => index > appliedIndex))
    .map(({ changeId }) => changeId)
}

function digest(target: string, digit: string): ProposedOp {
  const hex = digit.repeat(64)
  const value = { artifact: 'registry.example/till', digest: `sha256:${hex}`, target }
  return put(`/deployments/${target}/sha256-${hex}`, value)
}

function release(target: string, namespace: string, hostNetwork = false): ProposedOp {
  const containers = [{ name: 'till', image: `registry.example/till@sha256:${'a'.repeat(64)}` }]
  const metadata = { name: 'till', namespace }
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata, spec: { containers, hostNetwork } }
  const objects = { [`Pod/${namespace}/till`]: pod }
  return put(`/deployments/${target}/release`, { format: 1, target, objects })
}

const size = put('/prod/till/size', 5)
const live = release('prod/till', 'live')

/** For each first change: the one that repeats it in production, if any, and some that only look as if they did. */
const families: readonly { first: Draft; same?: Draft; others: readonly Draft[] }[] = [
  {
    first: { ops: [put('/staging/till/size', 5)] },
    same: { ops: [size] },
    others: [
      { ops: [put('/prod/till/size', 500)] },
      { ops: [put('/prod/till/limit', 5)] },
      { ops: [put('/prod/mail/size', 5)] },
      { ops: [put('/mail/till/size', 5)] },
      { ops: [put('/staging/mail/size', 5)] },
      { ops: [size, put('/prod/till/url', 'elsewhere')] },
      { ops: [size], lasts: '1h' },
      { ops: [size], activate: 'manual' },
      { ops: [size], rollback: { plan: 'none' } },
      {
        ops: [size],
        rollback: { plan: 'ops', ops: [{ action: 'put', path: size.path, value: 0 }] },
      },
      { ops: [size], kind: 'emergency', rationale: 'Urgent' },
      { ops: [{ action: 'delete', path: '/sys/policies/emergencies' }] },
    ],
  },
  { first: { ops: [put('/till/db/size', 5)] }, others: [{ ops: [put('/mail/db/size', 5)] }] },
  {
    first: { ops: [digest('staging/till', 'a')] },
    same: { ops: [digest('prod/till', 'a')] },
    others: [{ ops: [digest('prod/till', 'b')] }, { ops: [digest('prod/mail', 'a')] }],
  },
  {
    first: { ops: [release('staging/till', 'test')] },
    same: { ops: [live, digest('prod/till', 'a')] },
    others: [
      { ops: [release('prod/till', 'live', true)] },
      { ops: [live, digest('prod/till', 'b')] },
    ],
  },
  { first: { ops: [policy('harmless', '/lab/**')] }, others: [{ ops: [size] }] },
]

const unusedId = (at: number): string => (at + 16).toString(16).repeat(16)

await t.test('only the same edits for another environment come along', async (t) => {
  for (const { first, same, others } of families) {
    await startCluster()
    const id = await propose(first)
    const follow = (draft: Draft, at: number): Promise<string> =>
      propose({ ...draft, changeId: linkedId(unusedId(at), id), dependsOn: [id] })
    const expected = same === undefined ? [id] : [id, await follow(same, 99)]
    // The nodes refuse a few of these themselves.
    for (const [at, other] of others.entries()) await follow(other, at).catch(ignoreFailure)
    const open = client.machine.reads.changes({ limit: 100, states: ['OPEN'] })
    t.ok(open.length > expected.length)
    const { stdout } = await as('bob', 'inbox')
    t.equal(
      stdout.match(/ approve +/g)?.length,
      open.length - expected.length + 1,
      'none is hidden',
    )
    t.strictSame(await signedBy(`approve ${id} --yes`), expected)
  }
})

const histories = fc.constantFrom(...families).chain((family) =>
  fc.record({
    family: fc.constant(family),
    tie: fc.constantFrom('mark', 'mark', 'parts'),
    later: fc.array(
      fc.record({
        draft: fc.oneof(
          fc.constant(family.same ?? family.first),
          fc.constantFrom(...family.others),
        ),
        follows: fc.nat(),
        depends: fc.boolean(),
      }),
      { minLength: 1, maxLength: 3 },
    ),
    named: fc.nat(),
    decision: fc.constantFrom(
      'approve',
      'approve --yes',
      'reject --reason no --yes',
      'revoke --yes',
    ),
  }),
)

await t.test(
  'whatever ids an author picks, a decision signs one deed, which `show` prints',
  async (t) => {
    let decided = 0
    const property = fc.asyncProperty(
      histories,
      async ({ family, tie, later, named, decision }) => {
        await startCluster()
        const parts = partIds('0123456789abcdef', later.length + 1)
        const firstId = tie === 'parts' ? parts[0]! : unusedId(9)
        const drafts = new Map([
          [await propose({ ...family.first, changeId: firstId }), family.first],
        ])
        for (const [at, { draft, follows, depends }] of later.entries()) {
          const earlier = [...drafts.keys()][follows % drafts.size]!
          const changeId = tie === 'parts' ? parts[at + 1]! : linkedId(unusedId(at), earlier)
          const tied = { ...draft, changeId, ...(depends && { dependsOn: [earlier] }) }
          if (await propose(tied).catch(ignoreFailure)) drafts.set(changeId, draft)
        }
        const id = [...drafts.keys()][named % drafts.size]!
        if (decision.startsWith('revoke'))
          await as('bob', `approve ${[...drafts.keys()].join(' ')} --yes`)
        const shown = (await as('bob', `show ${id}`)).stdout
        const signed = await signedBy(`${decision} ${id}`)
        decided += signed.length
        const deedOf = (one: string): string => {
          const draft = drafts.get(one) === family.same ? family.first : drafts.get(one)
          return JSON.stringify(draft).replaceAll('/staging/', '/prod/')
        }
        return signed.every((one) => deedOf(one) === deedOf(id) && shown.includes(one.slice(0, 8)))
      },
    )
    await fc.assert(property, { numRuns: casesOf(120) })
    t.ok(decided > casesOf(120) / 2, 'most decisions were signed')
  },
)

/** Returns the ids of the parts that the command has proposed for the service `till`. */
async function proposeParts(command: string): Promise<readonly string[]> {
  await startCluster()
  const service = { id: 'till', displayName: 'till', kind: 'service', status: 'active' }
  await carry(put('/sys/people/till', { ...service, scope: ['/prod/till/**'] }))
  await carry(size, put('/prod/mail/size', 1))
  // The first run of a rename would only extend the rule.
  const extended = command.startsWith('rename') ? ['/prod/desk/**'] : []
  await carry(policy('till', ...extended, '/prod/till/**'))
  const value = { name: 'till', cells: [{ record: 'till', health: 'none', states: {} }] }
  Object.assign(client, { getService: () => Promise.resolve({ value }) })
  const { exit, stderr } = await as('alice', `services ${command} --yes`)
  if (exit !== 0) throw new Error(stderr)
  const open = client.machine.reads.changes({ limit: 100, states: ['OPEN'] })
  return open.map(({ changeId }) => changeId).toReversed()
}

async function revise(id: string, edit: (draft: Draft) => Draft): Promise<void> {
  const change = await viewOf(id)
  const opened = openRevision(change, client.machine.status())
  const { dependsOn = [], asserts = [], rollback } = opened.body
  const { ops } = requestOf(opened, false)
  await propose(edit({ ...nextRevisionOf(change, opened.body), ops, dependsOn, asserts, rollback }))
}

const alsoDeleting =
  (at: string) =>
  (draft: Draft): Draft => ({
    ...draft,
    ops: [...draft.ops, { action: 'delete', path: at }],
  })

/** Both commands end with a part that deletes the settings, and one that deletes the rules. */
const forgeries: readonly [string, number, (draft: Draft) => Draft][] = [
  ["deletes another service's setting", -2, alsoDeleting('/prod/mail/size')],
  ['deletes another policy', -1, alsoDeleting('/sys/policies/emergencies')],
  ['does not wait for the others', -1, ({ dependsOn: _dependsOn, ...draft }) => draft],
  ['writes another value', 1, (draft) => ({ ...draft, ops: [put(draft.ops[0]!.path, 6)] })],
]

for (const command of ['retire till', 'rename till desk']) {
  await t.test(
    `the first part of "${command}" covers the others, and no later one does`,
    async (t) => {
      const ids = await proposeParts(command)
      t.ok(ids.length > 2)
      t.match((await as('bob', `show ${ids[0]!} --json`)).json, {
        result: { alsoCovers: ids.slice(1).map((changeId) => ({ change: { changeId } })) },
      })
      t.strictSame(await signedBy(`approve ${ids.at(-1)!} --yes`), ids.slice(-1))
      t.strictSame(await signedBy(`approve ${ids[0]!} --yes`), ids.slice(0, -1))
    },
  )

  for (const [what, at, edit] of forgeries) {
    await t.test(`no part of "${command}" comes along if one ${what}`, async (t) => {
      const ids = await proposeParts(command)
      await revise(ids.at(at)!, edit)
      t.strictSame(await signedBy(`approve ${ids[0]!} --yes`), ids.slice(0, 1))
      const { stderr, json } = await as('carol', `approve ${ids[0]!} --yes --json`)
      t.match(json.result, { changeId: ids[0] })
      t.match(json.result, { changes: { length: 1 }, leftOut: { length: ids.length - 1 } })
      const [, advice = ''] = /countersign (approve [0-9a-f ]+)/.exec(stderr) ?? []
      t.strictSame(await signedBy(advice.trim()), ids.slice(1), 'the advice names the rest')
    })
  }
}
