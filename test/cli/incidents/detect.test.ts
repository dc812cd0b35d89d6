// @integration
import t from 'tap'
import { noise } from '../../domain/incidents/metrics.js'
import { run } from '../terminal.js'

const begin = Date.UTC(2026, 0, 1)

/** Five seconds apart; the last 20 are 40 higher. */
function latency(): string {
  const draw = noise(1)
  const rows = Array.from({ length: 400 }, (_, at) => {
    const value = 50 + draw() + (at < 380 ? 0 : 40)
    return `${new Date(begin + at * 5000).toISOString()},${value.toFixed(2)}`
  })
  return ['time,value', ...rows, ''].join('\n')
}

const files = {
  'latency.csv': latency(),
  // Seconds since 1970, and one sample that is missing.
  'quiet.csv': Array.from(
    { length: 30 },
    (_, at) => `${1767225600 + at},${at === 3 ? '' : 50 + (at % 3)}`,
  ).join('\n'),
  'slow.csv': Array.from({ length: 30 }, (_, at) => `${1767225600 + at},${90 + (at % 3)}`).join(
    '\n',
  ),
  'odd.csv': 'time,value\nyesterday,3\n',
  'empty.csv': 'time,value\n',
}

await t.test('says when, why and how it looked', async (t) => {
  const workingDirectory = t.testdir(files)
  const argv = ['detect', 'latency.csv', '--direction', 'up', '--unit', 'ms']
  const { exit, stdout, stderr } = await run(argv, { workingDirectory })
  t.equal(exit, 0, stderr)
  t.match(stdout, 'latency.csv: 400 samples, 1 alert')
  t.match(
    stdout,
    /^2026-01-01T00:31:50.000Z {2}the value is [89]\d\.?\d? ms, the closest seen before is 5/m,
  )
  t.match(stdout, /▁▇|▁█|▂▇|▂█/)
  const { json } = await run([...argv, '--json'], { workingDirectory })
  t.match(json.result, {
    samples: 400,
    learning: false,
    alerts: [{ time: '2026-01-01T00:31:50.000Z', why: { kind: 'unlike', aspect: 'value' } }],
    comparison: null,
  })
  const down = await run(['detect', 'latency.csv', '--direction', 'down'], { workingDirectory })
  t.match(down.stdout, '0 alerts')
  const any = await run(['detect', 'latency.csv', '--any', '--json'], { workingDirectory })
  t.match(any.json.result, { alerts: [{ time: '2026-01-01T00:31:40.000Z' }] })
})

await t.test('compares those who have a change with those who have not', async (t) => {
  const workingDirectory = t.testdir(files)
  const of = (file: string, beside: string) =>
    run(['detect', file, '--beside', beside], { workingDirectory })
  const { stdout } = await of('slow.csv', 'quiet.csv')
  t.match(stdout, 'Too few samples: the detector needs 150 to learn a metric.')
  t.match(stdout, /comparison: high, typically \+40 .*30 samples with the change, 29 without/)
  t.match((await of('quiet.csv', 'quiet.csv')).stdout, 'comparison: pass, typically 0')
})

await t.test('a file that holds no samples is refused', async (t) => {
  const workingDirectory = t.testdir(files)
  const odd = await run(['detect', 'odd.csv'], { workingDirectory })
  t.equal(odd.exit, 2)
  t.match(odd.stderr, 'INPUT_INVALID')
  t.match(odd.stderr, /odd\.csv, line 2: "yesterday" is not a time/)
  t.match((await run(['detect', 'empty.csv'], { workingDirectory })).stderr, 'contains no samples')
})
