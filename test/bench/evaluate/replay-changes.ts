/** Previews labelled changes on a real state machine, so that the analyses get the input that a node gives them. */
import { featureLevelMax, type Op } from '../../../src/core/approval/index.js'
import { invariant } from '../../../src/base/invariant.js'
import { atOnce } from '../../../src/base/steps.js'
import { analysesWith } from '../../../src/server/node/analysis/analyses.js'
import { SecretScanner } from '../../../src/server/node/analysis/analysis-thread.js'
import { assess, type RiskReport, type Subject } from '../../../src/domain/risk/index.js'
import { compareCodeUnits, encodeDetached, type Json } from '../../../src/core/signing/index.js'
import { founders, quorum } from '../../support/state-machine/audit-harness.js'
import { StateMachineHarness, type ProposeFields } from '../../support/state-machine/harness.js'
import { roundsOf, type LabelledChange, type Values } from './labelled-changes.js'

export interface ReportedChange extends LabelledChange {
  readonly report: RiskReport
}

/** An analysis reads only the first values of an environment, so each cluster holds few enough to read them all. */
export const changesPerCluster = 125
/** The old values are imported in changes below these limits. */
const importMax = { paths: 80, characters: 400_000 }

type Write = readonly [path: string, value: Json]

export async function reportOn(
  changes: readonly LabelledChange[],
): Promise<readonly ReportedChange[]> {
  const scanner = new SecretScanner()
  const reported: ReportedChange[] = []
  try {
    for (const [change, subject] of subjectsOf(changes)) {
      const analyses = analysesWith(await scanner.scan(subject.edits))
      reported.push({ ...change, report: assess(subject, analyses, 'evaluate') })
    }
  } finally {
    await scanner.close()
  }
  return reported
}

/** Each change has a folder of its own in one environment. The old values of the other changes are its neighbours. */
function* subjectsOf(
  changes: readonly LabelledChange[],
): Iterable<readonly [LabelledChange, Subject]> {
  const placed = changes.map((change, at) => ({ ...change, folder: `/prod/c${at + 1}` }))
  for (let from = 0; from < placed.length; from += changesPerCluster) {
    const harness = new StateMachineHarness({
      genesis: { featureLevel: featureLevelMax, nodes: founders },
    })
    for (const round of roundsOf(placed.slice(from, from + changesPerCluster))) {
      const old = round.flatMap(({ folder, before }) => writesOf(folder, before))
      for (const writes of importsOf(old)) harness.carry(proposalOf(writes), quorum)
      for (const change of round) {
        const command = harness.proposeCommand(proposalOf(writesOf(change.folder, change.after)))
        const subject = atOnce(harness.machine.reads.proposedSubject(command))
        invariant(subject !== undefined, 'a labelled change can be proposed', { id: change.id })
        yield [change, subject]
      }
    }
  }
}

function writesOf(folder: string, values: Values): readonly Write[] {
  return Object.entries(values).map(([path, value]) => [folder + path, value])
}

function* importsOf(writes: readonly Write[]): Iterable<readonly Write[]> {
  let batch: Write[] = []
  let characters = 0
  for (const write of writes) {
    const size = JSON.stringify(write).length
    const isFull = batch.length === importMax.paths || characters + size > importMax.characters
    if (isFull && batch.length > 0) {
      yield batch
      batch = []
      characters = 0
    }
    batch.push(write)
    characters += size
  }
  if (batch.length > 0) yield batch
}

function proposalOf(writes: readonly Write[]): ProposeFields {
  const parts: Uint8Array[] = []
  const ops = writes
    .toSorted(([a], [b]) => compareCodeUnits(a, b))
    .map(([path, value], at): Op => {
      if (value === null) return { action: 'delete', path }
      const { bytes, ...detached } = encodeDetached(value, at.toString(16).padStart(32, '0'))
      parts.push(bytes)
      return { action: 'put', path, detached }
    })
  return { by: 'alice', title: 'Change the configuration', ops, detached: parts }
}
