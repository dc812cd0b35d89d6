/** The output of `npm run mutants`: a short result per mutant, and a summary line. */
import { isCaught, type MutantResult } from './hunt.js'

/** `seeds` is the number of seeds requested per mutant. */
export function textOf(hunted: MutantResult, seeds: number): string {
  const { mutant, notHunted, scenarios, scenarioSeconds, seed, seedsRan, seedSeconds } = hunted
  if (notHunted !== null) return `${mutant.name}: NOT HUNTED\n    ${notHunted}`
  const by = [
    ...(scenarios.length > 0 ? [`scenario ${scenarios.join(', ')} in ${scenarioSeconds} s`] : []),
    ...(seed === null ? [] : [`seed ${seed} in ${seedSeconds} s`]),
  ].join(' and ')
  return [
    `${mutant.name}: ${isCaught(hunted) ? `caught by ${by}` : 'SURVIVES'}`,
    ...(hunted.cutShort ? [`    CUT SHORT: ${seedsRan} of ${seeds} seeds ran`] : []),
    ...(hunted.sentence === '' ? [] : [`    ${hunted.sentence}`]),
  ].join('\n')
}

export function jsonOf({ mutant, ...rest }: MutantResult): string {
  return JSON.stringify({ name: mutant.name, file: mutant.file, ...rest })
}

export function summaryOf(
  hunted: readonly MutantResult[],
  { seeds, json }: { readonly seeds: number; readonly json: boolean },
): string {
  const namesOf = (which: (each: MutantResult) => boolean): readonly string[] =>
    hunted.filter(which).map(({ mutant }) => mutant.name)
  const notHunted = namesOf((each) => each.notHunted !== null)
  const survivors = namesOf((each) => each.notHunted === null && !isCaught(each))
  const cutShort = namesOf((each) => each.cutShort)
  if (json) {
    const mutants = hunted.length
    return JSON.stringify({ summary: { mutants, survivors, notHunted, cutShort } })
  }
  const bySeeds = hunted.filter(({ seed }) => seed !== null).length
  return [
    `${hunted.length} mutants, ${survivors.length} survive`,
    ...(notHunted.length === 0 ? [] : [`${notHunted.length} NOT HUNTED`]),
    ...(seeds === 0 ? [] : [`${bySeeds} fail a seed of the simulator as well`]),
    ...(cutShort.length === 0 ? [] : [`seeds CUT SHORT for ${cutShort.join(', ')}`]),
  ].join('; ')
}
