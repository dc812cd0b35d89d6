/** Another real cluster, in which a value is active at each path, and the proofs of that. */
import { renderExcerpt } from '../../../../src/core/audit/receipt/index.js'
import { encodeDetached } from '../../../../src/core/signing/index.js'
import { documentOf, euHarness, proofOf } from '../../../support/state-machine/federation.js'
import { day } from '../../../support/state-machine/harness.js'
import { shopPaths, valueFromAbroad } from '../world.js'

interface Proof {
  readonly origin: object
  readonly bytes: Uint8Array
}

const eu = euHarness()
const changes = new Map(shopPaths.map((path) => [path, eu.activated({ [path]: valueFromAbroad })]))
// A proof must be recent, so these are certified after every history has ended.
eu.tick(5 * day)
eu.activated({ '/prod/later': 1 })

const proofs = new Map<string, Proof>()
for (const [path, changeId] of changes) {
  const { digest, bytes } = encodeDetached(
    renderExcerpt(await proofOf(eu, changeId)),
    '22'.repeat(16),
  )
  proofs.set(path, {
    origin: { changeId, contentDigest: eu.change(changeId).contentDigest, proofDigest: digest },
    bytes,
  })
}

export const abroad = { document: documentOf(eu), proofs }
