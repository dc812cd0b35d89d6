/** Every signature of a command passes here, so no command can sign a message in a dry run, or propose without offering one. */
import { invariant } from '../base/invariant.js'
import { checkingSigner } from '../client/changes/checking-signer.js'
import { signerFor } from '../client/changes/drill.js'
import type { ClusterDirectory } from '../client/api/index.js'
import { payloadWord, type AsyncSigner } from '../core/signing/index.js'
import { DryRunEnd } from './dry-run.js'

export function guardedSigner(
  cluster: Pick<ClusterDirectory, 'restores'>,
  signer: AsyncSigner,
  { isDryRun, mayPropose }: Readonly<Record<'isDryRun' | 'mayPropose', boolean>>,
): AsyncSigner {
  return checkingSigner(signerFor(cluster, signer), (type = '') => {
    // A preview has no word, so no node takes it as a message.
    const word = payloadWord(type)
    if (isDryRun && word !== null && word !== 'read') throw new DryRunEnd()
    invariant(
      mayPropose || word !== 'propose',
      'A command that proposes must be marked with `proposing` in the command table.',
    )
  })
}
