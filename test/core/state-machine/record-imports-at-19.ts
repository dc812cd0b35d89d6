/**
 * Records test/fixtures/logs/imports-at-19.ndjson: a change from another cluster leaves a path out, waits for a local
 * secret, and is not approved by its author. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-imports-at-19.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { moveWithSecret, usQuorum } from '../../support/state-machine/federation.js'
import { hour, signerOf } from '../../support/state-machine/harness.js'
import { textOfLog } from './record-level-1.js'

export async function recordImports(): Promise<string> {
  const { us, brought, supply } = await moveWithSecret()
  for (const by of usQuorum) us.approve(by, brought.changeId)
  us.tick(hour)
  supply('courier')
  supply('uma')
  us.apply(us.decisionCommand('approve', 'alice', brought.changeId, {}, signerOf('alice in us')))
  for (const by of usQuorum) us.approve(by, brought.changeId)
  return textOfLog(us)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  writeFileSync('test/fixtures/logs/imports-at-19.ndjson', await recordImports())
