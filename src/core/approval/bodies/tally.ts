/** The shape of a tally: one node's summary of the replicas' reports about a change. */
import type { Refusal } from '../../../base/errors.js'
import {
  hex16,
  hex32,
  id,
  integer,
  invalid,
  object,
  oneOf,
  onlyTrue,
  optional,
  required,
  setOfStrings,
  text,
  type FormCheck,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { Ending, Selection, TallyBody, ReplicaCounts } from '../types.js'
import type { HealthRecord } from '../health-record.js'
import { predates } from './features.js'
import { head } from './propose.js'

const selection = object<Selection>({
  cutPpm: required(integer({ max: 1_000_000 })),
  units: required(
    setOfStrings(text(limits.unitBytesMax, { min: 1 }), { max: limits.selectedUnitsMax }),
  ),
})

const counts = object<ReplicaCounts>({
  reached: required(integer()),
  applied: required(integer()),
  failed: required(integer()),
})

const record = object<HealthRecord>({
  revision: required(integer()),
  units: required(oneOf('well', 'unwell')),
  wellMs: required(integer()),
  unwellMs: required(integer()),
})

const ending = object<Ending>({
  by: required(oneOf('change', 'rollback', 'units', 'loss')),
  changeId: optional(hex16),
  failedWith: required(oneOf('change', 'rollback', 'both')),
})

const fields = {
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
}

function checkVerdict(body: TallyBody): Refusal | null {
  if (body.verdict === 'select' && body.selection === undefined) {
    return invalid('selection', 'is missing')
  }
  if (body.verdict === 'pass' && body.counts.applied === 0) {
    return invalid('counts.applied', 'must be at least 1: no stage passes without a unit')
  }
  if (body.cured && body.verdict !== 'pass') return invalid('cured', 'is only for the verdict pass')
  if (body.ending && body.verdict !== 'recovered') {
    return invalid('ending', 'is only for the verdict recovered')
  }
  if ((body.verdict === 'stood') === (body.record !== undefined)) return null
  return invalid('record', 'must be there for the verdict stood, and for no other')
}

const withRecord = {
  ...fields,
  verdict: required(oneOf('select', 'pass', 'recovered', 'stood')),
  record: optional(record),
}

const tallyWithoutRecord = object<Omit<TallyBody, 'record' | 'cured' | 'ending'>>(
  fields,
  checkVerdict,
)
const tallyWithoutCure = object<Omit<TallyBody, 'cured' | 'ending'>>(withRecord, checkVerdict)

export const tallyBody = object<TallyBody>(
  { ...withRecord, cured: optional(onlyTrue), ending: optional(ending) },
  checkVerdict,
)

/** An earlier level refuses a later field as unknown, as its builds did. */
export function tallyBodyAt(level: number): FormCheck {
  if (predates(level, 'provenPromotions')) return tallyWithoutRecord
  if (predates(level, 'cures') || predates(level, 'incidentEndings')) return tallyWithoutCure
  return tallyBody
}
