import { decodeGenesis } from '../../approval/index.js'
import { createMachine } from '../../state-machine/index.js'
import { encodeVerifierKey, noteKeyTypes, verifierKey } from '../../signing/index.js'
import { badInput } from '../../base/failures.js'
import { readJsonBytes } from '../../formats/index.js'

/** Returns one verifier key per node, each named after the log's origin. Throws INPUT_INVALID. */
export async function readLogKeys(genesisFile: string): Promise<readonly string[]> {
  const decoded = decodeGenesis(await readJsonBytes(genesisFile))
  if (decoded.kind === 'refused') throw badInput(`${genesisFile}: ${decoded.refusal.message}`)
  const audit = createMachine(decoded.genesis, decoded.clusterId).audit()
  if (audit === null) {
    throw badInput(
      `${genesisFile}: this cluster was founded without an audit log (before feature level 3).`,
      'Give the log keys of its nodes with --log.',
    )
  }
  return audit.keys.map(({ logKey }) =>
    encodeVerifierKey(verifierKey(audit.origin, noteKeyTypes.ed25519, logKey)),
  )
}
