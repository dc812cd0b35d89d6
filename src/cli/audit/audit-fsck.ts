import type { Command } from 'commander'
import { shortOrigin } from '../../core/audit/index.js'
import { policyFor } from '../../core/audit/receipt/index.js'
import { toHex } from '../../core/signing/index.js'
import { checkTiles } from '../../server/storage/index.js'
import { resolveMirror, resolveTrustPolicy } from './trust.js'
import {
  accepted,
  cosignatureJson,
  cosignatureLine,
  findingLine,
  mirroredNodes,
  openMirror,
} from '../../tasks/verify-log/index.js'
import type { OpenSession } from '../command-module.js'
import { escapeLine } from '../terminal-text.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[mirror]', 'folder made by `countersign audit monitor` (default: <dir>/mirror)')
    .option('--policy <file>', 'trust policy (default: a majority of the nodes of the cluster)')
    .addHelpText('after', remarks)
    .action(async (named: string | undefined, options: { readonly policy?: string }) => {
      const session = open()
      const { output } = session
      const policy = await resolveTrustPolicy(session, options.policy, { isOnline: false })
      const mirror = await openMirror(resolveMirror(session, named))
      const directory = named ?? mirror.directory
      const { checkpoint, tiles } = mirror
      const signers = policyFor(checkpoint, policy, await mirroredNodes(mirror.directory))
      const { findings, cosignatures } = accepted(mirror, signers, `${directory}/checkpoint`)
      await checkTiles(tiles, checkpoint.root, (entries) => {
        output.progress(`${entries} of ${checkpoint.size} entries checked`)
      })
      const result = {
        origin: checkpoint.origin,
        size: String(checkpoint.size),
        root: toHex(checkpoint.root),
        findings,
        cosignatures: cosignatures.map(cosignatureJson),
      }
      output.result(result, () => [
        `${output.style.green('intact')}  ${escapeLine(directory)}: ${result.size} entries of ${escapeLine(shortOrigin(result.origin))}`,
        ...findings.map(findingLine),
        ...cosignatures.map(cosignatureLine),
      ])
    })
}

const remarks = `
Hashes every entry and tile, and compares the result with the signed root. Names
the first damaged file and exits with 9 (TILES_DAMAGED). Works offline.`
