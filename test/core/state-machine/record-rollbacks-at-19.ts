/**
 * Records test/fixtures/logs/rollbacks-at-19.ndjson: a rollback comes from another cluster after an approver of its
 * target has left the document. The format and the rules of recording are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-rollbacks-at-19.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import { documentOf, follow, usQuorum } from '../../support/state-machine/federation.js'
import { carriedChange } from './federation/rolled-back-source.js'
import { textOfLog } from './record-level-1.js'

export async function recordRollbacks(): Promise<string> {
  const { eu, us, rollBack, bringRollback } = await carriedChange(19)
  const people = documentOf(eu).people.filter(({ person }) => person !== 'bob')
  const carry = [{ from: '/staging/', to: '/staging/' }]
  follow(us, documentOf(eu, { people, carry, since: eu.index }))
  const proof = await rollBack()
  bringRollback(proof, { stood: '24h' })
  const { changeId } = bringRollback(proof)
  for (const by of usQuorum) us.approve(by, changeId)
  return textOfLog(us)
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href)
  writeFileSync('test/fixtures/logs/rollbacks-at-19.ndjson', await recordRollbacks())
