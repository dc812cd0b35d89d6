import { readFileSync } from 'node:fs'

/** package.json is two folders up from src/base/ or the bundle, and three from dist/src/base/. */
export function version(): string {
  for (const place of ['../../package.json', '../../../package.json']) {
    const manifest = JSON.parse(textAt(place) ?? '{}') as {
      readonly name?: string
      readonly version?: string
    }
    if (manifest.name === 'countersign') return manifest.version ?? 'unknown'
  }
  return 'unknown'
}

/** COUNTERSIGN_COMMIT can put any text into dist/commit, and other nodes refuse a greeting with a very long text. */
const commitLengthMax = 100

let ownCommit: string | undefined

/** Reads dist/commit only once, so a running process keeps its answer when another build is installed. */
export function commit(): string {
  ownCommit ??= (textAt('../commit') ?? textAt('../../commit'))?.trim() ?? 'unknown'
  return ownCommit.slice(0, commitLengthMax)
}

function textAt(place: string): string | undefined {
  try {
    return readFileSync(new URL(place, import.meta.url), 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
