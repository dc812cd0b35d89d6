/**
 * The dependencies are in dist/bundle/ already, so what users install must neither list nor contain them again. Only
 * temporary copies are edited, so an interruption cannot leave a user's clone changed.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'

export function dropDependencies(copy) {
  const file = path.join(copy, 'package.json')
  const manifest = JSON.parse(readFileSync(file, 'utf8'))
  delete manifest.dependencies
  delete manifest.bundleDependencies
  // The scripts need the dependencies, and npm would run some of them again when it packs the copy.
  delete manifest.scripts
  writeFileSync(file, `${JSON.stringify(manifest, null, 2)}\n`)
}
