/** Sums up what the analyses of a change had to go by. The result has a bounded size, however many paths there are. */
import { foldersAround, isSystemPath } from '../../../core/approval/index.js'
import { definedFields } from '../../../base/defined-fields.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { compareCodeUnits, type Json } from '../../../core/signing/index.js'
import { readServices } from '../impact/services.js'
import type { Subject } from '../subject.js'
import type { Basis, BasisCoverage, Unevaluated } from './basis.js'
import { findUnevaluated, type UnevaluatedPath } from './find-unevaluated.js'
import { SchemaProbe } from './schema-probe.js'
import { choiceSubjects } from '../choices.js'

const namesMax = 5
const examplesMax = 3

/** `plan` is the change's own rollback plan, as a change of the current values. */
export function gatherBasis(subject: Subject, plan?: Subject): Omit<Basis, 'learned'> {
  const { sealed = [], configuration, signals = [], checks = [], limits = [] } = subject
  const changes = [subject, ...choiceSubjects(subject)]
  const edits = onePerPath(changes.flatMap((change) => change.edits))
  const paths = [...edits.map(({ path }) => path), ...sealed]
  const plain = edits.filter(({ path }) => !isSystemPath(path))
  const known = {
    earlier: earlierValuesOf({ ...subject, edits }),
    schemas: new SchemaProbe(configuration),
  }
  const own = onePerPath(changes.flatMap((change) => findUnevaluated(change, known)))
  const listed = new Set(own.map(({ path }) => path))
  const planned = plan ? findUnevaluated(plan, known).filter(({ path }) => !listed.has(path)) : []
  const counts = plain.map(({ path }) => known.earlier.get(path)?.length ?? 0)
  const services = readServices(configuration)
  return {
    paths: paths.length,
    evaluated: paths.length - own.length - planned.length,
    unevaluated: [
      ...grouped(own),
      ...grouped(planned).map((one) => ({ ...one, inPlan: true as const })),
    ],
    documents: edits.length - plain.length,
    firstValues: counts.filter((count) => count === 0).length,
    earlierValues: counts.reduce((sum, count) => sum + count, 0),
    relatedValues: countRelated({ edits: plain, configuration }),
    schemas: coverageOf(
      plain.map(({ path }) => [...known.schemas.namesOver(path), ...schemasOfFile(subject, path)]),
    ),
    services: coverageOf(paths.map((path) => services.readersOf(path).map(({ name }) => name))),
    signals: coverageOf(paths.map(() => signals)),
    checks: coverageOf(paths.map(() => checks)),
    ...definedFields(subject, ['stages', 'unitReports']),
    limits,
  }
}

function onePerPath<Item extends { readonly path: string }>(all: readonly Item[]): readonly Item[] {
  return [...new Map(all.map((item) => [item.path, item])).values()]
}

const schemasOfFile = ({ fileSchemas = [] }: Subject, path: string): readonly string[] =>
  fileSchemas.filter(({ globs }) => foldersAround(globs, path).length > 0).map(({ name }) => name)

/** Returns the values that each path has had without harm. A value that was written twice is listed twice. */
function earlierValuesOf({ edits, history }: Subject): ReadonlyMap<string, readonly Json[]> {
  const earlier = new Map<string, Json[] | undefined>(edits.map(({ path }) => [path, undefined]))
  const listOf = (value: Json | undefined): Json[] => (value === undefined ? [] : [value])
  for (const past of history) {
    const isGood = past.outcome === 'quiet' || past.outcome === 'open'
    for (const { path, before, after } of past.edits) {
      if (!earlier.has(path)) continue
      const values = earlier.get(path) ?? listOf(before)
      if (isGood && after !== undefined) values.push(after)
      earlier.set(path, values)
    }
  }
  return new Map(
    edits.map(({ path, before }) => {
      const values = earlier.get(path) ?? []
      return [path, values.length > 0 ? values : listOf(before)]
    }),
  )
}

function countRelated({ edits, configuration }: Pick<Subject, 'edits' | 'configuration'>): number {
  const written = new Set(edits.map(({ path }) => path))
  let count = 0
  for (const folder of new Set(edits.map(({ path }) => path.slice(0, path.lastIndexOf('/') + 1)))) {
    for (const [path] of configuration.under(folder)) {
      if (!path.includes('/', folder.length) && !written.has(path)) count += 1
    }
  }
  return count
}

function coverageOf(namesByPath: readonly (readonly string[])[]): BasisCoverage {
  const names = [...new Set(namesByPath.flat())].sort(compareCodeUnits)
  return {
    paths: namesByPath.filter(({ length }) => length > 0).length,
    count: names.length,
    names: names.slice(0, namesMax),
  }
}

function grouped(found: readonly UnevaluatedPath[]): readonly Unevaluated[] {
  return [...groupedBy(found, ({ why }) => why)].map(([why, group]) => ({
    why,
    paths: group.length,
    examples: group.slice(0, examplesMax).map(({ why: _why, ...place }) => place),
  }))
}
