/**
 * Generates src/wire/generated/ from proto/: the classes of protobufjs, and our own types and codecs (messages/). The
 * build calls this. It does nothing if neither proto/ nor a generator has changed.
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

const folder = path.join('src', 'wire', 'generated')
const generator = path.join('node_modules', 'protobufjs-cli')
const ownGenerator = path.join(import.meta.dirname, 'messages')

/** The `--no-*` flags leave out code that we do not use. src/wire/protobuf.ts explains the choice of generator. */
const flags = [
  '-t',
  'static-module',
  '-w',
  'esm',
  '--dts',
  '--force-number',
  '--no-create',
  '--no-verify',
  '--no-convert',
  '--no-delimited',
  '--no-typeurl',
  '--no-service',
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
    ...readdirSync(ownGenerator).map((name) => path.join(ownGenerator, name)),
    import.meta.filename,
  ]
  for (const file of sources) hash.update(readFileSync(file)).update('\0')
  const note = `// Made from proto/ by scripts/build/wire.js. ${hash.digest('hex')}\n`

  const made = path.join(root, folder, 'countersign')
  if (existsSync(`${made}.js`) && readFileSync(`${made}.js`, 'utf8').startsWith(note)) return
  mkdirSync(path.join(root, folder), { recursive: true })
  // In a process of its own, because this file is loaded before protobufjs is installed.
  const derive = [path.join(ownGenerator, 'main.js'), path.join(root, folder), ...names]
  execFileSync(process.execPath, derive, { cwd: proto })
  const next = `${made}.next`
  const program = path.join(root, generator, 'bin', 'pbjs')
  execFileSync(process.execPath, [program, ...flags, '-p', '.', '-o', `${next}.js`, ...names], {
    cwd: proto,
  })
  writeFileSync(`${next}.js`, note + definedOnFirstUse(readFileSync(`${next}.js`, 'utf8')))
  renameSync(`${next}.d.ts`, `${made}.d.ts`)
  // Renamed last, because the digest in its first line marks all files as current.
  renameSync(`${next}.js`, `${made}.js`)
}

/** The generator defines each message of a package `v1` by such a statement. */
const definition = /^( +)v1\.(\w+) = \(function\(\) \{$(.*?)^\1\}\)\(\);$/gms

const defineLazily = `
function $defineLazily(owner, name, define) {
    const set = (value) => Object.defineProperty(owner, name, { value, writable: true })[name];
    Object.defineProperty(owner, name, { get: () => set(define()), enumerable: true, configurable: true });
}
`

/** A command uses a tenth of the messages, and defining them all would add to every start. */
function definedOnFirstUse(code) {
  const lazy = code.replace(definition, '$1$$defineLazily(v1, "$2", () => {$3$1});')
  if (lazy === code) throw new Error('protobufjs-cli defines its messages in a new way.')
  return lazy + defineLazily
}
