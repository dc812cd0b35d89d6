// @integration
/** The status and the comment for a real change. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { decodeGenesis } from '../../../src/core/approval/index.js'
import { changeReport } from '../../../src/cli/settings/pull-request-report.js'
import { forgeLimits } from '../../../src/tasks/pull-requests/forge/index.js'
import { openRevision } from '../../../src/client/api/index.js'
import { withSurroundings } from '../../../src/domain/differences/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { loneMachine } from '../lone-machine.js'
import { run } from '../terminal.js'

const workingDirectory = t.testdir({})
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const client = await loneMachine(path.join(workingDirectory, 'c'))
const line =
  'propose --set /prod/payments/RATE=5 --use 5d --title Rate --as alice --yes --json --dir c'
const { json } = await run(line.split(' '), { workingDirectory, client })
const { value: change } = await client.getChange(String(json.result['changeId']))
const genesis = decodeGenesis(await readFile(path.join(workingDirectory, 'c', 'genesis.json')))
if (genesis.kind === 'refused') throw new Error(genesis.refusal.message)
const opened = openRevision(change, { clusterId: genesis.clusterId })
const { defaults } = genesis.genesis

function reportOf(edits: readonly (readonly [string, Json, Json])[], page?: string) {
  const diff = edits.map(([path, was, is]) => ({
    path,
    modRevision: 2,
    before: { kind: 'value', value: was } as const,
    after: { kind: 'value', value: is } as const,
  }))
  const reviewed = { ...opened, diff, rollbackDiff: [], defaults }
  const rest = { moved: [], writers: new Map<string, string>(), objections: [], revision: 2 }
  return changeReport({ change, opened, reviewed, ...rest }, { page })
}

await t.test('old and new secrets are masked', (t) => {
  const { state, summary, comment } = reportOf([['/prod/db/password', 'hunter-old', 'hunter-new']])
  t.equal(state, 'pending')
  t.match(summary, /^Change \w+ needs .*approval/)
  t.match(comment, '(new secret)')
  t.notMatch(comment, 'hunter')
  t.end()
})

await t.test('the comment names a signed time that will not hold', (t) => {
  t.match(reportOf([]).comment, 'warning: It has 8h to activate after approval, not 5d')
  t.end()
})

await t.test('a large difference is cut, and who must sign still follows it', (t) => {
  const text = 'some words '.repeat(40)
  const { comment } = reportOf(Array.from({ length: 256 }, (_, n) => [`/prod/a${n}`, 1, text]))
  t.ok(Buffer.byteLength(comment) <= forgeLimits.commentBytesMax)
  t.match(comment, /and \d+ more lines[^]*can approve: /)
  const warning = /This is not complete.*\n\n```diff/
  t.match(comment, warning)
  t.match(reportOf([['/prod/a', 1, text.repeat(3)]]).comment, warning, 'a long line')
  t.notMatch(reportOf([['/prod/a', 1, text]]).comment, warning)
  t.end()
})

await t.test('the link is a web address without credentials', (t) => {
  const { link } = reportOf([], 'https://me:word@node.example/ui?a=b')
  t.equal(link, `https://node.example/ui/#/changes/${change.changeId}`)
  t.throws(() => reportOf([], 'javascript:alert(1)'), /not valid/)
  t.end()
})

await t.test('a file has unchanged lines only of settings that the pull request holds', (t) => {
  const stored = (value: Json) => ({ kind: 'value', value }) as const
  const around = { '~layout': { order: {} }, hosts: ['a'], restricted: 'hidden' }
  const neighbours = Object.entries(around).map(([name, value]) => ({
    path: `/prod/f/${name}`,
    content: stored(value),
    isVerified: true,
  }))
  const written = { path: '/prod/f/port', modRevision: 2, before: stored(1), after: stored(2) }
  const diff = withSurroundings([written], { neighbours, wholeFiles: ['/prod/f/'] })
  const reviewed = { ...opened, diff, rollbackDiff: [], defaults }
  const rest = { moved: [], writers: new Map<string, string>(), objections: [], revision: 2 }
  const { comment } = changeReport(
    { change, opened, reviewed, ...rest },
    { inFiles: new Set(['/prod/f/hosts']) },
  )
  t.match(comment, /\n +hosts:\n +- a\n- +port: 1\n\+ +port: 2\n/)
  t.notMatch(comment, /restricted|hidden/)
  t.end()
})
