/** The shape of a tally: one node's summary of the units' reports about a change. */
import {
  hex16,
  hex32,
  id,
  integer,
  invalid,
  object,
  oneOf,
  optional,
  required,
  setOfStrings,
  text,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { Selection, TallyBody, UnitCounts } from '../types.js'
import { head } from './propose.js'

const selection = object<Selection>({
  cutPpm: required(integer({ max: 1_000_000 })),
  units: required(
    setOfStrings(text(limits.unitBytesMax, { min: 1 }), { max: limits.selectedUnitsMax }),
  ),
})

const counts = object<UnitCounts>({
  reached: required(integer()),
  applied: required(integer()),
  failed: required(integer()),
})

export const tallyBody = object<TallyBody>(
  {
    ...head,
    person: required(id),
    changeId: required(hex16),
    contentDigest: required(hex32),
    stage: required(integer({ max: limits.stagesMax - 1 })),
    verdict: required(oneOf('select', 'pass', 'recovered')),
    selection: optional(selection),
    counts: required(counts),
    since: required(integer()),
    harmedAt: optional(integer()),
  },
  (body) => {
    if (body.verdict === 'select' && body.selection === undefined) {
      return invalid('selection', 'is missing')
    }
    if (body.verdict === 'pass' && body.counts.applied === 0) {
      return invalid('counts.applied', 'must be at least 1: no stage passes without a unit')
    }
    return null
  },
)
