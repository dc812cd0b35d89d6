// @integration
/**
 * Past changes have one word in their values, titles, reasons and comments, and are redacted. Then every route and method
 * of a real node and of real edges is called, and only an auditor may get the word.
 */
import t from 'tap'
import { composeReadToken, connect } from '../../../../src/client/api/index.js'
import { run } from '../../../cli/terminal.js'
import { askEverything, leakIn, testThatNoneIsForgotten } from './every-route.js'
import { serveClusterAt } from './served-cluster.js'

const operators = (count: number) => [{ count, group: 'operators' }]
const undo = {
  id: 'undo',
  paths: ['/prod/**'],
  propose: { groups: ['operators'] },
  need: operators(2),
  bake: { for: '1h', overlap: 'allow' },
  rollback: { plan: 'inverse', by: operators(1) },
}
const workingDirectory = t.testdir({ 'policy.json': JSON.stringify({ format: 1, rules: [undo] }) })
// The cluster is raised later, so that the history is that of an earlier release.
const cluster = await serveClusterAt(17, workingDirectory)
const { place: node, client, tried, countersign, propose, carry } = cluster
const set = (title: string, ...values: readonly string[]): readonly string[] => [
  'propose',
  `--title=${title}`,
  ...values.map((one) =>
    one.includes('=') ? `--set=/prod/shop/${one}` : `--delete=/prod/shop/${one}`,
  ),
]

await carry('propose', '--title=Rules', '--set-file=/sys/policies/prod=policy.json')
await carry(...set('First', 'contact=desk', 'old=1', 'size=1'))
await carry('propose', '--title=Web', '--set=/prod/web/port=80')
const withdrawn = await propose(...set('Canary draft', 'draft=canary'))
// Its receipts end with the leaf of this comment.
await countersign('comment', withdrawn, 'A canary', '--as=bob')
const early = await cluster.startEdge('early')
await countersign('withdraw', withdrawn, '--as=alice')
const pasted = await carry(...set('Canary', 'contact=canary', 'pool=10', 'old'), '--reason=canary')
await countersign('rollback', await carry(...set('Undone', 'contact=nobody')), '--as=alice')
const replacing = await carry(...set('Replace', 'contact=support'))
const rolledBack = await carry(...set('Canary again', 'size=canary', 'new=canary'))
await countersign('rollback', rolledBack, '--as=alice')
const open = await propose(...set('Open', 'extra=1'))

await t.test(
  'it is refused below its level, for an open change, and for a change of rules',
  async (t) => {
    const redact = (id: string) => tried('redact', id, '--reason=Pasted', '--as=alice')
    t.match((await redact(pasted)).stdout, /FEATURE_LEVEL.*level 17 is too low/)
    const raise = await carry('propose', '--title=Raise', '--set=/sys/cluster/featureLevel=18')
    t.match((await redact(open)).stdout, /still open/)
    t.match((await redact(raise)).stdout, /never redacted/)
  },
)

await carry('person', 'groups', 'carol', '--create=auditors')
for (const id of [withdrawn, pasted, rolledBack])
  await carry('redact', id, '--reason=Pasted', '--not-secret=/prod/shop/pool')
const last = await carry('propose', '--title=Last', '--set=/prod/last=the-end')
await client.receipt(last)
const late = await cluster.startEdge('late')

const auditor = await cluster.readerOf('carol')
const subjects = {
  ...cluster,
  last,
  logPaths: (await cluster.readLog(auditor)).logPaths,
  prefixes: ['/', '/prod/shop/'],
  paths: ['contact', 'size', 'new', 'pool'].map((name) => `/prod/shop/${name}`),
  messages: await cluster.messagesAbout(open, '/prod/shop/contact'),
}
await testThatNoneIsForgotten(subjects)

await t.test('an auditor still finds the word', async (t) => {
  const found: string[] = []
  for await (const [name, answers] of askEverything(
    subjects,
    node,
    composeReadToken(auditor),
    'telling',
  ))
    if (/canary/i.test(answers)) found.push(name)
  for (const name of ['GET /changes/:changeId', 'GET /tlog/*', 'Config/History', 'Config/Watch'])
    t.ok(found.includes(name), name)
  t.equal((await tried('audit', 'replay', '--as=carol')).exit, 0)
})

