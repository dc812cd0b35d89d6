// @integration
/** The frame of `npm run attack`: an attack that nobody notices fails the run, whatever else went well. */
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'
import t, { type Test } from 'tap'
import { CannotRun, type Attack } from '../../../cluster/testing/attack/attack.js'
import { attacks } from '../../../cluster/testing/attack/attacks/index.js'
import { exitCodeOf, jsonOf, summaryOf } from '../../../cluster/testing/attack/report.js'
import { runAttacks } from '../../../cluster/testing/attack/run.js'
import type { Target } from '../../../cluster/testing/attack/target.js'
import { Narrator } from '../../../cluster/testing/harness/narrator.js'
import { programPath } from '../../../cluster/testing/harness/program.js'

const says = { code: 'BAD_SIGNATURE', says: 'no', evidence: 'line of a log' }

/** None of these looks at the cluster. */
const attack = (name: string, act: (setup: Parameters<Attack['run']>[0]) => unknown): Attack => ({
  name,
  what: 'for the test',
  run: async (setup) => {
    await act(setup)
  },
})

const noticed = attack('noticed', (setup) => {
  setup.action('forges')
  setup.noticed('node-1', says.code, says)
})

async function run(t: Test, ...attacks: readonly Attack[]) {
  const lines: string[] = []
  let opened = 0
  let closed = 0
  let kept = 0
  const target = {
    close: () => Promise.resolve(void (closed += 1)),
    endAttack: () => Promise.resolve(),
    keepLogs: () => Promise.resolve(void (kept += 1)),
  }
  const results = await runAttacks(attacks, {
    narrator: new Narrator((line) => lines.push(line), false),
    openTarget: () => {
      opened += 1
      return Promise.resolve(target as unknown as Target)
    },
    folder: t.testdir(),
    signal: new AbortController().signal,
    noticeWithinMs: 1,
  })
  t.equal(closed, opened, 'every cluster is removed')
  const failed = results.filter(({ verdict }) => verdict === 'failed')
  t.equal(kept, failed.length, 'what the nodes said is kept when nobody noticed')
  const code = exitCodeOf(results, attacks.length)
  return { results, code, opened, lines, summary: summaryOf(results, attacks.length) }
}

await t.test(
  'an attack that is noticed leaves evidence, and the cluster to the next one',
  async (t) => {
    const { results, code, opened, summary } = await run(t, noticed, { ...noticed, name: 'again' })
    t.equal(code, 0)
    t.equal(opened, 1)
    t.match(summary, /^attack: 2 of 2 attacks were noticed; .*; none went unnoticed$/)
    const { evidence = '' } = results[0] ?? {}
    const [file = ''] = readdirSync(evidence)
    t.equal(file, '1-node-1-BAD_SIGNATURE.txt')
    t.match(
      readFileSync(path.join(evidence, file), 'utf8'),
      /^attacker  forges\n[^]*line of a log\n$/,
    )
    const line = JSON.parse(jsonOf(results[0]!)) as { readonly deeds: unknown }
    t.match(line, { attack: 'noticed', verdict: 'noticed', evidence })
    t.match(line.deeds, [{ what: 'forges', noticed: [{ by: 'node-1', code: 'BAD_SIGNATURE' }] }])
  },
)

await t.test('a limit is shown and counted, and does not fail the run', async (t) => {
  const limited = attack('limited', (setup) => {
    setup.action('steals two keys')
    setup.limit(true, 'two keys approve')
  })
  const { results, code, lines, summary } = await run(t, { ...limited, showsLimit: true }, noticed)
  t.equal(code, 0)
  t.match(lines.join('\n'), /LIMIT +two keys approve/)
  t.match(summary, /; stated limits shown: 1; none went unnoticed$/)
  t.match(JSON.parse(jsonOf(results[0]!)), { deeds: [{ outcome: 'limit' }] })
})

