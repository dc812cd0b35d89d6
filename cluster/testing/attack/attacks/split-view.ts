import { sha256Hex } from '../../../../src/core/signing/index.js'
import type { Attack } from '../attack.js'
import { rewritten, type Entries } from '../forged-entries.js'
import { serveForged } from '../forged-log.js'
import type { Notice } from '../notices.js'
import type { StolenKeys } from '../stolen-keys.js'
import type { Target } from '../target.js'

export const splitView: Attack = {
  name: 'split-view',
  what: 'two of three nodes sign a second history for the auditor',
  run: async (record, target) => {
    const { auditor } = target
    const changeId = await target.activate('/prod/payments/refund_eur', 500)
    const { entries } = await target.certified(changeId)
    await auditor.mustFollow(target.logUrlOf('node-1'))
    const keys = await target.stolenKeys('node-1', 'node-2')
    const other = withOtherActor(entries)

    const forged = await serveForged(keys.checkpoint(other), other, target.logUrlOf('node-1'))
    record.action(`signs a second tree of ${other.length} entries, and shows it to an auditor`)
    record.noticed(
      'countersign audit monitor',
      'LOG_CONTRADICTED',
      await auditor.follow(forged.url),
    )
    await forged.close()

    record.action('asks the witness to cosign a second tree of the size that it has cosigned')
    record.noticed('countersign witness', 'HTTP 422', await askWitness(target, keys, changeId))
  },
}

/** Asks the witness to cosign a forged tree. Returns its refusal, or undefined if it cosigns. */
async function askWitness(
  target: Target,
  keys: StolenKeys,
  changeId: string,
): Promise<Notice | undefined> {
  const { witness, origin } = target
  const latest = `${witness.url}/${sha256Hex(Buffer.from(origin))}/checkpoint`
  for (;;) {
    const size = sizeIn(await (await fetch(latest)).text())
    // The log may have grown since it was read.
    const { entries } = await target.certified(changeId, size)
    const other = withOtherActor(entries.slice(0, size))
    const body = `old ${size}\n\n${keys.checkpoint(other)}`
    const answer = await fetch(`${witness.url}/add-checkpoint`, { method: 'POST', body })
    // The cluster had the witness cosign a newer checkpoint first.
    if (answer.status === 409) continue
    if (answer.ok) return undefined
    const says = (await answer.text()).trim()
    const evidence = [...witness.lines.slice(-1), body].join('\n\n')
    return { code: `HTTP ${answer.status}`, says, evidence }
  }
}

const withOtherActor = (entries: Entries) =>
  rewritten(entries, (leaf) => ({ ...leaf, actor: 'mallory' }))

/** Returns the tree size, which is the second line of a checkpoint. */
const sizeIn = (checkpoint: string) => Number(checkpoint.split('\n')[1])
