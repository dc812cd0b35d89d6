import t from 'tap'
import { readValue } from '../../../../src/domain/risk/values/read-value.js'

/** From the narrowest kind to the widest: the first that fits is the one. */
const kinds: readonly (readonly [kind: string, ...texts: string[]])[] = [
  ['empty', '', 'null', 'None', '~'],
  ['reference', '${data.dir}/log', '{{ port }}', '$HOME/x', '60 * 60 * 24', 'os.path.join(a, b)'],
  ['bool', 'true', 'No', 'OFF'],
  ['int', '0', '-1', '42', '100L'],
  ['fraction', '0.5', '.5', '1e-3', '2.0f'],
  ['percentage', '15%', '99.5 %'],
  ['measure', '30s', '10 min', '64MB', '1.5g', '2GiB'],
  ['odd-measure', '30parsecs', '5HOURS'],
  ['clock', '05:00', '23:59:59'],
  ['ip', '10.0.0.1', '0.0.0.0:80', '10.0.0.0/8'],
  ['url', 'https://example.org', 'hdfs://name:8020/x'],
  ['path', '/var/lib', './x', '~/x', 'C:\\x'],
  ['class', 'org.example.Policy'],
  ['dotted', 'example.org', '1.2.3', 'users.acl'],
  ['word', 'INFO', 'read-only'],
  ['text', 'a b', '*', 'a,b'],
]

await t.test('a value is of the narrowest kind that it can be', async (t) => {
  for (const [kind, ...texts] of kinds) {
    for (const text of texts) t.equal(readValue(text).kind, kind, text)
  }
})
