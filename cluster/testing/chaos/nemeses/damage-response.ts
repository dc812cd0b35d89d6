/**
 * Starts a node on a damaged file, and checks its response against docs/decisions/075-history-lies-on-the-disk.md.
 *
 * The start itself must find the damage, unless the file is a large snapshot or belongs to a large state. Then a read or
 * the background check must find it: the node exits with STORE_DAMAGED, and its next start repairs it.
 */
import { errorTable } from '../../../../src/base/error-table.js'
import type { NodeProcess } from '../../../../src/tasks/provisioning/launcher/index.js'
import { waitFor } from '../nemesis.js'

export interface DamagedNode {
  readonly node: Pick<NodeProcess, 'id' | 'isRunning' | 'log' | 'exited' | 'ready'>
  readonly start: () => Promise<void>
  /** Names the damage in an error. */
  readonly damage: string
  /** The texts that the node logs when a start repairs this damage, in order. */
  readonly repairTexts: readonly string[]
  readonly isCheckedAtStart: boolean
  /** False once a compaction or a newer snapshot has replaced the file. */
  readonly isFileThere: () => Promise<boolean>
  readonly withinMs: number
}

export type DamageResponse = 'repaired at the start' | 'repaired after an exit' | 'replaced unread'

/** Some damage crashes the process inside LevelDB. After this many crashes, a start checks all tables. */
const crashesMax = 3
const crashSignals: readonly (string | null)[] = ['SIGABRT', 'SIGSEGV', 'SIGBUS']
const verifiedText = '"msg":"state files verified"'

/** Throws if the node responds in any other way. */
export async function startOnDamage(damaged: DamagedNode): Promise<DamageResponse> {
  const { node, damage, repairTexts, isFileThere, withinMs } = damaged
  if (damaged.isCheckedAtStart) {
    await expectRepair(damaged, await start(damaged))
    return 'repaired at the start'
  }
  for (let crashes = 0; ; crashes += 1) {
    const hasLogged = await start(damaged)
    const isRepairing = () => hasLogged(repairTexts.slice(0, 1))
    await waitFor(
      `${node.id} never checked its files after this: ${damage}`,
      withinMs,
      () => !node.isRunning || isRepairing() || hasLogged([verifiedText]),
    )
    if (isRepairing()) {
      await expectRepair(damaged, hasLogged)
      return 'repaired at the start'
    }
    if (node.isRunning) {
      if (await isFileThere())
        throw new Error(`${node.id} verified its files despite this: ${damage}`)
      return 'replaced unread'
    }
    const { code, signal } = await node.exited()
    if (code === errorTable.STORE_DAMAGED.exit && hasLogged(['STORE_DAMAGED'])) break
    if (!crashSignals.includes(signal) || crashes === crashesMax) {
      throw new Error(
        `${node.id} ended with ${signal ?? `exit code ${code}`} after this: ${damage}`,
      )
    }
  }
  // A compaction may have copied the damage into an index, which a start derives again without a message.
  const expected = (await isFileThere()) ? repairTexts : []
  await expectRepair({ ...damaged, repairTexts: expected }, await start(damaged))
  return 'repaired after an exit'
}

/** Reports whether the node has logged these texts, in this order, since it was started. */
type HasLogged = (texts: readonly string[]) => boolean

async function start(damaged: DamagedNode): Promise<HasLogged> {
  const { node } = damaged
  const lengthBefore = node.log().length
  await damaged.start()
  return (texts) => {
    const log = node.log()
    let from = lengthBefore
    return texts.every((text) => (from = log.indexOf(text, from)) >= 0)
  }
}

async function expectRepair(
  { node, damage, repairTexts, withinMs }: DamagedNode,
  hasLogged: HasLogged,
): Promise<void> {
  await node.ready(withinMs)
  const sentence = `${node.id} never logged ${repairTexts.join(' and ')} after this: ${damage}`
  await waitFor(sentence, withinMs, () => hasLogged(repairTexts))
  if (!node.isRunning) throw new Error(`${node.id} ended after it repaired this: ${damage}`)
}
