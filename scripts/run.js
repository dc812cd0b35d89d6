/**
 * The launcher of the npm scripts: installs the packages and builds, each only when needed, then runs a program.
 *
 *   node scripts/run.js [--no-build] [PROGRAM [ARGUMENT ...]]
 *
 * The program runs in this process, so signals and the exit code need no forwarding.
 */
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { setUp } from './build/setup.js'

const wantsBuild = process.argv[2] !== '--no-build'
const [program, ...programArguments] = process.argv.slice(wantsBuild ? 2 : 3)

await setUp({ wantsBuild })

if (program !== undefined) {
  const file = path.resolve(program)
  // The program sees the command line that `node PROGRAM ARGUMENT ...` would give it.
  process.argv.splice(1, Infinity, file, ...programArguments)
  await import(pathToFileURL(file).href)
}
