import {
  asDocument,
  fileGlobsOf,
  foldersAround,
  nameOfSegment,
  schemasOver,
  validateAgainst,
  workOfEntry,
  type SchemaDocument,
} from '../../../core/approval/index.js'
import { canonicalText, type Json } from '../../../core/signing/index.js'
import type { Finding, Subject } from '../subject.js'

const schemasFolder = '/sys/schemas/'

/** Reports names that the change sets or modifies and that a schema marks as deprecated (docs/guides/schemas.md). */
export function findDeprecatedNames({
  edits,
  configuration,
}: Pick<Subject, 'edits' | 'configuration'>): readonly Finding[] {
  const schemas = new Map<string, SchemaDocument>()
  for (const [path, value] of configuration.under(schemasFolder)) {
    schemas.set(path.slice(schemasFolder.length), asDocument('schema', value))
  }
  if (schemas.size === 0) return []
  const work = workOfEntry()
  return edits.flatMap(({ path, before, after }) =>
    findUses(schemas, path, work).flatMap(({ name, inside }): readonly Finding[] => {
      const schema = schemas.get(name)?.schema ?? true
      const namesIn = (value: Json | undefined) =>
        value === undefined
          ? []
          : validateAgainst(
              schema,
              inside.reduceRight<Json>((inner, step) => ({ [step]: inner }), value),
              work,
              { faultsMax: inside.length === 0 ? 1 : faultsMax },
            ).deprecated
      const previous = new Map(
        namesIn(before).map(({ place, value }) => [place, canonicalText(value)]),
      )
      return namesIn(after)
        .filter(({ place, value }) => previous.get(place) !== canonicalText(value))
        .map(({ place, replacedBy }) => ({
          ruleId: 'values.deprecated',
          severity: 'low',
          path,
          message: `${place === '' ? 'this key' : place} is deprecated (schema ${name})`,
          advice:
            replacedBy === undefined
              ? 'Ask the owners of the schema what to use instead.'
              : `Use ${replacedBy} instead.`,
        }))
    }),
  )
}

/** A setting is tried without the rest of its file, so validation must go on past the names that are missing. */
const faultsMax = 200

/** Returns the schemas of the path and of the files around it, each with the names that lead to the path. */
function findUses(
  schemas: ReadonlyMap<string, SchemaDocument>,
  path: string,
  work: { left: number },
): readonly { readonly name: string; readonly inside: readonly string[] }[] {
  if (work.left < 0 || path.startsWith('/sys/')) return []
  const ofFiles = [...schemas].flatMap(([name, document]) =>
    foldersAround(fileGlobsOf(document), path).map((folder) => ({
      name,
      inside: path
        .slice(folder.length + 1)
        .split('/')
        .map(nameOfSegment),
    })),
  )
  return [...schemasOver(schemas, path, work).map((name) => ({ name, inside: [] })), ...ofFiles]
}
