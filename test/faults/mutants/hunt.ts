/** Runs the scenarios and the simulator against one mutant. */
import type { Mutant } from './mutant.js'
import type { RunOutput, Sandbox } from './sandbox.js'

export interface MutantResult {
  readonly mutant: Mutant
  /** Why the mutant could not be tested, or null if it was. */
  readonly notHunted: string | null
  /** The numbers of the failed scenarios, ascending and without duplicates. */
  readonly scenarios: readonly number[]
  readonly scenarioSeconds: number
  /** The first simulator seed that failed, or null if none did. */
  readonly seed: number | null
  readonly seedsRan: number
  readonly seedSeconds: number
  /** True if no seed failed and fewer ran than requested. */
  readonly cutShort: boolean
  /** The message of the first failure. */
  readonly sentence: string
}

export interface HuntOptions {
  /** Simulator seeds per mutant. With 0 only the scenarios run, which does not count as cut short. */
  readonly seeds: number
  /** Finds every failing scenario instead of stopping at the first. */
  readonly all: boolean
}

const scenariosMsMax = 180_000
/** No seed starts after this time. A running seed gets as long again to finish. */
const seedsSecondsMax = 45

/** The part of a {@link Sandbox} that testing a mutant needs. */
export type MutantSandbox = Pick<Sandbox, 'plant' | 'restore' | 'run'>

export function isCaught(hunted: MutantResult): boolean {
  return hunted.scenarios.length > 0 || hunted.seed !== null
}

/** Returns the result for a mutant that could not be tested. It never counts as caught. */
export function notHunted(mutant: Mutant, why: string): MutantResult {
  return {
    mutant,
    notHunted: why,
    scenarios: [],
    scenarioSeconds: 0,
    seed: null,
    seedsRan: 0,
    seedSeconds: 0,
    cutShort: false,
    sentence: '',
  }
}

/** Never rejects, so that one untestable mutant does not stop the others. */
export async function hunt(
  sandbox: MutantSandbox,
  mutant: Mutant,
  options: HuntOptions,
): Promise<MutantResult> {
  try {
    return await huntPlanted(sandbox, mutant, options)
  } catch (thrown) {
    return notHunted(mutant, messageOf(thrown))
  }
}

async function huntPlanted(
  sandbox: MutantSandbox,
  mutant: Mutant,
  options: HuntOptions,
): Promise<MutantResult> {
  sandbox.plant(mutant)
  try {
    const scenariosFromMs = performance.now()
    const scenarios = failedScenarios(
      await sandbox.run(
        'test/faults/scenarios/main.js',
        options.all ? ['--json'] : ['--json', '--first'],
        scenariosMsMax,
      ),
    )
    const scenarioSeconds = secondsSince(scenariosFromMs)
    const seedsFromMs = performance.now()
    const seeds = await failedSeed(sandbox, mutant, options)
    return {
      mutant,
      notHunted: null,
      scenarios: scenarios.numbers,
      scenarioSeconds,
      seed: seeds.seed,
      seedsRan: seeds.ran,
      seedSeconds: secondsSince(seedsFromMs),
      cutShort: seeds.seed === null && seeds.ran < options.seeds,
      sentence: scenarios.sentence || seeds.sentence,
    }
  } finally {
    sandbox.restore(mutant)
  }
}

function secondsSince(startedMs: number): number {
  return Math.round((performance.now() - startedMs) / 100) / 10
}

/**
 * Runs the scenarios without a mutant, and returns the failure or null. If they fail here, catching a mutant proves
 * nothing.
 */
export async function baseline(sandbox: MutantSandbox): Promise<string | null> {
  try {
    const ran = await sandbox.run('test/faults/scenarios/main.js', ['--json'], scenariosMsMax)
    const { numbers, sentence } = failedScenarios(ran)
    return numbers.length === 0 ? null : `scenarios ${numbers.join(', ')}: ${sentence}`
  } catch (thrown) {
    return messageOf(thrown)
  }
}

function messageOf(thrown: unknown): string {
  return thrown instanceof Error ? thrown.message : String(thrown)
}

interface ScenarioLine {
  readonly number: number
  readonly failure: string | null
}

/** The summary on the last line of the output. */
interface ScenarioSum {
  readonly passed: number
  readonly failed: number
}

function failedScenarios(ran: RunOutput): {
  readonly numbers: readonly number[]
  readonly sentence: string
} {
  const lines = ran.stdout
    .split('\n')
    .filter((line) => line.startsWith('{'))
    .map((line) => JSON.parse(line) as ScenarioLine | ScenarioSum)
    .filter((line) => 'number' in line)
  const failed = lines.filter(({ failure }) => failure !== null)
  const numbers = [...new Set(failed.map(({ number }) => number))].sort((a, b) => a - b)
  if (ran.exitCode !== 0 && failed.length === 0) {
    // The program failed to load or to finish. That is not a failed scenario and proves nothing.
    throw new Error(ran.timedOut ? 'the scenarios do not end' : lastLine(ran.stderr))
  }
  return { numbers, sentence: shortened(failed[0]?.failure ?? '') }
}

interface SeedLine {
  readonly seed: number
  readonly failure: string | null
}

async function failedSeed(
  sandbox: MutantSandbox,
  mutant: Mutant,
  { seeds }: HuntOptions,
): Promise<{ readonly seed: number | null; readonly ran: number; readonly sentence: string }> {
  if (seeds === 0) return { seed: null, ran: 0, sentence: '' }
  const level = mutant.level ?? 'core'
  const args = ['--level', level, '--count', String(seeds), '--seconds', String(seedsSecondsMax)]
  const ran = await sandbox.run('test/faults/mutants/seeds.js', args, 2 * seedsSecondsMax * 1000)
  if (ran.exitCode !== 0 && !ran.timedOut) {
    throw new Error(`the simulator did not run: ${lastLine(ran.stderr)}`)
  }
  const lines = ran.stdout
    .split('\n')
    .filter((line) => line.endsWith('}'))
    .map((line) => JSON.parse(line) as SeedLine)
  const failed = lines.find(({ failure }) => failure !== null)
  return {
    seed: failed?.seed ?? null,
    ran: lines.length,
    sentence: shortened(failed?.failure ?? ''),
  }
}

/** Keeps the first two lines, which name the statement and say what failed. */
function shortened(failure: string): string {
  return failure.split('\n').slice(0, 2).join(' ').replaceAll(/\s+/g, ' ').slice(0, 200)
}

function lastLine(text: string): string {
  return (
    text
      .split('\n')
      .filter((line) => /Error/.test(line))
      .at(-1) ?? text.trim().slice(-200)
  )
}
