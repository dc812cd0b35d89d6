/** The totals of a soak, read from the JSON output of its parts. */

export interface Figures {
  seeds: number
  virtualHours: number
  /** Simulated crashes, partitions, disk and clock faults. Faults of single messages are in `messageFaults`. */
  faults: number
  messageFaults: number
  /** How often each of the simulation's rare paths was taken. */
  readonly sites: Map<string, number>
  nemesesPassed: number
  /** Faults injected into real processes. */
  strikes: number
  /** Real processes that were killed. */
  kills: number
  /** Client operations against real processes, whether they succeeded, failed or timed out. */
  operations: number
  mutants: number
  readonly surviving: string[]
  worlds: number
  /** The crash points and corrupted files that the disk tests tried. */
  diskPoints: number
}

export function noFigures(): Figures {
  return {
    seeds: 0,
    virtualHours: 0,
    faults: 0,
    messageFaults: 0,
    sites: new Map(),
    nemesesPassed: 0,
    strikes: 0,
    kills: 0,
    operations: 0,
    mutants: 0,
    surviving: [],
    worlds: 0,
    diskPoints: 0,
  }
}

/** Adds one line of a part's output to the figures, and returns a short summary of it. */
export type Reader = (line: string, figures: Figures) => string

interface SimulationLine {
  readonly seeds: number
  readonly failures: number
  readonly virtualHours: number
  readonly faults: Readonly<Record<string, number>>
  readonly sites: Readonly<Record<string, number>>
}

export const readSimulation: Reader = (line, figures) => {
  const { seeds, failures, virtualHours, faults, sites } = JSON.parse(line) as SimulationLine
  figures.seeds += seeds
  figures.virtualHours += virtualHours
  const { message = 0, ...others } = faults
  const sum = Object.values(others).reduce((total, count) => total + count, 0)
  figures.faults += sum
  figures.messageFaults += message
  for (const [name, count] of Object.entries(sites)) {
    figures.sites.set(name, (figures.sites.get(name) ?? 0) + count)
  }
  return `${seeds} seeds, ${virtualHours.toFixed(1)} virtual hours, ${sum} faults and ${message} of single messages, ${failures} failed`
}

interface ChaosLine {
  readonly verdict: string
  readonly why?: string
  readonly strikes?: number
  readonly kills?: number
  readonly counts?: { readonly ok: number; readonly fail: number; readonly info: number }
  readonly checks?: readonly { readonly name: string; readonly holds: boolean }[]
}

export const readChaos: Reader = (line, figures) => {
  const { verdict, why, strikes = 0, kills = 0, counts, checks } = JSON.parse(line) as ChaosLine
  const { ok, fail, info } = counts ?? { ok: 0, fail: 0, info: 0 }
  if (verdict === 'passed') figures.nemesesPassed += 1
  figures.strikes += strikes
  figures.kills += kills
  figures.operations += ok + fail + info
  const broken = (checks ?? []).filter(({ holds }) => !holds).map(({ name }) => name)
  return [
    `${verdict}: ${strikes} strikes, ${ok + fail + info} operations`,
    ...(kills === 0 ? [] : [`${kills} kills`]),
    ...(why === undefined ? [] : [why.split('\n', 1)[0] ?? '']),
    ...(broken.length === 0 ? [] : [`broken: ${broken.join(', ')}`]),
  ].join(', ')
}

interface MutantLine {
  /** Present only on the last line. */
  readonly summary?: { readonly cutShort: readonly string[] }
  readonly name: string
  readonly scenarios: readonly number[]
  readonly seed: number | null
}

export const readMutant: Reader = (line, figures) => {
  const { summary, name, scenarios, seed } = JSON.parse(line) as MutantLine
  if (summary === undefined) {
    figures.mutants += 1
    if (scenarios.length === 0 && seed === null) figures.surviving.push(name)
  }
  const caught = figures.mutants - figures.surviving.length
  const cutShort = summary?.cutShort.length ?? 0
  const short = cutShort === 0 ? '' : `, the seeds of ${cutShort} cut short`
  return `${caught} of ${figures.mutants} caught${short}`
}

export const readSearch: Reader = (line, figures) => {
  const { worlds, faults } = JSON.parse(line) as {
    readonly worlds: number
    readonly faults: number
  }
  figures.worlds += worlds
  return `${worlds} worlds, ${faults} faults found`
}

export const readDisks: Reader = (line, figures) => {
  const { points, failures } = JSON.parse(line) as {
    readonly points: number
    readonly failures: readonly string[]
  }
  figures.diskPoints += points
  return `${points} points, ${failures.length} failed`
}
