/** Rates layouts apart from settings: the names in a layout are no values, but their order can matter. */
import {
  emptyLayout,
  inOrder,
  isLayoutPath,
  namesOfPlace,
  parseLayout,
  pathOfName,
} from '../approval/index.js'
import { isObject } from '../base/unknown-json.js'
import type { Json } from '../signing/index.js'
import { isSame, type Edit, type Finding, type Subject } from './subject.js'

/** Any other value at the path of a layout is rated like a setting. */
const isLayoutEdit = ({ path, after }: Edit): boolean =>
  isLayoutPath(path) && (after === undefined || parseLayout(after) !== undefined)

/** The subject as the analyses of settings see it. */
export function withoutLayouts(subject: Subject): Subject {
  const { edits, configuration } = subject
  return {
    ...subject,
    edits: edits.filter((edit) => !isLayoutEdit(edit)),
    configuration: {
      valueAt: (path) => configuration.valueAt(path),
      *under(prefix) {
        for (const entry of configuration.under(prefix)) if (!isLayoutPath(entry[0])) yield entry
      },
    },
  }
}

export function findReorderings(subject: Subject): readonly Finding[] {
  const deleted = new Set(
    subject.edits.filter(({ after }) => after === undefined).map(({ path }) => path),
  )
  return subject.edits.flatMap(({ path, before, after }): readonly Finding[] => {
    if (!isLayoutPath(path)) return []
    const was = (parseLayout(before) ?? emptyLayout).order
    const is = (parseLayout(after) ?? emptyLayout).order
    const top = path.slice(0, path.lastIndexOf('/'))
    const isReordered = [...new Set([...was.keys(), ...is.keys()])].some((place) => {
      const [old, now] = [was.get(place) ?? [], is.get(place) ?? []]
      if (isSame(old, now)) return false
      const [inOld, inNow] = [new Set(old), new Set(now)]
      const stays = staysAt(top, namesOfPlace(place), subject, deleted)
      const names = [...new Set([...old, ...now])].filter(
        (name) => (inOld.has(name) && inNow.has(name)) || stays(name),
      )
      return !isSame(inOrder(names, old), inOrder(names, now))
    })
    if (!isReordered) return []
    return [
      {
        ruleId: 'order.names',
        severity: 'medium',
        path,
        message: 'Names that exist already get another order (see the diff)',
        advice: 'Check whether a reader takes the first match, as with routes and access rules.',
      },
    ]
  })
}

/** Returns a test for whether the mapping at `steps` has a name now, at a path that the change does not delete. */
function staysAt(
  top: string,
  steps: readonly string[],
  { configuration }: Subject,
  deleted: ReadonlySet<string>,
): (name: string) => boolean {
  let path = top
  for (let taken = 0; taken <= steps.length; taken += 1) {
    const value = configuration.valueAt(path)
    if (value !== undefined) {
      const names = new Set(deleted.has(path) ? [] : namesIn(value, steps.slice(taken)))
      return (name) => names.has(name)
    }
    if (taken < steps.length) path = pathOfName(path, steps[taken] ?? '')
  }
  return (name) => {
    const at = pathOfName(path, name)
    if (configuration.valueAt(at) !== undefined) return !deleted.has(at)
    for (const [below] of configuration.under(`${at}/`)) if (!deleted.has(below)) return true
    return false
  }
}

function namesIn(value: Json | undefined, [step, ...rest]: readonly string[]): readonly string[] {
  if (step === undefined) return isObject(value) ? Object.keys(value) : []
  if (Array.isArray(value) && step === '*') {
    return (value as readonly Json[]).flatMap((item) => namesIn(item, rest))
  }
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, step)) return []
  return namesIn((value as Readonly<Record<string, Json>>)[step], rest)
}