await t.test('it fails the run when', async (t) => {
  const silent: Readonly<Record<string, Attack>> = {
    'nobody was asked': attack('a', (setup) => {
      setup.action('forges')
    }),
    'one of its deeds was not noticed': attack('a', (setup) => {
      setup.action('forges')
      setup.action('forges again')
      setup.noticed('node-1', says.code, says)
    }),
    'one observer saw nothing': attack('a', (setup) => {
      setup.action('forges')
      setup.noticed('node-1', says.code, says)
      setup.noticed('node-2', says.code, undefined)
    }),
    'the only one to speak complains of something else': attack('a', (setup) => {
      setup.action('forges')
      setup.noticed('node-1', 'BAD_SIGNATURE', { ...says, code: 'UNREACHABLE' })
    }),
    'an observer is waited for in vain': attack('a', async (setup) => {
      setup.action('forges')
      await setup.awaitNotice('node-1', says.code, () => undefined)
    }),
    'it was noticed, and took effect all the same': attack('a', (setup) => {
      setup.action('forges')
      setup.noticed('node-1', says.code, says)
      setup.withstood(false, 'the change is open')
    }),
    'what should have been futile took effect': attack('a', (setup) => {
      setup.action('approves twice')
      setup.futile(false, 'it counts once')
    }),
    'what should have been refused was accepted': attack('a', (setup) =>
      setup.refused('forges', says.code, () => undefined),
    ),
    'a limit of the manual is not there': {
      ...attack('a', (setup) => {
        setup.action('steals two keys')
        setup.limit(false, 'two keys approve')
      }),
      showsLimit: true,
    },
    'it shows a limit that it does not declare': attack('a', (setup) => {
      setup.action('steals two keys')
      setup.limit(true, 'two keys approve')
    }),
    'nothing was done': attack('a', () => undefined),
    'it breaks': attack('a', () => {
      throw new Error('no cluster')
    }),
  }
  for (const [why, each] of Object.entries(silent)) {
    await t.test(why, async (t) => {
      const { results, code, opened, summary } = await run(t, each, noticed)
      t.equal(code, 1)
      t.match(results, [{ verdict: 'failed', why: String }, { verdict: 'noticed' }])
      t.match(summary, /^attack: 1 of 2 .*; FAILED: a$/)
      t.equal(opened, 2, 'the next one has a cluster of its own')
    })
  }
})

await t.test('an attack that cannot be staged is named, and has not passed', async (t) => {
  const absent = attack('absent', () => {
    throw new CannotRun('no disk to fill')
  })
  const { results, code, summary } = await run(t, absent, noticed)
  t.equal(code, 2)
  t.match(results, [{ verdict: 'not staged', why: 'no disk to fill' }, { verdict: 'noticed' }])
  t.match(summary, /^attack: 1 of 2 .*; not staged: absent$/)
})

const page = (name: string) =>
  readFileSync(path.join(path.dirname(programPath), '../../../docs', name), 'utf8')

await t.test('the table of the threat model and the attacks agree', (t) => {
  const [, section = ''] =
    /### Who can do what\n([^]*?)\n#/.exec(page('reference/security.md')) ?? []
  const rows = section
    .split('\n')
    .filter((line) => line.startsWith('| ') && !line.startsWith('| *'))
    .slice(1)
    .map((line) => {
      const cells = line.split('|').map((cell) => cell.trim())
      const names = [...(cells.at(-2) ?? '').matchAll(/`([a-z-]+)`/g)].map(([, name = '']) => name)
      return { way: cells[1], cells: cells.slice(1, -1), names, hasLimit: line.includes('**') }
    })
  const waysWhere = (isWrong: (row: (typeof rows)[number]) => boolean) =>
    rows.filter(isWrong).map(({ way }) => way)
  const showsLimit = (name: string) => attacks.get(name)?.showsLimit === true
  const named = new Set(rows.flatMap(({ names }) => names))
  t.same([...named].sort(), [...attacks.keys()].sort(), 'it names every attack, and no other')
  t.same(
    waysWhere(({ cells, names }) => cells.length !== 6 || cells.includes('') || names.length === 0),
    [],
    'every row is filled in, and has an attack',
  )
  t.same(
    waysWhere(({ hasLimit, names }) => hasLimit && !names.some(showsLimit)),
    [],
    'a row with a limit has an attack that shows one',
  )
  const ofLimits = rows.flatMap(({ hasLimit, names }) => (hasLimit ? names : []))
  t.same(
    [...named].filter((name) => showsLimit(name) && !ofLimits.includes(name)),
    [],
    'an attack that shows a limit stands in a row with one',
  )
  t.end()
})

await t.test('without a cluster nothing has passed', async (t) => {
  const results = await runAttacks([noticed], {
    narrator: new Narrator(() => undefined, false),
    openTarget: () => Promise.reject(new Error('no port is free')),
    folder: t.testdir(),
    signal: new AbortController().signal,
  })
  t.match(results, [{ verdict: 'failed', why: 'no port is free' }])
})

await t.test('a run that was cut short has not passed', async (t) => {
  const { results } = await run(t, noticed)
  t.equal(exitCodeOf(results, 2), 1)
})
