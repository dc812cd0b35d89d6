/** The patience with a program, on a clock that moves one second with each check. */
import t from 'tap'
import { DaemonHealth } from '../../src/daemons/health.js'

function program() {
  let nowMs = 0
  const pass = (ms: number): Promise<void> => {
    nowMs += ms
    return Promise.resolve()
  }
  const health = new DaemonHealth(undefined, { pause: pass, steadyMs: () => nowMs })
  const unready: (string | null)[] = []
  function setUnready(failure: string | null): void {
    if (failure !== (unready.at(-1) ?? null)) unready.push(failure)
  }
  /** `checks` has a + for each check that passes, and a - for each that fails. Returns the verdicts. */
  async function start(revision: number, checks: string): Promise<readonly string[]> {
    const over = new AbortController()
    let asked = 0
    const ask = (): Promise<string | null> => {
      if (asked === checks.length) over.abort()
      return Promise.resolve(checks[asked++] === '+' ? null : 'failed: secret')
    }
    const said: string[] = []
    for await (const one of health.watch({
      ask,
      revision: () => revision,
      signal: over.signal,
      setUnready,
    })) {
      const verdict = one ? `${one.revision} fails since ${Number(one.since) / 1000}` : 'well'
      said.push(`${nowMs / 1000}: ${verdict}`)
    }
    return said
  }
  return { health, pass, start, unready }
}

await t.test('a blip is no failure, and a failure counts from its first check', async (t) => {
  t.same(await program().start(1, '-+--+----+'), ['2: well', '8: 1 fails since 6', '10: well'])
})

await t.test('a start that fails counts from the stop, also after a further change', async (t) => {
  const { health, pass, start } = program()
  await start(1, '+')
  health.interrupt()
  await pass(8_000)
  t.same(await start(2, '-'.repeat(30)), ['40: 2 fails since 2'])
  t.same(await start(3, '-'.repeat(30)), ['71: 2 fails since 2'])
  t.same(await start(4, '+---'), ['73: well', '76: 4 fails since 74'])
})

await t.test('a slow program gets three times as long as its last start', async (t) => {
  const { start } = program()
  t.same(await start(1, `${'-'.repeat(98)}+`), ['99: well'])
  t.same(await start(2, '-'.repeat(300)), ['397: 2 fails since 100'])
})

await t.test('a failed check of a start is told until the verdict or the stop', async (t) => {
  for (const checks of ['--+-+', '--']) {
    const { start, unready } = program()
    await start(1, checks)
    t.strictSame(unready, ['failed', null])
  }
})
