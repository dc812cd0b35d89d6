/** The services that have joined in a cluster folder. Their prefixes are noted there, so that they can start offline. */
import { mkdir, readdir } from 'node:fs/promises'
import path from 'node:path'
import { isId } from '../approval/index.js'
import { exists } from '../base/durable-files.js'
import { badInput } from '../base/failures.js'
import { replaceFile } from '../base/replace-file.js'
import { membersOf, textOf } from '../base/unknown-json.js'
import { readTextFile } from '../formats/index.js'

export interface JoinedService {
  readonly id: string
  readonly prefix: string
  /** Absent if the folder lacks it. */
  readonly identityFile?: string
}

export const identityFileOf = (folder: string, id: string): string =>
  path.join(folder, 'sealed', `${id}.identity`)

const notesIn = (folder: string): string => path.join(folder, 'services')

export async function noteJoinedService(
  folder: string,
  { id, prefix }: JoinedService,
): Promise<void> {
  await mkdir(notesIn(folder), { recursive: true })
  await replaceFile(path.join(notesIn(folder), `${id}.json`), `${JSON.stringify({ prefix })}\n`)
}

export async function readJoinedServices(folder: string): Promise<readonly JoinedService[]> {
  const names = (await exists(notesIn(folder))) ? await readdir(notesIn(folder)) : []
  const ids = names.flatMap((name) => (name.endsWith('.json') ? path.basename(name, '.json') : []))
  return Promise.all(
    ids
      .filter(isId)
      .sort()
      .map((id) => readNote(folder, id)),
  )
}

/** `join` writes JSON. The YAML parser would slow down each start of a service, so only an edited file loads it. */
async function readJsonOrYaml(file: string): Promise<unknown> {
  try {
    return JSON.parse(await readTextFile(file))
  } catch {
    const { readDocument } = await import('../formats/documents/read-document.js')
    return readDocument(file)
  }
}

async function readNote(folder: string, id: string): Promise<JoinedService> {
  const file = path.join(notesIn(folder), `${id}.json`)
  const prefix = textOf(membersOf(await readJsonOrYaml(file))['prefix'])
  if (!/^\/.+\/$/.test(prefix)) {
    throw badInput(`${file} names no prefix.`, `Write it like {"prefix": "/prod/${id}/"}.`)
  }
  const identityFile = identityFileOf(folder, id)
  return { id, prefix, ...((await exists(identityFile)) && { identityFile }) }
}
