/** A founder's key, genesis file or policy that is slightly wrong is refused with its true cause. */
import { writeFileSync } from 'node:fs'
import path from 'node:path'
import t from 'tap'
import { readPolicy } from '../../../src/cli/policies/read-policy.js'
import {
  genesisPlanIn,
  makeKeyRequest,
  noCluster,
  readPublicKeyFile,
} from '../../../src/tasks/provisioning/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { generateSigner } from '../../../src/core/signing/key-file.js'
import { sshString } from '../../../src/core/signing/ssh/encoding.js'

const folder = t.testdir()

function saved(content: string): string {
  const file = path.join(folder, 'given')
  writeFileSync(file, content)
  return file
}

await t.test('a key', async (t) => {
  const signer = generateSigner()
  const holder = { clusterId: noCluster, person: 'ada', nowMs: 0 }
  const request = await makeKeyRequest(holder, signer, ['approve'])
  const text = JSON.stringify(request, null, 2)
  t.equal((await readPublicKeyFile(saved(text))).keyId, signer.keyId)
  const parts = [Buffer.from('ssh-ed25519'), signer.publicKeySpki.subarray(-32)]
  const blob = Buffer.concat(parts.map(sshString)).toString('base64')
  for (const [content, cause] of [
    ['\n', /given is empty/],
    [`ssh-ed25519 ${blob} ada`, /given is an ssh public key/],
    [blob, /given is an ssh public key/],
    [['```json', text, '```'].join('\n'), /given, line 1: a code fence/],
    [JSON.stringify({ ...request, person: undefined }), /given is not .*: person is missing/],
  ] as const) {
    await t.rejects(readPublicKeyFile(saved(content)), cause)
  }
  const keys = [{ person: 'ada', publicKey: `ssh-ed25519 ${blob}` }]
  await t.rejects(genesisPlanIn({ keys }, folder), /keys\[0\].publicKey is an ssh public key/)
})

await t.test('a policy', async (t) => {
  const read = (fields: Readonly<Record<string, Json>>) => {
    const rules = [{ id: 'a', paths: ['/a'], ...fields }]
    return readPolicy(saved(JSON.stringify({ format: 1, rules })), 'given')
  }
  const windows = (from: string, to: string) => ({
    windows: [{ days: ['mon'], from, to, zone: 'Europe/Berlin' }],
  })
  await t.rejects(read(windows('22:00', '06:00')), /midnight/)
  await t.rejects(read(windows('09:00', '5pm')), /windows\[0\].to must be/)
  await t.resolves(read({ ticket: ['https://t.example/OPS-'] }))
  await t.rejects(read({ ticket: ['https://t.example/OPS-*'] }), /not a wildcard/)
  await t.rejects(readPolicy(saved(''), 'given'), /given: the file is empty/)
})
