/** Which files take the place of those in use, and what is said of the others. */
import { rm, writeFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import {
  ReloadingIdentity,
  identityProblem,
  type CertificateIdentity,
} from '../../src/base/certificates.js'
import { authorityOf, identityOf } from './certificate-pairs.js'

const nowMs = Date.now()
const name = 'node-1.node'
const ours = await authorityOf(nowMs)
const coming = await authorityOf(nowMs)
const first = await identityOf(ours, nowMs)
const next = await identityOf(ours, nowMs)
const ofComing = await identityOf(coming, nowMs)

await t.test('what can be used, and what is wrong with the rest', async (t) => {
  const both = `${first.ca}${ofComing.ca}`
  const ended = await identityOf(ours, nowMs, { days: -1 })
  const other = await identityOf(ours, nowMs, { id: 'node-2' })
  const endedCa = await authorityOf(nowMs - 10_000, 0)
  const cases: readonly (readonly [string, CertificateIdentity, RegExp | null])[] = [
    ['a renewed one', next, null],
    ['of the second of two CAs of one name', { ...ofComing, ca: both }, null],
    ['of the first of them', { ...first, ca: both }, null],
    ['of another CA of that name', { ...ofComing, ca: first.ca }, /not signed by a trusted CA/],
    ['the key of another', { ...next, key: first.key }, /key does not match/],
    ['half a key', { ...next, key: next.key.slice(0, 80) }, /key does not match/],
    ['half a certificate', { ...next, certificate: next.certificate.slice(0, 200) }, /truncated/],
    ['an empty file', { ...next, certificate: '' }, /contains no certificate/],
    ['an empty CA', { ...next, ca: '' }, /not signed by a trusted CA/],
    ['half of the second CA', { ...next, ca: both.slice(0, -100) }, /CA cannot be used.*truncated/],
    ['one that has ended', ended, /^the certificate expired on/],
    ['that of another node', other, /is not valid for the name node-1\.node/],
    ['of a CA that has ended', await identityOf(endedCa, nowMs), /CA of the certificate expired/],
  ]
  for (const [what, identity, sentence] of cases) {
    const problem = identityProblem(identity, { nowMs, name })
    if (sentence === null) t.equal(problem, null, what)
    else t.match(problem, sentence, what)
  }
})

await t.test('new files are taken together, bad ones are refused with one line', async (t) => {
  const folder = t.testdir()
  const files = {
    ca: path.join(folder, 'ca.pem'),
    certificate: path.join(folder, 'certificate.pem'),
    key: path.join(folder, 'certificate.key.pem'),
  }
  const put = async (identity: Partial<CertificateIdentity>): Promise<void> => {
    for (const [part, text] of Object.entries(identity)) {
      await writeFile(files[part as keyof CertificateIdentity], text)
    }
  }
  const lines: string[] = []
  const hear = (_facts: object, line: string): void => void lines.push(line)
  const log = { info: hear, warn: hear }
  const followed = new ReloadingIdentity({ files, first, name, wallMs: () => nowMs, log })
  followed.onRenewed(() => {
    throw new Error('no port')
  })
  let renewals = 0
  const end = followed.onRenewed(() => {
    renewals += 1
  })

  await put(first)
  t.same(await followed.reload(), { kind: 'unchanged' })
  await put({ certificate: next.certificate })
  t.match(await followed.reload(), { kind: 'refused', problem: /key does not match/ })
  await followed.reload()
  t.match(lines, [/refused: the old ones stay in use/], 'said once')
  t.equal(followed.certificate, first.certificate)
  await put({ key: next.key })
  t.same(await followed.reload(), { kind: 'renewed' })
  t.same({ renewals, lines: lines.length }, { renewals: 1, lines: 3 })
  t.equal(followed.certificate, next.certificate)

  const ca = `${next.ca}${ofComing.ca}`
  await put({ ca })
  t.same(await followed.reload(), { kind: 'renewed' }, 'another CA beside it')
  t.equal(followed.ca, ca)

  await rm(files.key)
  t.match(await followed.reload(), { kind: 'refused', problem: /ENOENT/ })
  t.equal(followed.key, next.key)
  end()
  await put(first)
  t.same(await followed.reload(), { kind: 'renewed' })
  t.equal(renewals, 2, 'who has stopped listening hears nothing')
})
