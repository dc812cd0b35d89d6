// @integration
/** The risk report stands there before the question, and the question names the worst of it. */
import path from 'node:path'
import t from 'tap'
import { analysesWith } from '../../../src/server/node/analysis/analyses.js'
import { assess } from '../../../src/domain/risk/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { viewOf } from '../../domain/risk/view.js'
import { loneMachine } from '../lone-machine.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
await run(['init', '--example', '--dir', 'c'], { workingDirectory })
const lone = await loneMachine(path.join(workingDirectory, 'c'))

const report: Json = {
  tier: 'high',
  scorePpm: 700_000,
  omitted: 0,
  analyser: '0.1.0',
  findings: [
    { ruleId: 'a.b', severity: 'high', path: '/prod/a', message: 'Open \u001b[31m', advice: '' },
    { ruleId: 'a.c', severity: 'low', message: 'Late', advice: '' },
  ],
  reasons: [],
  wayBack: { restores: 1, stays: [] },
  models: [],
}
const worst = 'Highest risk: high, /prod/a: Open \\u{1b}[31m'

async function cs(line: string, client = lone): Promise<Ran> {
  return run([...line.split(' '), '--dir', 'c'], { workingDirectory, client, answers: ['n'] })
}

const assessing: typeof lone = {
  ...lone,
  async preview(message) {
    const { value, revision } = await lone.preview(message)
    return { value: { ...value, risk: report }, revision }
  },
}

await t.test('propose, and every command that proposes', async (t) => {
  const { stdout } = await cs('propose --as alice --title x --set /prod/a=1 --yes')
  const id = (/change (\w+)/.exec(stdout)?.[1] ?? '').slice(0, 8)
  const lines: readonly (readonly [line: string, question: string])[] = [
    ['propose --as alice --title y --set /prod/b=1', 'Propose "y"?'],
    [`revise ${id} --as alice --set /prod/a=2`, 'Propose revision 2 of "x"?'],
    ['node remove node-3 --as alice', 'Propose "Remove the node node-3"?'],
  ]
  for (const [line, question] of lines) {
    const ran = await cs(line, assessing)
    t.match(ran.stderr, /\nRisk: high\n {2}high \/prod\/a: Open/, line)
    t.same(ran.asked, [`${question} ${worst} [y/N] `])
    const none = await cs(line)
    t.match(none.stderr, '\nRisk: no report yet.\n')
    t.same(none.asked, [`${question} [y/N] `])
  }
})

await t.test(
  'what could not be evaluated is not called low, before or in the question',
  async (t) => {
    const analysing: typeof lone = {
      ...lone,
      async preview(message) {
        const { value, revision } = await lone.preview(message)
        const edits = [{ path: '/prod/b', before: 1, after: undefined }]
        const subject = { changeId: '1', title: 'y', author: 'alice', now: 0, dependsOn: [], edits }
        const whole = { ...subject, configuration: viewOf({ '/prod/b': 1 }), open: [], history: [] }
        const risk = assess(whole, analysesWith([]), 'test') as unknown as Json
        return { value: { ...value, risk }, revision }
      },
    }
    const ran = await cs('propose --as alice --title y --set /prod/b=1 --verbose', analysing)
    t.match(
      ran.stderr,
      /\nRisk: notes only\n[^]*no rule could fully evaluate this change\n {4}\/prod\/b: something is/,
    )
    t.match(ran.stderr, '\n  safeguards: no metric watches it; no check is required\n')
    const brief = await cs('propose --as alice --title y --set /prod/b=1', analysing)
    t.match(brief.stderr, /\nRisk: notes only; not evaluated: b \(a removal\)\n/)
    t.notMatch(ran.stderr + brief.stderr, /\b(low|unknown|safe)\b/)
    t.same(ran.asked, ['Propose "y"? [y/N] '])
  },
)

await t.test('first values without a fault are named as not evaluated', async (t) => {
  const edits = ['/prod/c/x', '/prod/c/y'].map((path) => ({ path, before: undefined, after: 1 }))
  const subject = { changeId: '1', title: 'y', author: 'alice', now: 0, dependsOn: [], edits }
  const whole = { ...subject, configuration: viewOf({}), open: [], history: [] }
  const risk = assess(whole, analysesWith([]), 'test') as unknown as Json
  const ran = await cs('propose --as alice --title y --set /prod/c/x=1 --set /prod/c/y=1', {
    ...lone,
    async preview(message) {
      const { value, revision } = await lone.preview(message)
      return { value: { ...value, risk }, revision }
    },
  })
  t.match(ran.stderr, '\nRisk: no findings; not evaluated: x, y (a new value)\n')
  t.same(ran.asked, ['Propose "y"? [y/N] '])
})

await t.test('a tier that unseen content raises is named, also in the question', async (t) => {
  const basis = { paths: 1, evaluated: 0, harm: 'low' }
  const ran = await cs('propose --as alice --title y --set /prod/b=1', {
    ...lone,
    async preview(message) {
      const { value, revision } = await lone.preview(message)
      return { value: { ...value, risk: { tier: 'high', scorePpm: 700_000, basis } }, revision }
    },
  })
  t.match(ran.stderr, '\nRisk: counts as high; unseen content')
  t.same(ran.asked, ['Propose "y"? It counts as high risk. [y/N] '])
})

await t.test('what the nodes would refuse is refused before anybody is asked', async (t) => {
  const ran = await cs('propose --as bob --title x --set /staging/x=1')
  t.equal(ran.exit, 5)
  t.same(ran.asked, [])
  t.match(ran.stderr, 'error AUTHOR_NOT_ALLOWED')
})

await t.test('nodes that cannot say keep nobody from proposing', async (t) => {
  const silent: typeof lone = { ...lone, preview: () => Promise.reject(new Error('away')) }
  const ran = await cs('propose --as alice --title z --set /prod/z=1', silent)
  t.same(ran.asked, ['Propose "z"? [y/N] '])
  t.match(ran.stderr, 'Risk: no report yet.')
})

await t.test(
  'the question names a service that could not start, also without a report',
  async (t) => {
    const warning = 'High risk: shop could not start with this: "b" is null. Change it.'
    const warned: typeof lone = {
      ...lone,
      async preview(message) {
        const { value, revision } = await lone.preview(message)
        return { value: { ...value, warnings: [warning] }, revision }
      },
    }
    const line = 'propose --as alice --title y --set /prod/b=null'
    t.same((await cs(line, warned)).asked, [
      'shop could not start with this. Propose "y" anyway? [y/N] ',
    ])
    t.match(await cs(`${line} --yes`, warned), { stdout: 'OPEN', stderr: warning })
  },
)
