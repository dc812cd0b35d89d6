/** The wording of freezes and of read restrictions. A new one only restricts, so it weakens nothing. */
import type { Freeze } from '../../../core/approval/documents/freeze.js'
import type { Readers, RuleKind } from '../../../core/approval/documents/types.js'
import type { Glob, Ms } from '../../../core/approval/types.js'
import {
  compareFields,
  names,
  quoted,
  type FieldWording,
  type Sides,
  type Wording,
} from './compare-fields.js'
import type { Globs } from './globs.js'
import {
  clause,
  listed,
  unmarked,
  type Clause,
  type DescriptionContext,
  type Weakening,
} from './sentence.js'

/** For the globs that a document applies to. A path that leaves them is no longer protected. */
export function covered(
  verb: string,
  weakens: Weakening,
  globs: Globs,
): FieldWording<readonly Glob[]> {
  return (before, after, sides) =>
    names(
      (text) => clause(`${verb} ${text}`),
      (text, removed) =>
        globs.outside(removed, after ?? []).length === 0
          ? clause(`no longer names ${text}, which its other paths cover`)
          : clause(`no longer ${verb} ${text}`, weakens),
    )(before, after, sides)
}

const kinds = {
  ordinary: 'ordinary changes',
  rollback: 'proposed rollbacks',
  emergency: 'emergencies',
}

const kindsText = (list: readonly string[]): string =>
  listed(list.map((kind) => kinds[kind as RuleKind]))

const stops = names(
  (_text, added) => clause(`blocks ${kindsText(added)}`),
  (_text, removed) => clause(`no longer blocks ${kindsText(removed)}`, 'freeze'),
)

export function describeFreeze(
  { before, after }: Sides<Freeze>,
  { timeText }: DescriptionContext,
  globs: Globs,
): readonly Clause[] {
  if (after === undefined) {
    const { paths = [], until = 0 } = before ?? {}
    return [clause(`is lifted. It froze ${listed(paths)} until ${timeText(until)}`, 'freeze')]
  }
  const time =
    (verb: string, looser: 'earlier' | 'later'): FieldWording<Ms> =>
    (old, now = 0) => {
      if (old === undefined) return [clause(`${verb} at ${timeText(now)}`)]
      const way = now < old ? 'earlier' : 'later'
      const text = `${verb} ${way}, at ${timeText(now)} instead of ${timeText(old)}`
      return [clause(text, way === looser && 'freeze')]
    }
  const wording: Wording<Freeze> = {
    paths: covered('freezes', 'freeze', globs),
    from: time('starts', 'later'),
    until: time('ends', 'earlier'),
    stops: (old, now, sides) => stops(before && (old ?? ['ordinary']), now ?? ['ordinary'], sides),
    reason: quoted('its reason'),
  }
  return [
    ...(before === undefined ? [clause('is new')] : []),
    ...compareFields(wording, before, after),
  ]
}

export function describeReaders(
  { before, after }: Sides<Readers>,
  globs: Globs,
): readonly Clause[] {
  if (after === undefined) {
    return [clause(`is deleted, so it no longer hides ${listed(before?.paths ?? [])}`, 'access')]
  }
  const readers = (prefix: string): FieldWording<readonly string[]> =>
    names(
      (text) => clause(`${prefix}${text} can read`, 'access'),
      (text) => clause(`${prefix}${text} can no longer read`),
    )
  const wording: Wording<Readers> = {
    paths: covered('hides', 'access', globs),
    people: readers(''),
    groups: readers('members of '),
  }
  const clauses = compareFields(wording, before, after)
  return before === undefined ? [clause('is new'), ...clauses.map(unmarked)] : clauses
}
