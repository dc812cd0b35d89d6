/** A period in which no ordinary change to these paths is activated. Stored at `/sys/freezes/<id>`. */
import { fieldText } from '../../../base/refusals/approval-texts.js'
import { features } from '../bodies/features.js'
import { glob } from '../forms/path.js'
import {
  integer,
  invalid,
  itself,
  object,
  oneOf,
  optional,
  required,
  setOf,
  text,
  uniqueListOf,
} from '../forms/shape.js'
import { limits } from '../limits.js'
import type { RuleKind } from './types.js'
import { followsAny, neverWeakens, type DocumentKind } from './document-kind.js'
import type { Glob, Hex16, Ms, Path } from '../types.js'

export interface Freeze {
  readonly paths: readonly Glob[]
  readonly from: Ms
  readonly until: Ms
  readonly stops?: readonly RuleKind[]
  readonly reason: string
}

const freeze = object<Freeze>(
  {
    paths: required(uniqueListOf(glob, itself, { min: 1, max: limits.freezeGlobsMax })),
    from: required(integer()),
    until: required(integer()),
    stops: optional(setOf(oneOf('ordinary', 'rollback', 'emergency'), itself, { min: 1, max: 3 })),
    reason: required(text(limits.freezeReasonBytesMax, { min: 1 })),
  },
  (one, at) => (one.from < one.until ? null : invalid(at, fieldText.freezeOrder)),
)

export const freezeRow: DocumentKind<Freeze | 'deleted'> = {
  path: '/sys/freezes/',
  change: 'freeze',
  level: features.basics,
  check: () => freeze,
  mayDelete: true,
  mayFollow: followsAny,
  weakens: neverWeakens,
}

/** Where detectors write their freeze after they have blamed this change. */
export const freezePathOf = (changeId: Hex16): Path => `/sys/freezes/detected-${changeId}`
