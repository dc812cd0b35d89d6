/** Reads a `--value` file of `schema check` as the command does that will propose it. */
import {
  defaultsOf,
  describesMapping,
  fileGlobsOf,
  type SchemaDocument,
} from '../../core/approval/index.js'
import { ignoring } from '../../base/failures.js'
import {
  formatOf,
  isDataFile,
  readDelivered,
  readOneValue,
  valueAt,
} from '../../domain/formats/index.js'
import type { Json } from '../../core/signing/index.js'
import type { StoredSubjects } from './schema-subjects.js'

interface Given {
  readonly value: Json
  /** What the other command makes of the file. Set unless the cluster shows which of the two is used. */
  readonly other?: { readonly command: string; readonly value: Json }
}

export async function readGiven(
  file: string,
  document: SchemaDocument,
  { files, values }: StoredSubjects,
): Promise<Given> {
  const isChart = defaultsOf(document.schema) !== undefined
  const proposing = {
    command: 'propose --set-file',
    read: async (): Promise<Json> => valueAt('', await readOneValue(file, file)),
  }
  const importing = { command: 'import', read: (): Promise<Json> => readDelivered(file, isChart) }
  const hasPaths = document.paths.length > 0
  const checksFolders = hasPaths
    ? fileGlobsOf(document).length > 0
    : describesMapping(document.schema)
  if (!checksFolders || formatOf(file) === undefined) return { value: await proposing.read() }
  if (files.some(({ at }) => at.endsWith('/'))) return { value: await importing.read() }
  if (files.length + values.length > 0) return { value: await proposing.read() }
  if (!isDataFile(file)) return { value: await importing.read() }
  // A program's own schema describes the file as that program reads it.
  const [usual, other] = isChart || !hasPaths ? [importing, proposing] : [proposing, importing]
  const value = await other.read().catch(ignoring('INPUT_INVALID'))
  return {
    value: await usual.read(),
    ...(value !== undefined && { other: { command: other.command, value } }),
  }
}
