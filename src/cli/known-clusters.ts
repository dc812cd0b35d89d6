/**
 * The user's own list of clusters, in `$XDG_CONFIG_HOME/countersign/`. Each has a file `NAME.json` that names its
 * folder. The home folder is read from the command's variables alone, so a test without them has no list.
 */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { shellWord } from '../base/shell-word.js'
import { shortId } from '../base/short-id.js'
import type { CliEnvironment } from './environment.js'
import type { Output } from './output.js'

type Place = Pick<CliEnvironment, 'variables' | 'workingDirectory'>

export interface KnownCluster {
  readonly name: string
  readonly folder: string
  /** Who signs in this cluster, unless `--as` or $COUNTERSIGN_AS names somebody. */
  readonly person?: string
}

const ending = '.json'

/** Returns undefined if the user has no home folder, as in some containers. */
export function listFolder({ variables }: Place): string | undefined {
  const { XDG_CONFIG_HOME: own = '', HOME = '', USERPROFILE = '' } = variables
  if (path.isAbsolute(own)) return path.join(own, 'countersign')
  const home = [HOME, USERPROFILE].find((folder) => path.isAbsolute(folder))
  return home === undefined ? undefined : path.join(home, '.config', 'countersign')
}

/** Sorted by name. A cluster whose folder was removed is left out. */
export function knownClusters(place: Place): readonly KnownCluster[] {
  const list = listFolder(place)
  if (list === undefined) return []
  return namesIn(list).flatMap((name) => {
    const { folder, person } = fieldsOf(path.join(list, name + ending))
    if (typeof folder !== 'string' || !path.isAbsolute(folder) || !hasCluster(folder)) return []
    return [{ name, folder, ...(typeof person === 'string' && { person }) }]
  })
}

/**
 * Returns the folder for the files of a cluster that the user joins; it may not exist yet. With `clusterId`, that is the
 * folder that this cluster already has, and never that of another cluster with the same name.
 */
export function folderForNewCluster(place: Place, name: string, clusterId?: string): string {
  const list = listFolder(place)
  if (list === undefined) return path.resolve(place.workingDirectory, '.countersign')
  const isSame = (folder: string): boolean =>
    clusterId !== undefined &&
    fieldsOf(path.join(folder, 'cluster.json'))['clusterId'] === clusterId
  const known = knownClusters(place).find(({ folder }) => isSame(folder))
  if (known !== undefined) return known.folder
  const isFree = (folder: string): boolean => !hasCluster(folder) || isSame(folder)
  return path.join(
    list,
    freeName(name, (each) => isFree(path.join(list, each))),
  )
}

/**
 * Lists a cluster and returns its name for `--cluster`, which has a number appended if another folder has that name.
 * Returns undefined if the list cannot be written: the cluster then still works with `--dir`.
 */
export function rememberCluster(
  place: Place,
  name: string,
  folder: string,
  person?: string,
): string | undefined {
  const list = listFolder(place)
  if (list === undefined) return undefined
  const known = knownClusters(place)
  const absolute = path.resolve(place.workingDirectory, folder)
  const before = known.find((each) => each.folder === absolute)
  const listed = before?.name ?? freeName(name, (free) => known.every((each) => each.name !== free))
  const entry = { folder: absolute, person: person ?? before?.person }
  try {
    mkdirSync(list, { recursive: true, mode: 0o700 })
    writeFileSync(path.join(list, listed + ending), `${JSON.stringify(entry, null, 2)}\n`)
  } catch {
    return undefined
  }
  return listed
}

/** Like `rememberCluster`, and warns if commands that found the user's only cluster no longer do. */
export function rememberAndWarn(
  { environment, output }: { readonly environment: Place; readonly output: Output },
  name: string,
  folder: string,
  person?: string,
): string | undefined {
  const before = knownClusters(environment).length
  const listed = rememberCluster(environment, name, folder, person)
  if (before === 1 && knownClusters(environment).length === 2) {
    output.warn(
      'you now have 2 clusters. Outside their folders, commands need --cluster <name> or COUNTERSIGN_CLUSTER.',
    )
  }
  return listed
}

export function hasCluster(folder: string): boolean {
  return existsSync(path.join(folder, 'cluster.json'))
}

/** Returns undefined if the folder has no cluster, or its file is damaged. */
export function clusterIdIn(folder: string): string | undefined {
  const { clusterId } = fieldsOf(path.join(folder, 'cluster.json'))
  return typeof clusterId === 'string' && /^[0-9a-f]{64}$/.test(clusterId) ? clusterId : undefined
}

/**
 * Returns the option for a printed command, which people pass on. It has the id, because a name depends on the order in
 * which each person has joined: even one that is unique here can mean another cluster in a colleague's list.
 */
export function optionForCluster({ name, folder }: KnownCluster): string {
  const id = clusterIdIn(folder)
  return `--cluster ${id === undefined ? shellWord(name) : shortId(id)}`
}

/** The name comes from somebody else's genesis, so only characters that are safe in a file name are kept. */
function freeName(wanted: string, isFree: (name: string) => boolean): string {
  const words = wanted.toLowerCase().match(/[a-z0-9_]+/g) ?? ['cluster']
  const plain = words.join('-').slice(0, 64)
  let name = plain
  for (let count = 2; !isFree(name); count += 1) name = `${plain}-${count}`
  return name
}

function namesIn(list: string): readonly string[] {
  try {
    const files = readdirSync(list).filter((file) => file.endsWith(ending))
    return files.map((file) => file.slice(0, -ending.length)).sort()
  } catch {
    return []
  }
}

/** A file that is missing or is not a JSON object has no fields. */
function fieldsOf(file: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(readFileSync(file, 'utf8')) as object) }
  } catch {
    return {}
  }
}
