// @integration
/** `countersign edge` and `edge certificate`: what they are told, and what they say. */
import { X509Certificate } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import t from 'tap'
import { run, type Ran } from '../terminal.js'

const workingDirectory = t.testdir()
const cs = (line: string, how: { readonly isInterrupted?: true } = {}): Promise<Ran> =>
  run(line.split(' '), { workingDirectory, ...how })
t.equal((await cs('init --example --dir .countersign')).exit, 0)

await t.test('a certificate of the cluster, for servers only', async (t) => {
  const made = await cs('edge certificate edge.example 127.0.0.1 --out e1 --json')
  t.match(made.json, {
    command: 'edge certificate',
    result: { names: ['edge.example', '127.0.0.1'] },
  })
  const certificate = new X509Certificate(await readFile(path.join(workingDirectory, 'e1.pem')))
  const ca = await readFile(path.join(workingDirectory, '.countersign/ca.pem'))
  t.ok(certificate.verify(new X509Certificate(ca).publicKey))
  t.ok(certificate.checkHost('edge.example'))
  t.ok(certificate.checkIP('127.0.0.1'))
  t.same(certificate.keyUsage, ['1.3.6.1.5.5.7.3.1'])
  t.equal((await cs('edge certificate edge.example --out e1')).exit, 4, 'nothing is replaced')
})

await t.test('an edge starts where no node answers, and stops when it is told to', async (t) => {
  const ran = await cs(
    'edge --data e --http 127.0.0.1:0 --grpc 127.0.0.1:0 --certificate e1.pem --certificate-key e1.key.pem --json',
    { isInterrupted: true },
  )
  t.equal(ran.exit, 0, ran.stderr)
  const [started, stopped] = ran.stdout.split('\n')
  t.match(JSON.parse(started ?? ''), {
    ok: true,
    result: { event: 'started', ready: false, url: /^http:/ },
  })
  t.match(JSON.parse(stopped ?? ''), { ok: true, result: { event: 'stopped' } })
})

await t.test('what is missing on the command line is said', async (t) => {
  const cases = [
    ['edge --data e --witnessed', /--policy/],
    ['edge --data e --grpc 127.0.0.1:0', /edge certificate/],
  ] as const
  for (const [line, sentence] of cases) {
    const { exit, stderr } = await cs(line)
    t.equal(exit, 2, line)
    t.match(stderr, sentence, line)
  }
})
