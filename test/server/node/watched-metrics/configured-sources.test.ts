import path from 'node:path'
import t from 'tap'
import { configuredSources } from '../../../../src/server/node/watched-metrics/configured-sources.js'

const directory = t.testdir({ token: 'a-token\n', other: 'another', empty: '\n', spaced: 'a b' })
const file = (name: string): string => path.join(directory, name)

await t.test('servers to ask, and the tokens of exporters', async (t) => {
  const { prometheus, ofToken } = await configuredSources({
    signals: [
      { source: 'prom-a', url: 'http://127.0.0.1:9090', user: 'node', secretFile: file('token') },
      { source: 'collector', secretFile: file('token') },
      { source: 'gateway', secretFile: file('token') },
      { source: 'edge', secretFile: file('other') },
    ],
  })
  t.same([...prometheus.keys()], ['prom-a'])
  t.same([...ofToken('a-token')], ['collector', 'gateway'])
  t.same([...ofToken('another')], ['edge'])
  t.same([...ofToken('')], [])
  t.same([...ofToken('a-token\n')], [])
})

await t.test('what cannot be used is refused at the start', async (t) => {
  const refuses = (signals: Parameters<typeof configuredSources>[0]['signals'], message: RegExp) =>
    t.rejects(configuredSources({ signals }), { code: 'CONFIG_INVALID', message })
  await refuses([{ source: 'a' }], /source a: it needs a url \(Prometheus\) or a secretFile/)
  await refuses([{ source: 'a', secretFile: file('none') }], /cannot be read/)
  await refuses([{ source: 'a', secretFile: file('empty') }], /printable/)
  await refuses([{ source: 'a', secretFile: file('spaced') }], /printable/)
  const twice = { source: 'a', url: 'http://h' }
  await refuses([twice, twice], /listed twice/)
})
