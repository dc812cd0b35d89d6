/**
 * Records test/fixtures/logs/followed-at-19.ndjson: a change comes from a cluster that has replaced all nodes in its
 * document. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-followed-at-19.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { bringFields, usQuorum } from '../../support/state-machine/federation.js'
import { renewedSource } from './federation/renewed-source.js'
import { textOfLog } from './record-level-1.js'

export async function recordFollowed(): Promise<string> {
  const { eu, us, excerpt, handovers } = await renewedSource(19)
  for (const some of [[], handovers.slice(-2)])
    us.propose(bringFields({ eu, us }, { ...excerpt, handovers: some }))
  const { changeId } = us.propose(bringFields({ eu, us }, { ...excerpt, handovers }))
  for (const by of usQuorum) us.approve(by, changeId)
  return textOfLog(us)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  writeFileSync('test/fixtures/logs/followed-at-19.ndjson', await recordFollowed())
