/** The shape of a check's result, and of the text and link that come with it as a detached part. */
import type { Refusal } from '../../../base/errors.js'
import type { Json } from '../../signing/json.js'
import { path } from '../forms/path.js'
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
  within,
  type FormCheck,
  type FieldsOf,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { CheckBody, CheckReport } from '../types.js'
import { predates } from './features.js'
import { head } from './propose.js'

const pathOrRoot: FormCheck = (value, at) => (value === '/' ? null : path(value, at))

const plainFields: FieldsOf<Omit<CheckBody, 'program' | 'awaits' | 'interim'>> = {
  ...head,
  person: required(id),
  changeId: required(hex16),
  revision: required(integer({ min: 1 })),
  contentDigest: required(hex32),
  name: required(id),
  outcome: required(oneOf('pass', 'fail')),
  attempt: required(integer({ min: 1 })),
  basedOn: required(integer()),
  reads: optional(setOfStrings(pathOrRoot, { min: 1, max: limits.checkReadsMax })),
  rollbackPlan: optional(oneOf('checked')),
  choices: optional(oneOf('checked')),
  reportDigest: optional(hex32),
}

const resultBeforeTrials = object(plainFields)

export const checkResultBody = object<CheckBody>(
  {
    ...plainFields,
    outcome: required(oneOf('pass', 'fail', 'inconclusive')),
    program: optional(id),
    awaits: optional(setOfStrings(id, { min: 1, max: limits.trialProgramsMax })),
    interim: optional(onlyTrue),
  },
  checkOutcome,
)

/** An earlier level refuses an outcome in the words of its builds. */
export function checkResultBodyAt(level: number): FormCheck {
  return predates(level, 'trials') ? resultBeforeTrials : checkResultBody
}

/** Only a trial can be inconclusive. */
function checkOutcome(
  { outcome, program, awaits, interim }: CheckBody,
  at: string,
): Refusal | null {
  if (awaits !== undefined && (program === undefined || outcome !== 'pass'))
    return invalid(within(at, 'awaits'), 'is only for the pass of a trial')
  if (interim && outcome !== 'inconclusive')
    return invalid(within(at, 'interim'), 'is only for the outcome inconclusive')
  return program === undefined ? oneOf('pass', 'fail')(outcome, within(at, 'outcome')) : null
}

/**
 * A host without a user name, which could pose as another host, and then the characters of RFC 3986. It does not use
 * `URL`, whose parser differs between versions of Node.js.
 */
const linkForm = /^https?:\/\/[A-Za-z0-9[][\w.:[\]-]*(?:[/?#][\w.~:/?#[\]@!$&'()*+,;=%-]*)?$/

const linkText = text(limits.checkLinkBytesMax)

const link: FormCheck = (value, at) =>
  linkText(value, at) ??
  (linkForm.test(value as string)
    ? null
    : invalid(at, 'must be an http or https URL, percent-encoded and without a user name'))

const report = object<CheckReport>({
  text: optional(text(limits.checkTextBytesMax, { min: 1 })),
  link: optional(link),
})

/** Fails with BODY_INVALID and the field. */
export function validateCheckReport(value: Json): Refusal | null {
  return report(value, 'report')
}
