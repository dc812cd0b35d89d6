// @integration
/** For every kind of signed message: each field that has an effect is part of what its signer is shown. */
import { readFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { tokenBody } from '../../../src/core/approval/bodies/unlogged.js'
import { head } from '../../../src/core/approval/bodies/propose.js'
import { person as personForm } from '../../../src/core/approval/documents/person.js'
import { object } from '../../../src/core/approval/forms/shape.js'
import type { Person, ProposeBody } from '../../../src/core/approval/index.js'
import { CountersignError } from '../../../src/base/errors.js'
import { readChange, type OpenChange } from '../../../src/client/changes/read-change.js'
import { changeOf } from '../../../src/daemons/mcp/views.js'
import { decisionSheet } from '../../../src/cli/present/change-sheet.js'
import { codeLines } from '../../../src/cli/present/review.js'
import { plainStyle } from '../../../src/cli/terminal-text.js'
import { timeText } from '../../../src/base/time-text.js'
import { openRevision, readClusterDirectory } from '../../../src/client/api/index.js'
import { compareRevisions } from '../../../src/domain/review/index.js'
import { stageText } from '../../../src/domain/rollouts/words/index.js'
import { envelopeFromJson, type Json } from '../../../src/core/signing/index.js'
import type { ChangeView } from '../../../src/domain/queries/views.js'
import { fieldEdits, unseen } from '../../support/field-edits.js'
import { decisionHarness, notShown, withRollbacks } from '../../domain/review/decision-harness.js'
import {
  proposalEdits,
  viewOf,
  withoutFingerprint,
  harness,
} from '../../domain/review/proposal-edits.js'
import { casesOf } from '../../support/property-seed.js'
import { day, exampleAgent, json, person } from '../../support/state-machine/harness.js'
import { harnessTerminal } from '../harness-terminal.js'
import { wordingAt } from '../../../src/cli/daemons/mcp.js'

const folder = t.testdir()

await t.test('a proposal', async (t) => {
  const { client: real, directory } = await harnessTerminal(harness, path.join(folder, 'proposals'))
  const cluster = await readClusterDirectory(directory)
  const served = new Map<string, ChangeView>()
  const client = {
    ...real,
    getChange: (id: string) => Promise.resolve({ value: served.get(id)!, revision: 1 }),
  }
  // One session, so that each old value is verified once.
  const session = { cluster: () => Promise.resolve(cluster), client: () => Promise.resolve(client) }
  const known = new Map<ProposeBody, OpenChange>()
  const opened = async (body: ProposeBody): Promise<OpenChange> => {
    served.set(body.changeId, viewOf(body))
    const found = known.get(body) ?? (await readChange(session, client, body.changeId))
    known.set(body, found)
    return found
  }
  const sheet = async (body: ProposeBody): Promise<string> => {
    const options = {
      word: 'approve',
      person: 'carol',
      style: plainStyle,
      detail: 'brief',
      nowMs: harness.now,
    } as const
    const found = await opened(body)
    const lines = [...decisionSheet(found, options), ...codeLines(found.reviewed, options)]
    return withoutFingerprint(lines.join('\n'), body)
  }
  const edits = proposalEdits(casesOf(3))
  t.same(await unseen(edits, sheet), [], 'in the terminal')

  const forModel = async (body: ProposeBody) =>
    withoutFingerprint(
      JSON.stringify(
        changeOf(
          await opened(body),
          wordingAt(() => harness.now),
        ),
      ),
      body,
    )
  t.same(await unseen(edits, forModel), [], 'by MCP')

  const revisionOf = (body: ProposeBody) => openRevision(viewOf(body), harness)
  const untold = edits.filter(({ before, after }) => {
    const told = compareRevisions(revisionOf(before), revisionOf(after), timeText)
    return Object.values(told).flat().length === 0
  })
  t.same(
    [...new Set(untold.map(({ field }) => field))].sort(),
    // A change keeps its id and its kind. The sentence about a new revision names its author, and a new base.
    ['.base[].modRevision', '.changeId', '.kind', '.person', '.revision'],
    'as the difference from an earlier revision',
  )

  const people = fieldEdits<Person>({
    form: personForm,
    withoutEffect: {},
    count: 2,
    examples: [
      exampleAgent,
      person('dave', { accounts: ['github:dave'] }),
      person('watch', { kind: 'service', node: 'node-1' }),
      person('erin'),
    ],
  })
  const adding = (one: Person) =>
    sheet(
      harness.proposeBody({
        by: 'alice',
        changeId: '5e'.repeat(16),
        set: { '/sys/people/new': json(one) },
      }),
    )
  t.same(await unseen(people, adding), [], "a person's document in it")
})

await t.test('labels of a stage cannot pass for other labels', (t) => {
  const texts = [
    [
      { name: 'region', value: 'eu' },
      { name: 'tier', value: 'free' },
    ],
    [{ name: 'region', value: 'eu and tier=free' }],
    [{ name: 'region=eu and tier', value: 'free' }],
  ].map((labels) => stageText({ labels, bake: '5m' }))
  t.equal(new Set(texts).size, 3, texts.join('; '))
  t.end()
})

const setup = decisionHarness()
const { cs, client, sent } = await harnessTerminal(setup.harness, path.join(folder, 'decisions'))
const reading = { harness: setup.harness, timeText }

/** The signer's own key, and a day. */
const defaults = ['.keyId', '.notAfter']

await t.test('every decision', async (t) => {
  for (const [word, changeId] of setup.changes) {
    const command = word === 'pause' || word === 'resume' ? ['stage', word] : [word]
    const comment = [word === 'reject' ? '--reason' : '--comment', 'As we agreed']
    const argv = [...command, changeId, ...comment]
    // What is printed up to a "no" is what a person has read before a "yes".
    await cs(argv, { answers: ['y'] })
    const message = sent.pop()!
    const hidden = async (more: readonly string[], wallMs = setup.harness.now) => {
      const { stderr, asked } = await cs([...argv, ...more], { answers: ['n'], wallMs })
      return notShown(`${stderr} ${asked.join()}`, message, reading)
    }
    // The nodes take no other rules than those in force.
    const rules = word === 'approve' || word === 'ratify' ? ['.rulesDigest'] : []
    t.same(await hidden(['--verbose']), [], word)
    t.same(
      (await hidden([])).filter((field) => !defaults.includes(field)),
      rules,
      'only defaults are left out',
    )
    t.same(await hidden(['--key', '.countersign/people/carol.key.pem']), rules, 'a chosen key')
    t.same(await hidden([], setup.harness.now - day), rules, 'a signature that lasts longer')
  }
})

await t.test('a rollback shows what it sets, and a proposed one what it undoes', async (t) => {
  const { harness } = decisionHarness()
  const { inverse, planned } = withRollbacks(harness)
  const { contentDigest } = harness.change(planned)
  const undoing = harness.propose({
    by: 'alice',
    kind: 'rollback',
    title: 'Tidy up',
    set: { '/prod/limit': 20 },
    target: { changeId: planned, contentDigest },
  })
  const { cs, client } = await harnessTerminal(harness, path.join(folder, 'rollbacks'))
  const sets = async (id: string, more = {}): Promise<string> => {
    const { stderr } = await cs(['rollback', id, '--yes'], { client: { ...client, ...more } })
    return (
      /The rollback sets:(.*)you sign as/s
        .exec(stderr)?.[1]
        ?.replace(/ +\(index \d+\)/g, '')
        .replace(/\s+/g, ' ')
        .trim() ?? stderr
    )
  }
  t.equal(await sets(inverse), '- /prod/added - true + /prod/gone + "here" ~ /prod/pool - 2 + 20')
  t.equal(await sets(planned), '~ /prod/limit - 2 + 7')
  const refuse = () => Promise.reject(new CountersignError('NOT_CERTIFIED', 'Not yet.'))
  t.match(
    await sets(inverse, { receipt: refuse }),
    /- 2 \+ 20 warning: The values that come back are the word of one node/,
  )
  t.match(
    await sets(inverse, { history: refuse }),
    '? /prod/pool (the node did not send the new value)',
    'a value that is kept back is no deletion',
  )

  const target = `rolls back  change ${planned} "Lower the limit"`
  t.match((await cs(['approve', undoing.changeId, '--yes'])).stderr, target)
  t.match(
    (await cs(['rollback', planned, '--propose', '--title', 'Tidy up', '--yes'])).stderr,
    target,
  )
})

await t.test('the risk that is shown is that of the report that an approval names', async (t) => {
  const changeId = setup.harness.propose({ by: 'alice' }).changeId
  setup.harness.report('analyser', changeId, 'high')
  const change = setup.harness.change(changeId)
  const [high] = change.reports
  const { envelope } = setup.harness.riskCommand('analyser', changeId, 'low')
  const reports = [
    { ...high!, envelope, tier: 'low', messageDigest: '' },
    { ...high!, tier: 'low', counts: false },
  ] as const
  const getChange = () => Promise.resolve({ value: { ...change, reports }, revision: 1 })
  const { stderr } = await cs(['approve', changeId, '--yes'], { client: { ...client, getChange } })
  t.match(stderr, 'Risk: high (by analyser)')
})

await t.test('a change that the node misrepresents is not shown', async (t) => {
  const { harness } = setup
  const asked = harness.propose({ by: 'alice' })
  const other = harness.propose({ by: 'alice' })
  harness.report('analyser', asked.changeId, 'high')
  const show = async (value: ChangeView): Promise<string> => {
    const getChange = () => Promise.resolve({ value, revision: 1 })
    const { stdout, stderr } = await cs(['show', asked.changeId], {
      client: { ...client, getChange },
    })
    return stdout === '' ? stderr : 'shown'
  }
  t.equal(await show(harness.change(asked.changeId)), 'shown')
  t.match(await show(harness.change(other.changeId)), 'The node sent a different change.')
  t.match(await show({ ...harness.change(asked.changeId), reports: [] }), 'RISK_CHANGED')
})

await t.test("an author's own key, cluster and expiry", async (t) => {
  const argv = ['propose', '--set', '/prod/mine=1', '--title', 'Mine', '--verbose']
  const { stderr } = await cs(argv, { answers: ['n'] })
  await cs(argv, { answers: ['y'] })
  t.same(
    notShown(stderr, sent.pop()!, {
      ...reading,
      form: object<Pick<ProposeBody, keyof typeof head>>(head),
    }),
    [],
  )
})

await t.test('a sponsor whom nobody knows is refused before anything is shown', async (t) => {
  for (const [sponsor, why] of [
    ['the-boss', 'not a person of this cluster'],
    ['The Boss', 'not a person'],
    ['analyser', 'not an active human'],
  ] as const) {
    const { stderr, exit } = await cs([
      'propose',
      '--set',
      '/prod/a=1',
      '--title',
      'A',
      '--yes',
      '--sponsor',
      sponsor,
    ])
    t.match([exit, stderr], [2, `"${sponsor}" is ${why}`])
    t.notMatch(stderr, 'asked by')
  }
  t.match(
    (await cs(['propose', '--set', '/prod/a=1', '--title', 'A', '--yes', '--sponsor', 'bob']))
      .stderr,
    'The author claims that bob asked',
  )
})

function sentIn(signed: Json) {
  const decoded = envelopeFromJson(signed)
  if (decoded.kind === 'refused') throw new Error(decoded.refusal.message)
  return { envelope: decoded.envelope, detached: [] }
}

await t.test('an acknowledgement, a key request and a read token', async (t) => {
  const { stderr } = await cs(['key', 'ack'])
  t.same(notShown(stderr, sent.pop()!, reading), [], 'ack')

  const { stdout } = await cs(['key', 'request', '--uses', 'approve'])
  const file = /request +(\S+)/.exec(stdout)?.[1] ?? ''
  const { proof } = JSON.parse(readFileSync(file, 'utf8')) as { proof: Json }
  const read = stdout.replace(/key of (\S+) +(\S+)/, 'sign as $1 key $2')
  // The proof in a request is checked by the nodes without its expiry.
  t.same(notShown(read, sentIn(proof), reading), ['.notAfter'], 'key request')
  t.match(stdout, /can +approve\n/)

  const ran = await cs(['token', '--audience', 'edges'], { isTerminal: true, columns: 400 })
  const token = sentIn(JSON.parse(Buffer.from(ran.stdout, 'base64url').toString()) as Json)
  t.same(notShown(ran.stderr, token, { ...reading, form: tokenBody }), [], 'read token')
})
