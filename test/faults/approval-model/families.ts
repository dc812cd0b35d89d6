/** The families of histories, as `npm run model` plays them. Each has seeds of its own. */
import { Coverage, ofReaders, ofStanding, ofTrials } from './coverage.js'
import { entriesByDefault, explore, faultsAt, levelMin } from './explore.js'
import type { Variant } from './generator/dice.js'
import { shrink, tell } from './story.js'
import * as twins from './twins/explore.js'

interface Played {
  readonly entries: number
  readonly refused: number
  readonly deeds: number
  readonly faultKinds: Iterable<string>
  storyOf(kind: string): Promise<string>
}

export interface Family {
  readonly levelMin: number
  readonly historiesByDefault: number
  readonly entriesByDefault: number
  /** What no history has shown yet. */
  readonly missing?: ReadonlySet<string>
  /** The exceptions that no history has needed yet. */
  readonly unneeded?: ReadonlySet<string>
  play(seed: number, level: number, entries: number): Promise<Played>
}

const historiesOfModel = (coverage: Coverage, variant?: Variant): Family => ({
  levelMin,
  historiesByDefault: 2000,
  entriesByDefault,
  missing: coverage.missing,
  unneeded: coverage.unneeded,
  async play(seed, level, entries) {
    const run = await explore(seed, { level, entries, coverage, variant })
    return {
      entries: run.outcomes.length,
      refused: run.outcomes.filter(({ refusal }) => refusal).length,
      deeds: run.outcomes.flatMap(({ deeds }) => deeds).length,
      faultKinds: new Set(faultsAt(run, level).map(({ kind }) => kind)),
      storyOf: async (kind) => tell(await shrink(run, kind, level), kind, level),
    }
  },
})

const approvalHistories = historiesOfModel(new Coverage())
const standingHistories = historiesOfModel(new Coverage(ofStanding), 'standing')
const trialHistories = { ...historiesOfModel(new Coverage(ofTrials), 'trials'), levelMin: 16 }
const readerHistories = { ...historiesOfModel(new Coverage(ofReaders), 'readers'), levelMin: 18 }

const twinHistories: Family = {
  levelMin: twins.levelMin,
  historiesByDefault: 200,
  entriesByDefault: twins.entriesByDefault,
  async play(seed, level, entries) {
    const run = await twins.explore(seed, level, entries)
    return {
      entries: run.outcomes.length,
      refused: run.outcomes.filter((outcome) => outcome !== 'accepted').length,
      deeds: run.answersCompared,
      faultKinds: run.faults.keys(),
      storyOf: async (kind) => twins.tell(await twins.shrink(run, kind), kind),
    }
  },
}

/** Returns the family that one of the words names, or else the ordinary one. */
export function familyNamedIn(words: readonly string[]): Family {
  if (words.includes('--twins')) return twinHistories
  if (words.includes('--readers')) return readerHistories
  if (words.includes('--trials')) return trialHistories
  return words.includes('--standing') ? standingHistories : approvalHistories
}
