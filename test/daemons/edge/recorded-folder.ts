import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { Json } from '../../../src/core/signing/index.js'
import { systemDisk } from '../../../src/server/storage/index.js'
import { repositoryRoot } from '../../support/repository.js'

interface Recording {
  readonly genesis: Json
  readonly revision: number
}

/** Writes a recording of record-folder.ts into a data folder. */
export async function unpackFolder(name: string, directory: string): Promise<Recording> {
  const file = path.join(repositoryRoot, `test/fixtures/folders/${name}.ndjson.gz`)
  const [head = '', ...lines] = String(gunzipSync(await readFile(file)))
    .trim()
    .split('\n')
  const db = await systemDisk.openLevel(directory, { createIfMissing: true })
  for (const line of lines) {
    const [key, value] = JSON.parse(line) as [string, string]
    await db.put(Buffer.from(key, 'base64'), Buffer.from(value, 'base64'))
  }
  await db.close()
  return JSON.parse(head) as Recording
}
