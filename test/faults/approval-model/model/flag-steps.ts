/** A step of a flag alters only the share in a value that a quorum has signed, which is its base. */
import { plain, spellsOut } from './choices.js'
import { isRollingOut, isUnratified, type Case, type Write } from './ledger.js'
import { isSame, type Json, type Objections, type Standing } from './terms.js'

const isList = (value: Json): value is readonly Json[] => Array.isArray(value)

/** The flags of these histories have no rule but their share. */
export const withShare = (flag: Json | undefined, variant: string, percent: number): Json => ({
  ...(typeof flag === 'object' && !isList(flag) && flag),
  rules: [{ percent, variant }],
})

/** Looks past choices, and past changes that were undone beneath them. */
export function baseOf(path: string, write: Write | undefined): Write | undefined {
  const source = write?.restsOn
  const own = source?.writes.get(path)
  if (write?.isVoid === true) return baseOf(path, write.previous)
  const isOver = source?.isOver === true && source.kept?.includes(path) !== true
  const isPassed = source?.uses?.terms.choices !== undefined || own?.isVoid === true || isOver
  return isPassed ? baseOf(path, own?.previous) : write
}

export function* checkStep({ ledger, change, written }: Case, terms: Standing): Objections {
  for (const steps of terms.choices?.flat() ?? []) {
    const { path } = steps
    const value = plain(written[path])
    if (!('percents' in steps) || typeof value !== 'object') continue
    if (!spellsOut(terms, written)) continue
    const base = baseOf(path, ledger.writes.get(path))
    const flag = plain(base?.content)
    if (!steps.percents.some((percent) => isSame(value, withShare(flag, steps.variant, percent))))
      yield ['step with rules that nobody signed', path]
    const source = base?.restsOn
    const isTemporary = source?.proposal.lasts !== undefined && source.kept?.includes(path) !== true
    const isNew = !base?.previous?.content && change.proposal.stages === undefined
    if (isTemporary || isUnratified(source) || (isRollingOut(source) && !isNew))
      yield ['step gives its base more than it had', path]
    change.stepBase = base
  }
}