for (const [server, place] of Object.entries({ node, 'earlier edge': early, 'later edge': late })) {
  await t.test(
    `the ${server} tells it to nobody else, and proves all current values`,
    async (t) => {
      const trust = { genesis: cluster.genesis }
      const reader = connect({ addresses: [place.grpc], ca: cluster.ca, local: true, trust })
      t.teardown(() => reader.close())
      for await (const event of reader.watch({ prefix: '/prod/last', afterRevision: 1 }))
        if (event.kind === 'batch') break
      for (const token of [undefined, composeReadToken(await cluster.readerOf('alice'))]) {
        for await (const [name, answers] of askEverything(subjects, place, token))
          t.equal(leakIn(answers, /canary/i), undefined, name)
      }
      const { value } = await reader.list('/prod/')
      t.strictSame(
        value.map(({ path, content }) => [path, content.kind === 'value' && content.value]),
        [
          ['/prod/last', 'the-end'],
          ['/prod/shop/contact', 'support'],
          ['/prod/shop/pool', 10],
          ['/prod/shop/size', 1],
          ['/prod/web/port', 80],
        ],
      )
    },
  )
}

await t.test('who approved it, and who redacted it, stays visible', async (t) => {
  t.match(
    (await tried('show', pasted.slice(0, 8))).stdout,
    /is redacted\. It was proposed by alice and approved by bob, carol\. Its redaction was proposed by alice/,
  )
  const { value } = await client.history('/prod/shop/contact')
  t.match(
    value.find(({ changeId }) => changeId === pasted),
    { title: '(redacted)', approvers: ['bob', 'carol'], content: { kind: 'sealed' } },
  )
})

await t.test('no rollback brings the value back', async (t) => {
  for (const how of [[], ['--propose']])
    t.not((await tried('rollback', replacing, ...how, '--as=alice')).exit, 0)
})

await t.test('a lookup by the whole id finds nothing, and does not fail', async (t) => {
  t.same((await client.listChanges({ idPrefix: pasted })).value, [])
})

await t.test('the command names the changes that wrote the same value', async (t) => {
  const write = (value: string) => carry('propose', '--title=Mail', `--set=/prod/mail/to=${value}`)
  const first = await write('private')
  const again = await carry('propose', '--rewrite=/prod/mail/')
  await write('desk')
  const redact = async (id: string): Promise<string> =>
    (await run(['redact', id, '--reason=Pasted', '--as=alice', '--yes'], { workingDirectory }))
      .stderr
  t.match(await redact(first), `change ${again.slice(0, 8)} holds the same value at /prod/mail/to`)
  t.match(await redact(again), `change ${first.slice(0, 8)} holds the same value at /prod/mail/to`)
})

await t.test('a rollback copies no title, and changes that quote one are named', async (t) => {
  const title = 'Log in to /prod/ftp/host as kw7marker93'
  await carry('propose', '--title=FTP', '--set=/prod/ftp/host=1')
  const first = await carry('propose', `--title=${title}`, '--set=/prod/ftp/host=2')
  const back = await carry('rollback', first, '--propose')
  t.equal((await client.getChange(back)).value.title, `Roll back change ${first.slice(0, 8)}`)
  const moved = `--title=Roll back: ${title.replace('ftp', 'sftp')}`
  const inTitle = await carry('propose', moved, '--set=/prod/sftp/host=3')
  const quote = `--reason=Promotes: ${title}`
  const inReason = await carry('propose', '--title=Port', quote, '--set=/prod/sftp/port=4')
  const words = ['redact', first, '--reason=Pasted', '--as=alice', '--yes']
  const { stderr } = await run(words, { workingDirectory })
  t.strictSame(
    [...stderr.matchAll(/change (\w{8}) repeats the title/g)].map(([, id]) => id).sort(),
    [inTitle, inReason].map((id) => id.slice(0, 8)).sort(),
  )
})
