/**
 * Makes src/wire/generated/ out of proto/: the classes of the messages and their types. The build calls it, and it
 * does nothing while neither proto/ nor the generator has changed.
 */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs'
import path from 'node:path'
import { madeOnDemand } from './messages-on-demand.js'

const folder = path.join('src', 'wire', 'generated')
const generator = path.join('node_modules', 'protobufjs-cli')

/** They keep out what nothing here uses. Why this generator: src/wire/protobuf.ts. */
const flags = [
  ...['-t', 'static-module', '-w', 'esm', '--dts', '--force-number'],
  ...['--no-verify', '--no-convert', '--no-delimited', '--no-typeurl', '--no-service'],
]

export function makeWire(root) {
  const proto = path.join(root, 'proto')
  const names = readdirSync(proto, { recursive: true })
    .filter((name) => name.endsWith('.proto') && !name.startsWith(`clients${path.sep}`))
    .sort()
  const hash = createHash('sha256')
  const sources = [
    ...names.map((name) => path.join(proto, name)),
    path.join(root, generator, 'package.json'),
    ...['wire.js', 'messages-on-demand.js'].map((name) => path.join(import.meta.dirname, name)),
  ]
  for (const file of sources) hash.update(readFileSync(file)).update('\0')
  const note = `// Made from proto/ by scripts/build/wire.js. ${hash.digest('hex')}\n`

  const made = path.join(root, folder, 'countersign')
  if (existsSync(`${made}.js`) && readFileSync(`${made}.js`, 'utf8').startsWith(note)) return
  mkdirSync(path.join(root, folder), { recursive: true })
  const next = `${made}.next`
  const program = path.join(root, generator, 'bin', 'pbjs')
  execFileSync(process.execPath, [program, ...flags, '-p', '.', '-o', `${next}.js`, ...names], {
    cwd: proto,
  })
  writeFileSync(`${next}.js`, note + madeOnDemand(readFileSync(`${next}.js`, 'utf8')))
  renameSync(`${next}.d.ts`, `${made}.d.ts`)
  // Last, since its note says that both are there.
  renameSync(`${next}.js`, `${made}.js`)
}
