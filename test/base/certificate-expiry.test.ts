/** Who is warned of which end, and what he is told to do. */
import t from 'tap'
import { checkExpiry, type KnownCertificate } from '../../src/base/certificates.js'
import { dayMs } from './certificate-pairs.js'

const nowMs = Date.UTC(2030, 0, 1)
const one = (name: string, days: number): KnownCertificate => ({
  kind: name === 'ca' ? ('ca' as const) : ('node' as const),
  name,
  issuer: null,
  endsAtMs: nowMs + days * dayMs,
  fingerprint: `${name} ${days}`,
})

const cases: readonly (readonly [string, readonly KnownCertificate[], readonly RegExp[]])[] = [
  ['all last', [one('node-1', 31), one('ca', 3650)], []],
  [
    'a node has 29 days',
    [one('node-1', 29), one('node-2', 300), one('ca', 3650)],
    [/node-1 expires in 29 days, on 2030-01-30.*`countersign certificate renew node-1`/],
  ],
  [
    'one has ended',
    [one('node-2', -2), one('ca', 3650)],
    [/node-2 expired on 2029-12-30.*renew node-2/],
  ],
  ['no CA can be read', [one('node-1', 9)], [/renew node-1/]],
  [
    'everything ends with the CA: to renew it alone would not help',
    [one('node-1', 9), one('node-2', 9), one('ca', 9)],
    [/CA of this cluster expires in 9 days.*`countersign certificate new-ca`/],
  ],
  [
    'a new CA is there: those of the old one are renewed',
    [one('node-1', 9), one('ca', 9), one('ca', 3650)],
    [/renew node-1/],
  ],
]
for (const [what, certificates, sentences] of cases) {
  const problems = checkExpiry(certificates, nowMs).flatMap(({ problem }) => problem ?? [])
  t.equal(problems.length, sentences.length, what)
  t.match(problems, sentences, what)
}
