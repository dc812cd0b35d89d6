/**
 * An auditor keeps evidence for years, so a folder that an earlier build exported must still verify. The recording is
 * the folder `q1` of ../changes/redact.test.ts, with the genesis file of its cluster.
 */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import t, { type Test } from 'tap'
import { repositoryRoot } from '../../support/repository.js'
import { run, type Ran } from '../terminal.js'

interface Recording {
  readonly 'genesis.json': string
  readonly evidence: Readonly<Record<string, string>>
}

const file = path.join(repositoryRoot, 'test/fixtures/folders/evidence-with-redaction.json.gz')
const recording = JSON.parse(String(gunzipSync(await readFile(file)))) as Recording

function verify(t: Test, evidence: Recording['evidence']): Promise<Ran> {
  const workingDirectory = t.testdir({ ...recording, evidence })
  const line = ['audit', 'verify', 'evidence', '--genesis=genesis.json', '--json']
  return run(line, { workingDirectory })
}

await t.test('evidence with a redaction verifies', async (t) => {
  t.match(recording.evidence['differences.csv'], '(redacted)')
  t.match((await verify(t, recording.evidence)).json, { ok: true })
})

await t.test('it does not verify without the receipt of the redaction', async (t) => {
  const [first = '', ...rest] = (recording.evidence['proof.jsonl'] ?? '').split('\n')
  const head = JSON.stringify({ ...(JSON.parse(first) as object), redactions: [] })
  const evidence = { ...recording.evidence, 'proof.jsonl': [head, ...rest].join('\n') }
  t.match((await verify(t, evidence)).json.error, { code: /^PROOF_/ })
})
