/** The form of a recording in test/fixtures/released-files/, and how it gets from one folder into another. */
import { createHash } from 'node:crypto'
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { repositoryRoot } from '../../support/repository.js'

export const recordingsFolder = path.join(repositoryRoot, 'test', 'fixtures', 'released-files')
export const prefix = '/prod/shop/'
export const secret = 'open-sesame'

/** Each scene is the folder of one reader. record-released-files.ts shows how it came about. */
export const scenes = [
  'library-plain',
  'library-former',
  'library-refused',
  'library-trials',
  'library-reverted',
  'exec-plain',
  'exec-former',
  'exec-held-back',
  'agent-plain',
  'agent-accepted',
  'agent-reverted',
  'agent-refused',
  'agent-held-back',
  'agent-undone',
  'agent-killed',
] as const
export type Scene = (typeof scenes)[number]

const lacking: Readonly<Record<string, readonly Scene[]>> = {
  '0.3': ['library-former', 'exec-former', 'exec-held-back', 'agent-held-back', 'agent-undone'],
}

export const hasScene = (release: string, scene: Scene): boolean =>
  lacking[release]?.includes(scene) !== true

export interface PackedFolder {
  /** Git cannot hold empty ones, such as the agent's marks. */
  readonly folders: readonly string[]
  readonly files: Readonly<Record<string, { readonly mode: string; readonly text: string }>>
}

export interface Recording {
  readonly commit: string
  /** Wall clock, in ms. */
  readonly recordedAt: number
  readonly cluster: PackedFolder
  readonly scenes: Readonly<Partial<Record<Scene, PackedFolder>>>
}

/** The content of shop.conf, which the agent writes from a template and the program of `exec` from its variables. */
export const settings = (pool: number | string, size: number | string, token = secret): string =>
  `pool=${pool} size=${size} token=${token}\n`

/** Both command lines run in the folder of a scene, which lies beside that of the cluster. */
export const agentWords = (...options: string[]): string[] => [
  ...'agent plan.yaml --dir ../cluster'.split(' '),
  ...options,
]

export const execWords = (options: readonly string[], exit = 0): string[] => [
  ...`exec ${prefix} --dir ../cluster --identity ../cluster/shop.identity --service shop --cache .`.split(
    ' ',
  ),
  ...options,
  '--',
  'sh',
  '-c',
  `echo "pool=$pool size=$size token=$token$LD_BIND_NOW" > shop.conf; exit ${exit}`,
]

type Pairs = readonly (readonly [string, string])[]

const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex')

/** The digest of refused files covers their paths. This is the formula of release 0.4, and must not follow src/. */
function placeholdersOf(folder: string, address: string): Pairs {
  const digestOf = (text: string): string =>
    sha256(`${path.join(folder, 'shop.conf')} ${sha256(text)}`)
  return [
    ['<folder>', folder],
    ['<address>', address],
    ['<digest of pool=2 size=1>', digestOf(settings(2, 1))],
    ['<digest of pool=1 size=2>', digestOf(settings(1, 2))],
  ]
}

/** A first line that is the hash of the rest stays so. */
function replaceIn(text: string, pairs: Pairs): string {
  const rest = text.slice(text.indexOf('\n') + 1)
  const isHashed = text.startsWith(`${sha256(rest)}\n`)
  const replaced = pairs.reduce(
    (all, [from, to]) => all.split(from).join(to),
    isHashed ? rest : text,
  )
  return isHashed ? `${sha256(replaced)}\n${replaced}` : replaced
}

/** `address` is that of the node's client port. */
export function pack(folder: string, address: string): PackedFolder {
  const pairs = placeholdersOf(folder, address).map(([name, value]) => [value, name] as const)
  const folders: string[] = []
  const files: Record<string, PackedFolder['files'][string]> = {}
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }).sort()) {
    const file = path.join(folder, name)
    const stats = statSync(file)
    const mode = (stats.mode & 0o777).toString(8)
    if (stats.isDirectory()) folders.push(name)
    else files[name] = { mode, text: replaceIn(readFileSync(file, 'utf8'), pairs) }
  }
  return { folders, files }
}

export function unpack({ folders, files }: PackedFolder, folder: string, address: string): void {
  const pairs = placeholdersOf(folder, address)
  for (const name of ['.', ...folders]) mkdirSync(path.join(folder, name), { recursive: true })
  for (const [name, { mode, text }] of Object.entries(files))
    writeFileSync(path.join(folder, name), replaceIn(text, pairs), { mode })
}
