/** Which build this is. */
import { readFileSync } from 'node:fs'

/** From package.json: two folders up from here in src/ and from the bundle, three in dist/src/. */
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

let ownCommit: string | undefined

/**
 * What the build was made from, as scripts/build/build.js wrote it into dist/commit. It is read once, so a running process
 * keeps its answer when another build is installed.
 */
export function commit(): string {
  ownCommit ??= (textAt('../commit') ?? textAt('../../commit'))?.trim() ?? 'unknown'
  return ownCommit
}

function textAt(place: string): string | undefined {
  try {
    return readFileSync(new URL(place, import.meta.url), 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw error
  }
}
