/** Runs attacks one after the other and gives a verdict on each. */
import { mkdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import type { Narrator } from '../harness/narrator.js'
import { CannotRun, type Attack } from './attack.js'
import { AttackRecord, type AttackerAction } from './attack-record.js'
import type { Target } from './target.js'

export type Verdict = 'noticed' | 'failed' | 'not staged'

export interface AttackResult {
  readonly attack: string
  readonly verdict: Verdict
  /** The observer that missed an action, or the error that ended the attack. Undefined if all was detected. */
  readonly why: string | undefined
  readonly deeds: readonly AttackerAction[]
  /** The folder with one file for each notice. */
  readonly evidence: string | undefined
  readonly seconds: number
}

export interface RunOptions {
  readonly narrator: Narrator
  /** Called for the first attack, and again after an attack that failed or spoiled the cluster. */
  readonly openTarget: () => Promise<Target>
  /** The folder for the evidence of all attacks. */
  readonly folder: string
  readonly signal: AbortSignal
  /** How long an observer may take to detect an action. */
  readonly noticeWithinMs?: number
}

export async function runAttacks(
  attacks: readonly Attack[],
  options: RunOptions,
): Promise<readonly AttackResult[]> {
  const results: AttackResult[] = []
  let target: Target | undefined
  try {
    for (const attack of attacks) {
      if (options.signal.aborted) break
      options.narrator.scene(`${attack.name}: ${attack.what}`)
      const onTarget = async () => (target ??= await options.openTarget())
      const result = await runAttack(attack, onTarget, options)
      results.push(result)
      await target?.endAttack()
      if (result.verdict === 'noticed' && attack.spoilsTarget !== true) continue
      if (result.verdict === 'failed' && target !== undefined) {
        // Only the nodes' logs can show why an action went undetected.
        const folder = path.join(options.folder, attack.name)
        await target.keepLogs(folder)
        options.narrator.report(`node logs: ${folder}`)
      }
      await target?.close()
      target = undefined
    }
  } finally {
    await target?.close()
  }
  return results
}

async function runAttack(
  attack: Attack,
  onTarget: () => Promise<Target>,
  { narrator, folder, noticeWithinMs }: RunOptions,
): Promise<AttackResult> {
  const startedMs = performance.now()
  const record = new AttackRecord(narrator, noticeWithinMs)
  const settled = async (verdict: Verdict, why?: string): Promise<AttackResult> => {
    const evidence = await keepEvidence(path.join(folder, attack.name), record.deeds)
    if (evidence !== undefined) narrator.report(`evidence: ${evidence}`)
    const seconds = Math.round((performance.now() - startedMs) / 100) / 10
    return { attack: attack.name, verdict, why, deeds: record.deeds, evidence, seconds }
  }
  try {
    await attack.run(record, await onTarget())
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    if (error instanceof CannotRun) {
      narrator.report(`not staged: ${why}`)
      return await settled('not staged', why)
    }
    narrator.expect(false, 'BROKEN', why)
    return await settled('failed', why)
  }
  const silent = record.deeds.filter(({ noticed, outcome }) => noticed.length === 0 && !outcome)
  const failures = [...record.failures, ...silent.map(({ what }) => `nobody noticed: ${what}`)]
  if (record.deeds.length === 0) failures.push('nothing was done')
  const showsLimit = record.deeds.some(({ outcome }) => outcome === 'limit')
  if (showsLimit !== (attack.showsLimit ?? false)) failures.push('`showsLimit` is wrong')
  return settled(failures.length === 0 ? 'noticed' : 'failed', failures.join('; ') || undefined)
}

/** Writes a file for each notice. Returns the folder, or undefined if there was no notice. */
async function keepEvidence(
  folder: string,
  deeds: readonly AttackerAction[],
): Promise<string | undefined> {
  const notices = deeds.flatMap(({ what, noticed }) => noticed.map((each) => ({ what, ...each })))
  if (notices.length === 0) return undefined
  await mkdir(folder, { recursive: true })
  for (const [n, { what, by, code, says, evidence }] of notices.entries()) {
    const name = `${n + 1}-${by}-${code}`.replace(/[^\w.-]+/g, '-')
    const text = `attacker  ${what}\nobserver  ${by}\nsays      ${code}: ${says}\n\n${evidence.trimEnd()}\n`
    await writeFile(path.join(folder, `${name}.txt`), text)
  }
  return folder
}
