// @integration
/** `countersign certificate`, where no node runs: which files it makes, and what it refuses. */
import { X509Certificate } from 'node:crypto'
import { readFile, rename, rm, stat } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { loopbackHosts } from '../../../cluster/testing/harness/loopback.js'
import { certificatesIn } from '../../../src/base/certificates.js'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
const cs = (line: string): Promise<Ran> => run(line.split(' '), { workingDirectory })
const at = (name: string): string => path.join(workingDirectory, '.countersign', name)
const certificate = async (file: string): Promise<X509Certificate> =>
  new X509Certificate(await readFile(file))
const authorities = async (file = at('ca.pem')): Promise<readonly X509Certificate[]> =>
  certificatesIn(await readFile(file, 'utf8'))
const hosts = loopbackHosts(3)
const places = hosts.map((host, n) => `--node=node-${n + 1}=${host}`).join(' ')
const made = await cs(`init --example --dir .countersign --also-name db.example ${places}`)
t.equal(made.exit, 0)

await t.test('renew: the same names, another key, the old files beside', async (t) => {
  const own = at('nodes/node-2/certificate.pem')
  const before = await certificate(own)
  const others = await readFile(at('nodes/node-1/certificate.pem'), 'utf8')
  const ran = await cs('certificate renew node-2 --days 90 --also-name new.example --json')
  t.match(ran.json, { ok: true, result: { renewed: [{ node: 'node-2', inUse: false }] } })
  const after = await certificate(own)
  t.equal(after.subjectAltName, `${before.subjectAltName ?? ''}, DNS:new.example`)
  t.match(after.subjectAltName, /node-2\.node.*db\.example/)
  const days = (Date.parse(after.validTo) - Date.now()) / 86_400_000
  t.ok(days > 89 && days <= 90, `${days} days`)
  t.equal((await certificate(`${own}.old`)).fingerprint, before.fingerprint)
  t.equal((await stat(at('nodes/node-2/certificate.key.pem'))).mode & 0o777, 0o600)
  t.equal(await readFile(at('nodes/node-1/certificate.pem'), 'utf8'), others)
})

await t.test('renew: the certificate of an edge stays one', async (t) => {
  t.equal((await cs('edge certificate edge.example --out edge')).exit, 0)
  const before = await certificate(path.join(workingDirectory, 'edge.pem'))
  t.match((await cs('certificate renew edge.pem --days 99999')).stderr, 'end with their CA')
  t.equal((await cs('certificate renew edge.pem')).exit, 0)
  const after = await certificate(path.join(workingDirectory, 'edge.pem'))
  t.not(after.fingerprint, before.fingerprint)
  t.same([after.subjectAltName, after.keyUsage], [before.subjectAltName, before.keyUsage])
})

await t.test('renew: what cannot be done is said', async (t) => {
  const cases = [
    ['certificate renew node-9', /is not a node id/],
    ['certificate renew none.pem', /is not a certificate/],
    ['certificate renew node-1 --days soon', /not a number of days/],
    ['certificate renew --ca-key none.pem', /private key was not found/],
    ['certificate renew --ca-key edge.key.pem', /is not the key of a CA/],
    ['certificate drop-ca', /only one CA/],
  ] as const
  for (const [line, sentence] of cases) t.match((await cs(line)).stderr, sentence, line)
})

await t.test('another CA, step by step', async (t) => {
  const [old] = await authorities()
  t.equal((await cs('certificate new-ca')).exit, 0)
  const both = await authorities()
  t.equal(both.length, 2)
  t.equal((await authorities(at('nodes/node-3/ca.pem'))).length, 2)
  t.match((await cs('certificate new-ca')).stderr, /already exists/)
  const oldKey = 'certificate renew --ca-key .countersign/ca.key.pem'
  t.match((await cs(oldKey)).stderr, /key of the old CA/)
  t.equal((await cs('certificate renew')).exit, 0)
  const coming = both[1]?.publicKey
  t.ok(coming && (await certificate(at('nodes/node-1/certificate.pem'))).verify(coming))
  t.match(
    (await cs('certificate drop-ca')).stderr,
    /certificate from the old CA may still be in use/,
  )
  t.equal((await cs('certificate drop-ca --without-silent')).exit, 0)
  const left = await authorities()
  t.same([left.length, left[0]?.fingerprint], [1, both[1]?.fingerprint])
  t.not(left[0]?.fingerprint, old?.fingerprint)
  t.equal(
    (await cs('edge certificate edge.example --out later')).exit,
    0,
    'its key is the usual one',
  )
})

await t.test('renew: all nodes, wherever their folders are', async (t) => {
  await rename(at('nodes/node-1'), at('node-1'))
  const { json } = await cs('certificate renew --json')
  t.match(json, {
    ok: true,
    result: { renewed: [1, 2, 3].map((n) => ({ node: `node-${n}` })) },
  })
  t.match(json, { result: { renewed: [{ certificate: at('renewed/node-1/certificate.pem') }] } })
  await rename(at('node-1'), at('nodes/node-1'))
})

await t.test('a node whose folder is on its own machine gets files to copy', async (t) => {
  await rename(at('nodes'), at('gone'))
  await rm(at('renewed'), { recursive: true, force: true })
  const ran = await cs('certificate renew node-1')
  const [host = ''] = hosts
  t.match(ran.stdout, `| ssh ${host} 'tar -C node-1 -xz'`)
  t.match((await certificate(at('renewed/node-1/certificate.pem'))).subjectAltName, host)
})
