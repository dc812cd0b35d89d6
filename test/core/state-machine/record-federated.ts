/**
 * Records test/fixtures/logs/federated-at-8.ndjson: a cluster at feature level 8 that takes changes from another one,
 * with valid, early, old, forged and reused proofs. The format and the rules are those of record-level-1.ts.
 *
 *   npm run build && node dist/test/core/state-machine/record-federated.js
 */
import { writeFileSync } from 'node:fs'
import { pathToFileURL } from 'node:url'
import {
  bringFields,
  documentOf,
  documentOfEu,
  euHarness,
  follow,
  hourInEu,
  proofOf,
  usQuorum,
  usHarness,
} from '../../support/state-machine/federation.js'
import { textOfLog } from './record-level-1.js'
import { hour } from '../../support/state-machine/harness.js'

export async function recordFederated(): Promise<string> {
  const both = { eu: euHarness(), us: usHarness(hourInEu) }
  const { eu, us } = both
  follow(us, documentOf(eu))
  const changeId = eu.activated({ '/prod/limit': 25 })
  const early = await proofOf(eu, changeId)
  us.propose(bringFields(both, early, { origin: { stood: '1h' } }))
  us.propose(bringFields(both, { ...early, approvals: early.approvals.slice(1) }))
  for (const harness of [eu, us]) harness.tick(hour)
  eu.certify()
  const proof = await proofOf(eu, changeId)
  us.propose(bringFields(both, early))
  const came = us.propose(bringFields(both, proof, { origin: { stood: '1h' } }))
  for (const by of usQuorum) us.approve(by, came.changeId)
  us.propose(bringFields(both, proof))

  const next = await proofOf(eu, eu.activated({ '/prod/limit': 50 }))
  us.propose(bringFields(both, next))
  us.carry({ by: 'uma', set: { [documentOfEu]: null } }, usQuorum)
  us.tick(hour)
  return textOfLog(us)
}

const isMain = import.meta.url === pathToFileURL(process.argv[1] ?? '').href
if (isMain) writeFileSync('test/fixtures/logs/federated-at-8.ndjson', await recordFederated())
